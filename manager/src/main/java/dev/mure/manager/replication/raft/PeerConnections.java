package dev.mure.manager.replication.raft;

import dev.mure.manager.replication.raft.history.PeerHistories;
import dev.mure.manager.replication.raft.voters.Voter;
import dev.mure.manager.replication.raft.workarounds.PeerOnlyFilter;
import dev.mure.manager.replication.raft.workarounds.PeerRpc;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Phaser;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Collectors;

/**
 * Keeps the connections to the other members open. Followers exchange no messages until an election, and the handshake
 * of a connection opened only then would take longer than the election.
 *
 * <p>A failed connection is retried at a fixed interval: gRPC's own backoff grows to two minutes, during which a member
 * that has come back would receive no vote requests. A connection that has gone silent is recreated, because the
 * kernel's retransmissions back off too. Open connections are pinged rarely, because a peer that exits closes its own.
 */
final class PeerConnections implements AutoCloseable {

    /** With Ratis' request timeout of 3 s, a single lost ping stays below {@link #RESPONSE_TIMEOUT}. */
    private static final Duration PING_INTERVAL = Duration.ofSeconds(6);
    private static final Duration RETRY_DELAY = Duration.ofMillis(250);
    /** A member that has just started on a busy host may need seconds for its first response. */
    private static final Duration RESPONSE_TIMEOUT = Duration.ofSeconds(10);

    private final LocalRaftServer server;
    private final PeerHistories histories;
    private final Runnable onRemoved;
    /** The keep-alive thread of each peer. */
    private final Map<String, Thread> threads = new ConcurrentHashMap<>();
    /** The {@link System#nanoTime} of each peer's last response, or else of the last connection attempt. */
    private final Map<String, Long> lastResponseNanos = new ConcurrentHashMap<>();
    /** Advances to wake all threads. Its only party is the signalling thread. */
    private final Phaser wakeUps = new Phaser(1);
    private volatile boolean closed;

    /**
     * Creates the connections of one member.
     *
     * @param onRemoved called when a peer reports that this member was removed
     */
    PeerConnections(LocalRaftServer server, PeerHistories histories, Runnable onRemoved) {
        this.server = server;
        this.histories = histories;
        this.onRemoved = onRemoved;
    }

    /**
     * Starts keep-alive for peers that have none yet, because a member that has just joined may become the leader a
     * moment later. Thread-safe; never blocks.
     */
    void refresh() {
        otherVoters().forEach(other -> threads.computeIfAbsent(other,
                peer -> Thread.ofVirtual().name("raft-path-to-" + peer).start(() -> keepAlive(peer))));
    }

    /** Pings all peers soon, because one of them may have exited or restarted. Thread-safe; never blocks. */
    synchronized void wakeUp() {
        int _ = wakeUps.arrive();
    }

    private Set<String> otherVoters() {
        return server.voters().current().stream().map(Voter::peerId).filter(peer -> !peer.equals(server.peerId()))
                .collect(Collectors.toSet());
    }

    private void keepAlive(String peer) {
        try {
            while (!closed && retainIfMember(peer)) {
                int phase = wakeUps.getPhase();
                if (ping(peer)) {
                    awaitWakeUp(phase);
                }
                // Also after a wake-up, so that pings do not compete with an election.
                Thread.sleep(RETRY_DELAY);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } finally {
            lastResponseNanos.remove(peer);
            threads.remove(peer, Thread.currentThread());
        }
    }

    private void awaitWakeUp(int phase) throws InterruptedException {
        try {
            int _ = wakeUps.awaitAdvanceInterruptibly(phase, PING_INTERVAL.toNanos(), TimeUnit.NANOSECONDS);
        } catch (TimeoutException e) {
            // The next regular ping is due.
        }
    }

    /**
     * Returns true if the peer is still a member; otherwise unregisters its thread in the same atomic step. While a
     * snapshot is being installed, Ratis briefly reports fewer members: a thread that exits just as the peers reappear
     * would otherwise be mistaken for a running one.
     */
    private boolean retainIfMember(String peer) {
        return threads.computeIfPresent(peer, (id, thread) -> otherVoters().contains(id) ? thread : null) != null;
    }

    /** Returns true if the peer responded, even with an error. */
    private boolean ping(String peer) {
        long startNanos = System.nanoTime();
        try {
            histories.record(peer, server.ping(peer, histories.own()));
        } catch (IOException | RuntimeException e) {
            if (PeerOnlyFilter.isRemovedError(e)) {
                onRemoved.run();
            } else if (PeerRpc.isNoResponse(e)) {
                if (shouldReconnect(peer, startNanos, e)) {
                    lastResponseNanos.put(peer, System.nanoTime());
                    server.reconnect(peer, e);
                }
                return false;
            } else {
                histories.recordNoHistory(peer);
            }
        }
        lastResponseNanos.put(peer, System.nanoTime());
        return true;
    }

    /**
     * True if the connection should be recreated. While this member is the leader, the log appender retries a failed
     * connection attempt itself.
     */
    private boolean shouldReconnect(String peer, long startNanos, Exception failure) {
        return PeerRpc.isConnectionFailure(failure)
                ? server.role() != MemberRole.LEADER
                : System.nanoTime() - lastResponseNanos.computeIfAbsent(peer, _ -> startNanos) >= RESPONSE_TIMEOUT
                        .toNanos();
    }

    @Override
    public void close() {
        closed = true;
        threads.values().forEach(Thread::interrupt);
    }
}
