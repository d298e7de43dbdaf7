package dev.mure.manager.planning.explain;

import dev.mure.manager.planning.rollout.DisruptionBudget;
import dev.mure.manager.planning.rollout.SlotPriority;
import dev.mure.manager.planning.rollout.SlotTimeline;
import dev.mure.manager.planning.rollout.Stage;
import dev.mure.manager.planning.service.RolloutStates;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.StateTime;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.CourseGate;
import dev.mure.v1.CourseSlot;
import dev.mure.v1.CourseSlot.Phase;
import dev.mure.v1.Node;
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
import java.util.stream.Stream;

/** Builds the timeline of a rollout: its slots in order on their lanes, and the gates between them. */
public final class RolloutTimelines {

    /** Limits the size of a timeline, because no client draws more slots and the timeline is sent repeatedly. */
    private static final int MAX_SLOTS = 100;
    private static final long NEVER = SlotTimeline.UNKNOWN;

    /** The planner only counts lanes. For display, each slot is assigned the lane that becomes free first. */
    private record Lane(int number, long freeAtMillis) {}

    private final ClusterState state;
    private final Rollout rollout;
    private final UpdateConfig policy;
    private final long nowMillis;
    private final TaskCells cells;
    private final int totalSlots;
    private final List<SlotView> startedSlots;
    private final List<SlotView> upcomingSlots;
    private final SlotTimeline.Rules timing;
    /** The estimated time for which a slot occupies its lane. */
    private final OptionalLong slotDurationMillis;
    private final PriorityQueue<Lane> lanes =
            new PriorityQueue<>(Comparator.comparingLong(Lane::freeAtMillis).thenComparingInt(Lane::number));
    private long lastEndMillis;

    private RolloutTimelines(ClusterState state, Service service, Rollout rollout, long nowMillis) {
        this.state = state;
        this.rollout = rollout;
        this.policy = rollout.getPolicy();
        this.nowMillis = nowMillis;
        this.cells = new TaskCells(state, nowMillis);
        this.timing = new SlotTimeline.Rules(state, service, rollout, nowMillis);
        List<SlotView> slots = SlotView.allOf(state, service, rollout, timing, nowMillis);
        this.totalSlots = slots.size();
        this.startedSlots = slots.stream()
                .filter(slot -> startedMillis(slot) > 0)
                .sorted(Comparator.comparingLong(RolloutTimelines::startedMillis))
                .toList();
        Map<Integer, Integer> ranks = new HashMap<>();
        SlotPriority.upcoming(state, service, rollout).forEach(slot -> ranks.put(slot, ranks.size()));
        // Slots that wait for their node have no rank yet and sort last.
        this.upcomingSlots = slots.stream()
                .filter(SlotView::isPending)
                .sorted(Comparator.comparingInt(slot -> ranks.getOrDefault(slot.slot().number(), Integer.MAX_VALUE)))
                .toList();
        long minHealthyMillis = timing.expectedMinHealthyMillis();
        this.slotDurationMillis = RolloutViews.startMillis(state, rollout, minHealthyMillis).stream()
                .map(start -> start + minHealthyMillis)
                .findFirst();
    }

    /**
     * Builds the timeline for one snapshot of the state.
     *
     * @param nowMillis the current state time
     */
    public static RolloutCourse of(ClusterState state, Service service, Rollout rollout, long nowMillis) {
        return new RolloutTimelines(state, service, rollout, nowMillis).build();
    }

    private RolloutCourse build() {
        int total = startedSlots.size() + upcomingSlots.size();
        int laneCount = Math.min(total, DisruptionBudget.lanes(policy.getParallelism(), totalSlots));
        for (int number = 1; number <= laneCount; number++) {
            lanes.add(new Lane(number, 0));
        }
        Map<Integer, CourseGate> gates = gates(total);
        List<CourseSlot.Builder> slots = new ArrayList<>();
        startedSlots.forEach(slot -> slots.add(layOutStarted(slot)));
        long notBefore = RolloutStates.isInProgress(rollout) ? nowMillis : NEVER;
        for (SlotView slot : upcomingSlots) {
            CourseGate gate = gates.get(slots.size());
            if (gate != null && gate.getState() != CourseGate.State.PASSED) {
                notBefore = Math.max(notBefore, estimatePassTime(gate));
            }
            slots.add(layOutUpcoming(slot, notBefore));
        }
        int settled = (int) startedSlots.stream().takeWhile(slot -> !slot.isInProgress()).count();
        int from = Math.max(0, Math.min(settled - MAX_SLOTS / 4, total - MAX_SLOTS));
        int to = Math.min(total, from + MAX_SLOTS);
        RolloutCourse.Builder course = RolloutCourse.newBuilder()
                .setSlotsBefore(from)
                .setSlotsAfter(total - to)
                .addAllGates(gates.values())
                .setLanes(laneCount);
        slots.subList(from, to).forEach(course::addSlots);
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
            return assignLane(toCourseSlot(view, phase), startMillis, settled, timeline.laneFreeAt() - settled);
        }
        CourseSlot.Builder slot = toCourseSlot(view, Phase.IN_WORK);
        Optional<Task> running = view.newTask().filter(TaskStates::isRunning);
        long healthyAt;
        long end;
        if (running.isPresent()) {
            slot.setRunningClockMillis(running.get().getStatus().getRunningClockMillis())
                    .setGoodClockMillis(timeline.takesOverAt());
            healthyAt = timeline.healthyAt();
            end = Math.max(nowMillis, timeline.takesOverAt());
        } else {
            healthyAt = view.isStuck() ? NEVER : Math.max(nowMillis, estimateEnd(startMillis));
            end = healthyAt;
        }
        long heldAfterHealthy = Math.max(delayMillis(), timeline.expectedHoldMillis());
        return assignLane(slot, startMillis, end, Math.max(0, heldAfterHealthy - (end - healthyAt)));
    }

    private CourseSlot.Builder layOutUpcoming(SlotView view, long notBeforeMillis) {
        long begin = Math.max(notBeforeMillis, lanes.element().freeAtMillis);
        CourseSlot.Builder slot = toCourseSlot(view, Phase.AHEAD);
        return estimateEnd(begin) == NEVER ? slot : assignLane(slot, begin, estimateEnd(begin), delayMillis());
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

    private CourseSlot.Builder toCourseSlot(SlotView view, Phase phase) {
        Task representative = view.slot().representative().orElseThrow();
        return CourseSlot.newBuilder()
                .setSlot(view.slot().number())
                .setName(SlotName.of(state, representative))
                .setPhase(phase)
                .setCell(cells.ofRepresentative(representative))
                .setNodeName(state.node(representative.getNodeId()).map(Node::getName).orElse(""));
    }

    // ---- gates

    /** Returns the gates, keyed by the number of slots before each. A rollout does not pause after its last slot. */
    private Map<Integer, CourseGate> gates(int slots) {
        List<Stage> upcoming = Stage.upcoming(rollout, policy, totalSlots);
        Map<Integer, CourseGate> gates = new TreeMap<>();
        Rollout.Builder atStart = Rollout.newBuilder().setState(RolloutState.ROLLOUT_STATE_UPDATING).setPolicy(policy);
        Stream.concat(upcoming.stream(), Stage.upcoming(atStart, policy, totalSlots).stream())
                .filter(stage -> stage.slots() < slots)
                .forEach(stage -> gates.putIfAbsent(stage.slots(), gate(stage, upcoming.contains(stage))));
        return gates;
    }

    private CourseGate gate(Stage stage, boolean upcoming) {
        CourseGate.Builder gate = CourseGate.newBuilder().setKind(stage.cause()).setAfterSlots(stage.slots());
        boolean held = RolloutStates.isPaused(rollout) || rollout.getCanaryUntilClockMillis() > 0;
        if (upcoming && held && startedSlots.size() >= stage.slots()) {
            return gate.setState(CourseGate.State.WAITS).setUntilClockMillis(rollout.getCanaryUntilClockMillis())
                    .build();
        }
        return gate.setState(upcoming ? CourseGate.State.AHEAD : CourseGate.State.PASSED).build();
    }

    /**
     * Estimates when the slots after the gate may start. All slots before the gate must already have been assigned a
     * lane.
     */
    private long estimatePassTime(CourseGate gate) {
        boolean automatic = RolloutViews.passesAutomatically(new Stage(gate.getAfterSlots(), gate.getKind()), policy);
        if (!automatic || lastEndMillis == NEVER) {
            return NEVER;
        }
        long wait = StateTime.millis(policy.getCanaryWait());
        long firstEnd = gate.getUntilClockMillis() > 0
                ? Math.max(nowMillis, gate.getUntilClockMillis())
                : lastEndMillis + Math.max(wait, timing.monitorMillis());
        // Several share stages may need the same slots.
        long stages = Stage.upcoming(rollout, policy, totalSlots).stream()
                .filter(stage -> stage.percent() > 0 && stage.slots() == gate.getAfterSlots())
                .count();
        return firstEnd + Math.max(0, stages - 1) * wait;
    }
}
