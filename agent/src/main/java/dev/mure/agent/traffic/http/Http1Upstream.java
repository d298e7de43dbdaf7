package dev.mure.agent.traffic.http;

import dev.mure.agent.traffic.connections.DeadlineTimer;
import dev.mure.agent.traffic.connections.HalfClose;
import dev.mure.agent.traffic.connections.ProxyChannels;
import dev.mure.agent.traffic.connections.TunnelNotice;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.CombinedChannelDuplexHandler;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import io.netty.handler.codec.http.HttpDecoderConfig;
import io.netty.handler.codec.http.HttpMessage;
import io.netty.handler.codec.http.HttpRequestEncoder;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpResponseDecoder;
import io.netty.handler.codec.http.HttpStatusClass;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http.LastHttpContent;
import io.netty.util.ReferenceCountUtil;
import java.io.IOException;
import java.time.Duration;
import java.util.List;

/** An HTTP/1.1 connection to a task, directly or through a tunnel. Carries one exchange at a time. */
final class Http1Upstream extends Upstream {
    private static final Duration IDLE_TIMEOUT = Duration.ofSeconds(30);
    /** For the task to close its side, after which a tunnel can be reused. */
    private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(2);
    private static final int MAX_CHUNK_BYTES = 64 << 10;

    private enum State {
        OPEN, FINISHING, CLOSED
    }

    private final UpstreamPool pool;
    private final UpstreamPool.Key key;
    private final Channel channel;
    private final ConnectionEvents events = new ConnectionEvents();
    private final ChannelHandler codec =
            new CombinedChannelDuplexHandler<>(new ResponseDecoder(), new HttpRequestEncoder());
    private final DeadlineTimer timer;
    private State state = State.OPEN;
    private boolean inputEnded;
    private boolean outputEnded;
    /**
     * False if the task may send more than its response. Also once the task's agent is stopping: a request could then
     * be cut off when that process exits.
     */
    private boolean reusable = true;
    private boolean reused;
    private long idleSinceNanos;

    Http1Upstream(UpstreamPool pool, UpstreamPool.Key key, Channel channel, HttpBudget budget) {
        super(budget);
        this.pool = pool;
        this.key = key;
        this.channel = channel;
        timer = new DeadlineTimer(channel.eventLoop(), this::onTimeout);
        channel.pipeline().addLast(events, codec, this);
        channel.config().setAutoRead(true);
    }

    @Override
    Channel channel() {
        return channel;
    }

    /** HTTP/1 has no way to say that a request was not processed. */
    @Override
    RetryRule.Failure failure() {
        return reused ? RetryRule.Failure.STALE_CONNECTION : RetryRule.Failure.ABORTED;
    }

    @Override
    boolean isReadableAfter(Throwable writeFailure) {
        return writeFailure instanceof IOException;
    }

    long idleSinceNanos() {
        return idleSinceNanos;
    }

    void onAcquired() {
        reused = true;
        timer.suspend();
    }

    @Override
    void release() {
        if (state == State.OPEN && reusable && !inputEnded && !hasWriteFailed() && channel.isActive()
                && pool.offer(key, this)) {
            idleSinceNanos = System.nanoTime();
            timer.restart(IDLE_TIMEOUT);
            channel.config().setAutoRead(true);
        } else {
            finish();
        }
    }

    @Override
    void finish() {
        if (state != State.OPEN) {
            return;
        }
        if (!channel.isActive() || hasWriteFailed()) {
            abort();
            return;
        }
        state = State.FINISHING;
        pool.remove(key, this);
        timer.restart(CLOSE_TIMEOUT);
        endOutput();
        channel.config().setAutoRead(true);
        releaseIfFinished();
    }

    @Override
    void endOutput() {
        if (!outputEnded) {
            outputEnded = true;
            var _ = channel.pipeline().context(events).writeAndFlush(inputEnded ? HalfClose.LAST : HalfClose.END);
        }
    }

    /** Deferred, because the codec may be in the middle of decoding. */
    private void releaseIfFinished() {
        if (state == State.FINISHING && inputEnded) {
            markClosed();
            channel.eventLoop().execute(() -> {
                if (channel.isActive()) {
                    channel.pipeline().remove(events).remove(this);
                    removeCodec();
                    pool.releaseFinished(key, channel);
                }
            });
        }
    }

    @Override
    void abort() {
        if (state != State.CLOSED) {
            pool.remove(key, this);
            markClosed();
            ProxyChannels.close(channel);
        }
    }

    private void markClosed() {
        state = State.CLOSED;
        timer.close();
        pool.onConnectionClosed(key);
    }

    @Override
    void switchToRawBytes() {
        removeCodec();
    }

    private void removeCodec() {
        if (channel.pipeline().context(codec) != null) {
            channel.pipeline().remove(codec);
        }
    }

    /** For example, the 408 with which some servers close an idle connection. */
    @Override
    void onUnsolicitedData() {
        finish();
    }

    private void onTimeout() {
        if (state == State.OPEN) {
            finish();
        } else {
            abort();
        }
    }

    /** Keeps bytes beyond the end of a response from being read as the start of the next one. */
    private final class ResponseDecoder extends HttpResponseDecoder {
        private boolean interim;

        ResponseDecoder() {
            super(new HttpDecoderConfig().setMaxHeaderSize(HttpLimits.RESPONSE_HEADER_BYTES)
                    .setMaxChunkSize(MAX_CHUNK_BYTES).setAllowDuplicateContentLengths(true)
                    // Simple servers end their lines with a bare LF.
                    .setStrictLineParsing(false));
        }

        @Override
        protected boolean isContentAlwaysEmpty(HttpMessage response) {
            interim = ((HttpResponse) response).status().codeClass() == HttpStatusClass.INFORMATIONAL;
            if (interim) {
                return true;
            }
            boolean head = isAttachedToHeadRequest();
            boolean empty = head || super.isContentAlwaysEmpty(response);
            // A server that sends the announced body regardless may do so after the connection has its next request.
            if (empty && (HttpUtil.isTransferEncodingChunked(response)
                    || HttpUtil.getContentLength(response, head ? 1L : 0L) > 0)) {
                reusable = false;
            }
            return empty;
        }

        @Override
        protected void decode(ChannelHandlerContext context, ByteBuf in, List<Object> out) throws Exception {
            super.decode(context, in, out);
            if (!interim && in.isReadable() && !out.isEmpty() && out.getLast() instanceof LastHttpContent) {
                in.skipBytes(in.readableBytes());
                reusable = false;
            }
        }
    }

    /** Sees the end of the connection before the codec does, which would take any end for that of the body. */
    private final class ConnectionEvents extends ChannelInboundHandlerAdapter {
        @Override
        public void channelRead(ChannelHandlerContext context, Object message) {
            if (message == HalfClose.END) {
                onInputEnded(context);
            } else if (message == TunnelNotice.SHUTDOWN) {
                reusable = false;
                if (!isAttached()) {
                    finish();
                }
            } else if (state == State.OPEN && isAttached()) {
                context.fireChannelRead(message);
            } else {
                ReferenceCountUtil.release(message);
                finish();
            }
        }

        private void onInputEnded(ChannelHandlerContext context) {
            if (hasWriteFailed()) {
                onClosed(); // Once a write has reported a reset, a read reports only the end of the input.
                return;
            }
            if (state == State.OPEN && !isAttached()) {
                pool.onIdleConnectionEnded(key.target(), idleSinceNanos);
            }
            inputEnded = true;
            if (isAttached()) {
                context.fireUserEventTriggered(ChannelInputShutdownEvent.INSTANCE);
            }
            if (isAttached()) {
                onEnded();
            } else {
                finish();
                releaseIfFinished();
            }
        }

        @Override
        public void channelInactive(ChannelHandlerContext context) {
            onClosed();
            context.fireChannelInactive();
        }
    }
}
