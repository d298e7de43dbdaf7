package dev.mure.manager.planning.explain.progress;

import com.google.protobuf.util.Durations;
import dev.mure.manager.planning.explain.model.PassedSlotText;
import dev.mure.manager.planning.explain.model.SlotName;
import dev.mure.manager.planning.explain.releases.FailingDomains;
import dev.mure.manager.planning.explain.services.PauseText;
import dev.mure.manager.planning.judging.ServingRecords;
import dev.mure.manager.planning.judging.TrafficWatches;
import dev.mure.manager.planning.rollout.LaneWait;
import dev.mure.manager.planning.rollout.SlotTimeline;
import dev.mure.manager.planning.service.RolloutStates;
import dev.mure.manager.planning.stop.StopWaits;
import dev.mure.manager.planning.task.Slot;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.Rollout;
import dev.mure.v1.RolloutView;
import dev.mure.v1.RolloutWait;
import dev.mure.v1.RolloutWait.Gate;
import dev.mure.v1.Service;
import dev.mure.v1.SlotProgress;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.stream.Stream;

/**
 * Builds the view of a rollout that users see: its progress, what it waits for, and its estimated duration. Derived
 * from the state alone.
 */
public final class RolloutViews {

    /** About one screen. Further lines are only counted. */
    private static final int MAX_LINES = 20;
    private static final long DEADLINE_WARNING_MILLIS = 60_000;

    private final ClusterState state;
    private final long nowMillis;
    private final PauseText pauseText;
    private final WaitText waitText;

    /**
     * Creates the views for one snapshot of the state.
     *
     * @param nowMillis the current state time
     */
    public RolloutViews(ClusterState state, long nowMillis) {
        this.state = state;
        this.nowMillis = nowMillis;
        this.pauseText = new PauseText(state, nowMillis);
        this.waitText = new WaitText(state, nowMillis);
    }

    public RolloutView of(Service service, Rollout rollout) {
        SlotTimeline.Rules timing = new SlotTimeline.Rules(state, service, rollout, nowMillis);
        List<SlotView> slots = SlotView.allOf(state, service, rollout, timing, nowMillis);
        RolloutTimelines timelines = new RolloutTimelines(state, rollout, timing, slots, nowMillis);
        List<WaitEntry> waiting = waitingFor(service, rollout, slots, timelines);
        RolloutView.Builder view = RolloutView.newBuilder()
                .setRollout(rollout)
                .setServiceName(service.getName())
                .setFailedRequests(ServingRecords.currentFailure(state, service).orElse(""))
                .setPassedSlots(PassedSlotText.of(state, rollout))
                .setSlots(slots.size())
                .setDone((int) slots.stream().filter(SlotView::isDone).count())
                .setInWork((int) slots.stream().filter(SlotView::isInProgress).count())
                .setFailed((int) rollout.getSlotsList()
                        .stream()
                        .filter(slot -> !slot.getFailedTaskId().isEmpty())
                        .count())
                .addAllWaitingFor(truncate(waiting.stream().map(entry -> named(entry).line(nowMillis)).toList()))
                .addAllWaits(waiting.stream().limit(MAX_LINES).map(entry -> entry.toProto(named(entry))).toList());
        RolloutStates.pausedAt(rollout).ifPresent(view::setPausedAt);
        timelines.remainingMillis()
                .ifPresent(millis -> view.setEstimate(Durations.fromMillis(millis)));
        return view.build();
    }

    /** Counts the slots that are not done only because their old task keeps serving for a share stage. */
    public int slotsWithBothRevisions(Service service, Rollout rollout) {
        SlotTimeline.Rules timing = new SlotTimeline.Rules(state, service, rollout, nowMillis);
        return (int) SlotView.allOf(state, service, rollout, timing, nowMillis).stream()
                .filter(SlotView::retainsOldTask).count();
    }

    private static List<String> truncate(List<String> lines) {
        if (lines.size() <= MAX_LINES) {
            return lines;
        }
        List<String> shown = new ArrayList<>(lines.subList(0, MAX_LINES));
        shown.add("and " + (lines.size() - MAX_LINES) + " more");
        return shown;
    }

    /**
     * The state of a service in a deployment.
     *
     * @param updatedSlots empty unless a rollout replaces its tasks
     * @param firstWait without the name of its slot
     */
    public record Brief(OptionalInt updatedSlots, Optional<RolloutWait> firstWait, String line) {}

    public Brief brief(Service service) {
        Optional<Rollout> rollout = state.rollout(service.getId())
                .filter(RolloutStates::isUnfinished);
        if (rollout.isEmpty()) {
            StopWaits stopWaits = new StopWaits(state);
            Optional<WaitCondition> wait = Slot.existingOf(state, service.getId()).stream()
                    .flatMap(slot -> waitText.outsideRollout(slot, stopWaits).stream()).findFirst();
            return brief(OptionalInt.empty(), wait.map(WaitEntry::new));
        }
        SlotTimeline.Rules timing = new SlotTimeline.Rules(state, service, rollout.get(), nowMillis);
        List<SlotView> slots = SlotView.allOf(state, service, rollout.get(), timing, nowMillis);
        RolloutTimelines timelines = new RolloutTimelines(state, rollout.get(), timing, slots, nowMillis);
        return brief(OptionalInt.of((int) slots.stream().filter(SlotView::isDone).count()),
                waitingFor(service, rollout.get(), slots, timelines).stream().findFirst());
    }

    private Brief brief(OptionalInt updatedSlots, Optional<WaitEntry> first) {
        return new Brief(updatedSlots, first.map(entry -> entry.toProto(entry.condition())),
                first.map(entry -> entry.condition().line(nowMillis)).orElse(""));
    }

    /** @param slot empty for a condition of the whole rollout */
    private record WaitEntry(WaitCondition condition, Optional<SlotView> slot) {

        WaitEntry(WaitCondition condition) {
            this(condition, Optional.empty());
        }

        RolloutWait toProto(WaitCondition shown) {
            return shown.toProto().setSlot(slot.map(view -> view.slot().number()).orElse(0))
                    .setDeadlineClockMillis(slot.filter(SlotView::isInProgress).flatMap(SlotView::progress)
                            .map(SlotProgress::getDeadlineClockMillis).orElse(0L))
                    .build();
        }
    }

    private WaitCondition named(WaitEntry entry) {
        return entry.slot().map(view -> entry.condition().forSlot(SlotName.of(state, view.slot().tasks().getLast())))
                .orElse(entry.condition());
    }

    private List<WaitEntry> waitingFor(Service service, Rollout rollout, List<SlotView> slots,
            RolloutTimelines timelines) {
        List<WaitEntry> entries = new ArrayList<>();
        if (RolloutStates.isPaused(rollout)) {
            entries.add(new WaitEntry(
                    canary(rollout).orElseGet(() -> new WaitCondition(Gate.PAUSE, pauseText.describe(rollout)))));
        }
        for (SlotView slot : slots) {
            waitText.of(slot, timelines.isOverdue(slot))
                    .ifPresent(waiting -> entries.add(new WaitEntry(waiting, Optional.of(slot))));
        }
        if (RolloutStates.isInProgress(rollout)) {
            Stream.of(
                    canary(rollout)
                            .or(() -> LaneWait.of(state, service, rollout, nowMillis).flatMap(WaitText::nextSlot)),
                    monitoring(service, rollout, slots),
                    progressDeadline(rollout, slots)).flatMap(Optional::stream).map(WaitEntry::new)
                    .forEach(entries::add);
        }
        FailingDomains.hotfixHint(state, service)
                .ifPresent(hint -> entries.add(new WaitEntry(new WaitCondition(Gate.CANARY, hint))));
        return entries;
    }

    private Optional<WaitCondition> canary(Rollout rollout) {
        long until = rollout.getCanaryUntilClockMillis();
        Optional<String> share = PauseText.describeShare(rollout).filter(_ -> until > 0);
        if (share.isPresent()) {
            return Optional.of(until > nowMillis
                    ? new WaitCondition(Gate.CANARY, share.get(), until)
                    : new WaitCondition(Gate.CANARY, share.get() + ", and waits for its verdict"));
        }
        return until > nowMillis
                ? Optional.of(new WaitCondition(Gate.CANARY, "canary, promoted if all its tasks stay healthy", until))
                : Optional.empty();
    }

    private Optional<WaitCondition> monitoring(Service service, Rollout rollout, List<SlotView> slots) {
        if (slots.stream().anyMatch(SlotView::isUnfinished)) {
            return Optional.empty();
        }
        long until = rollout.getWatchUntilClockMillis();
        if (until > nowMillis) {
            return Optional.of(new WaitCondition(Gate.MONITOR, "monitor", until));
        }
        long watchedUntil = TrafficWatches.holdUntilMillis(service, rollout).orElse(0);
        long listenBy =
                watchedUntil > nowMillis ? TrafficWatches.listenDeadlineMillis(state, service, rollout, nowMillis) : 0;
        if (listenBy > nowMillis) {
            return Optional
                    .of(new WaitCondition(Gate.MONITOR, "not listening on a TCP port yet", listenBy));
        }
        return watchedUntil > nowMillis
                ? Optional.of(new WaitCondition(Gate.MONITOR, "watching errors", watchedUntil)
                        .withSuffix("; " + TrafficWatches.describe(rollout)))
                : Optional.empty();
    }

    private Optional<WaitCondition> progressDeadline(Rollout rollout, List<SlotView> slots) {
        long until = rollout.getProgressDeadlineClockMillis();
        return until > 0 && until - nowMillis <= DEADLINE_WARNING_MILLIS && rollout.getCanaryUntilClockMillis() == 0
                && rollout.getWatchUntilClockMillis() <= nowMillis
                && slots.stream().allMatch(slot -> slot.timeline().awaitedStop().isEmpty())
                        ? Optional.of(new WaitCondition(Gate.PROGRESS_DEADLINE, "progress-deadline", until)
                                .withSuffix(" for a slot to become healthy"))
                        : Optional.empty();
    }
}
