package dev.mure.manager.replication.raft;

import java.util.Optional;
import java.util.function.BooleanSupplier;
import org.apache.ratis.server.protocol.TermIndex;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Detects that a running member's log contradicts what the member has itself committed. Such a member could elect a
 * leader that lacks acknowledged writes, so it takes no part in elections. A log that merely lags, or whose uncommitted
 * end differs from the leader's, is intact. Thread-safe.
 */
final class LogDamageDetector {

    /**
     * A leader that has lost history contradicts this member's log too, and the histories show that only once it has
     * committed a write and sent a ping.
     */
    static final int POLLS_UNTIL_FATAL = 20;

    private static final Logger log = LoggerFactory.getLogger(LogDamageDetector.class);

    /** The member's log. Its snapshot index and its commit index never decrease. */
    interface Log {
        long commitIndex();

        /** Returns the last index that a snapshot covers; -1 if there is none. */
        long snapshotIndex();

        /** Returns the last entry, in the log or the snapshot; empty if there is none. */
        Optional<TermIndex> lastEntry();

        /** Returns the entry with this index, if it is in the log or is the last one of the snapshot. */
        Optional<TermIndex> entryAt(long index);
    }

    private record Conflict(TermIndex committed, TermIndex leaders) {}

    private final Log raftLog;
    private volatile @Nullable Conflict conflict;
    private int pollsWithDamage;

    LogDamageDetector(Log raftLog) {
        this.raftLog = raftLog;
    }

    /** Compares an entry of the current leader's log with this member's. Calls must not overlap. */
    void onLeaderNamed(TermIndex named) {
        Optional<TermIndex> own = raftLog.entryAt(named.getIndex());
        if (own.isEmpty()) {
            return;
        }
        Conflict known = conflict;
        if (own.get().equals(named)) {
            // Logs that share an entry share all earlier ones, as when the leader's own disk has been restored.
            if (known != null && named.getIndex() >= known.committed().getIndex()) {
                conflict = null;
            }
        } else if (named.getIndex() <= raftLog.commitIndex() && named.getIndex() >= raftLog.snapshotIndex()) {
            conflict = new Conflict(own.get(), named);
        }
    }

    boolean isDamaged() {
        return findDamage().isPresent();
    }

    /**
     * Logs new damage, and returns its description once the member should exit. Called once a second, by one thread.
     *
     * @param historiesConflict true if the leader may have lost writes that this member has. This log is then not at
     *     fault: the two sides reject each other's messages, and {@code mure explain} asks an operator to decide
     */
    Optional<String> poll(BooleanSupplier historiesConflict) {
        if (conflict != null && historiesConflict.getAsBoolean()) {
            conflict = null;
        }
        Optional<String> damage = findDamage();
        pollsWithDamage = damage.isEmpty() ? 0 : pollsWithDamage + 1;
        if (pollsWithDamage == 1) {
            log.warn("Raft log may be damaged; neither voting nor campaigning: {}", damage.orElseThrow());
        }
        return pollsWithDamage >= POLLS_UNTIL_FATAL ? damage : Optional.empty();
    }

    private Optional<String> findDamage() {
        // In this order, a concurrent commit, purge or snapshot cannot look like a loss.
        long committed = raftLog.commitIndex();
        long last = Math.max(raftLog.lastEntry().map(TermIndex::getIndex).orElse(-1L), raftLog.snapshotIndex());
        if (last < committed) {
            return Optional.of("it ends at index " + last + ", but was committed up to index " + committed);
        }
        return Optional.ofNullable(conflict)
                .map(known -> "its committed entry " + known.committed().getIndex() + " has term "
                        + known.committed().getTerm() + ", but the leader's has term " + known.leaders().getTerm());
    }
}
