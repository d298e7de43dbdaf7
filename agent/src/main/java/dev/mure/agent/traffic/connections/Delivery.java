package dev.mure.agent.traffic.connections;

import dev.mure.agent.runtime.SocketTables;
import dev.mure.node.Deadline;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Waits until a client has acknowledged everything that was written to it, because a reset discards the rest. Java's
 * sockets do not tell, so one thread polls the kernel's socket table for all waiting connections.
 */
public final class Delivery {

    private static final Logger log = LoggerFactory.getLogger(Delivery.class);
    private static final SocketTables TABLES = new SocketTables(Path.of("/proc/self/net"));
    private static final Duration POLL_INTERVAL = Duration.ofMillis(100);
    /** The table is expensive on a busy host, so each reading is followed by a pause of this many times its duration. */
    private static final int PAUSE_FACTOR = 4;
    /** For a client that does not read. */
    private static final Duration STALL_TIMEOUT = Duration.ofSeconds(60);
    /** A connection that has ended is not listed, but a table that changes while it is read may omit any. */
    private static final int MAX_MISSES = 3;
    private static final BlockingQueue<Delivery> WAITING = new LinkedBlockingQueue<>();

    static {
        Thread.ofVirtual().name("delivery").start(Delivery::pollForever);
    }

    private record Addresses(SocketAddress local, SocketAddress peer) {}

    private final Channel client;
    private final Addresses addresses;
    private final ChannelFuture flushed;
    private final Runnable action;
    // Confined to the polling thread.
    private boolean flushedBeforePoll;
    private int misses;
    private long lastUnacknowledged;
    private Deadline stall = Deadline.after(STALL_TIMEOUT);

    private Delivery(Channel client, Runnable action) {
        this.client = client;
        this.action = action;
        addresses = new Addresses(client.localAddress(), client.remoteAddress());
        flushed = client.writeAndFlush(Unpooled.EMPTY_BUFFER);
    }

    /** Runs the action on the client's event loop once all is delivered, or the client has stalled or left. */
    public static void after(Channel client, Runnable action) {
        WAITING.add(new Delivery(client, action));
    }

    private static void pollForever() {
        try {
            while (true) {
                List<Delivery> batch = new ArrayList<>(List.of(WAITING.take()));
                WAITING.drainTo(batch);
                long startNanos = System.nanoTime();
                poll(batch);
                Thread.sleep(POLL_INTERVAL.plusNanos(PAUSE_FACTOR * (System.nanoTime() - startNanos)));
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private static void poll(List<Delivery> batch) throws InterruptedException {
        Set<Addresses> wanted = new HashSet<>();
        for (Delivery delivery : batch) {
            delivery.flushedBeforePoll = delivery.flushed.isDone();
            wanted.add(delivery.addresses);
        }
        Map<Addresses, Long> unacknowledged = new HashMap<>();
        try {
            for (SocketTables.Socket socket : TABLES.connections(socket -> wanted.contains(addressesOf(socket)))) {
                unacknowledged.put(addressesOf(socket), socket.unacknowledged());
            }
        } catch (IOException e) {
            log.debug("Cannot tell what clients have received", e);
            wanted.forEach(addresses -> unacknowledged.put(addresses, 0L));
        }
        for (Delivery delivery : batch) {
            if (delivery.isOver(unacknowledged.get(delivery.addresses))) {
                delivery.finish();
            } else {
                WAITING.add(delivery);
            }
        }
    }

    private static Addresses addressesOf(SocketTables.Socket socket) {
        return new Addresses(new InetSocketAddress(socket.address(), socket.port()), socket.peer());
    }

    private boolean isOver(@Nullable Long unacknowledged) {
        if (unacknowledged == null) {
            return ++misses == MAX_MISSES || !client.isActive();
        }
        misses = 0;
        if (unacknowledged != lastUnacknowledged) {
            lastUnacknowledged = unacknowledged;
            stall = Deadline.after(STALL_TIMEOUT);
        }
        return (flushedBeforePoll && unacknowledged == 0) || stall.isExpired() || !client.isActive();
    }

    private void finish() {
        try {
            client.eventLoop().execute(action);
        } catch (RejectedExecutionException e) {
            log.debug("The proxy has closed during a delivery", e);
        }
    }
}
