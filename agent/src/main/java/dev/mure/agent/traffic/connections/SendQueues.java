package dev.mure.agent.traffic.connections;

import dev.mure.agent.runtime.SocketTables;
import io.netty.channel.Channel;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.LongConsumer;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds out how many bytes in a socket its peer has not acknowledged. Java's sockets do not tell, so one thread reads
 * the kernel's socket table for all who ask.
 */
final class SendQueues {

    private static final Logger log = LoggerFactory.getLogger(SendQueues.class);
    private static final SocketTables TABLES = new SocketTables(Path.of("/proc/self/net"));
    private static final Duration POLL_INTERVAL = Duration.ofMillis(100);
    /** The table is expensive on a busy host, so each reading is followed by a pause of this many times its duration. */
    private static final int PAUSE_FACTOR = 4;
    /** A connection that has ended is not listed, but a table that changes while it is read may omit any. */
    private static final int MAX_READINGS = 3;
    private static final BlockingQueue<Query> WAITING = new LinkedBlockingQueue<>();

    static {
        Thread.ofVirtual().name("send-queues").start(SendQueues::pollForever);
    }

    private record Addresses(SocketAddress local, SocketAddress peer) {}

    private record Query(Channel socket, Addresses addresses, LongConsumer onResult, int reading) {}

    private SendQueues() {}

    /** Passes the number to the socket's event loop; 0 if the connection has ended. */
    static void read(Channel socket, LongConsumer onResult) {
        WAITING.add(new Query(socket, new Addresses(socket.localAddress(), socket.remoteAddress()), onResult, 1));
    }

    private static void pollForever() {
        try {
            while (true) {
                List<Query> batch = new ArrayList<>(List.of(WAITING.take()));
                WAITING.drainTo(batch);
                long startNanos = System.nanoTime();
                poll(batch);
                Thread.sleep(POLL_INTERVAL.plusNanos(PAUSE_FACTOR * (System.nanoTime() - startNanos)));
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private static void poll(List<Query> batch) throws InterruptedException {
        Set<Addresses> wanted = batch.stream().map(Query::addresses).collect(Collectors.toSet());
        Map<Addresses, Long> unacknowledged = new HashMap<>();
        try {
            for (SocketTables.Socket socket : TABLES.connections(socket -> wanted.contains(addressesOf(socket)))) {
                unacknowledged.put(addressesOf(socket), socket.unacknowledged());
            }
        } catch (IOException e) {
            log.debug("Cannot tell what clients have received", e);
        }
        for (Query query : batch) {
            if (unacknowledged.containsKey(query.addresses) || query.reading == MAX_READINGS
                    || !query.socket.isActive()) {
                answer(query, unacknowledged.getOrDefault(query.addresses, 0L));
            } else {
                WAITING.add(new Query(query.socket, query.addresses, query.onResult, query.reading + 1));
            }
        }
    }

    private static Addresses addressesOf(SocketTables.Socket socket) {
        return new Addresses(new InetSocketAddress(socket.address(), socket.port()), socket.peer());
    }

    private static void answer(Query query, long unacknowledged) {
        try {
            query.socket.eventLoop().execute(() -> query.onResult.accept(unacknowledged));
        } catch (RejectedExecutionException e) {
            log.debug("The proxy has closed during a delivery", e);
        }
    }
}
