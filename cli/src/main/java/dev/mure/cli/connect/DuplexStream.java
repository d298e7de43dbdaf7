package dev.mure.cli.connect;

import com.google.protobuf.Message;
import com.google.protobuf.MessageLite;
import dev.mure.client.transport.ConnectCall;
import dev.mure.client.transport.Retries;
import java.io.Closeable;
import java.io.IOException;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * A bidirectional stream. One thread reads, and any thread may write. Both sides send pings, so that each can tell an
 * idle peer from a dead one.
 *
 * @param <R> type of the response messages
 */
public final class DuplexStream<R extends Message> implements Closeable {
    private static final Duration PING_INTERVAL = Duration.ofSeconds(10);
    private static final Duration IDLE_TIMEOUT = Duration.ofSeconds(30);

    private final ConnectCall call;
    private final MessageStream<R> responses;
    private final Thread pinger;

    DuplexStream(ConnectCall call, Retries<Endpoint> retries, R prototype) {
        this.call = call;
        this.responses = MessageStream.of(call, retries, prototype);
        this.pinger = Thread.ofVirtual().name("mure-ping").start(this::sendPings);
    }

    public void send(MessageLite message) throws IOException {
        call.send(message.toByteString());
    }

    /** Signals that no more messages will be sent. */
    public void halfClose() throws IOException {
        call.halfClose();
    }

    /** See {@link MessageStream#next}. */
    public @Nullable R next() throws IOException {
        return responses.next(IDLE_TIMEOUT);
    }

    private void sendPings() {
        try {
            while (true) {
                Thread.sleep(PING_INTERVAL);
                call.ping();
            }
        } catch (IOException | InterruptedException e) {
            // The stream has ended.
        }
    }

    @Override
    public void close() {
        pinger.interrupt();
        call.close();
    }
}
