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

/** What a user is shown of a rollout: how far it got, what it waits for, how long it will take. Read off the state only. */
public final class RolloutViews {

    /** A screen full; of the rest the number is told. */
    private static final int MAX_LINES = 20;
    private static final long DEADLINE_NEAR_MILLIS = 60_000;

    private final ClusterState state;
    private final long nowMillis;
    private final PauseText pauses;
    private final WaitText waits;

    /**
     * Views of one moment.
     *
     * @param nowMillis the state clock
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

    /** For people and for programs. */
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

    /** What keeps the next slot from being begun although there is one; nothing if lanes are merely in work. */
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

    /** Remaining slots, so many at a time, each with its start, gate and delay; then the watch. */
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
        // The watch is as long as the last delay at least, so that one is not added.
        return OptionalLong.of(beforeNextMillis(rollout, slots) + rounds * (start.getAsLong() + minHealthy)
                + (rounds - 1) * delay + Math.max(delay, StateTime.millis(policy.getMonitor())));
    }

    /** What is left of the canary's time and of the delay while nothing is in work; they run together. */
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

    /** Whether it will wait for somebody's word, and nobody knows when that is given. */
    private static boolean waitsForWord(Rollout rollout, int slots) {
        return Stage.ahead(rollout, rollout.getPolicy(), slots)
                .stream()
                .anyMatch(stage -> stage.slots() < slots && !passedByItself(stage, rollout.getPolicy()));
    }

    static boolean passedByItself(Stage stage, UpdateConfig policy) {
        return stage.cause() == PauseCause.PAUSE_CAUSE_CANARY && StateTime.millis(policy.getCanaryWait()) > 0;
    }

    /** As long as the slots of this rollout took so far, else as tasks of the service took lately. */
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

    /** A stop-first turn includes the delay, unless all slots stop together. */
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
