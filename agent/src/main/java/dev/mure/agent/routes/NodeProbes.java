package dev.mure.agent.routes;

import dev.mure.node.Deadline;
import dev.mure.node.NodeAddress;
import java.io.IOException;
import java.net.BindException;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.channels.SocketChannel;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds out whether the machines of other nodes are alive, by connecting to their traffic ports. Needs no manager. Only
 * the kernel has to respond, so a refusal proves life too, and a stopped or slow agent makes no difference. Thread-safe.
 */
public final class NodeProbes implements AutoCloseable {

    private static final Logger log = LoggerFactory.getLogger(NodeProbes.class);

    /** The timeout of a probe, and the least time between two. Allows for one retransmission. */
    private static final Duration INTERVAL = Duration.ofSeconds(2);
    private static final int FAILURES_UNTIL_DEAD = 2;

    private final Predicate<String> isInUse;
    private final Map<String, Prober> probers = new ConcurrentHashMap<>();
    private volatile boolean closed;

    /** @param isInUse tests whether a silent node is probed until it responds, even if nobody checks it again */
    public NodeProbes(Predicate<String> isInUse) {
        this.isInUse = isInUse;
    }

    /**
     * Has a node probed, at most once per interval. Does not block.
     *
     * @param address HOST:PORT of its tunnel server
     * @return true if the probes so far show that the node is dead
     */
    public boolean check(String nodeId, String address) {
        return proberOf(nodeId, address).failures >= FAILURES_UNTIL_DEAD;
    }

    /** Like {@link #check}, after a connection attempt has failed. The node counts as silent until a probe succeeds. */
    public void suspect(String nodeId, String address) {
        Prober prober = proberOf(nodeId, address);
        if (!prober.responded) {
            prober.suspected = true;
        }
    }

    /** True if the node has failed to respond, and has not responded since. */
    public boolean isSilent(String nodeId) {
        Prober prober = probers.get(nodeId);
        return prober != null && !prober.responded && (prober.suspected || prober.failures > 0);
    }

    private Prober proberOf(String nodeId, String address) {
        Prober prober = probers.computeIfAbsent(nodeId, _ -> {
            Prober created = new Prober(nodeId, address);
            Thread.ofVirtual().name("probe-" + nodeId).start(created);
            return created;
        });
        prober.address = address;
        prober.requested = true;
        return prober;
    }

    /** Returns false only on evidence: a failure on this host, such as a lack of sockets, says nothing about the node. */
    private static boolean mayBeAlive(String address) {
        Optional<NodeAddress> parsed = NodeAddress.parse(address);
        if (parsed.isEmpty()) {
            return true;
        }
        try (SocketChannel channel = SocketChannel.open()) {
            return responds(channel.socket(), parsed.get().resolve().getFirst());
        } catch (IOException e) {
            log.debug("Cannot probe {}", address, e);
            return true;
        }
    }

    private static boolean responds(Socket socket, InetSocketAddress address) {
        try {
            socket.connect(address, Math.toIntExact(INTERVAL.toMillis()));
            return true;
        } catch (ConnectException | BindException e) {
            return true;
        } catch (IOException e) {
            return false; // A timeout, or no route to the host.
        }
    }

    @Override
    public void close() {
        closed = true;
    }

    /** Probes one node for as long as it is silent and of interest. */
    private final class Prober implements Runnable {

        private final String nodeId;
        private volatile String address;
        private volatile boolean requested;
        private volatile boolean suspected;
        private volatile boolean responded;
        private volatile int failures;

        Prober(String nodeId, String address) {
            this.nodeId = nodeId;
            this.address = address;
        }

        @Override
        public void run() {
            try {
                do {
                    requested = false;
                    Deadline next = Deadline.after(INTERVAL);
                    record(mayBeAlive(address));
                    Thread.sleep(next.remaining());
                } while (!responded && !closed && (requested || isInUse.test(nodeId)));
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            } finally {
                probers.remove(nodeId);
            }
        }

        private void record(boolean alive) {
            int previous = failures;
            responded = alive;
            failures = alive ? 0 : previous + 1;
            if (failures == FAILURES_UNTIL_DEAD) {
                log.warn("Node {} does not respond at {}", nodeId, address);
            } else if (alive && previous >= FAILURES_UNTIL_DEAD) {
                log.info("Node {} responds again", nodeId);
            }
        }
    }
}
