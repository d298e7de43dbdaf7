package dev.mure.agent.dockerapi;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.epoll.EpollDomainSocketChannel;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import io.netty.handler.codec.DecoderException;
import io.netty.handler.codec.http.HttpContent;
import io.netty.handler.codec.http.HttpMessage;
import io.netty.handler.codec.http.HttpObject;
import io.netty.handler.codec.http.LastHttpContent;
import io.netty.util.ReferenceCountUtil;
import java.io.ByteArrayOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Blocking reads and writes on a Netty channel, for virtual threads. The socket is read only while a reader waits, so a
 * slow reader applies backpressure to the peer and at most one socket buffer is queued.
 */
final class BlockingChannel implements AutoCloseable {

    static final Duration NO_TIMEOUT = Duration.ofNanos(Long.MAX_VALUE);

    private static final Logger log = LoggerFactory.getLogger(BlockingChannel.class);
    private static final Duration PROBE_INTERVAL = Duration.ofMillis(500);
    private static final ByteBuffer PROBE = ByteBuffer.allocateDirect(1);

    private enum Marker {
        END_OF_BODY, END_OF_INPUT
    }

    /** Thrown if the peer sends invalid HTTP or exceeds a limit. */
    static final class MalformedException extends IOException {

        private static final long serialVersionUID = 1L;

        MalformedException(String message) {
            super(message);
        }
    }

    private final EpollDomainSocketChannel channel;
    /** Holds {@link HttpMessage}, {@code byte[]}, {@link Marker} and {@link MalformedException}. */
    private final BlockingQueue<Object> inbound = new LinkedBlockingQueue<>();
    private final CompletableFuture<Void> disconnected = new CompletableFuture<>();
    private volatile Duration timeout = NO_TIMEOUT;
    /** Confined to the event loop. */
    private boolean inputEnded;

    /** @param codec the handlers next to the socket, an encoder first; the channel must not be registered yet */
    BlockingChannel(EpollDomainSocketChannel channel, ChannelHandler... codec) {
        this.channel = channel;
        // A failed write must not discard what the peer sent before it stopped reading.
        channel.config().setAllowHalfClosure(true).setAutoRead(false).setAutoClose(false);
        channel.pipeline().addLast(codec).addLast(new InboundHandler());
    }

    /** Sets the timeout of each subsequent read and write. */
    void setTimeout(Duration timeout) {
        this.timeout = timeout;
    }

    /** Completes when the peer has closed both directions. A half-close is not a disconnect. */
    CompletableFuture<Void> disconnected() {
        return disconnected;
    }

    /** Reads the start line and headers of the next message; empty at the end of input. */
    Optional<HttpMessage> readHead() throws IOException {
        return take() instanceof HttpMessage head ? Optional.of(head) : Optional.empty();
    }

    /** Reads the next chunk of the current body; empty at the end of the body. */
    Optional<byte[]> readContent() throws IOException {
        Object next = take();
        if (next == Marker.END_OF_INPUT) {
            throw new EOFException("the connection closed in the middle of a message");
        }
        return next instanceof byte[] content ? Optional.of(content) : Optional.empty();
    }

    byte[] readBody(int maxBytes) throws IOException {
        ByteArrayOutputStream body = new ByteArrayOutputStream();
        for (Optional<byte[]> chunk = readContent(); chunk.isPresent(); chunk = readContent()) {
            body.write(chunk.get());
            if (body.size() > maxBytes) {
                throw new MalformedException("the body is larger than " + maxBytes + " bytes");
            }
        }
        return body.toByteArray();
    }

    /** Copies undecoded bytes to the other channel until the end of input, then half-closes that channel. */
    void transferTo(BlockingChannel target) throws IOException {
        for (Object next = take(); next != Marker.END_OF_INPUT; next = take()) {
            if (next instanceof byte[] bytes) {
                target.writeRaw(bytes);
            }
        }
        try {
            target.await(target.channel.shutdownOutput());
        } catch (RejectedExecutionException e) {
            throw shutdownException(e);
        }
    }

    /** Writes from the encoder's own context, which bypasses the encoder. A closed channel has no handlers left. */
    private void writeRaw(byte[] bytes) throws IOException {
        ChannelHandlerContext encoder = channel.pipeline().firstContext();
        if (encoder == null) {
            throw new ClosedChannelException();
        }
        await(encoder.writeAndFlush(Unpooled.wrappedBuffer(bytes)));
    }

    void write(HttpObject message) throws IOException {
        await(channel.writeAndFlush(message));
    }

    void await(ChannelFuture operation) throws IOException {
        try {
            if (!operation.await(timeout.toNanos(), TimeUnit.NANOSECONDS)) {
                throw new SocketTimeoutException();
            }
        } catch (InterruptedException e) {
            throw interruptedException();
        }
        if (!operation.isSuccess()) {
            throw new IOException(operation.cause());
        }
    }

    private Object take() throws IOException {
        if (inbound.isEmpty()) {
            requestRead();
        }
        Object next;
        try {
            next = inbound.poll(timeout.toNanos(), TimeUnit.NANOSECONDS);
        } catch (InterruptedException e) {
            throw interruptedException();
        }
        if (next == null) {
            throw new SocketTimeoutException();
        }
        if (next instanceof MalformedException malformed) {
            throw malformed;
        }
        if (next == Marker.END_OF_INPUT) {
            inbound.add(next);
        }
        return next;
    }

    private void requestRead() throws IOException {
        try {
            channel.eventLoop().execute(() -> {
                if (!inputEnded) {
                    channel.read();
                }
            });
        } catch (RejectedExecutionException e) {
            throw shutdownException(e);
        }
    }

    private static IOException shutdownException(RejectedExecutionException cause) {
        return new IOException("the proxy has shut down", cause);
    }

    /**
     * Converts an interrupt, which cancels the request of a disconnected client, to an exception, and restores the
     * thread's interrupt flag.
     */
    static InterruptedIOException interruptedException() {
        Thread.currentThread().interrupt();
        return new InterruptedIOException("the request was cancelled");
    }

    @Override
    public void close() {
        var _ = channel.close();
    }

    private final class InboundHandler extends ChannelInboundHandlerAdapter {

        @Override
        public void channelRead(ChannelHandlerContext context, Object message) {
            try {
                if (message instanceof HttpObject http && http.decoderResult().isFailure()) {
                    inbound.add(new MalformedException(String.valueOf(http.decoderResult().cause().getMessage())));
                } else if (message instanceof HttpMessage head) {
                    inbound.add(head);
                } else if (message instanceof HttpContent content) {
                    if (content.content().isReadable()) {
                        inbound.add(ByteBufUtil.getBytes(content.content()));
                    }
                    if (content instanceof LastHttpContent) {
                        inbound.add(Marker.END_OF_BODY);
                    }
                } else if (message instanceof ByteBuf bytes) {
                    inbound.add(ByteBufUtil.getBytes(bytes));
                }
            } finally {
                ReferenceCountUtil.release(message);
            }
        }

        @Override
        public void userEventTriggered(ChannelHandlerContext context, Object event) {
            if (event == ChannelInputShutdownEvent.INSTANCE && !inputEnded) {
                endInput();
                scheduleProbe();
            }
        }

        @Override
        public void channelInactive(ChannelHandlerContext context) {
            endInput();
            disconnected.complete(null);
        }

        @Override
        public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
            log.debug("Docker socket connection failed", cause);
            if (cause instanceof DecoderException) {
                close();
            }
        }

        private void endInput() {
            inputEnded = true;
            inbound.add(Marker.END_OF_INPUT);
        }

        private void scheduleProbe() {
            var _ = channel.eventLoop().schedule(this::probe, PROBE_INTERVAL.toMillis(), TimeUnit.MILLISECONDS);
        }

        /**
         * Detects a disconnect. A reader cannot distinguish a close from a half-close, but an empty write fails only
         * after a close.
         */
        private void probe() {
            if (!channel.isOpen()) {
                return;
            }
            try {
                int _ = channel.fd().write(PROBE, 0, 0);
                scheduleProbe();
            } catch (IOException e) {
                disconnected.complete(null);
            }
        }
    }
}
