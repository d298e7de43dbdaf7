package dev.mure.it.volumes;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.it.volumes.TypedStack.Container;
import java.io.BufferedReader;
import java.io.IOException;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/**
 * Writes new keys to every Redis that runs in a stack, and records which were acknowledged. It uses their Unix sockets,
 * so it reaches both sides of a partition, as clients do.
 */
final class RedisWriter implements AutoCloseable {

    private static final long INTERVAL_MILLIS = 100;
    private static final int FEW_WRITES = 3;

    private final TypedStack stack;
    private final List<String> acknowledged = new CopyOnWriteArrayList<>();
    private final ScheduledExecutorService executor = Executors.newSingleThreadScheduledExecutor();
    private final Future<?> writes;
    private int lastKey;

    RedisWriter(TypedStack stack) {
        this.stack = stack;
        writes = executor.scheduleWithFixedDelay(this::write, 0, INTERVAL_MILLIS, TimeUnit.MILLISECONDS);
    }

    private void write() {
        for (Container server : stack.running()) {
            lastKey++;
            String key = "key" + lastKey;
            if (send(server, "SET " + key + " 1").equals("+OK")) {
                acknowledged.add(key);
            }
        }
    }

    /** Returns the first line of the response; empty if the server is starting or has stopped. */
    private static String send(Container server, String command) {
        try (SocketChannel channel = SocketChannel
                .open(UnixDomainSocketAddress.of("/proc/" + server.pid() + "/root" + VolumeHosts.REDIS_SOCKET))) {
            channel.write(ByteBuffer.wrap((command + "\r\n").getBytes(StandardCharsets.UTF_8)));
            String line = new BufferedReader(Channels.newReader(channel, StandardCharsets.UTF_8)).readLine();
            return line == null ? "" : line;
        } catch (IOException e) {
            return "";
        }
    }

    void awaitWrites() {
        int before = acknowledged.size();
        TypedStack.awaiting("Redis acknowledges writes").failFast(() -> {
            if (writes.isDone()) {
                throw new AssertionError(writes.exceptionNow());
            }
        }).until(() -> acknowledged.size() >= before + FEW_WRITES);
    }

    /** Asserts that a single server runs, which takes writes and has all that were acknowledged. */
    void assertNoneLost() {
        awaitWrites();
        close();
        // The last writes may have gone to a server that is being replaced.
        TypedStack.awaiting("Redis has every key").untilAsserted(() -> assertThat(stack.running()).singleElement()
                .satisfies(server -> assertThat(acknowledged).as("the lost ones of %d keys", acknowledged.size())
                        .filteredOn(key -> !send(server, "EXISTS " + key).equals(":1")).isEmpty()));
    }

    @Override
    public void close() {
        executor.close();
    }
}
