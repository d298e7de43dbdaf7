package dev.mure.manager.replication.raft;

import dev.mure.manager.replication.raft.workarounds.PeerRpc;
import dev.mure.manager.replication.raft.workarounds.PeerOnlyFilter;
import dev.mure.manager.replication.raft.voters.Voter;

import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;

/**
 * Keeps the connections to the other members open. Followers have nothing to tell each other until an election, and then the handshake
 * of a connection that is made only now would take longer than the election.
 *
 * <p>A connection that can't be made is tried again and again: gRPC by itself waits longer after each failure, in the end two minutes, and
 * for so long a member that came back would not be asked for its vote. One on which nothing comes any more is made anew, since the kernel
 * too waits longer each time.
 */
final class PeerConnections implements AutoCloseable {

    private static final Duration PERIOD = Duration.ofSeconds(2);
    private static final Duration PERIOD_WITHOUT_ANSWER = Duration.ofMillis(250);
    /** A member that has just started, on a machine that is busy, may need seconds for its first answer. */
    private static final Duration TIMEOUT = Duration.ofSeconds(10);

    private final LocalRaftServer server;
    private final Runnable removed;
    /** Who looks after the connection to a member. */
    private final Map<String, Thread> keepers = new ConcurrentHashMap<>();
    /** When a member last answered, or else the connection to it was made; in {@link System#nanoTime}. */
    private final Map<String, Long> heard = new ConcurrentHashMap<>();
    private volatile boolean closed;

    /**
     * Of one member.
     *
     * @param removed told when another member says that this one was removed
     */
    PeerConnections(LocalRaftServer server, Runnable removed) {
        this.server = server;
        this.removed = removed;
    }

    /** There may be members to whom there is no connection yet: who has just come may lead a moment later. Any thread; never blocks. */
    void lookAgain() {
        others().forEach(other -> keepers.computeIfAbsent(other,
                peer -> Thread.ofVirtual().name("raft-path-to-" + peer).start(() -> keepOpen(peer))));
    }

    private Set<String> others() {
        return server.voters().current().stream().map(Voter::peerId).filter(peer -> !peer.equals(server.peerId()))
                .collect(Collectors.toSet());
    }

    private void keepOpen(String peer) {
        try {
            while (!closed && isWanted(peer)) {
                Thread.sleep(knock(peer) ? PERIOD : PERIOD_WITHOUT_ANSWER);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } finally {
            heard.remove(peer);
            keepers.remove(peer, Thread.currentThread());
        }
    }

    /**
     * Whether it is a member still; else its keeper is given up in the same step. While a snapshot comes Ratis knows fewer members for a
     * moment: a keeper that ends just when the others are back would be taken for one that goes on.
     */
    private boolean isWanted(String peer) {
        return keepers.computeIfPresent(peer, (id, keeper) -> others().contains(id) ? keeper : null) != null;
    }

    /** It answers that it knows nothing of what it was asked about, or not at all. Returns whether it answered. */
    private boolean knock(String peer) {
        long begun = System.nanoTime();
        try {
            server.knock(peer);
        } catch (IOException | RuntimeException e) {
            if (PeerOnlyFilter.saysRemoved(e)) {
                removed.run();
            } else if (PeerRpc.isUnanswered(e)) {
                if (isUseless(peer, begun, e)) {
                    heard.put(peer, System.nanoTime());
                    server.reconnect(peer, e);
                }
                return false;
            }
        }
        heard.put(peer, System.nanoTime());
        return true;
    }

    /** Whether to give a connection up. While this member leads, what sends the log tries again to connect by itself. */
    private boolean isUseless(String peer, long begun, Exception failure) {
        return PeerRpc.isUnconnected(failure)
                ? server.role() != MemberRole.LEADER
                : System.nanoTime() - heard.computeIfAbsent(peer, _ -> begun) >= TIMEOUT.toNanos();
    }

    @Override
    public void close() {
        closed = true;
        keepers.values().forEach(Thread::interrupt);
    }
}
