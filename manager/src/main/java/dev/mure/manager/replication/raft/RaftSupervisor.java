package dev.mure.manager.replication.raft;

import dev.mure.manager.replication.raft.disk.AppliedIndexFile;
import dev.mure.manager.replication.raft.disk.DiskCheck;
import dev.mure.manager.replication.raft.disk.RaftSettings;
import dev.mure.manager.replication.raft.feed.StateFeed;
import dev.mure.manager.replication.raft.history.PeerHistories;
import dev.mure.manager.replication.raft.voters.Voters;
import dev.mure.node.RestartingLoop;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.ratis.util.LifeCycle;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Checks once a second that the Ratis server really works. Ratis reports its server as running, and even as the leader,
 * after the division that does the work has been closed.
 */
final class RaftSupervisor implements AutoCloseable {

    private static final Logger log = LoggerFactory.getLogger(RaftSupervisor.class);
    private static final Duration POLL_INTERVAL = Duration.ofSeconds(1);
    /** Counted in checks rather than in time, so that a suspended host is not mistaken for a stuck member. */
    private static final int MAX_CHECKS_WITHOUT_PROGRESS = 60;

    private final LocalRaftServer server;
    private final RaftSettings settings;
    private final StateFeed feed;
    private final AppliedIndexFile appliedIndex;
    private final FatalErrorSignal fatalSignal;
    private final LogDamageDetector damageDetector;
    private final PeerHistories histories;
    private final Thread thread;
    private final AtomicBoolean diskCheckRequested = new AtomicBoolean();
    private long lastApplied = Long.MIN_VALUE;
    private int checksWithoutProgress;

    /** Creates the supervisor; {@link #start} starts it. */
    RaftSupervisor(LocalRaftServer server, RaftSettings settings, StateFeed feed, AppliedIndexFile appliedIndex,
            FatalErrorSignal fatalSignal, LogDamageDetector damageDetector, PeerHistories histories) {
        this.server = server;
        this.settings = settings;
        this.feed = feed;
        this.appliedIndex = appliedIndex;
        this.fatalSignal = fatalSignal;
        this.damageDetector = damageDetector;
        this.histories = histories;
        thread = Thread.ofPlatform().name("raft-supervisor").daemon()
                .unstarted(new RestartingLoop(this::watch, log::error));
    }

    void start() {
        thread.start();
    }

    /** Makes the next check test the disk too. Thread-safe; never blocks. */
    void requestDiskCheck() {
        diskCheckRequested.set(true);
    }

    /** Reports that Ratis has closed its server, which it also does to a removed member. Thread-safe; never blocks. */
    void onServerClosed() {
        Voters voters = server.voters();
        if (voters.logIndex() >= 0 && !voters.isCurrent(server.peerId())) {
            onRemoved();
        } else {
            fatalSignal.raise(FatalReason.Kind.CLOSED, "Ratis has closed its server. If this happens again, check on"
                    + " another manager whether this one was removed");
        }
    }

    /** Reports that this member was removed. Thread-safe; never blocks. */
    void onRemoved() {
        fatalSignal.raise(FatalReason.Kind.REMOVED,
                "the other managers removed this one: to rejoin it needs an empty data directory");
    }

    private void watch() {
        try {
            while (true) {
                Thread.sleep(POLL_INTERVAL);
                check();
            }
        } catch (InterruptedException e) {
            // Interrupted by close().
        }
    }

    private void check() {
        LifeCycle.State state = server.divisionState();
        if (state.isClosingOrClosed() || state == LifeCycle.State.EXCEPTION) {
            onServerClosed();
            return;
        }
        if (diskCheckRequested.getAndSet(false)) {
            checkDisk();
        }
        appliedIndex.onFlushed(server.flushIndex());
        checkLog();
        if (!server.voters().isCurrent(server.peerId())) {
            // A removal revokes this member's key, so it learns of the commit only from a rejected ping.
            histories.announce();
        }
        long applied = feed.logIndex();
        checksWithoutProgress =
                applied != lastApplied || applied >= server.commitIndex() ? 0 : checksWithoutProgress + 1;
        lastApplied = applied;
        if (checksWithoutProgress >= MAX_CHECKS_WITHOUT_PROGRESS) {
            fatalSignal.raise(FatalReason.Kind.STUCK,
                    "log index " + server.commitIndex() + " is committed, but nothing was applied after "
                            + applied + " for " + POLL_INTERVAL.multipliedBy(MAX_CHECKS_WITHOUT_PROGRESS).toSeconds()
                            + " s");
        }
    }

    private void checkLog() {
        Optional<String> damage = damageDetector.poll(() -> !histories.current().conflicting().isEmpty());
        if (damage.isPresent()) {
            fatalSignal.raise(FatalReason.Kind.DAMAGED, "the log in " + settings.raftDir() + " is damaged ("
                    + damage.get() + "): remove this node on another manager, move " + settings.dataDir()
                    + " aside and join as a new manager");
        }
    }

    private void checkDisk() {
        try {
            DiskCheck.run(settings);
        } catch (IOException e) {
            fatalSignal.raiseWriteFailure(e);
        }
    }

    @Override
    public void close() {
        thread.interrupt();
    }
}
