package dev.mure.manager.replication.raft;

import dev.mure.manager.replication.raft.disk.AppliedIndexFile;
import dev.mure.manager.replication.raft.feed.StateFeed;

import java.io.IOException;
import java.time.Duration;
import org.apache.ratis.util.LifeCycle;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Looks once a second whether the server really works. Ratis says that its server runs, and even that it leads, after the part that
 * does the work was closed.
 */
final class RaftSupervisor implements AutoCloseable {

    private static final Logger log = LoggerFactory.getLogger(RaftSupervisor.class);
    private static final Duration TICK = Duration.ofSeconds(1);
    /** Counted in looks and not in time, so that a machine that slept is not taken for a member that is stuck. */
    private static final int STUCK_AFTER = 60;

    private final LocalRaftServer server;
    private final StateFeed feed;
    private final AppliedIndexFile mark;
    private final FatalErrorSignal fate;
    private final Duration silence;
    private final Thread thread;
    private long lastApplied = Long.MIN_VALUE;
    private int looksWithoutProgress;

    /**
     * Not started yet.
     *
     * @param silence of all leaders, after which this member has to stand for election
     */
    RaftSupervisor(LocalRaftServer server, StateFeed feed, AppliedIndexFile mark, FatalErrorSignal fate, Duration silence) {
        this.server = server;
        this.feed = feed;
        this.mark = mark;
        this.fate = fate;
        this.silence = silence;
        thread = Thread.ofPlatform().name("raft-supervisor").daemon().unstarted(this::watch);
    }

    void start() {
        thread.start();
    }

    private void watch() {
        try {
            while (true) {
                Thread.sleep(TICK);
                check();
            }
        } catch (InterruptedException e) {
            // Closed.
        }
    }

    private void check() {
        LifeCycle.State state = server.divisionState();
        if (state.isClosingOrClosed() || state == LifeCycle.State.EXCEPTION) {
            fate.die(FatalReason.Kind.CLOSED, "Ratis has closed its server (" + state + ")");
        }
        mark.flushed(server.flushIndex());
        try {
            server.standIfLeaderless(silence);
        } catch (IOException | RuntimeException e) { // It looks again, and at the rest too.
            log.debug("Ratis does not run yet, or not any more", e);
        }
        long applied = feed.logIndex();
        looksWithoutProgress = applied != lastApplied || applied >= server.commitIndex() ? 0 : looksWithoutProgress + 1;
        lastApplied = applied;
        if (looksWithoutProgress >= STUCK_AFTER) {
            fate.die(FatalReason.Kind.STUCK,
                    "log index " + server.commitIndex() + " is committed, but nothing was applied after "
                            + applied + " for " + TICK.multipliedBy(STUCK_AFTER).toSeconds() + " s");
        }
    }

    @Override
    public void close() {
        thread.interrupt();
    }
}
