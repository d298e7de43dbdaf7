package dev.mure.cli.connect;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import dev.mure.client.transport.ConnectCall;
import java.io.Closeable;
import java.io.IOException;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * The decoded messages of a server stream.
 *
 * @param <T> type of the messages
 */
public final class MessageStream<T> implements Closeable {

    interface Decoder<T> {
        T decode(ByteString bytes) throws IOException;
    }

    private final ConnectCall call;
    private final Decoder<T> decoder;

    MessageStream(ConnectCall call, Decoder<T> decoder) {
        this.call = call;
        this.decoder = decoder;
    }

    static <T extends Message> MessageStream<T> of(ConnectCall call, T prototype) {
        return new MessageStream<>(call, bytes -> ControlClient.parse(bytes, prototype));
    }

    /**
     * Reads the next message.
     *
     * @param idleTimeout maximum time to wait; the stream is unusable after it expires
     * @return null once the stream has completed successfully
     * @throws IOException on a retryable failure: the manager died, stopped or lost its leader
     * @throws ControlApiException on a permanent error
     */
    public @Nullable T next(Duration idleTimeout) throws IOException {
        try {
            ByteString message = call.next(idleTimeout);
            return message == null ? null : decoder.decode(message);
        } catch (IOException e) {
            throw ControlApiException.requireRetryable(e);
        }
    }

    @Override
    public void close() {
        call.close();
    }
}
