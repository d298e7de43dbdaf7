package dev.mure.manager.planning.explain;

import com.google.protobuf.util.Durations;
import dev.mure.manager.planning.judging.ServingRecords;
import dev.mure.manager.planning.judging.TrafficWatches;
import dev.mure.manager.planning.rollout.DisruptionBudget;
import dev.mure.manager.planning.rollout.SlotPhase;
import dev.mure.manager.planning.rollout.SlotTimeline;
import dev.mure.manager.planning.service.RolloutStates;
import dev.mure.manager.planning.task.Slot;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.Rollout;
import dev.mure.v1.RolloutView;
import dev.mure.v1.RolloutWait;
import dev.mure.v1.RolloutWait.Gate;
import dev.mure.v1.Service;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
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
        List<WaitEntry> waiting = waitingFor(service, rollout, timing, slots);
        RolloutView.Builder view = RolloutView.newBuilder()
                .setRollout(rollout)
                .setServiceName(service.getName())
                .setFailedRequests(ServingRecords.currentFailure(state, service).orElse(""))
                .setSlots(slots.size())
                .setDone((int) slots.stream().filter(SlotView::isDone).count())
                .setInWork((int) slots.stream().filter(SlotView::isInProgress).count())
                .setFailed((int) rollout.getSlotsList()
                        .stream()
                        .filter(slot -> !slot.getFailedTaskId().isEmpty())
                        .count())
                .addAllWaitingFor(truncate(waiting.stream().map(WaitEntry::line).toList()))
                .addAllWaits(waiting.stream().limit(MAX_LINES).map(WaitEntry::data).toList());
        RolloutStates.pausedAt(rollout).ifPresent(view::setPausedAt);
        new RolloutTimelines(state, rollout, timing, slots, nowMillis).remainingMillis()
                .ifPresent(millis -> view.setEstimate(Durations.fromMillis(millis)));
        return view.build();
    }

    private static List<String> truncate(List<String> lines) {
        if (lines.size() <= MAX_LINES) {
            return lines;
        }
        List<String> shown = new ArrayList<>(lines.subList(0, MAX_LINES));
        shown.add("and " + (lines.size() - MAX_LINES) + " more");
        return shown;
    }

    /** A wait condition in human-readable and in structured form. */
    private record WaitEntry(String line, RolloutWait data) {

        WaitEntry(WaitCondition waiting) {
            this(waiting.line(), waiting.toProto().build());
        }
    }

    private List<WaitEntry> waitingFor(Service service, Rollout rollout, SlotTimeline.Rules timing,
            List<SlotView> slots) {
        List<WaitEntry> entries = new ArrayList<>();
        if (RolloutStates.isPaused(rollout)) {
            entries.add(new WaitEntry(
                    canary(rollout).orElseGet(() -> new WaitCondition(Gate.PAUSE, pauseText.describe(rollout)))));
        }
        for (SlotView slot : slots) {
            waitText.of(slot).ifPresent(waiting -> entries.add(new WaitEntry(waiting.line(), waiting.toProto()
                    .setSlot(slot.slot().number())
                    .setDeadlineClockMillis(
                            slot.isInProgress() ? slot.progress().orElseThrow().getDeadlineClockMillis() : 0)
                    .build())));
        }
        if (RolloutStates.isInProgress(rollout)) {
            Stream.of(canary(rollout).or(() -> nextSlotBlocker(service, rollout, timing, slots)),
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
                    ? WaitCondition.until(Gate.CANARY, share.get(), until, nowMillis)
                    : new WaitCondition(Gate.CANARY, share.get() + ", and waits for its verdict"));
        }
        return until > nowMillis
                ? Optional.of(new WaitCondition(Gate.CANARY, "canary, promoted if all its tasks stay healthy", until,
                        pauseText.describeCanary(rollout)))
                : Optional.empty();
    }

    /**
     * Returns the condition that blocks the next slot from starting; empty if no slot is left to start or all lanes are
     * simply busy.
     */
    private Optional<WaitCondition> nextSlotBlocker(Service service, Rollout rollout, SlotTimeline.Rules timing,
            List<SlotView> slots) {
        if (slots.stream().noneMatch(SlotView::isPending)) {
            return Optional.empty();
        }
        long inProgress = slots.stream().filter(SlotView::isInProgress).count();
        long probationEnd = timing.queueHeldUntil();
        if (probationEnd > nowMillis && inProgress < lanes(rollout, slots.size())) {
            return Optional.of(WaitCondition.until(Gate.DELAY, WaitText.PROBATION, probationEnd, nowMillis)
                    .withSuffix(" until the next slot"));
        }
        List<WaitCondition> delays = slots.stream().flatMap(slot -> laneWait(slot).stream())
                .sorted(Comparator.comparingLong(WaitCondition::untilMillis))
                .toList();
        if (inProgress + delays.size() >= lanes(rollout, slots.size())) {
            return delays.stream().findFirst().map(delay -> delay.withSuffix(" until the next slot"));
        }
        List<Slot> allSlots = slots.stream().map(SlotView::slot).toList();
        return inProgress == 0 && service.hasMaxUnavailable()
                && new DisruptionBudget(state, service, allSlots, nowMillis).remaining() <= 0
                        ? Optional.of(new WaitCondition(Gate.MAX_UNAVAILABLE,
                                "max-unavailable: too many slots are out of service to begin another"))
                        : Optional.empty();
    }

    /** Returns the condition that still holds the lane of a settled slot. */
    private Optional<WaitCondition> laneWait(SlotView slot) {
        SlotPhase phase = slot.timeline().phase();
        if (phase != SlotPhase.DELAY && phase != SlotPhase.HOLDING_LANE) {
            return Optional.empty();
        }
        String reason = phase == SlotPhase.DELAY ? "delay" : WaitText.FIRST_BATCH;
        return Optional.of(WaitCondition.until(Gate.DELAY, reason, slot.timeline().phaseEndsAt(), nowMillis));
    }

    private Optional<WaitCondition> monitoring(Service service, Rollout rollout, List<SlotView> slots) {
        if (slots.stream().anyMatch(SlotView::isUnfinished)) {
            return Optional.empty();
        }
        long until = rollout.getWatchUntilClockMillis();
        if (until > nowMillis) {
            return Optional.of(WaitCondition.until(Gate.MONITOR, "monitor", until, nowMillis));
        }
        long heldUntil = TrafficWatches.holdUntilMillis(service, rollout).orElse(0);
        long listenBy =
                heldUntil > nowMillis ? TrafficWatches.listenDeadlineMillis(state, service, rollout, nowMillis) : 0;
        if (listenBy > nowMillis) {
            return Optional
                    .of(WaitCondition.until(Gate.MONITOR, "not listening on a TCP port yet", listenBy, nowMillis));
        }
        return heldUntil > nowMillis
                ? Optional.of(WaitCondition.until(Gate.MONITOR, "watching errors", heldUntil, nowMillis)
                        .withSuffix("; " + TrafficWatches.describe(rollout)))
                : Optional.empty();
    }

    private Optional<WaitCondition> progressDeadline(Rollout rollout, List<SlotView> slots) {
        long until = rollout.getProgressDeadlineClockMillis();
        return until > 0 && until - nowMillis <= DEADLINE_WARNING_MILLIS && rollout.getCanaryUntilClockMillis() == 0
                && rollout.getWatchUntilClockMillis() <= nowMillis
                && slots.stream().allMatch(slot -> slot.timeline().awaitedStop().isEmpty())
                        ? Optional.of(WaitCondition.until(Gate.PROGRESS_DEADLINE, "progress-deadline", until, nowMillis)
                                .withSuffix(" for a slot to become healthy"))
                        : Optional.empty();
    }

    private static int lanes(Rollout rollout, int slots) {
        return DisruptionBudget.lanes(rollout.getPolicy().getParallelism(), slots);
    }
}
