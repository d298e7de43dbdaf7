package dev.mure.client;

import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Deadline;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** A manager of this machine at its socket, where the same methods are called by the Connect protocol. A connection for each call. */
final class SocketManager implements Manager {

    private static final int END_OF_STREAM = 2;
    private static final int MAX_HEAD = 16 << 10;
    private static final Pattern LENGTH = Pattern.compile("(?im)^content-length: *(\\d{1,9})$");

    private final Path socket;
    private final Set<Exchange<?, ?>> open = ConcurrentHashMap.newKeySet();

    SocketManager(Path socket) {
        this.socket = socket;
    }

    @Override
    public <Q, R> R call(MethodDescriptor<Q, R> method, Q request, Deadline deadline) {
        try (Answers<R> answers = open(method, request)) {
            return Objects.requireNonNull(answers.next(deadline));
        }
    }

    @Override
    public <Q, R> Answers<R> open(MethodDescriptor<Q, R> method, Q request) {
        try {
            Exchange<Q, R> exchange = new Exchange<>(method, request);
            open.add(exchange);
            return exchange;
        } catch (IOException e) {
            throw broken(e);
        }
    }

    @Override
    public <Q, R> ClientCall<Q, R> duplex(MethodDescriptor<Q, R> method, CallOptions options) {
        throw Status.UNIMPLEMENTED
                .withDescription(method.getBareMethodName() + " needs a manager's port: use MureClient.connect")
                .asRuntimeException();
    }

    @Override
    public void close() {
        open.forEach(Exchange::close);
    }

    @Override
    public String toString() {
        return socket.toString();
    }

    private static StatusRuntimeException broken(IOException cause) {
        return Status.UNAVAILABLE.withDescription("no answer").withCause(cause).asRuntimeException();
    }

    private final class Exchange<Q, R> implements Answers<R> {
        private final MethodDescriptor<Q, R> method;
        private final Q request;
        private final SocketChannel connection;
        private final DataInputStream in;

        Exchange(MethodDescriptor<Q, R> method, Q request) throws IOException {
            this.method = method;
            this.request = request;
            connection = SocketChannel.open(StandardProtocolFamily.UNIX);
            in = new DataInputStream(new BufferedInputStream(Channels.newInputStream(connection)));
        }

        @Override
        @SuppressWarnings("FutureReturnValueIgnored") // Closing does not fail.
        public @Nullable R next(Deadline deadline) {
            // Such sockets have no timeouts.
            CompletableFuture<Boolean> late = new CompletableFuture<Boolean>()
                    .completeOnTimeout(true, deadline.timeRemaining(TimeUnit.NANOSECONDS), TimeUnit.NANOSECONDS);
            late.thenAccept(over -> {
                if (over) {
                    close();
                }
            });
            try {
                return connection.isConnected() ? streamed() : first(deadline);
            } catch (IOException e) {
                throw deadline.isExpired() ? Failures.silent(e) : broken(e);
            } finally {
                late.complete(false);
            }
        }

        private @Nullable R first(Deadline deadline) throws IOException {
            connection.connect(UnixDomainSocketAddress.of(socket));
            byte[] message = method.streamRequest(request).readAllBytes();
            boolean unary = method.getType().serverSendsOneMessage();
            if (unary) {
                post("Content-Type: application/proto\r\nConnect-Timeout-Ms: "
                        + Math.max(1, deadline.timeRemaining(TimeUnit.MILLISECONDS)), message);
            } else {
                post("Content-Type: application/connect+proto", ByteBuffer.allocate(5 + message.length)
                        .put((byte) 0).putInt(message.length).put(message).array());
            }
            String head = head();
            if (!head.startsWith(" 200", "HTTP/1.1".length())) {
                throw ConnectError.ofUnary(body(head));
            }
            return unary ? method.parseResponse(new ByteArrayInputStream(body(head))) : streamed();
        }

        /** As HTTP/1.0, to which no answer comes in chunks. */
        private void post(String headers, byte[] body) throws IOException {
            OutputStream out = new BufferedOutputStream(Channels.newOutputStream(connection));
            out.write(("POST /" + method.getFullMethodName() + " HTTP/1.0\r\nHost: localhost\r\n" + headers
                    + "\r\nContent-Length: " + body.length + "\r\n\r\n").getBytes(StandardCharsets.US_ASCII));
            out.write(body);
            out.flush();
        }

        private String head() throws IOException {
            StringBuilder head = new StringBuilder();
            while (head.indexOf("\r\n\r\n", head.length() - 4) < 0) {
                if (head.length() == MAX_HEAD) {
                    throw new IOException("what answers is no manager");
                }
                head.append((char) in.readUnsignedByte());
            }
            return head.toString();
        }

        /** Without a length half of an answer could pass for all of it. */
        private byte[] body(String head) throws IOException {
            Matcher length = LENGTH.matcher(head);
            if (!length.find()) {
                throw new IOException("an answer without a length");
            }
            return bytes(Integer.parseInt(length.group(1)));
        }

        private @Nullable R streamed() throws IOException {
            int flags = in.readUnsignedByte();
            byte[] message = bytes(in.readInt());
            if ((flags & END_OF_STREAM) != 0) {
                ConnectError.requireNoneAtEnd(message);
                return null;
            }
            return method.parseResponse(new ByteArrayInputStream(message));
        }

        private byte[] bytes(int length) throws IOException {
            if (length < 0 || length > MESSAGE_BYTES) {
                throw Status.RESOURCE_EXHAUSTED.withDescription("the answer is too large: ask with a page_size")
                        .asRuntimeException();
            }
            byte[] bytes = new byte[length];
            in.readFully(bytes);
            return bytes;
        }

        @Override
        public void close() {
            open.remove(this);
            try {
                connection.close();
            } catch (IOException e) {
                // Nothing more was to be sent.
            }
        }
    }
}
