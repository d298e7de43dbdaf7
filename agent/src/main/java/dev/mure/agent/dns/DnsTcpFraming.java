package dev.mure.agent.dns;

import io.netty.channel.ChannelPipeline;
import io.netty.handler.codec.LengthFieldBasedFrameDecoder;
import io.netty.handler.codec.LengthFieldPrepender;

/** Framing of DNS over TCP: each message is prefixed with its length. */
final class DnsTcpFraming {

    private static final int LENGTH = 2;

    private DnsTcpFraming() {}

    static void add(ChannelPipeline pipeline) {
        pipeline.addLast(new LengthFieldBasedFrameDecoder(DnsRequest.TCP_LIMIT + LENGTH, 0, LENGTH, 0, LENGTH),
                new LengthFieldPrepender(LENGTH));
    }
}
