package dev.mure.manager.planning.explain;

import com.google.protobuf.util.Durations;
import dev.mure.manager.planning.DisruptionBudget;
import dev.mure.manager.planning.MinHealthy;
import dev.mure.manager.planning.RolloutStates;
import dev.mure.manager.planning.Slot;
import dev.mure.manager.planning.StateTime;
import dev.mure.manager.planning.forecast.RecentStarts;
import dev.mure.manager.planning.rollout.Stage;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.spec.ShutdownDelay;
import dev.mure.v1.PauseCause;
import dev.mure.v1.Rollout;
import dev.mure.v1.RolloutView;
import dev.mure.v1.RolloutWait;
import dev.mure.v1.RolloutWait.Gate;
import dev.mure.v1.Service;
import dev.mure.v1.UpdateConfig;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.Stream;

/**
 * Builds the view of a rollout that users see: its progress, what it waits for, and its estimated duration. Derived
 * from the state alone.
 */
public final class RolloutViews {

    /** About one screen. Further lines are only counted. */
    private static final int MAX_LINES = 20;
    private static final long DEADLINE_NEAR_MILLIS = 60_000;

    private final ClusterState state;
    private final long nowMillis;
    private final PauseText pauses;
    private final WaitText waits;

    /**
     * Creates the views for one snapshot of the state.
     *
     * @param nowMillis the current state time
     */
    public RolloutViews(ClusterState state, long nowMillis) {
        this.state = state;
        this.nowMillis = nowMillis;
        this.pauses = new PauseText(state, nowMillis);
        this.waits = new WaitText(state, nowMillis);
    }

    public RolloutView of(Service service, Rollout rollout) {
        List<SlotView> slots = SlotView.allOf(state, service, rollout, nowMillis);
        List<Told> waiting = waitingFor(service, rollout, slots);
        RolloutView.Builder view = RolloutView.newBuilder()
                .setRollout(rollout)
                .setServiceName(service.getName())
                .setSlots(slots.size())
                .setDone((int) slots.stream().filter(SlotView::done).count())
                .setInWork((int) slots.stream().filter(SlotView::inWork).count())
                .setFailed((int) rollout.getSlotsList()
                        .stream()
                        .filter(slot -> !slot.getFailedTaskId().isEmpty())
                        .count())
                .addAllWaitingFor(shortened(waiting.stream().map(Told::line).toList()))
                .addAllWaits(waiting.stream().limit(MAX_LINES).map(Told::data).toList());
        RolloutStates.pausedAt(rollout).ifPresent(view::setPausedAt);
        estimateMillis(rollout, slots)
                .ifPresent(millis -> view.setEstimate(Durations.fromMillis(millis)));
        return view.build();
    }

    private static List<String> shortened(List<String> lines) {
        if (lines.size() <= MAX_LINES) {
            return lines;
        }
        List<String> shown = new ArrayList<>(lines.subList(0, MAX_LINES));
        shown.add("and " + (lines.size() - MAX_LINES) + " more");
        return shown;
    }

    /** A wait condition in human-readable and in structured form. */
    private record Told(String line, RolloutWait data) {

        Told(WaitCondition waiting) {
            this(waiting.line(), waiting.data().build());
        }
    }

    private List<Told> waitingFor(Service service, Rollout rollout, List<SlotView> slots) {
        List<Told> told = new ArrayList<>();
        if (RolloutStates.paused(rollout)) {
            told.add(new Told(canary(rollout).orElseGet(() -> new WaitCondition(Gate.PAUSE, pauses.why(rollout)))));
        }
        for (SlotView slot : slots) {
            waits.of(slot).ifPresent(waiting -> told.add(new Told(waiting.line(), waiting.data()
                    .setSlot(slot.slot().number())
                    .setDeadlineClockMillis(slot.inWork() ? slot.progress().orElseThrow().getDeadlineClockMillis() : 0)
                    .build())));
        }
        if (RolloutStates.underWay(rollout)) {
            Stream.of(canary(rollout).or(() -> nextSlot(service, rollout, slots)), watch(rollout, slots),
                    progressDeadline(rollout)).flatMap(Optional::stream).map(Told::new).forEach(told::add);
        }
        return told;
    }

    private Optional<WaitCondition> canary(Rollout rollout) {
        long until = rollout.getCanaryUntilClockMillis();
        return until > nowMillis
                ? Optional.of(new WaitCondition(Gate.CANARY, "canary, promoted if all of it stays good", until,
                        pauses.canary(rollout)))
                : Optional.empty();
    }

    /**
     * Returns the condition that blocks the next slot from starting; empty if no slot is left to start or all lanes are
     * simply busy.
     */
    private Optional<WaitCondition> nextSlot(Service service, Rollout rollout, List<SlotView> slots) {
        if (slots.stream().noneMatch(SlotView::toBegin)) {
            return Optional.empty();
        }
        long inWork = slots.stream().filter(SlotView::inWork).count();
        List<Long> delays = slots.stream().flatMap(slot -> slot.laneFreeAt().stream()).filter(at -> at > nowMillis)
                .sorted()
                .toList();
        if (inWork + delays.size() >= lanes(rollout, slots.size())) {
            return delays.stream()
                    .findFirst()
                    .map(at -> WaitCondition.until(Gate.DELAY, "delay", at, nowMillis).and(" until the next slot"));
        }
        List<Slot> all = slots.stream().map(SlotView::slot).toList();
        return inWork == 0 && service.hasMaxUnavailable()
                && new DisruptionBudget(state, service, all, nowMillis).left() <= 0
                        ? Optional.of(new WaitCondition(Gate.MAX_UNAVAILABLE,
                                "max-unavailable: too many slots are out of service to begin another"))
                        : Optional.empty();
    }

    private Optional<WaitCondition> watch(Rollout rollout, List<SlotView> slots) {
        long until = rollout.getWatchUntilClockMillis();
        return slots.stream().noneMatch(SlotView::toMove) && until > nowMillis
                ? Optional.of(WaitCondition.until(Gate.MONITOR, "monitor", until, nowMillis))
                : Optional.empty();
    }

    private Optional<WaitCondition> progressDeadline(Rollout rollout) {
        long until = rollout.getProgressDeadlineClockMillis();
        return until > 0 && until - nowMillis <= DEADLINE_NEAR_MILLIS && rollout.getWatchUntilClockMillis() <= nowMillis
                ? Optional.of(WaitCondition.until(Gate.PROGRESS_DEADLINE, "progress-deadline", until, nowMillis)
                        .and(" for a slot to get good"))
                : Optional.empty();
    }

    /**
     * Estimates the remaining time: batches of the remaining slots, each with its start time, min-healthy time and
     * delay, followed by the final monitoring period.
     */
    private OptionalLong estimateMillis(Rollout rollout, List<SlotView> slots) {
        if (!RolloutStates.underWay(rollout) || waitsForWord(rollout, slots.size())
                || slots.stream().anyMatch(SlotView::stuck)) {
            return OptionalLong.empty();
        }
        long remaining = slots.stream().filter(SlotView::toMove).count();
        if (remaining == 0) {
            return OptionalLong.of(Math.max(0, rollout.getWatchUntilClockMillis() - nowMillis));
        }
        UpdateConfig policy = rollout.getPolicy();
        long minHealthy = MinHealthy.mostMillis(policy);
        OptionalLong start = startMillis(state, rollout, minHealthy);
        if (start.isEmpty()) {
            return OptionalLong.empty();
        }
        long delay = StateTime.millis(policy.getDelay());
        long lanes = Math.min(remaining, lanes(rollout, slots.size()));
        long rounds = (remaining + lanes - 1) / lanes;
        // The monitoring period is at least as long as the last delay, so that delay is not added.
        return OptionalLong.of(beforeNextMillis(rollout, slots) + rounds * (start.getAsLong() + minHealthy)
                + (rounds - 1) * delay + Math.max(delay, StateTime.millis(policy.getMonitor())));
    }

    /**
     * Returns the remaining canary wait or, while no slot is in progress, the longer of that wait and the remaining
     * delay, because both elapse concurrently.
     */
    private long beforeNextMillis(Rollout rollout, List<SlotView> slots) {
        if (slots.stream().anyMatch(SlotView::inWork)) {
            return Stage.ahead(rollout, rollout.getPolicy(), slots.size())
                    .stream()
                    .anyMatch(stage -> passedByItself(stage, rollout.getPolicy()))
                            ? StateTime.millis(rollout.getPolicy().getCanaryWait())
                            : 0;
        }
        long delayLeft = slots.stream()
                .flatMap(slot -> slot.laneFreeAt().stream())
                .mapToLong(at -> at - nowMillis)
                .filter(left -> left > 0)
                .min()
                .orElse(0);
        return Math.max(delayLeft, rollout.getCanaryUntilClockMillis() - nowMillis);
    }

    /** True if the rollout will pause for a user's approval, which takes an unknown time. */
    private static boolean waitsForWord(Rollout rollout, int slots) {
        return Stage.ahead(rollout, rollout.getPolicy(), slots)
                .stream()
                .anyMatch(stage -> stage.slots() < slots && !passedByItself(stage, rollout.getPolicy()));
    }

    static boolean passedByItself(Stage stage, UpdateConfig policy) {
        return stage.cause() == PauseCause.PAUSE_CAUSE_CANARY && StateTime.millis(policy.getCanaryWait()) > 0;
    }

    /**
     * Estimates the start time of a slot as the median of this rollout's slots so far, or else of the service's recent
     * task starts.
     */
    static OptionalLong startMillis(ClusterState state, Rollout rollout, long minHealthyMillis) {
        List<Long> taken = rollout.getSlotsList()
                .stream()
                .filter(slot -> slot.getGood() && slot.getStartedClockMillis() > 0)
                .map(slot -> slot.getSettledClockMillis() - slot.getStartedClockMillis() - minHealthyMillis)
                .map(millis -> Math.max(0, millis))
                .sorted()
                .toList();
        return taken.isEmpty()
                ? RecentStarts.medianMillis(state, rollout.getServiceId()).stream()
                        .map(start -> start + shutdownDelayMillis(state, rollout))
                        .findFirst()
                : OptionalLong.of(taken.get(taken.size() / 2));
    }

    /** A stop-first replacement includes the shutdown delay, unless all slots stop together. */
    private static long shutdownDelayMillis(ClusterState state, Rollout rollout) {
        boolean stopsFirst = switch (rollout.getPolicy().getOrder()) {
            case START_FIRST, AUTO -> false;
            case STOP_FIRST, ORDER_UNSPECIFIED, UNRECOGNIZED -> true;
        };
        return stopsFirst && lanes(rollout, rollout.getSlotsTotal()) < rollout.getSlotsTotal()
                ? state.service(rollout.getServiceId()).map(ShutdownDelay::millis).orElse(0L)
                : 0;
    }

    private static int lanes(Rollout rollout, int slots) {
        return DisruptionBudget.lanes(rollout.getPolicy().getParallelism(), slots);
    }
}
