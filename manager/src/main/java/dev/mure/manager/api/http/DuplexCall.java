package dev.mure.manager.api.http;

import com.google.protobuf.Message;
import dev.mure.spec.SpecLimits;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.MethodDescriptor;
import io.grpc.StatusException;
import io.grpc.stub.BlockingClientCall;
import io.grpc.stub.ClientCalls;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import org.eclipse.jetty.http.HttpHeader;
import org.eclipse.jetty.io.AbstractConnection;
import org.eclipse.jetty.io.Connection;
import org.eclipse.jetty.io.EndPoint;
import org.eclipse.jetty.server.HttpStream;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.Blocker;
import org.eclipse.jetty.util.BufferUtil;
import org.eclipse.jetty.util.Callback;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A bidirectional streaming call over an upgraded HTTP connection. After the upgrade either side may send messages at
 * any time, framed as in other streams. An idle side sends pings, so that a vanished peer is detected.
 */
final class DuplexCall extends AbstractConnection implements Connection.UpgradeTo {

    static final String PROTOCOL = "mure-stream";

    private static final Logger log = LoggerFactory.getLogger(DuplexCall.class);
    /** Clients ping three times within this period. */
    private static final Duration IDLE_TIMEOUT = Duration.ofSeconds(30);
    private static final Duration BLOCKED_PING_INTERVAL = Duration.ofSeconds(2);

    private final MessageCodec codec;
    private final Channel channel;
    private final MethodDescriptor<Message, Message> method;
    private final Lock writing = new ReentrantLock();
    private ByteBuffer received = BufferUtil.allocate(1 << 14);

    private DuplexCall(EndPoint endPoint, Executor executor, MessageCodec codec, Channel channel,
            MethodDescriptor<Message, Message> method) {
        super(endPoint, executor);
        this.codec = codec;
        this.channel = channel;
        this.method = method;
    }

    /** True if the request asks for the upgrade to this protocol. */
    static boolean isUpgradeRequest(Request request) {
        return PROTOCOL.equalsIgnoreCase(request.getHeaders().get(HttpHeader.UPGRADE));
    }

    /** Responds with 101 and takes over the request's connection. */
    static void open(Request request, Response response, Callback callback, Executor executor, MessageCodec codec,
            Channel channel, MethodDescriptor<Message, Message> method) {
        EndPoint endPoint = request.getConnectionMetaData().getConnection().getEndPoint();
        endPoint.setIdleTimeout(IDLE_TIMEOUT.toMillis());
        request.setAttribute(HttpStream.UPGRADE_CONNECTION_ATTRIBUTE,
                new DuplexCall(endPoint, executor, codec, channel, method));
        response.setStatus(101);
        response.getHeaders().put(HttpHeader.CONNECTION, "Upgrade");
        response.getHeaders().put(HttpHeader.UPGRADE, PROTOCOL);
        response.write(true, BufferUtil.EMPTY_BUFFER, callback);
    }

    /** Buffers the bytes that the client sent directly after its request. */
    @Override
    public void onUpgradeTo(ByteBuffer prefilled) {
        received = BufferUtil.allocate(Math.max(1 << 14, prefilled.remaining()));
        BufferUtil.append(received, prefilled);
    }

    @Override
    public void onOpen() {
        super.onOpen();
        Thread.ofVirtual().name("duplex-call").start(this::run);
    }

    @Override
    public void onFillable() {
        // A dedicated thread does the reading.
    }

    private void run() {
        BlockingClientCall<Message, Message> call =
                ClientCalls.blockingBidiStreamingCall(channel, method, CallOptions.DEFAULT);
        Thread _ = Thread.ofVirtual().name("duplex-input").start(() -> forwardInput(call));
        try {
            for (Message next = call.read(); next != null; next = call.read()) {
                write(StreamFrame.wrap(codec.serialize(next)));
            }
            write(ConnectBridge.successFrame());
        } catch (StatusException e) {
            writeEnd(ConnectErrorBody.of(e.getStatus(), e.getTrailers()));
        } catch (IOException e) {
            call.cancel("the client disconnected", e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } finally {
            // Also ends the reader thread.
            getEndPoint().close();
        }
    }

    private void writeEnd(ConnectErrorBody error) {
        try {
            write(StreamFrame.of(StreamFrame.END_OF_STREAM, error.endOfStream()));
        } catch (IOException e) {
            log.debug("Failed to send the stream's final status", e);
        }
    }

    private void forwardInput(BlockingClientCall<Message, Message> call) {
        try {
            while (true) {
                ByteBuffer header = ByteBuffer.wrap(read(StreamFrame.HEADER_BYTES));
                byte flags = header.get();
                int length = header.getInt();
                if (length < 0 || length > SpecLimits.REQUEST_BYTES) {
                    throw new IOException("a message of " + Integer.toUnsignedLong(length) + " bytes");
                }
                byte[] message = read(length);
                switch (flags) {
                    case StreamFrame.MESSAGE -> forward(call, ConnectBridge.parse(codec, message, method));
                    case StreamFrame.END_OF_STREAM -> call.halfClose();
                    case StreamFrame.PING -> ping();
                    default -> throw new IOException("unknown frame type");
                }
            }
        } catch (IOException e) {
            call.cancel("the client disconnected", e);
        } catch (StatusException e) {
            call.cancel(e.getMessage(), e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /**
     * Pings the client while the call takes no input, because the client's own pings and the end of its connection are
     * behind that input. A write fails if the client has gone.
     */
    private void forward(BlockingClientCall<Message, Message> call, Message message)
            throws IOException, StatusException, InterruptedException {
        while (true) {
            try {
                call.write(message, BLOCKED_PING_INTERVAL.toMillis(), TimeUnit.MILLISECONDS);
                return;
            } catch (TimeoutException e) {
                ping();
            }
        }
    }

    /**
     * Output that is being written serves as a ping. Waiting for it would leave the client's later pings unread, and
     * the connection of a slow reader would count as idle.
     */
    private void ping() throws IOException {
        if (writing.tryLock()) {
            try {
                write(StreamFrame.of(StreamFrame.PING, new byte[0]));
            } finally {
                writing.unlock();
            }
        }
    }

    private byte[] read(int count) throws IOException, InterruptedException {
        byte[] bytes = new byte[count];
        int offset = 0;
        while (offset < count) {
            if (!received.hasRemaining()) {
                if (count - offset >= received.capacity()) {
                    // Bypassing the buffer saves system calls.
                    offset += fill(ByteBuffer.wrap(bytes).slice(offset, count - offset));
                    continue;
                }
                fill(received);
            }
            int length = Math.min(count - offset, received.remaining());
            received.get(bytes, offset, length);
            offset += length;
        }
        return bytes;
    }

    /** Replaces the content of the buffer, and returns its new size. */
    private int fill(ByteBuffer buffer) throws IOException {
        BufferUtil.clear(buffer);
        int count = getEndPoint().fill(buffer);
        while (count == 0) {
            try (Blocker.Callback readable = Blocker.callback()) {
                getEndPoint().fillInterested(readable);
                readable.block();
            }
            count = getEndPoint().fill(buffer);
        }
        if (count < 0) {
            throw new EOFException("the connection was closed");
        }
        return count;
    }

    /** Blocks until the bytes are written, so that a slow client applies backpressure to the task. */
    private void write(ByteBuffer... bytes) throws IOException {
        writing.lock();
        try (Blocker.Callback written = Blocker.callback()) {
            getEndPoint().write(written, bytes);
            written.block();
        } finally {
            writing.unlock();
        }
    }
}
