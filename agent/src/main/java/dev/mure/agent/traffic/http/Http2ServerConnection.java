package dev.mure.agent.traffic.http;

import dev.mure.agent.traffic.connections.DeliveryTimer;
import dev.mure.agent.traffic.connections.ProxyChannels;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelInitializer;
import io.netty.handler.codec.http2.DefaultHttp2GoAwayFrame;
import io.netty.handler.codec.http2.Http2CodecUtil;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2FrameCodec;
import io.netty.handler.codec.http2.Http2FrameCodecBuilder;
import io.netty.handler.codec.http2.Http2HeadersEncoder;
import io.netty.handler.codec.http2.Http2MultiplexHandler;
import io.netty.handler.codec.http2.Http2Settings;
import io.netty.handler.codec.http2.Http2StreamChannel;
import io.netty.handler.flush.FlushConsolidationHandler;
import io.netty.util.ReferenceCountUtil;

/** Manages a client's HTTP/2 connection: creates a handler for each stream, and ends the connection gracefully. */
final class Http2ServerConnection extends ChannelInboundHandlerAdapter {
    private static final int FLUSHES_PER_WRITE = 256;

    private final InboundConnection connection;
    private final DeliveryTimer timer;
    private int streams;
    private Phase phase = Phase.OPEN;

    /** A GOAWAY that still admits streams comes first, so that no request that is on its way is refused. */
    private enum Phase {
        OPEN, ANNOUNCED, CLOSING
    }

    private Http2ServerConnection(InboundConnection connection) {
        this.connection = connection;
        timer = connection.newTimer(connection.channel, this::onTimeout);
    }

    static void install(InboundConnection connection) {
        connection.charge(HttpBudget.HTTP2_COST);
        if (!connection.channel.isActive()) {
            return;
        }
        Http2ServerConnection handler = new Http2ServerConnection(connection);
        Http2FrameCodec codec = Http2FrameCodecBuilder.forServer()
                .initialSettings(Http2Settings.defaultSettings()
                        .maxConcurrentStreams(HttpLimits.STREAMS_PER_CONNECTION)
                        .maxHeaderListSize(HttpLimits.REQUEST_LINE_BYTES + HttpLimits.HEADER_BYTES)
                        .initialWindowSize(HttpLimits.WINDOW_BYTES))
                .validateRequiredPseudoHeaders(true)
                // Keeps responses out of the encoder's header table, whose size the client chooses.
                .headerSensitivityDetector(Http2HeadersEncoder.ALWAYS_SENSITIVE)
                .decoderEnforceMaxRstFramesPerWindow(HttpLimits.RESETS, (int) HttpLimits.RESET_WINDOW.toSeconds())
                .encoderEnforceMaxRstFramesPerWindow(HttpLimits.RESETS, (int) HttpLimits.RESET_WINDOW.toSeconds())
                .decoderEnforceMaxConsecutiveEmptyDataFrames(HttpLimits.EMPTY_FRAMES)
                .gracefulShutdownTimeoutMillis(-1)
                .build();
        // Responses that arrive in one pass of the event loop share a TLS record and a system call.
        connection.channel.pipeline().addLast(new FlushConsolidationHandler(FLUSHES_PER_WRITE, true), codec,
                new Http2MultiplexHandler(handler.new StreamInitializer()), handler);
        handler.timer.restart(HttpLimits.IDLE_TIMEOUT);
        if (connection.proxy.isDraining()) {
            handler.announceEnd();
        }
    }

    private final class StreamInitializer extends ChannelInitializer<Http2StreamChannel> {
        @Override
        protected void initChannel(Http2StreamChannel stream) {
            // Netty enforces the connection's limit only once the client has acknowledged the settings.
            if (streams >= 2 * HttpLimits.STREAMS_PER_CONNECTION || !connection.proxy.budget.streams.tryAcquire(1)) {
                abort();
                return;
            }
            if (streams++ == 0 && phase == Phase.OPEN) {
                timer.suspend();
            }
            var _ = stream.closeFuture().addListener(_ -> onStreamClosed());
            stream.pipeline().addLast(Http2Downstream.CODEC, new Http2Downstream(connection, stream));
        }
    }

    /** The GOAWAY keeps the codec from creating streams for the frames that have already been read. */
    private void abort() {
        var _ = connection.channel.write(new DefaultHttp2GoAwayFrame(Http2Error.ENHANCE_YOUR_CALM));
        connection.reset();
    }

    private void onStreamClosed() {
        if (--streams == 0 && phase != Phase.ANNOUNCED && connection.channel.isActive()) {
            timer.restartAfter(connection.channel.newSucceededFuture(),
                    phase == Phase.OPEN ? HttpLimits.IDLE_TIMEOUT : HttpLimits.SILENCE_TIMEOUT);
        }
    }

    private void announceEnd() {
        if (phase == Phase.OPEN) {
            phase = Phase.ANNOUNCED;
            var _ = connection.channel
                    .writeAndFlush(
                            new DefaultHttp2GoAwayFrame(Http2Error.NO_ERROR).setExtraStreamIds(Integer.MAX_VALUE));
            timer.restart(HttpLimits.DRAIN_GRACE);
        }
    }

    private void onTimeout() {
        if (phase == Phase.ANNOUNCED) {
            phase = Phase.CLOSING;
            timer.restart(HttpLimits.SILENCE_TIMEOUT);
            var _ = connection.channel.write(new DefaultHttp2GoAwayFrame(Http2Error.NO_ERROR));
            ProxyChannels.close(connection.channel); // Takes effect when the last stream has ended.
        } else if (streams == 0 && phase == Phase.OPEN) {
            announceEnd();
        } else if (streams == 0) {
            connection.reset(); // The client does not read.
        }
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object frame) {
        ReferenceCountUtil.release(frame);
    }

    @Override
    public void userEventTriggered(ChannelHandlerContext context, Object event) {
        if (event == InboundConnection.Event.DRAIN) {
            announceEnd();
        }
    }

    @Override
    public void channelInactive(ChannelHandlerContext context) {
        timer.close();
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
        connection.logFailure(cause);
        // After a protocol error, the codec sends GOAWAY with the reason and closes the connection.
        if (Http2CodecUtil.getEmbeddedHttp2Exception(cause) == null) {
            connection.reset();
        }
    }
}
