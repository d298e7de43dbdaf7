package dev.mure.agent.streams;

import io.grpc.ManagedChannel;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Function;

/**
 * Reference-counted gRPC channels to managers, each kept open as long as a stream uses it. A stalled stream does not
 * block other streams on its channel.
 */
final class SharedChannels {

    private static final class Shared {
        private final ManagedChannel channel;
        private int users;

        Shared(ManagedChannel channel) {
            this.channel = channel;
        }
    }

    private final Function<String, ManagedChannel> dial;
    private final Map<String, Shared> open = new HashMap<>();

    SharedChannels(Function<String, ManagedChannel> dial) {
        this.dial = dial;
    }

    /** A reference to a channel, released by closing the lease. */
    record Lease(ManagedChannel channel, Runnable end) implements AutoCloseable {
        @Override
        public void close() {
            end.run();
        }
    }

    synchronized Lease lease(String manager) {
        Shared shared = open.computeIfAbsent(manager, _ -> new Shared(dial.apply(manager)));
        shared.users++;
        return new Lease(shared.channel, () -> release(manager, shared));
    }

    private synchronized void release(String manager, Shared shared) {
        shared.users--;
        if (shared.users == 0) {
            open.remove(manager);
            shared.channel.shutdown();
        }
    }
}
