package dev.mure.manager.planning.explain;

import dev.mure.manager.planning.DisruptionBudget;
import dev.mure.manager.planning.MinHealthy;
import dev.mure.manager.planning.RolloutStates;
import dev.mure.manager.planning.StateTime;
import dev.mure.manager.planning.rollout.Stage;
import dev.mure.manager.planning.rollout.SlotPriority;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.CourseGate;
import dev.mure.v1.CourseSlot;
import dev.mure.v1.CourseSlot.Phase;
import dev.mure.v1.Node;
import dev.mure.v1.Rollout;
import dev.mure.v1.RolloutCourse;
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
    private static final int MOST_SLOTS = 100;
    private static final long NEVER = Long.MAX_VALUE;

    /** The planner only counts lanes. For display, each slot is assigned the lane that becomes free first. */
    private record Lane(int number, long freeAtMillis) {}

    private final ClusterState state;
    private final Rollout rollout;
    private final UpdateConfig policy;
    private final long nowMillis;
    private final TaskCells cells;
    private final int allSlots;
    private final List<SlotView> begun;
    private final List<SlotView> ahead;
    /** The estimated time for which a slot occupies its lane. */
    private final OptionalLong turnMillis;
    private final PriorityQueue<Lane> lanes =
            new PriorityQueue<>(Comparator.comparingLong(Lane::freeAtMillis).thenComparingInt(Lane::number));
    private long lastEndMillis;

    private RolloutTimelines(ClusterState state, Service service, Rollout rollout, long nowMillis) {
        this.state = state;
        this.rollout = rollout;
        this.policy = rollout.getPolicy();
        this.nowMillis = nowMillis;
        this.cells = new TaskCells(state, nowMillis);
        List<SlotView> slots = SlotView.allOf(state, service, rollout, nowMillis);
        this.allSlots = slots.size();
        this.begun = slots.stream()
                .filter(slot -> startedMillis(slot) > 0)
                .sorted(Comparator.comparingLong(RolloutTimelines::startedMillis))
                .toList();
        Map<Integer, Integer> turns = new HashMap<>();
        SlotPriority.ahead(state, service, rollout).forEach(slot -> turns.put(slot, turns.size()));
        // Slots that wait for their node have no rank yet and sort last.
        this.ahead = slots.stream()
                .filter(SlotView::toBegin)
                .sorted(Comparator.comparingInt(slot -> turns.getOrDefault(slot.slot().number(), Integer.MAX_VALUE)))
                .toList();
        long minHealthy = MinHealthy.mostMillis(policy);
        this.turnMillis = RolloutViews.startMillis(state, rollout, minHealthy).stream()
                .map(start -> start + minHealthy)
                .findFirst();
    }

    /**
     * Builds the timeline for one snapshot of the state.
     *
     * @param nowMillis the current state time
     */
    public static RolloutCourse of(ClusterState state, Service service, Rollout rollout, long nowMillis) {
        return new RolloutTimelines(state, service, rollout, nowMillis).course();
    }

    private RolloutCourse course() {
        int all = begun.size() + ahead.size();
        int width = Math.min(all, DisruptionBudget.lanes(policy.getParallelism(), allSlots));
        for (int number = 1; number <= width; number++) {
            lanes.add(new Lane(number, 0));
        }
        Map<Integer, CourseGate> gates = gates(all);
        List<CourseSlot.Builder> slots = new ArrayList<>();
        begun.forEach(slot -> slots.add(begun(slot)));
        long notBefore = RolloutStates.underWay(rollout) ? nowMillis : NEVER;
        for (SlotView slot : ahead) {
            CourseGate gate = gates.get(slots.size());
            if (gate != null && gate.getState() != CourseGate.State.PASSED) {
                notBefore = Math.max(notBefore, passedAt(gate));
            }
            slots.add(ahead(slot, notBefore));
        }
        int settled = (int) begun.stream().takeWhile(slot -> !slot.inWork()).count();
        int from = Math.max(0, Math.min(settled - MOST_SLOTS / 4, all - MOST_SLOTS));
        int to = Math.min(all, from + MOST_SLOTS);
        RolloutCourse.Builder course = RolloutCourse.newBuilder()
                .setSlotsBefore(from)
                .setSlotsAfter(all - to)
                .addAllGates(gates.values())
                .setLanes(width);
        slots.subList(from, to).forEach(course::addSlots);
        return course.build();
    }

    // ---- slots

    private static long startedMillis(SlotView slot) {
        return slot.progress().map(SlotProgress::getStartedClockMillis).orElse(0L);
    }

    private CourseSlot.Builder begun(SlotView view) {
        long started = startedMillis(view);
        if (!view.inWork()) {
            return onLane(slot(view, view.done() ? Phase.GOOD : Phase.FAILED), started,
                    view.progress().orElseThrow().getSettledClockMillis());
        }
        CourseSlot.Builder slot = slot(view, Phase.IN_WORK);
        Optional<Task> running = view.fresh().filter(TaskStates::running);
        running.ifPresent(task -> slot.setRunningClockMillis(task.getStatus().getRunningClockMillis())
                .setGoodClockMillis(view.goodAt(task)));
        long end = running.map(view::goodAt).orElseGet(() -> view.stuck() ? NEVER : endOfTurn(started));
        return onLane(slot, started, Math.max(nowMillis, end));
    }

    private CourseSlot.Builder ahead(SlotView view, long notBeforeMillis) {
        long begin = Math.max(notBeforeMillis, lanes.element().freeAtMillis);
        CourseSlot.Builder slot = slot(view, Phase.AHEAD);
        return endOfTurn(begin) == NEVER ? slot : onLane(slot, begin, endOfTurn(begin));
    }

    private long endOfTurn(long beginMillis) {
        return beginMillis == NEVER || turnMillis.isEmpty() ? NEVER : beginMillis + turnMillis.getAsLong();
    }

    private CourseSlot.Builder onLane(CourseSlot.Builder slot, long beginMillis, long endMillis) {
        int lane = lanes.remove().number;
        long free = endMillis == NEVER ? NEVER : endMillis + StateTime.millis(policy.getDelay());
        lanes.add(new Lane(lane, free));
        lastEndMillis = Math.max(lastEndMillis, endMillis);
        slot.setLane(lane).setBeginClockMillis(beginMillis);
        return endMillis == NEVER ? slot : slot.setEndClockMillis(endMillis).setRestUntilClockMillis(free);
    }

    private CourseSlot.Builder slot(SlotView view, Phase phase) {
        Task standing = view.slot().standing().orElseThrow();
        return CourseSlot.newBuilder()
                .setSlot(view.slot().number())
                .setName(SlotName.of(state, standing))
                .setPhase(phase)
                .setCell(cells.ofStanding(standing))
                .setNodeName(state.node(standing.getNodeId()).map(Node::getName).orElse(""));
    }

    // ---- gates

    /** Returns the gates, keyed by the number of slots before each. A rollout does not pause after its last slot. */
    private Map<Integer, CourseGate> gates(int slots) {
        List<Stage> toCome = Stage.ahead(rollout, policy, allSlots);
        Map<Integer, CourseGate> gates = new TreeMap<>();
        Stream.concat(toCome.stream(), Stage.ahead(Rollout.getDefaultInstance(), policy, allSlots).stream())
                .filter(stage -> stage.slots() < slots)
                .forEach(stage -> gates.putIfAbsent(stage.slots(), gate(stage, toCome.contains(stage))));
        return gates;
    }

    private CourseGate gate(Stage stage, boolean toCome) {
        CourseGate.Builder gate = CourseGate.newBuilder().setKind(stage.cause()).setAfterSlots(stage.slots());
        boolean held = RolloutStates.paused(rollout) || rollout.getCanaryUntilClockMillis() > 0;
        if (toCome && held && begun.size() >= stage.slots()) {
            return gate.setState(CourseGate.State.WAITS).setUntilClockMillis(rollout.getCanaryUntilClockMillis())
                    .build();
        }
        return gate.setState(toCome ? CourseGate.State.AHEAD : CourseGate.State.PASSED).build();
    }

    /**
     * Estimates when the slots after the gate may start. All slots before the gate must already have been assigned a
     * lane.
     */
    private long passedAt(CourseGate gate) {
        boolean byItself = RolloutViews.passedByItself(new Stage(gate.getAfterSlots(), gate.getKind()), policy);
        return byItself && lastEndMillis != NEVER
                ? lastEndMillis + Math.max(StateTime.millis(policy.getCanaryWait()), MinHealthy.monitorMillis(policy))
                : NEVER;
    }
}
