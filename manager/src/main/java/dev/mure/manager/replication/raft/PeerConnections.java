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
 * Keeps the connections to the other members open. Followers exchange no messages until an election, and the handshake
 * of a connection opened only then would take longer than the election.
 *
 * <p>A failed connection is retried at a fixed interval: gRPC's own backoff grows to two minutes, during which a member
 * that has come back would receive no vote requests. A connection that has gone silent is recreated, because the
 * kernel's retransmissions back off too.
 */
final class PeerConnections implements AutoCloseable {

    private static final Duration PERIOD = Duration.ofSeconds(2);
    private static final Duration PERIOD_WITHOUT_ANSWER = Duration.ofMillis(250);
    /** A member that has just started on a busy host may need seconds for its first response. */
    private static final Duration TIMEOUT = Duration.ofSeconds(10);

    private final LocalRaftServer server;
    private final Runnable removed;
    /** The keep-alive thread of each peer. */
    private final Map<String, Thread> keepers = new ConcurrentHashMap<>();
    /** The {@link System#nanoTime} of each peer's last response, or else of the last connection attempt. */
    private final Map<String, Long> heard = new ConcurrentHashMap<>();
    private volatile boolean closed;

    /**
     * Creates the connections of one member.
     *
     * @param onRemoved called when a peer reports that this member was removed
     */
    PeerConnections(LocalRaftServer server, Runnable removed) {
        this.server = server;
        this.removed = removed;
    }

    /**
     * Starts keep-alive for peers that have none yet, because a member that has just joined may become the leader a
     * moment later. Thread-safe; never blocks.
     */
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
     * Returns true if the peer is still a member; otherwise unregisters its thread in the same atomic step. While a
     * snapshot is being installed, Ratis briefly reports fewer members: a thread that exits just as the peers reappear
     * would otherwise be mistaken for a running one.
     */
    private boolean isWanted(String peer) {
        return keepers.computeIfPresent(peer, (id, keeper) -> others().contains(id) ? keeper : null) != null;
    }

    /** Returns true if the peer responded. The expected response is an error about an unknown group. */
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

    /**
     * True if the connection should be recreated. While this member is the leader, the log appender retries a failed
     * connection attempt itself.
     */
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
