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
    private final Duration limit;
    private final Duration tick;
    private final LongSupplier nanoTime;
    private final Thread thread;
    private @Nullable LeaderTerm watched;
    private long heardNanos;

    /**
     * Creates the watchdog; {@link #start} starts it.
     *
     * @param timeout a follower counts if it responded within this time; the term is closed after this long without a
     *     quorum
     * @param pollInterval the time between checks
     */
    LeaderWatchdog(LocalRaftServer server, LeaderTerms leadership, Duration limit, Duration tick, LongSupplier nanoTime) {
        this.server = server;
        this.leadership = leadership;
        this.limit = limit;
        this.tick = tick;
        this.nanoTime = nanoTime;
        thread = Thread.ofPlatform().name("raft-watchdog").daemon().unstarted(this::watch);
    }

    void start() {
        thread.start();
    }

    private void watch() {
        try {
            while (true) {
                Thread.sleep(tick);
                leadership.openTerm().ifPresent(this::check);
            }
        } catch (InterruptedException e) {
            // Interrupted by close().
        }
    }

    private void check(LeaderTerm term) {
        try {
            checkMajority(term);
        } catch (RuntimeException e) {
            term.close("can't see who answers: " + e);
        }
    }

    private void checkMajority(LeaderTerm term) {
        long now = nanoTime.getAsLong();
        if (term != watched || hearsMajority()) {
            watched = term;
            heardNanos = now;
        } else if (now - heardNanos >= limit.toNanos()) {
            term.close("no answer from a majority of the managers for " + limit.toMillis() + " ms");
        }
    }

    private boolean hearsMajority() {
        PeerResponses answers = server.answers();
        return server.voters().majority(peer -> answers.from(peer, limit));
    }

    @Override
    public void close() {
        thread.interrupt();
    }
}
