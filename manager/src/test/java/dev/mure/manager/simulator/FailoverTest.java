package dev.mure.manager.simulator;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.util.Durations;
import dev.mure.manager.planning.Scenario;
import dev.mure.manager.planning.Scenario.Failover;
import dev.mure.manager.planning.rollout.RolloutControl;
import dev.mure.v1.FailureKind;
import dev.mure.v1.Mutation;
import dev.mure.v1.Node;
import dev.mure.v1.Revision;
import dev.mure.v1.Rollout;
import dev.mure.v1.Share;
import dev.mure.v1.SlotProgress;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import dev.mure.v1.Transaction;
import dev.mure.v1.UpdateConfig.FailureAction;
import dev.mure.v1.UpdateConfig.Order;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Kills the leader at every step of a rollout, with every prefix of its last decision surviving. The decisions for each
 * slot and for the rollout must equal those of an undisturbed run, apart from times and ids.
 */
@Tag("long")
@Tag("services")
class FailoverTest {

    private static final Failover NO_FAILOVER = new Failover(-1, 0, 0);

    record Workload(String name, UnaryOperator<Scenario> actions) {
        @Override
        public String toString() {
            return name;
        }
    }

    static Stream<Workload> workloads() {
        return Stream.of(
                new Workload("an update with a delay", web -> web.create("v1", 3)
                        .updatePolicy(update -> update.setDelay(Durations.fromSeconds(2)))
                        .settle()
                        .update("v2")
                        .settleFor(20_000)),
                new Workload("two lanes", web -> web.create("v1", 4)
                        .updatePolicy(update -> update.setParallelism(Share.newBuilder().setCount(2)))
                        .settle()
                        .update("v2")
                        .settleFor(15_000)),
                new Workload("a failure that pauses, and a resume", web -> web.create("v1", 3)
                        .settle()
                        .update("crash")
                        .settleFor(1_000)
                        .update("v3")
                        .settleFor(20_000)),
                new Workload("an image that does not exist", web -> web.create("v1", 5)
                        .updatePolicy(update -> update.setMaxFailureRatio(0.25f))
                        .settle()
                        .update("bad")
                        .settleFor(3_000)
                        .resume()
                        .settleFor(3_000)),
                new Workload("crashes that are not acted on", web -> web.create("v1", 2)
                        .updatePolicy(update -> update.setFailureAction(FailureAction.CONTINUE))
                        .settle()
                        .update("crash")
                        .settleFor(8_000)),
                new Workload("an update that rolls itself back", web -> stable(web, 3)
                        .updatePolicy(update -> update.setFailureAction(FailureAction.ROLLBACK))
                        .update("crash")
                        .settleFor(8_000)),
                new Workload("a rollback by hand, of a finished update and of one under way", web -> stable(web, 3)
                        .update("v2")
                        .settleFor(12_000)
                        .rollback()
                        .settleFor(7_000)
                        .update("v3")
                        .runAgentSteps(3)
                        .rollback()
                        .settleFor(7_000)),
                new Workload("a canary that is watched, and a stage that is resumed", web -> stable(web, 4)
                        .updatePolicy(update -> update.setCanary(count(1))
                                .setCanaryWait(Durations.fromSeconds(2))
                                .addPauseAfter(count(3)))
                        .update("v2")
                        .settleFor(11_000)
                        .resume()
                        .settleFor(7_000)),
                new Workload("pause, steps and promotion by hand", web -> {
                    stable(web, 4).updatePolicy(update -> update.setCanary(count(1))).update("v2").runAgentSteps(2);
                    web.control(RolloutControl.pause(web.state(), web.service(), web.now())).settleFor(6_000);
                    web.control(RolloutControl.step(web.state(), web.service(), 1, web.now())).settleFor(1_000);
                    web.control(RolloutControl.promote(web.state(), web.service(), web.now())).settleFor(8_000);
                    return web;
                }),
                new Workload("an abort", web -> {
                    stable(web, 3).update("v2").runAgentSteps(3);
                    web.control(RolloutControl.abort(web.state(), web.service(), web.now())).settleFor(8_000);
                    return web;
                }),
                new Workload("start-first, good after a while", web -> stable(web, 3)
                        .updatePolicy(
                                update -> update.setOrder(Order.START_FIRST).setMinHealthy(Durations.fromSeconds(1)))
                        .update("v2")
                        .settleFor(10_000)),
                new Workload("start-first, with an image that crashes", web -> stable(web, 2)
                        .updatePolicy(update -> update.setOrder(Order.START_FIRST).setMaxFailureRatio(0.5f))
                        .update("crash")
                        .settleFor(8_000)),
                new Workload("a deadline per slot that passes", web -> stable(web, 3)
                        .updatePolicy(
                                update -> update.setStartDeadline(Durations.fromSeconds(2)).setMaxFailureRatio(0.5f))
                        .update("hang")
                        .settleFor(40_000)),
                new Workload("a deadline per rollout that passes", web -> stable(web, 2)
                        .updatePolicy(update -> update.setStartDeadline(Durations.fromSeconds(1))
                                .setProgressDeadline(Durations.fromSeconds(12))
                                .setFailureAction(FailureAction.CONTINUE)
                                .setOrder(Order.START_FIRST))
                        .update("hang")
                        .settleFor(20_000)),
                new Workload("failures that are the nodes' fault", web -> stable(web, 3).update("v2")
                        .fail(1, TaskState.TASK_STATE_REJECTED, FailureKind.FAILURE_KIND_INFRASTRUCTURE)
                        .advance(1_000)
                        .fail(1, TaskState.TASK_STATE_REJECTED, FailureKind.FAILURE_KIND_INFRASTRUCTURE)
                        .settleFor(17_000)),
                new Workload("a node that is emptied during an update", web -> stable(web, 4).update("v2")
                        .runAgentSteps(2)
                        .availability("n1", Node.Availability.DRAIN)
                        .settleFor(15_000)),
                new Workload("a node that is emptied, start-first", web -> stable(web, 3)
                        .updatePolicy(update -> update.setOrder(Order.START_FIRST))
                        .availability("n1", Node.Availability.DRAIN)
                        .settleFor(8_000)),
                new Workload("a global service", web -> web.createGlobal("v1")
                        .settleFor(6_000)
                        .update("v2")
                        .runAgentSteps(2)
                        .availability("n3", Node.Availability.DRAIN)
                        .settleFor(13_000)
                        .availability("n3", Node.Availability.ACTIVE)
                        .settleFor(2_000)),
                new Workload("scaling during an update", web -> stable(web, 3).update("v2")
                        .runAgentSteps(2)
                        .scale(5)
                        .runAgentSteps(2)
                        .scale(2)
                        .settleFor(13_000)));
    }

    /** Creates the service and runs it until its first revision is stable. */
    private static Scenario stable(Scenario web, int replicas) {
        return web.create("v1", replicas).settleFor(6_000);
    }

    private static Share count(int slots) {
        return Share.newBuilder().setCount(slots).build();
    }

    @Test
    @Tag("ci")
    void theNewLeaderContinuesAnOrdinaryUpdate() {
        theNewLeaderMakesTheSameDecisionsAsTheOldOne(workloads().findFirst().orElseThrow());
    }

    @ParameterizedTest
    @MethodSource("workloads")
    void theNewLeaderMakesTheSameDecisionsAsTheOldOne(Workload workload) {
        Scenario undisturbed = workload.actions().apply(Scenario.nodes(3, NO_FAILOVER));
        Map<String, List<String>> expected = decisions(undisturbed);
        List<Transaction> steps = undisturbed.decisions();
        int setupSteps = Scenario.nodes(3, NO_FAILOVER).decisions().size();
        for (int step = 0; step < steps.size() - setupSteps; step++) {
            for (int survivors = 0; survivors < steps.get(step + setupSteps).getMutationsCount(); survivors++) {
                for (long outage : new long[]{0, 150}) {
                    Failover failover = new Failover(step, survivors, outage);
                    Scenario disturbed = workload.actions().apply(Scenario.nodes(3, failover));
                    assertThat(decisions(disturbed)).as(failover.toString()).isEqualTo(expected);
                }
            }
        }
    }

    /**
     * Returns the decisions of planners and users in order, grouped by slot and for the rollout. A task is identified
     * by its ordinal within its slot.
     */
    private static Map<String, List<String>> decisions(Scenario scenario) {
        Map<String, String> names = new HashMap<>();
        Map<Integer, Integer> createdPerSlot = new HashMap<>();
        Map<String, List<String>> actions = new TreeMap<>();
        Map<Long, Revision> revisions = new HashMap<>();
        for (Transaction transaction : scenario.history()) {
            for (Mutation mutation : transaction.getMutationsList()) {
                if (mutation.hasPutRevision() && onlyRecordsFailures(mutation.getPutRevision(), revisions)) {
                    continue;
                }
                if (mutation.hasCreateTask()) {
                    Task task = mutation.getCreateTask();
                    names.put(task.getId(),
                            task.getSlot() + "#" + createdPerSlot.merge(task.getSlot(), 1, Integer::sum));
                }
                recordAction(mutation, names, actions);
            }
        }
        return actions;
    }

    /** The record of failed tasks is no decision, and how many failures share a write depends on their timing. */
    private static boolean onlyRecordsFailures(Revision revision, Map<Long, Revision> previous) {
        Revision decided = revision.toBuilder().clearMeta().clearFailureHistory().build();
        return decided.equals(previous.put(revision.getNumber(), decided));
    }

    private static void recordAction(Mutation mutation, Map<String, String> names, Map<String, List<String>> actions) {
        switch (mutation.getKindCase()) {
            case CREATE_TASK -> recordAction(actions, names.get(mutation.getCreateTask().getId()),
                    "create r" + mutation.getCreateTask().getRevision());
            // A task's placement and its start are decided independently, so they are compared separately.
            case ASSIGN_TASK -> recordAction(actions, names.get(mutation.getAssignTask().getTaskId()) + " is placed",
                    "on " + mutation.getAssignTask().getNodeId());
            case SET_DESIRED_STATE -> recordAction(actions, names.get(mutation.getSetDesiredState().getTaskId()),
                    Trace.state(mutation.getSetDesiredState().getState()) + " after "
                            + names.getOrDefault(mutation.getSetDesiredState().getStartAfterStopOf(), "none"));
            case REMOVE_TASK -> recordAction(actions, names.get(mutation.getRemoveTask()), "forget");
            case PUT_ROLLOUT -> recordUnlessRepeated(actions, "rollout", rollout(mutation.getPutRollout(), names));
            case OBSERVE_TASK, OPEN_SESSION, LOSE_SESSION -> {
                // Agent activity is test input, not a decision.
            }
            case LEADER_ELECTED -> {
                // Caused by the failover itself.
            }
            default -> recordAction(actions, "cluster", mutation.getKindCase().name());
        }
    }

    private static void recordAction(Map<String, List<String>> actions,
            @org.jspecify.annotations.Nullable String subject,
            String line) {
        actions.computeIfAbsent(String.valueOf(subject), name -> new ArrayList<>()).add(line);
    }

    /** Skips a consecutive duplicate, because a new leader may write the same progress again with a different time. */
    private static void recordUnlessRepeated(Map<String, List<String>> actions, String subject, String line) {
        List<String> lines = actions.computeIfAbsent(subject, name -> new ArrayList<>());
        if (lines.isEmpty() || !lines.getLast().equals(line)) {
            lines.add(line);
        }
    }

    private static String rollout(Rollout rollout, Map<String, String> names) {
        String message = rollout.getMessage();
        for (Map.Entry<String, String> name : names.entrySet()) {
            message = message.replaceAll("\\b" + name.getKey() + "\\b", name.getValue());
        }
        return rollout.getToRevision() + " " + message + " of " + rollout.getSlotsTotal() + ", "
                + rollout.getReleasedSlots() + " released, failure "
                + names.getOrDefault(rollout.getFailure().getTaskId(), "none")
                + rollout.getSlotsList()
                        .stream()
                        .map(slot -> progress(slot, names))
                        .collect(Collectors.toList());
    }

    private static String progress(SlotProgress slot, Map<String, String> names) {
        return slot.getSlot() + (slot.getSettledClockMillis() > 0 ? " settled" : "")
                + (slot.getGood() ? " good" : "")
                + (slot.getStartedClockMillis() > 0 ? " " + slot.getOrder() : "")
                + (slot.getRetryClockMillis() > 0 ? " retry" : "")
                + (slot.getInfrastructureFailures() > 0 ? " " + slot.getInfrastructureFailures() + " excused" : "")
                + names.getOrDefault(slot.getFailedTaskId(), "");
    }
}
