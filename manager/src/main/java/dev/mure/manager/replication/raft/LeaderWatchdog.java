package dev.mure.manager.replication.raft;

import dev.mure.manager.replication.raft.voters.PeerResponses;

import java.time.Duration;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Closes the term of a leader that gets no responses from a quorum (Raft's CheckQuorum). Ratis checks this only while
 * its leader is idle, so a partitioned leader that is busy with its own writes would otherwise lead forever.
 */
final class LeaderWatchdog implements AutoCloseable {

    private final LocalRaftServer server;
    private final LeaderTerms leadership;
    private final Duration timeout;
    private final Duration pollInterval;
    private final LongSupplier nanoTime;
    private final Thread thread;
    private @Nullable LeaderTerm watchedTerm;
    private long lastQuorumNanos;

    /**
     * Creates the watchdog; {@link #start} starts it.
     *
     * @param timeout a follower counts if it responded within this time; the term is closed after this long without a
     *     quorum
     * @param pollInterval the time between checks
     */
    LeaderWatchdog(LocalRaftServer server, LeaderTerms leadership, Duration timeout, Duration pollInterval,
            LongSupplier nanoTime) {
        this.server = server;
        this.leadership = leadership;
        this.timeout = timeout;
        this.pollInterval = pollInterval;
        this.nanoTime = nanoTime;
        thread = Thread.ofPlatform().name("raft-watchdog").daemon().unstarted(this::watch);
    }

    void start() {
        thread.start();
    }

    private void watch() {
        try {
            while (true) {
                Thread.sleep(pollInterval);
                leadership.openTerm().ifPresent(this::check);
            }
        } catch (InterruptedException e) {
            // Interrupted by close().
        }
    }

    private void check(LeaderTerm term) {
        try {
            checkQuorum(term);
        } catch (RuntimeException e) {
            term.close("can't determine which managers respond: " + e);
        }
    }

    private void checkQuorum(LeaderTerm term) {
        long now = nanoTime.getAsLong();
        if (term != watchedTerm || hasQuorum()) {
            watchedTerm = term;
            lastQuorumNanos = now;
        } else if (now - lastQuorumNanos >= timeout.toNanos()) {
            term.close("no response from a majority of the managers for " + timeout.toMillis() + " ms");
        }
    }

    private boolean hasQuorum() {
        PeerResponses responses = server.peerResponses();
        return server.voters().hasMajority(peer -> responses.isResponsive(peer, timeout));
    }

    @Override
    public void close() {
        thread.interrupt();
    }
}
