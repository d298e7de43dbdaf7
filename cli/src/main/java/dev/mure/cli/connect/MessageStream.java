package dev.mure.cli.connect;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import dev.mure.client.transport.ConnectCall;
import dev.mure.client.transport.Liveness;
import dev.mure.client.transport.Retries;
import dev.mure.client.transport.StreamMonitor;
import java.io.Closeable;
import java.io.IOException;
import java.net.SocketTimeoutException;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * The decoded messages of a server stream, which fails when its {@link StreamMonitor} gives up on the manager.
 *
 * @param <T> type of the messages
 */
public final class MessageStream<T> implements Closeable {

    /** @param message null to skip it */
    private record Decoded<T>(@Nullable T message, Liveness liveness) {}

    private interface Decoder<T> {
        Decoded<T> decode(ByteString bytes) throws IOException;
    }

    private final ConnectCall call;
    private final StreamMonitor<Endpoint> monitor;
    private final Decoder<T> decoder;

    private MessageStream(ConnectCall call, Retries<Endpoint> retries, Decoder<T> decoder) {
        this.call = call;
        this.monitor = new StreamMonitor<>(retries, MessageStream::hasLeader);
        this.decoder = decoder;
    }

    /** Returns the messages without the heartbeats. */
    static <T extends Message> MessageStream<T> of(ConnectCall call, Retries<Endpoint> retries, T prototype) {
        return new MessageStream<>(call, retries, bytes -> {
            T message = ControlClient.parse(bytes, prototype);
            Liveness liveness = Liveness.of(message);
            return new Decoded<>(liveness.heartbeat() ? null : message, liveness);
        });
    }

    /** Returns the messages as they are, for another client that shows the state of the stream. */
    static MessageStream<ByteString> ofJson(ConnectCall call, Retries<Endpoint> retries) {
        return new MessageStream<>(call, retries, bytes -> new Decoded<>(bytes, Liveness.ofJson(bytes)));
    }

    private static boolean hasLeader(Endpoint manager) {
        try (ConnectCall probe = ConnectCall.connect(manager, "ListServices", StreamMonitor.PROBE_TIMEOUT)) {
            var _ = probe.unary(ConnectCall.PROTO, StreamMonitor.probe().toByteString(),
                    StreamMonitor.PROBE_TIMEOUT.toMillis());
            return true;
        } catch (IOException e) {
            return false;
        }
    }

    /**
     * Reads the next message.
     *
     * @param idleTimeout maximum time to wait if the stream has no heartbeats
     * @return null once the stream has completed successfully
     * @throws IOException on a retryable failure: the manager died, stopped, is silent or lost its leader
     * @throws ControlApiException on a permanent error
     */
    public @Nullable T next(Duration idleTimeout) throws IOException {
        return next(idleTimeout, () -> {});
    }

    /** Like {@link #next(Duration)}, and runs an action whenever it has consumed all that has been received. */
    @Nullable T next(Duration idleTimeout, Runnable beforeWaiting) throws IOException {
        try {
            while (true) {
                if (!call.hasBufferedInput()) {
                    beforeWaiting.run();
                }
                ByteString bytes = call.next(monitor.idleTimeout(idleTimeout));
                if (bytes == null) {
                    return null;
                }
                Decoded<T> decoded = decoder.decode(bytes);
                if (!monitor.onMessage(decoded.liveness())) {
                    throw new IOException("it has no leader, but another manager has");
                }
                if (decoded.message() != null) {
                    return decoded.message();
                }
            }
        } catch (SocketTimeoutException e) {
            monitor.onTimeout();
            throw monitor.hasHeartbeats() ? new SilentManagerException() : e;
        } catch (IOException e) {
            throw ControlApiException.requireRetryable(e);
        }
    }

    @Override
    public void close() {
        call.close();
    }

    /** Thrown when heartbeats stop. Any other timeout may be due to a quiet stream. */
    static final class SilentManagerException extends SocketTimeoutException {
        SilentManagerException() {
            super("no response for " + StreamMonitor.HEARTBEAT_TIMEOUT.toSeconds() + " seconds");
        }
    }
}
