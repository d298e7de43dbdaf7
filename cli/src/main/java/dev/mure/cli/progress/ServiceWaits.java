package dev.mure.cli.progress;

import dev.mure.cli.progress.ProgressSnapshot.Phase;
import dev.mure.client.outcome.CurrentRollout;
import dev.mure.v1.RolloutWait;
import dev.mure.v1.ServiceProgress;
import dev.mure.v1.TaskView;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/** Derives the waits of a service and the phases of its slots from its progress, and omits the waits that are brief. */
final class ServiceWaits {

    private static final int MAX_LINES = 5;

    /**
     * @param slot {@link Phase#ALL_SLOTS} for a wait of the whole service
     * @param listed false if the slot's bar on a terminal says as much
     */
    private record Entry(int slot, Wait condition, boolean listed) {}

    private final WaitTracker tracker = new WaitTracker();

    void observe(ServiceProgress progress, long nowNanos) {
        tracker.observe(entries(progress, progress.getClockMillis()).stream().map(Entry::condition).toList(), nowNanos);
    }

    /** Returns the waits to list. If there are too many, the last line gives the number omitted. */
    List<Wait> listed(ServiceProgress progress, long clockMillis, long nowNanos) {
        List<Wait> waits = entries(progress, clockMillis).stream().filter(Entry::listed).map(Entry::condition)
                .filter(wait -> tracker.hasLasted(wait, nowNanos)).toList();
        if (waits.size() <= MAX_LINES) {
            return waits;
        }
        List<Wait> truncated = new ArrayList<>(waits.subList(0, MAX_LINES));
        truncated.add(Wait.ofOmitted(waits.size() - MAX_LINES));
        return List.copyOf(truncated);
    }

    /** Returns each slot's wait, or else the state of its task. Omits slots whose turn has not come. */
    List<Phase> phases(ServiceProgress progress, long clockMillis, long nowNanos) {
        Map<Integer, Phase> phases = new TreeMap<>();
        for (TaskView view : progress.getTasksList()) {
            if (view.getUpToDate() && SlotPhases.waitOf(progress, view).isEmpty()) {
                String line = SlotPhases.describe(view);
                phases.put(view.getTask().getSlot(), new Phase(view.getTask().getSlot(), line, line));
            }
        }
        for (Entry entry : entries(progress, clockMillis)) {
            if (entry.slot() != Phase.ALL_SLOTS && tracker.hasLasted(entry.condition(), nowNanos)) {
                phases.put(entry.slot(), new Phase(entry.slot(), entry.condition().key(), entry.condition().line()));
            }
        }
        return List.copyOf(phases.values());
    }

    private static List<Entry> entries(ServiceProgress progress, long clockMillis) {
        if (progress.getAwaitedKillClockMillis() > 0) {
            RolloutWait stopping = RolloutWait.newBuilder().setWords("tasks are stopping")
                    .setUntilClockMillis(progress.getAwaitedKillClockMillis()).setSuffix(" at most").build();
            return List.of(new Entry(Phase.ALL_SLOTS, Wait.of(stopping, clockMillis), true));
        }
        List<Entry> entries = new ArrayList<>();
        Set<Integer> waitingSlots = new HashSet<>();
        Set<String> listedOutcomes = new HashSet<>();
        boolean inProgress = CurrentRollout.isInProgress(progress.getService());
        for (RolloutWait wait : progress.getRollout().getWaitsList()) {
            entries.add(new Entry(wait.getSlot(), Wait.of(wait, clockMillis), inProgress));
            waitingSlots.add(wait.getSlot());
        }
        for (TaskView view : progress.getTasksList()) {
            if (view.getUpToDate() && !waitingSlots.contains(view.getTask().getSlot())) {
                String outcome = view.getTask().getStatus().getContainer().getLastCheck().getOutcome();
                // Replicas usually fail alike, so one stands for the others.
                SlotPhases.waitOf(progress, view).ifPresent(wait -> entries.add(new Entry(wait.getSlot(),
                        Wait.of(wait, clockMillis), !outcome.isEmpty() && listedOutcomes.add(outcome))));
            }
        }
        return List.copyOf(entries);
    }
}
