package dev.mure.manager.api.streams;

import com.google.protobuf.MessageLite;
import dev.mure.manager.state.limits.Limits;
import io.grpc.Status;
import io.grpc.StatusException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/**
 * Bounds the memory that all streams between clients and tasks hold in this manager. That memory is not reserved,
 * because most streams are quiet. When the messages in transit exceed the bound, clients are disconnected: first those
 * that have stopped reading, and of these the one that holds the most. Thread-safe.
 */
final class StreamMemory {

    /** The threads and buffers of an open stream to an agent. */
    static final int STREAM_BYTES = 8 << 10;

    private final long maxBytes;
    private final LongSupplier nanoTime;
    private final Set<Client> clients = new HashSet<>();
    private long usedBytes;

    /** Releases memory. */
    interface Hold extends AutoCloseable {
        @Override
        void close();
    }

    StreamMemory(long maxBytes, LongSupplier nanoTime) {
        this.maxBytes = maxBytes;
        this.nanoTime = nanoTime;
    }

    /** Returns a bound of half the heap's limit. Most of the memory is that of flow control windows, outside the heap. */
    static StreamMemory ofThisProcess() {
        return new StreamMemory(Runtime.getRuntime().maxMemory() / 2, System::nanoTime);
    }

    /** @param disconnect ends all streams of the client with an error; must not block */
    Client newClient(Consumer<StatusException> disconnect) {
        return new Client(disconnect);
    }

    /** The share of one client's call. */
    final class Client {

        private final Consumer<StatusException> disconnect;
        private long heldBytes;
        private int waitingMessages;
        private long progressNanos;
        private boolean evicted;

        private Client(Consumer<StatusException> disconnect) {
            this.disconnect = disconnect;
        }

        /** Counts an open stream to an agent. */
        Hold holdStream() {
            return hold(this, STREAM_BYTES, 0);
        }

        /** Counts a message that waits for its receiver, and what arrives behind it: another message and a window. */
        Hold holdMessage(MessageLite message) {
            return hold(this, 2L * message.getSerializedSize() + Limits.FLOW_CONTROL_WINDOW_BYTES, 1);
        }

        private boolean isStalled(long nowNanos) {
            return waitingMessages > 0 && nowNanos - progressNanos >= Limits.RESPONSE_STALL.toNanos();
        }
    }

    private Hold hold(Client client, long bytes, int messages) {
        for (Client victim : add(client, bytes, messages)) {
            victim.disconnect.accept(Status.RESOURCE_EXHAUSTED.withDescription("this manager has no memory left for"
                    + " streams: read faster or from fewer tasks, or use another manager").asException());
        }
        return () -> add(client, -bytes, -messages);
    }

    /** Returns the clients that must be disconnected. Their memory counts as free at once, so that no others follow. */
    private synchronized List<Client> add(Client client, long bytes, int messages) {
        if (client.evicted) {
            return List.of();
        }
        long now = nanoTime.getAsLong();
        if (messages < 0 || client.waitingMessages == 0) {
            client.progressNanos = now;
        }
        client.waitingMessages += messages;
        client.heldBytes += bytes;
        usedBytes += bytes;
        if (client.heldBytes == 0) {
            clients.remove(client);
        } else {
            clients.add(client);
        }
        List<Client> victims = new ArrayList<>();
        while (usedBytes > maxBytes) {
            Client victim = Collections.max(clients,
                    Comparator.comparing((Client other) -> other.isStalled(now))
                            .thenComparingLong(other -> other.heldBytes));
            victim.evicted = true;
            clients.remove(victim);
            usedBytes -= victim.heldBytes;
            victims.add(victim);
        }
        return List.copyOf(victims);
    }
}
