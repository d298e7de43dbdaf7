package dev.mure.manager.replication.raft;

import java.util.concurrent.atomic.AtomicLong;

/**
 * Tells whether the cluster has had a working leader since this member started. A leader that lost its term before its
 * first write, which happens on hosts that are still booting, does not count. Thread-safe.
 */
final class ColdStartDetector {

    private final AtomicLong firstLeaderTerm = new AtomicLong(Long.MAX_VALUE);
    private volatile long lastWriteTerm;

    void onLeaderFound(long term) {
        firstLeaderTerm.accumulateAndGet(term, Math::min);
    }

    /** Called for replayed writes and for snapshots too. */
    void onWriteApplied(long term) {
        lastWriteTerm = term;
    }

    boolean isColdStart() {
        return lastWriteTerm < firstLeaderTerm.get();
    }
}
