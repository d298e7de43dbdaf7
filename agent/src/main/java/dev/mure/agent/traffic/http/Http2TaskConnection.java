package dev.mure.agent.traffic.http;

import dev.mure.agent.traffic.connections.CloseOnFailure;
import dev.mure.agent.traffic.connections.DeadlineTimer;
import dev.mure.agent.traffic.connections.HalfClose;
import dev.mure.agent.traffic.connections.ProxyChannels;
import dev.mure.agent.traffic.connections.TunnelNotice;
import io.netty.channel.Channel;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import io.netty.handler.codec.http2.DefaultHttp2WindowUpdateFrame;
import io.netty.handler.codec.http2.Http2CodecUtil;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2FrameCodec;
import io.netty.handler.codec.http2.Http2FrameCodecBuilder;
import io.netty.handler.codec.http2.Http2GoAwayFrame;
import io.netty.handler.codec.http2.Http2MultiplexHandler;
import io.netty.handler.codec.http2.Http2ResetFrame;
import io.netty.handler.codec.http2.Http2Settings;
import io.netty.handler.codec.http2.Http2SettingsFrame;
import io.netty.handler.codec.http2.Http2StreamChannel;
import io.netty.handler.codec.http2.Http2StreamChannelBootstrap;
import io.netty.handler.codec.http2.Http2StreamFrameToHttpObjectCodec;
import io.netty.handler.flush.FlushConsolidationHandler;
import io.netty.util.ReferenceCountUtil;
import java.io.IOException;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntConsumer;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/** An HTTP/2 connection to a task, which the requests of one event loop share. Runs on that loop. */
final class Http2TaskConnection extends ChannelInboundHandlerAdapter {
    private static final ChannelHandler CODEC = new Http2StreamFrameToHttpObjectCodec(false) {
        @Override
        protected boolean isSsl(ChannelHandlerContext context) {
            return false; // The task does not see the tunnel's TLS.
        }
    };
    private static final int STREAM_WINDOW_BYTES = 256 << 10;
    /** Large enough that slow clients, each of which occupies a stream's window, never block the other clients. */
    private static final int CONNECTION_WINDOW_BYTES = 1 << 30;
    private static final Duration IDLE_TIMEOUT = Duration.ofSeconds(30);
    private static final int FLUSHES_PER_WRITE = 256;
    /** Half of the stream ids that a connection has. */
    private static final int MAX_REQUESTS = 1 << 29;

    private final Channel channel;
    private final HttpBudget budget;
    private final DeadlineTimer timer;
    private final Http2FrameCodec codec;
    private final IntConsumer onStreamLimit;
    private final LongConsumer onEndedWhileIdle;
    private int streamLimit;
    /** The task processes no stream with a higher id. */
    private int lastStreamId = Integer.MAX_VALUE;
    private boolean endAnnounced;
    private int streams;
    private int requests;
    private long idleSinceNanos;
    private boolean retired;

    /**
     * @param streamLimit applies until the task states its own
     * @param onStreamLimit gets each limit that the task states
     * @param onEndedWhileIdle gets the end of the last stream, if the task then closes without a GOAWAY
     */
    Http2TaskConnection(Channel channel, HttpBudget budget, int streamLimit, IntConsumer onStreamLimit,
            LongConsumer onEndedWhileIdle) {
        this.onEndedWhileIdle = onEndedWhileIdle;
        this.streamLimit = streamLimit;
        this.onStreamLimit = onStreamLimit;
        this.channel = channel;
        this.budget = budget;
        timer = new DeadlineTimer(channel.eventLoop(), this::retire);
        codec = Http2FrameCodecBuilder.forClient()
                .initialSettings(Http2Settings.defaultSettings().pushEnabled(false)
                        .maxHeaderListSize(HttpLimits.RESPONSE_HEADER_BYTES).initialWindowSize(STREAM_WINDOW_BYTES))
                .encoderEnforceMaxConcurrentStreams(true)
                .decoderEnforceMaxConsecutiveEmptyDataFrames(HttpLimits.EMPTY_FRAMES)
                .gracefulShutdownTimeoutMillis(0)
                .build();
        channel.pipeline().addLast(new Transport(), new FlushConsolidationHandler(FLUSHES_PER_WRITE, true), codec,
                new Http2MultiplexHandler(CloseOnFailure.INSTANCE), this);
        var _ = channel.writeAndFlush(new DefaultHttp2WindowUpdateFrame(CONNECTION_WINDOW_BYTES));
        channel.config().setAutoRead(true);
        timer.restart(IDLE_TIMEOUT);
    }

    boolean acceptsRequests() {
        return !retired && channel.isActive() && requests < MAX_REQUESTS;
    }

    boolean hasFreeStream() {
        return streams < streamLimit;
    }

    CompletableFuture<Upstream> openStream() {
        Stream upstream = new Stream(requests > 0);
        streams++;
        requests++;
        timer.suspend();
        CompletableFuture<Upstream> opened = new CompletableFuture<>();
        var _ = new Http2StreamChannelBootstrap(channel).open().addListener(result -> {
            if (result.getNow() instanceof Http2StreamChannel stream) {
                var _ = stream.closeFuture().addListener(_ -> onStreamClosed());
                stream.config().setAutoClose(false); // As for the connection.
                upstream.stream = stream;
                stream.pipeline().addLast(CODEC, upstream);
                opened.complete(upstream);
            } else {
                onStreamClosed();
                opened.completeExceptionally(result.cause());
            }
        });
        return opened;
    }

    private void onStreamClosed() {
        if (--streams == 0 && channel.isActive()) {
            idleSinceNanos = System.nanoTime();
            // Even if retired, so that the connection is closed outside of the stream's own callbacks.
            timer.restart(retired ? Duration.ZERO : IDLE_TIMEOUT);
        }
    }

    /** Accepts no more requests, and closes after the last response. */
    void retire() {
        retired = true;
        if (streams == 0) {
            ProxyChannels.close(channel);
        }
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object frame) {
        if (frame instanceof Http2GoAwayFrame goAway) {
            lastStreamId = goAway.lastStreamId();
            endAnnounced = true;
            retire();
        } else if (frame instanceof Http2SettingsFrame) {
            streamLimit = codec.connection().local().maxActiveStreams();
            onStreamLimit.accept(streamLimit);
        }
        ReferenceCountUtil.release(frame);
    }

    @Override
    public void channelInactive(ChannelHandlerContext context) {
        timer.close();
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
        ProxyChannels.close(channel);
    }

    /** Keeps the messages and the failed writes of the transport away from the codec. */
    private final class Transport extends ChannelDuplexHandler {
        /** After a failed write, the codec would close before it has read the task's last responses. */
        @Override
        public void write(ChannelHandlerContext context, Object message, ChannelPromise promise) {
            var _ = context.write(message).addListener(written -> {
                if (written.isSuccess() || (written.cause() instanceof IOException && channel.isActive())) {
                    promise.trySuccess();
                } else {
                    promise.tryFailure(written.cause());
                }
            });
        }

        @Override
        public void channelRead(ChannelHandlerContext context, Object message) {
            if (message == HalfClose.END) {
                if (!retired && streams == 0) {
                    onEndedWhileIdle.accept(idleSinceNanos);
                }
                var _ = context.close();
            } else if (message == TunnelNotice.SHUTDOWN) {
                retire();
            } else {
                context.fireChannelRead(message);
            }
        }
    }

    /** One request. A stream that the task resets is closed after its data has been read. */
    private final class Stream extends Upstream {
        private final boolean reused;
        private @Nullable Http2StreamChannel stream;
        private boolean wasReset;
        private boolean refused;

        Stream(boolean reused) {
            super(budget);
            this.reused = reused;
        }

        @Override
        Channel channel() {
            return Objects.requireNonNull(stream);
        }

        @Override
        RetryRule.Failure failure() {
            int id = Objects.requireNonNull(stream).stream().id();
            if (refused || id > lastStreamId || !Http2CodecUtil.isStreamIdValid(id)) {
                return RetryRule.Failure.UNPROCESSED;
            }
            return reused && !wasReset && !endAnnounced && !channel.isActive()
                    ? RetryRule.Failure.STALE_CONNECTION
                    : RetryRule.Failure.ABORTED;
        }

        @Override
        boolean isReadableAfter(Throwable writeFailure) {
            return wasReset || !channel.isActive();
        }

        @Override
        void release() {
            abort();
        }

        @Override
        void finish() {
            abort();
        }

        /** Resets the stream only if it has not ended in both directions. */
        @Override
        void abort() {
            ProxyChannels.close(channel());
        }

        @Override
        void switchToRawBytes() {
            abort(); // Unreachable: no upgrade is sent over HTTP/2.
        }

        @Override
        void endOutput() {
            abort(); // Unreachable, as above.
        }

        @Override
        void onUnsolicitedData() {
            abort();
        }

        @Override
        public void userEventTriggered(ChannelHandlerContext context, Object event) {
            if (event instanceof Http2ResetFrame reset) {
                wasReset = true;
                refused = reset.errorCode() == Http2Error.REFUSED_STREAM.code();
            }
            ReferenceCountUtil.release(event);
        }
    }
}
