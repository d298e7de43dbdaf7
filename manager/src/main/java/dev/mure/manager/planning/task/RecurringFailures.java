package dev.mure.manager.planning.task;

import dev.mure.manager.planning.service.CurrentSpec;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.SlotIndex;
import dev.mure.v1.ErrorReason;
import dev.mure.v1.FailedTask;
import dev.mure.v1.FailureHistory;
import dev.mure.v1.FailureWindow;
import dev.mure.v1.RecentFailures;
import dev.mure.v1.RevisionFailures;
import dev.mure.v1.Service;
import dev.mure.v1.Task;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Counts the failures of a service's program, and decides when they recur, however long its tasks run in between. */
public enum RecurringFailures {

    OUT_OF_MEMORY(2, Duration.ofDays(1)), ANY(3, Duration.ofHours(1));

    /** The thresholds grow with each such group of replicas, because a large service always has some failures. */
    private static final int REPLICAS_PER_GROUP = 10;
    private static final int MAX_ENTRIES = 24;

    private final int threshold;
    private final long windowMillis;

    RecurringFailures(int threshold, Duration window) {
        this.threshold = threshold;
        this.windowMillis = window.toMillis();
    }

    /** Returns the failures of this kind of the service's current revision. */
    public FailureWindow windowOf(FailureHistory history, Service service) {
        RecentFailures recent = recentOf(history, service);
        return this == ANY ? recent.getAll() : recent.getOutOfMemory();
    }

    private static RecentFailures recentOf(FailureHistory history, Service service) {
        return history.getRecent().getRevision() == service.getRevision()
                ? history.getRecent()
                : RecentFailures.getDefaultInstance();
    }

    /** Returns the number of failures within the window that ends now. */
    public long count(FailureWindow window, long nowMillis) {
        return current(window, nowMillis).stream().mapToLong(FailureWindow.Entry::getCount).sum();
    }

    /** Returns the state time of the oldest of those failures; there must be one. */
    public long oldestMillis(FailureWindow window, long nowMillis) {
        return current(window, nowMillis).getFirst().getClockMillis();
    }

    private List<FailureWindow.Entry> current(FailureWindow window, long nowMillis) {
        return window.getEntriesList().stream().filter(entry -> nowMillis - entry.getClockMillis() < windowMillis)
                .toList();
    }

    /** True from the threshold until a window has passed with less than one failure per group of replicas. */
    public boolean isRecurring(ClusterState state, Service service, FailureWindow window, long nowMillis) {
        return window.getRecurring() && count(window, nowMillis) >= groups(state, service);
    }

    /** Returns the number of failures in a window from which they are reported. */
    public long threshold(ClusterState state, Service service) {
        return (long) threshold * groups(state, service);
    }

    private static int groups(ClusterState state, Service service) {
        SlotIndex slots = state.slotIndex(service.getId());
        return Math.max(1, Math.ceilDiv(slots.steadyCount() + slots.unsteady().size(), REPLICAS_PER_GROUP));
    }

    /** Returns the totals of a revision; empty if its program has never failed. */
    public static Optional<RevisionFailures> totalsOf(FailureHistory history, long revision) {
        return history.getRevisionsList().stream().filter(totals -> totals.getRevision() == revision).findAny();
    }

    /** Counts a failure of the service's program. */
    public static FailureHistory add(ClusterState state, Service service, FailureHistory history, FailedTask failed) {
        Task task = failed.getTask();
        boolean outOfMemory = task.getStatus().getErrorReason().getCode() == ErrorReason.Code.OUT_OF_MEMORY;
        boolean isCurrent = new CurrentSpec(state, service).isUpToDate(task);
        long revision = isCurrent ? service.getRevision() : task.getRevision();
        RevisionFailures.Builder totals = totalsOf(history, revision).map(RevisionFailures::toBuilder)
                .orElseGet(() -> RevisionFailures.newBuilder().setRevision(revision)
                        .setFirstClockMillis(task.getStatus().getClockMillis()));
        totals.setCount(totals.getCount() + 1).setOutOfMemory(totals.getOutOfMemory() + (outOfMemory ? 1 : 0));

        FailureHistory.Builder next = history.toBuilder();
        if (isCurrent) {
            RecentFailures.Builder recent = recentOf(history, service).toBuilder().setRevision(revision);
            recent.setAll(ANY.add(state, service, recent.getAll(), failed));
            if (outOfMemory) {
                recent.setOutOfMemory(OUT_OF_MEMORY.add(state, service, recent.getOutOfMemory(), failed));
            }
            next.setRecent(recent);
            totals.setRecurred(
                    totals.getRecurred() || recent.getAll().getRecurring() || recent.getOutOfMemory().getRecurring());
        }
        return next.clearRevisions()
                .addAllRevisions(history.getRevisionsList().stream().filter(other -> other.getRevision() != revision
                        && state.revision(service.getId(), other.getRevision()).isPresent()).toList())
                .addRevisions(totals).build();
    }

    private FailureWindow add(ClusterState state, Service service, FailureWindow window, FailedTask failed) {
        long failedMillis = failed.getTask().getStatus().getClockMillis();
        List<FailureWindow.Entry> entries = new ArrayList<>(current(window, failedMillis));
        entries.add(FailureWindow.Entry.newBuilder().setClockMillis(failedMillis).setCount(1).build());
        if (entries.size() > MAX_ENTRIES) {
            mergeClosest(entries);
        }
        return FailureWindow.newBuilder().addAllEntries(entries).setNewest(failed)
                .setRecurring(isRecurring(state, service, window, failedMillis)
                        || count(window, failedMillis) + 1 >= threshold(state, service))
                .build();
    }

    /**
     * Moves an entry's failures to the next entry, where that shifts them least. Weighing the shift by the count keeps a
     * merged entry from being pushed forward again and again, so that it would never expire.
     */
    private static void mergeClosest(List<FailureWindow.Entry> entries) {
        int best = 0;
        for (int i = 1; i < entries.size() - 1; i++) {
            best = shift(entries, i) < shift(entries, best) ? i : best;
        }
        long moved = entries.remove(best).getCount();
        entries.set(best, entries.get(best).toBuilder().setCount(entries.get(best).getCount() + moved).build());
    }

    private static long shift(List<FailureWindow.Entry> entries, int index) {
        FailureWindow.Entry entry = entries.get(index);
        return entry.getCount() * (entries.get(index + 1).getClockMillis() - entry.getClockMillis());
    }

    /** Ends the windows once another revision is current, so that a later rollback starts afresh. */
    public static FailureHistory withoutOutdated(FailureHistory history, Service service) {
        return history.hasRecent() && history.getRecent().getRevision() != service.getRevision()
                ? history.toBuilder().clearRecent().build()
                : history;
    }
}
