package dev.mure.agent.dns;

import io.netty.channel.ChannelPipeline;
import io.netty.handler.codec.LengthFieldBasedFrameDecoder;
import io.netty.handler.codec.LengthFieldPrepender;

/** Framing of DNS over TCP: each message is prefixed with its length. */
final class DnsTcpFraming {

    private static final int LENGTH_BYTES = 2;

    private DnsTcpFraming() {}

    static void addTo(ChannelPipeline pipeline) {
        pipeline.addLast(
                new LengthFieldBasedFrameDecoder(DnsRequest.MAX_TCP_BYTES + LENGTH_BYTES, 0, LENGTH_BYTES, 0,
                        LENGTH_BYTES),
                new LengthFieldPrepender(LENGTH_BYTES));
    }
}
