package dev.mure.cli.connect;

import com.google.protobuf.MessageLite;
import com.google.protobuf.Parser;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * A method that streams both ways: one thread reads, any may write. Pings show each side that the other is there, however long both are
 * silent.
 *
 * @param <O> type of the messages that come
 */
public final class DuplexStream<O> implements Closeable {
    private static final String PROTOCOL = "mure-stream";
    private static final Duration PING_PERIOD = Duration.ofSeconds(10);
    private static final Duration SILENCE = Duration.ofSeconds(30);
    private static final byte[] NOTHING = new byte[0];

    private final HttpConnection connection;
    private final MessageStream<O> answers;
    private final Thread pinger;

    private DuplexStream(HttpConnection connection, Parser<O> parser) {
        this.connection = connection;
        this.answers = new MessageStream<>(connection, parser::parseFrom);
        this.pinger = Thread.ofVirtual().name("mure-ping").start(this::ping);
    }

    static <O> DuplexStream<O> open(Endpoint endpoint, String path, Parser<O> parser, Duration timeout)
            throws IOException {
        HttpConnection connection = HttpConnection.open(endpoint, timeout);
        try {
            int status = connection.upgrade(path, "application/connect+proto", PROTOCOL);
            if (status != 101) {
                throw MessageStream.passing(ControlClient.error(endpoint, path, status, connection.readBody()));
            }
            return new DuplexStream<>(connection, parser);
        } catch (IOException | RuntimeException e) {
            connection.close();
            throw e;
        }
    }

    public void send(MessageLite message) throws IOException {
        write(0, message.toByteArray());
    }

    /** Nothing more will be sent. */
    public void end() throws IOException {
        write(MessageStream.END, NOTHING);
    }

    private synchronized void write(int flags, byte[] message) throws IOException {
        connection.write(
                ByteBuffer.allocate(5 + message.length).put((byte) flags).putInt(message.length).put(message).flip());
    }

    /**
     * The next message.
     *
     * @return null when the server ended the stream well
     * @throws IOException when the stream broke
     * @throws ControlException when the server ended it with an error
     */
    public @Nullable O next() throws IOException {
        return answers.next(SILENCE);
    }

    private void ping() {
        try {
            while (true) {
                Thread.sleep(PING_PERIOD);
                write(MessageStream.PING, NOTHING);
            }
        } catch (IOException | InterruptedException e) {
            // The stream is over.
        }
    }

    @Override
    public void close() {
        pinger.interrupt();
        connection.close();
    }
}
