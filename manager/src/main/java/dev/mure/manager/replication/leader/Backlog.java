package dev.mure.manager.replication.leader;

import dev.mure.manager.planning.Changes;
import dev.mure.manager.state.store.ClusterState;
import java.time.Duration;

/**
 * The objects that a new leader has yet to reconcile for the first time. Nearly all need nothing, whereas the agents of
 * the former leader wait for their sessions. So the backlog is handed out in short slices, which yield to decisions.
 * Pure, and used only by the leader thread.
 */
final class Backlog {

    private static final Duration SLICE_DURATION = Duration.ofMillis(20);
    /** Decisions that never cease must not prevent repairs. */
    private static final Duration MAX_PAUSE = Duration.ofMillis(200);
    /** Planning, and compiling the planners, takes CPU time from handshakes even between decisions. */
    private static final Duration PAUSE_AFTER_SESSION_CHANGE = Duration.ofMillis(500);
    private static final Duration MAX_PAUSE_FOR_SESSIONS = Duration.ofSeconds(2);
    /** Each slice has a fixed cost, so smaller ones would not be shorter. */
    private static final int MIN_TASKS = 100;
    private static final int MAX_TASKS = 500;

    private final WorkQueue remaining = new WorkQueue();
    private int sliceTasks = MAX_TASKS;
    private long lastSliceMillis;
    private long pausedUntilMillis;
    private boolean started;

    /** Adds all objects of the state. */
    void fill(ClusterState state, long nowMillis) {
        remaining.add(Changes.everything(state));
        lastSliceMillis = nowMillis;
    }

    boolean hasWork() {
        return remaining.hasWork();
    }

    /** Postpones the next slice, unless it is the first, which is all that a small cluster has. */
    void onSessionsChanged(long nowMillis) {
        if (started) {
            pausedUntilMillis = Math.min(nowMillis + PAUSE_AFTER_SESSION_CHANGE.toMillis(),
                    lastSliceMillis + MAX_PAUSE_FOR_SESSIONS.toMillis());
        }
    }

    /** Returns the time until a slice is due if nothing else happens. */
    long millisUntilDue(long nowMillis) {
        return hasWork() ? Math.max(0, pausedUntilMillis - nowMillis) : Long.MAX_VALUE;
    }

    /** True if a slice is to be reconciled now. */
    boolean isDue(boolean decisionsWaiting, long nowMillis) {
        return millisUntilDue(nowMillis) == 0
                && (!decisionsWaiting || nowMillis - lastSliceMillis >= MAX_PAUSE.toMillis());
    }

    /** Dequeues the next slice. That of a small cluster is the whole backlog. */
    Changes take(ClusterState state, long nowMillis) {
        started = true;
        return remaining.take(nowMillis, state, sliceTasks);
    }

    /** Adapts the size of the next slice to the time that the planners needed for the last. */
    void onReconciled(long startMillis, long nowMillis) {
        long millis = Math.max(1, nowMillis - startMillis);
        sliceTasks = Math.clamp(sliceTasks * SLICE_DURATION.toMillis() / millis, MIN_TASKS, MAX_TASKS);
        lastSliceMillis = nowMillis;
    }
}
