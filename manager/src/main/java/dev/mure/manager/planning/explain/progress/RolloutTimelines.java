package dev.mure.manager.planning.explain.progress;

import dev.mure.manager.planning.explain.model.SlotName;
import dev.mure.manager.planning.forecast.RecentStarts;
import dev.mure.manager.planning.rollout.SlotPriority;
import dev.mure.manager.planning.rollout.SlotTimeline;
import dev.mure.manager.planning.rollout.Stage;
import dev.mure.manager.planning.rollout.UpdatePolicy;
import dev.mure.manager.planning.service.RolloutStates;
import dev.mure.manager.planning.stop.DisruptionBudget;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.StateTime;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.spec.ShutdownDelay;
import dev.mure.v1.CourseGate;
import dev.mure.v1.CourseSlot;
import dev.mure.v1.CourseSlot.Phase;
import dev.mure.v1.Node;
import dev.mure.v1.PauseCause;
import dev.mure.v1.Rollout;
import dev.mure.v1.RolloutCourse;
import dev.mure.v1.RolloutState;
import dev.mure.v1.Service;
import dev.mure.v1.SlotProgress;
import dev.mure.v1.Task;
import dev.mure.v1.UpdateConfig;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.PriorityQueue;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Builds the timeline of a rollout: its slots in order on their lanes, and the gates between them. Its end is the
 * rollout's estimate.
 */
public final class RolloutTimelines {

    /** Limits the size of a timeline, because no client draws more slots and the timeline is sent repeatedly. */
    private static final int MAX_SLOTS = 100;
    private static final long NEVER = SlotTimeline.UNKNOWN;
    /** Start times vary, and an estimate must not come and go with each slot. */
    private static final long MIN_OVERRUN_MILLIS = 5_000;

    /** The planner only counts lanes. For display, each slot is assigned the lane that becomes free first. */
    private record Lane(int number, long freeAtMillis) {}

    private final ClusterState state;
    private final Rollout rollout;
    private final UpdateConfig policy;
    private final long nowMillis;
    private final List<SlotView> views;
    private final List<SlotView> startedSlots;
    private final List<Stage> upcomingStages;
    private final Map<Integer, CourseGate> gates;
    private final SlotTimeline.Rules timing;
    /** The estimated time for which a slot occupies its lane. */
    private final OptionalLong slotDurationMillis;
    private final PriorityQueue<Lane> lanes =
            new PriorityQueue<>(Comparator.comparingLong(Lane::freeAtMillis).thenComparingInt(Lane::number));
    /** The times of the started slots, then of the upcoming ones. */
    private final List<CourseSlot.Builder> slots = new ArrayList<>();
    private long lastEndMillis;

    RolloutTimelines(ClusterState state, Rollout rollout, SlotTimeline.Rules timing, List<SlotView> views,
            long nowMillis) {
        this.state = state;
        this.rollout = rollout;
        this.policy = rollout.getPolicy();
        this.nowMillis = nowMillis;
        this.timing = timing;
        this.views = views;
        this.startedSlots = views.stream()
                .filter(slot -> startedMillis(slot) > 0)
                .sorted(Comparator.comparingLong(RolloutTimelines::startedMillis))
                .toList();
        long minHealthy = timing.expectedMinHealthyMillis();
        this.slotDurationMillis = startMillis(minHealthy).stream().map(start -> start + minHealthy).findFirst();
        this.upcomingStages = Stage.upcoming(rollout, policy, views.size());
        int total = startedSlots.size() + (int) views.stream().filter(SlotView::isPending).count();
        this.gates = gates(total);
        layOut(total);
    }

    /**
     * Builds the timeline for one snapshot of the state.
     *
     * @param nowMillis the current state time
     */
    public static RolloutCourse of(ClusterState state, Service service, Rollout rollout, long nowMillis) {
        SlotTimeline.Rules timing = new SlotTimeline.Rules(state, service, rollout, nowMillis);
        List<SlotView> views = SlotView.allOf(state, service, rollout, timing, nowMillis);
        return new RolloutTimelines(state, rollout, timing, views, nowMillis).build(service);
    }

    /** Estimates the time until the rollout completes; empty if that depends on a user or on an event. */
    OptionalLong remainingMillis() {
        if (!RolloutStates.isInProgress(rollout) || lastEndMillis == NEVER || timing.isFrozen()
                || views.stream().anyMatch(slot -> slot.isStuck() || isOverdue(slot))
                || upcomingStages.stream().anyMatch(stage -> stage.holdsUp(views.size()) && needsApproval(stage))) {
            return OptionalLong.empty();
        }
        long end = rollout.getWatchUntilClockMillis();
        if (views.stream().anyMatch(slot -> slot.isUnfinished() && !slot.retainsOldTask())) {
            end = Math.max(nowMillis, lastEndMillis) + new UpdatePolicy(policy, views.size(), 0).finalMonitorMillis();
        }
        // Only share stages hold up a rollout after its last slot.
        end = Math.max(end, estimatePassTime(stage -> stage.percent() > 0 && stage.slots() >= slots.size()));
        return OptionalLong.of(Math.max(0, end - nowMillis));
    }

    /** True if the slot's new task does not run yet, well after its estimate has run out. */
    boolean isOverdue(SlotView slot) {
        if (!slot.isInProgress() || slot.newTask().filter(TaskStates::isRunning).isPresent()
                || slotDurationMillis.isEmpty()) {
            return false;
        }
        long expected = slotDurationMillis.getAsLong();
        return nowMillis - startedMillis(slot) > expected + Math.max(MIN_OVERRUN_MILLIS, expected / 4);
    }

    private void layOut(int total) {
        int laneCount = Math.min(total, DisruptionBudget.lanes(policy.getParallelism(), views.size()));
        for (int number = 1; number <= laneCount; number++) {
            lanes.add(new Lane(number, 0));
        }
        startedSlots.forEach(slot -> slots.add(layOutStarted(slot)));
        long closedUntil = Math.max(timing.lanesClosedUntil(), rollout.getCanaryUntilClockMillis());
        long notBefore = RolloutStates.isInProgress(rollout) ? Math.max(nowMillis, closedUntil) : NEVER;
        while (slots.size() < total) {
            if (gates.containsKey(slots.size())) {
                notBefore = Math.max(notBefore, estimatePassTime(stage -> stage.slots() == slots.size()));
            }
            slots.add(layOutUpcoming(notBefore));
        }
    }

    private RolloutCourse build(Service service) {
        Map<Integer, Integer> ranks = new HashMap<>();
        SlotPriority.upcoming(state, service, rollout).forEach(slot -> ranks.put(slot, ranks.size()));
        // Slots that wait for their node have no rank yet and sort last.
        List<SlotView> ordered = Stream.concat(startedSlots.stream(), views.stream().filter(SlotView::isPending)
                .sorted(Comparator.comparingInt(slot -> ranks.getOrDefault(slot.slot().number(), Integer.MAX_VALUE))))
                .toList();
        int total = slots.size();
        int settled = (int) startedSlots.stream().takeWhile(slot -> !slot.isInProgress()).count();
        int from = Math.max(0, Math.min(settled - MAX_SLOTS / 4, total - MAX_SLOTS));
        int to = Math.min(total, from + MAX_SLOTS);
        RolloutCourse.Builder course = RolloutCourse.newBuilder()
                .setSlotsBefore(from)
                .setSlotsAfter(total - to)
                .addAllGates(gates.values())
                .setLanes(lanes.size());
        TaskCells cells = new TaskCells(state, nowMillis);
        for (int i = from; i < to; i++) {
            Task task = ordered.get(i).slot().representative().orElseThrow();
            course.addSlots(slots.get(i).setSlot(task.getSlot()).setName(SlotName.of(state, task))
                    .setCell(cells.ofRepresentative(task))
                    .setNodeName(state.node(task.getNodeId()).map(Node::getName).orElse("")));
        }
        return course.build();
    }

    // ---- slots

    private static long startedMillis(SlotView slot) {
        return slot.progress().map(SlotProgress::getStartedClockMillis).orElse(0L);
    }

    private CourseSlot.Builder layOutStarted(SlotView view) {
        long startMillis = startedMillis(view);
        SlotTimeline timeline = view.timeline();
        if (!view.isInProgress()) {
            Phase phase = view.isDone() || view.retainsOldTask() ? Phase.GOOD : Phase.FAILED;
            long settled = view.progress().orElseThrow().getSettledClockMillis();
            return assignLane(CourseSlot.newBuilder().setPhase(phase), startMillis, settled,
                    timeline.laneFreeAt() - settled);
        }
        CourseSlot.Builder slot = CourseSlot.newBuilder().setPhase(Phase.IN_WORK);
        Optional<Task> running = view.newTask().filter(TaskStates::isRunning);
        long healthyAt;
        long end;
        if (running.isPresent()) {
            slot.setRunningClockMillis(running.get().getStatus().getRunningClockMillis())
                    .setGoodClockMillis(timeline.takesOverAt());
            healthyAt = timeline.healthyAt();
            end = Math.max(nowMillis, timeline.takesOverAt());
        } else {
            healthyAt = view.isStuck() || isOverdue(view) ? NEVER : Math.max(nowMillis, estimateEnd(startMillis));
            end = healthyAt != NEVER && view.isStartFirst() ? healthyAt + timeline.expectedProvingMillis() : healthyAt;
        }
        long closedAfterHealthy = Math.max(delayMillis(), timeline.expectedProvingMillis());
        return assignLane(slot, startMillis, end, Math.max(0, closedAfterHealthy - (end - healthyAt)));
    }

    private CourseSlot.Builder layOutUpcoming(long notBeforeMillis) {
        long begin = Math.max(notBeforeMillis, lanes.element().freeAtMillis);
        CourseSlot.Builder slot = CourseSlot.newBuilder().setPhase(Phase.AHEAD);
        long end = estimateEnd(begin);
        lastEndMillis = Math.max(lastEndMillis, end);
        return end == NEVER ? slot : assignLane(slot, begin, end, delayMillis());
    }

    private long delayMillis() {
        return StateTime.millis(policy.getDelay());
    }

    private long estimateEnd(long beginMillis) {
        return beginMillis == NEVER || slotDurationMillis.isEmpty()
                ? NEVER
                : beginMillis + slotDurationMillis.getAsLong();
    }

    private CourseSlot.Builder assignLane(CourseSlot.Builder slot, long beginMillis, long endMillis, long idleMillis) {
        int lane = lanes.remove().number;
        long freeAtMillis = endMillis == NEVER ? NEVER : endMillis + idleMillis;
        lanes.add(new Lane(lane, freeAtMillis));
        lastEndMillis = Math.max(lastEndMillis, endMillis);
        slot.setLane(lane).setBeginClockMillis(beginMillis);
        return endMillis == NEVER ? slot : slot.setEndClockMillis(endMillis).setRestUntilClockMillis(freeAtMillis);
    }

    /**
     * Estimates the start time of a slot as the median of this rollout's slots so far, or else of the service's recent
     * task starts.
     */
    private OptionalLong startMillis(long minHealthyMillis) {
        List<Long> durations = rollout.getSlotsList()
                .stream()
                .filter(slot -> slot.getGood() && slot.getStartedClockMillis() > 0)
                .map(slot -> slot.getSettledClockMillis() - slot.getStartedClockMillis() - minHealthyMillis)
                .map(millis -> Math.max(0, millis))
                .sorted()
                .toList();
        return durations.isEmpty()
                ? RecentStarts.medianMillis(state, rollout.getServiceId()).stream()
                        .map(start -> start + shutdownDelayMillis())
                        .findFirst()
                : OptionalLong.of(durations.get(durations.size() / 2));
    }

    /** A stop-first replacement includes the shutdown delay, unless all slots stop together. */
    private long shutdownDelayMillis() {
        boolean stopsFirst = switch (policy.getOrder()) {
            case START_FIRST, AUTO -> false;
            case STOP_FIRST, ORDER_UNSPECIFIED, UNRECOGNIZED -> true;
        };
        int total = rollout.getSlotsTotal();
        return stopsFirst && DisruptionBudget.lanes(policy.getParallelism(), total) < total
                ? state.service(rollout.getServiceId()).map(ShutdownDelay::millis).orElse(0L)
                : 0;
    }

    // ---- gates

    /** Returns the gates, keyed by the number of slots before each. A rollout does not pause after its last slot. */
    private Map<Integer, CourseGate> gates(int total) {
        Map<Integer, CourseGate> bySlots = new TreeMap<>();
        Rollout.Builder atStart = Rollout.newBuilder().setState(RolloutState.ROLLOUT_STATE_UPDATING).setPolicy(policy);
        Stream.concat(upcomingStages.stream(), Stage.upcoming(atStart, policy, views.size()).stream())
                .filter(stage -> stage.slots() < total)
                .forEach(stage -> bySlots.putIfAbsent(stage.slots(), gate(stage, upcomingStages.contains(stage))));
        return bySlots;
    }

    private CourseGate gate(Stage stage, boolean upcoming) {
        CourseGate.Builder gate = CourseGate.newBuilder().setKind(stage.cause()).setAfterSlots(stage.slots());
        boolean waits = RolloutStates.isPaused(rollout) || rollout.getCanaryUntilClockMillis() > 0;
        if (upcoming && waits && startedSlots.size() >= stage.slots()) {
            return gate.setState(CourseGate.State.WAITS).setUntilClockMillis(rollout.getCanaryUntilClockMillis())
                    .build();
        }
        return gate.setState(upcoming ? CourseGate.State.AHEAD : CourseGate.State.PASSED).build();
    }

    /** Estimates when the matching stages have passed; 0 if there are none. The slots before them must be laid out. */
    private long estimatePassTime(Predicate<Stage> matches) {
        List<Stage> stages = upcomingStages.stream().filter(matches).toList();
        if (stages.isEmpty()) {
            return 0;
        }
        if (lastEndMillis == NEVER || stages.stream().anyMatch(this::needsApproval)) {
            return NEVER;
        }
        long wait = StateTime.millis(policy.getCanaryWait());
        long firstEnd = rollout.getCanaryUntilClockMillis() > 0 && matches.test(upcomingStages.getFirst())
                ? Math.max(nowMillis, rollout.getCanaryUntilClockMillis())
                : lastEndMillis + Math.max(wait, timing.monitorMillis());
        // Several share stages may need the same slots.
        return firstEnd + (stages.size() - 1) * wait;
    }

    private boolean needsApproval(Stage stage) {
        return stage.cause() != PauseCause.PAUSE_CAUSE_CANARY || StateTime.millis(policy.getCanaryWait()) == 0;
    }
}
