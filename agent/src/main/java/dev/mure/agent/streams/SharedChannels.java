package dev.mure.agent.streams;

import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;

/**
 * Reference-counted gRPC channels to managers, each kept open as long as a stream uses it. A stalled stream does not
 * block other streams on its channel.
 */
public final class SharedChannels {

    private static final class Entry {
        private final ManagedChannel channel;
        private final Set<Runnable> disconnectListeners = ConcurrentHashMap.newKeySet();
        private int references;

        Entry(ManagedChannel channel) {
            this.channel = channel;
            watch(channel.getState(false));
        }

        private void watch(ConnectivityState state) {
            if (state != ConnectivityState.SHUTDOWN) {
                channel.notifyWhenStateChanged(state, () -> {
                    if (state == ConnectivityState.READY) {
                        disconnectListeners.forEach(Runnable::run);
                    }
                    watch(channel.getState(false));
                });
            }
        }
    }

    private final Function<String, ManagedChannel> dial;
    private final Map<String, Entry> channels = new HashMap<>();

    public SharedChannels(Function<String, ManagedChannel> dial) {
        this.dial = dial;
    }

    /** A reference to a channel, released by closing the lease. */
    public record Lease(ManagedChannel channel, Runnable onClose) implements AutoCloseable {
        @Override
        public void close() {
            onClose.run();
        }
    }

    public Lease lease(String manager) {
        return lease(manager, () -> {});
    }

    /**
     * @param onDisconnect called if the connection is lost. gRPC reports that to a call only behind its unread input
     */
    synchronized Lease lease(String manager, Runnable onDisconnect) {
        Entry entry = channels.computeIfAbsent(manager, _ -> new Entry(dial.apply(manager)));
        entry.references++;
        entry.disconnectListeners.add(onDisconnect);
        return new Lease(entry.channel, () -> {
            entry.disconnectListeners.remove(onDisconnect);
            release(manager, entry);
        });
    }

    private synchronized void release(String manager, Entry entry) {
        entry.references--;
        if (entry.references == 0) {
            channels.remove(manager);
            entry.channel.shutdown();
        }
    }
}
