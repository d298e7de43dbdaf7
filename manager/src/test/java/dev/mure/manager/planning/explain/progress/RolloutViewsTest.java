package dev.mure.manager.planning.explain.progress;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.Timestamp;
import com.google.protobuf.util.Durations;
import dev.mure.manager.NodeMutations;
import dev.mure.manager.api.common.SpecSamples;
import dev.mure.manager.state.store.Applier;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.spec.SpecDefaults;
import dev.mure.v1.Cluster;
import dev.mure.v1.DesiredState;
import dev.mure.v1.Leaving;
import dev.mure.v1.Mutation;
import dev.mure.v1.Node;
import dev.mure.v1.OpenSession;
import dev.mure.v1.PauseCause;
import dev.mure.v1.PutNode;
import dev.mure.v1.ReplicatedMode;
import dev.mure.v1.Restart;
import dev.mure.v1.Revision;
import dev.mure.v1.Rollout;
import dev.mure.v1.RolloutFailure;
import dev.mure.v1.RolloutState;
import dev.mure.v1.RolloutView;
import dev.mure.v1.RolloutWait.Rule;
import dev.mure.v1.Service;
import dev.mure.v1.SettledRoutes;
import dev.mure.v1.Share;
import dev.mure.v1.SlotProgress;
import dev.mure.v1.Task;
import dev.mure.v1.TaskSpec;
import dev.mure.v1.TaskState;
import dev.mure.v1.TaskStatus;
import dev.mure.v1.Transaction;
import dev.mure.v1.UpdateConfig;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the view of a rollout of service {@code web} from revision 1 to 2, with the state clock at 100 s. */
class RolloutViewsTest {

    private static final long NOW = 100_000;
    private static final int OLD = 1;
    private static final int NEW = 2;

    private final List<Mutation> mutations = new ArrayList<>();
    private final List<SlotProgress> progress = new ArrayList<>();
    private final UpdateConfig.Builder policy = SpecDefaults.complete(UpdateConfig.getDefaultInstance()).toBuilder();
    private final Service.Builder service = Service.newBuilder()
            .setId("web-id")
            .setName("web")
            .setRevision(NEW)
            .setReplicated(ReplicatedMode.newBuilder().setReplicas(3));
    private UnaryOperator<TaskSpec.Builder> spec = task -> task;

    // ---- counts

    @Test
    void countsDoneInProgressAndFailedSlots() {
        running(1, NEW).slot(1, slot -> slot.setStartedClockMillis(1).setSettledClockMillis(2).setGood(true));
        running(2, NEW).slot(2, slot -> slot.setStartedClockMillis(3));
        running(3, OLD).slot(3, slot -> slot.setFailedTaskId("x"));
        running(4, NEW);
        RolloutView view = view();
        assertThat(view.getServiceName()).isEqualTo("web");
        assertThat(view.getSlots()).isEqualTo(4);
        assertThat(view.getDone()).isEqualTo(2);
        assertThat(view.getInWork()).isEqualTo(1);
        assertThat(view.getFailed()).isEqualTo(1);
    }

    @Test
    void aSlotThatRecoveredAfterAFailureCountsAsDone() {
        policy.setMinHealthy(Durations.fromSeconds(10));
        for (int slot = 1; slot <= 2; slot++) {
            int number = slot;
            task(slot, NEW, TaskState.TASK_STATE_RUNNING,
                    task -> task.getStatusBuilder().setRunningClockMillis(NOW - number * 6_000L));
            slot(slot, entry -> entry.setStartedClockMillis(1).setSettledClockMillis(2).setFailedTaskId("t"));
        }
        RolloutView view = view();
        assertThat(view.getDone()).isEqualTo(1);
        assertThat(view.getFailed()).isEqualTo(2);
        assertThat(view.getInWork()).isZero();
    }

    // ---- wait reasons of a slot

    @Test
    void waitsForANode() {
        running(1, OLD).started(1).task(1, NEW, TaskState.TASK_STATE_PENDING,
                task -> task.clearNodeId().getStatusBuilder().setError("no suitable node (2 nodes not available)"));
        assertThat(waitReasons()).containsExactly("web.1 waits for a node: no suitable node (2 nodes not available)");
    }

    @Test
    void waitsForPreparation() {
        running(1, OLD).started(1).task(1, NEW, TaskState.TASK_STATE_PREPARING, task -> {});
        assertThat(waitReasons()).containsExactly("web.1 is being prepared on alpha");
    }

    @Test
    void namesTheRuleThatKeepsAnOldTask() {
        running(1, OLD).started(1).task(1, NEW, TaskState.TASK_STATE_READY, task -> {});
        task(2, NEW, TaskState.TASK_STATE_STARTING, task -> {});
        service.getMaxUnavailableBuilder().setCount(1);

        assertThat(waitReasons())
                .contains("web.1 is prepared on alpha, keeps its old task while too many slots are out of service");
        assertThat(view().getWaits(0).getRule()).isEqualTo(Rule.RULE_BUDGET);
        started(2);
        assertThat(waitReasons())
                .contains("web.1 is prepared on alpha, keeps its old task while monitoring the first batch");
        assertThat(view().getWaits(0).getRule()).isEqualTo(Rule.RULE_FIRST_BATCH);
    }

    @Test
    void aStartFirstSlotWaitsForASurgeLane() {
        running(1, OLD).startedFirst(1).task(1, NEW, TaskState.TASK_STATE_READY, task -> {});
        running(2, OLD).startedFirst(2).task(2, NEW, TaskState.TASK_STATE_STARTING, task -> {});

        assertThat(waitReasons())
                .contains("web.1 is prepared on alpha, starts when fewer slots run two tasks");
        assertThat(view().getWaits(0).getRule()).isEqualTo(Rule.RULE_SURGE_LIMIT);
    }

    @Test
    void aStartFirstSlotWaitsForItsFailedAttemptToStop() {
        running(1, OLD).task(1, NEW, TaskState.TASK_STATE_STARTING,
                task -> task.setId("t1-failed").getDesiredBuilder().setState(TaskState.TASK_STATE_SHUTDOWN));
        startedFirst(1).task(1, NEW, TaskState.TASK_STATE_READY, task -> {});

        assertThat(waitReasons())
                .containsExactly("web.1 is prepared on alpha, starts when an earlier task of its slot has stopped");
    }

    @Test
    void waitsUntilTheOldTaskMayBeStopped() {
        running(1, OLD).started(1).task(1, NEW, TaskState.TASK_STATE_READY, task -> {});
        assertThat(waitReasons()).containsExactly(
                "web.1 is prepared on alpha, waits until the old task on alpha may be stopped");
    }

    @Test
    void waitsForItsRestartDelay() {
        started(1).task(1, NEW, TaskState.TASK_STATE_READY,
                task -> task.setRestart(Restart.newBuilder().setInARow(1).setNotBeforeClockMillis(NOW + 4_000)));
        assertThat(waitReasons()).containsExactly("web.1 is prepared on alpha, restart-delay: 4s left");
    }

    @Test
    void startsAlongsideTheOldTask() {
        running(1, OLD).started(1).task(1, NEW, TaskState.TASK_STATE_READY,
                task -> task.getDesiredBuilder().setState(TaskState.TASK_STATE_RUNNING));
        assertThat(waitReasons()).containsExactly("web.1 is prepared on alpha, about to start");
    }

    @Test
    void waitsForTheOldTaskToExit() {
        task(1, OLD, TaskState.TASK_STATE_RUNNING,
                task -> task.getDesiredBuilder().setState(TaskState.TASK_STATE_SHUTDOWN));
        started(1).task(1, NEW, TaskState.TASK_STATE_READY, task -> {});
        assertThat(waitReasons()).containsExactly(
                "web.1 is prepared on alpha, waits for the shutdown of the old task on alpha");
    }

    @Test
    void waitsForANodeThatStillSendsConnectionsToTheOldTask() {
        task(1, OLD, TaskState.TASK_STATE_RUNNING, task -> task.setLeaving(Leaving.newBuilder().setVersion(7))
                .getDesiredBuilder().setState(TaskState.TASK_STATE_SHUTDOWN));
        mutations.add(Mutation.newBuilder().setPutCluster(Cluster.newBuilder()
                .setSettledRoutes(SettledRoutes.newBuilder().setIndex(6).addAwaitedNodeIds("n1"))).build());
        started(1).task(1, NEW, TaskState.TASK_STATE_READY, task -> {});
        assertThat(waitReasons())
                .containsExactly("web.1 is prepared on alpha, waits for the shutdown of the old task on alpha,"
                        + " which stops when alpha sends it no more connections");
    }

    @Test
    void waitsForItsHealthCheck() {
        started(1).task(1, NEW, TaskState.TASK_STATE_STARTING, task -> {});
        assertThat(waitReasons()).containsExactly("web.1 is starting on alpha");
        spec = task -> {
            task.getContainerBuilder().getHealthBuilder().addTest("CMD-SHELL").addTest("true");
            return task;
        };
        assertThat(waitReasons()).containsExactly("web.1 waits for its health check on alpha");
    }

    @Test
    void waitsForMinHealthy() {
        policy.setMinHealthy(Durations.fromSeconds(10));
        task(1, NEW, TaskState.TASK_STATE_RUNNING,
                task -> task.getStatusBuilder().setRunningClockMillis(NOW - 2_000));
        slot(1, slot -> slot.setStartedClockMillis(1).setDeadlineClockMillis(NOW + 42_000));
        assertThat(waitReasons())
                .containsExactly("web.1 runs on alpha, min-healthy: 8s left");
    }

    @Test
    void showsTheLastCheckAndAnApproachingDeadline() {
        task(1, NEW, TaskState.TASK_STATE_STARTING,
                task -> task.getStatusBuilder().getContainerBuilder().getLastCheckBuilder().setOutcome("status 500"));
        slot(1, slot -> slot.setStartedClockMillis(NOW).setDeadlineClockMillis(NOW + 42_000));

        assertThat(waitReasons()).containsExactly(
                "web.1 waits for its health check on alpha (last result: status 500): 42s left until start-deadline");
    }

    @ParameterizedTest
    @CsvSource({"9000, true, ''", "11000, false, ': 4m0s left until start-deadline'"})
    void anEstimateThatHasRunOutGivesWayToTheDeadline(long startingFor, boolean hasEstimate, String deadline) {
        running(1, NEW).slot(1, slot -> slot.setStartedClockMillis(1_000).setSettledClockMillis(6_000).setGood(true));
        task(2, NEW, TaskState.TASK_STATE_STARTING, task -> {});
        slot(2, slot -> slot.setStartedClockMillis(NOW - startingFor).setDeadlineClockMillis(NOW + 240_000));

        assertThat(view().hasEstimate()).isEqualTo(hasEstimate);
        assertThat(waitReasons()).containsExactly("web.2 is starting on alpha" + deadline);
    }

    @Test
    void showsAPendingRetry() {
        running(1, OLD).slot(1, slot -> slot.setStartedClockMillis(1)
                .setSettledClockMillis(2)
                .setFailedTaskId("t1-failed")
                .setRetryClockMillis(NOW + 3_000));
        task(1, NEW, TaskState.TASK_STATE_REJECTED, task -> {
            task.setId("t1-failed").getDesiredBuilder().setState(TaskState.TASK_STATE_SHUTDOWN);
            task.getStatusBuilder().setError("No such image: redis:4");
        });
        assertThat(waitReasons()).contains("web.1 failed (No such image: redis:4); waiting to retry: 3s left");
    }

    @Test
    void showsACrashLoop() {
        task(1, NEW, TaskState.TASK_STATE_READY, task -> task.setRestart(
                Restart.newBuilder().setInARow(4).setNotBeforeClockMillis(NOW + 35_000)));
        assertThat(waitReasons())
                .containsExactly("web.1 crash loop: 4 restarts in a row (its exit reason is no longer"
                        + " known: the task history limit is 1); waiting to retry: 35s left");
    }

    @Test
    void namesTheSlotOfAGlobalServiceByItsNode() {
        service.getGlobalBuilder();
        started(1).task(1, NEW, TaskState.TASK_STATE_STARTING, task -> task.setOnlyNodeId("n1"));
        assertThat(waitReasons()).containsExactly("web.alpha is starting on alpha");
    }

    // ---- wait reasons of the rollout

    @Test
    void waitsForTheDelay() {
        policy.setDelay(Durations.fromSeconds(10));
        running(1, NEW).slot(1, slot -> slot.setStartedClockMillis(1).setSettledClockMillis(NOW - 2_000).setGood(true));
        running(2, OLD);
        assertThat(waitReasons()).containsExactly("delay: 8s left until the next slot");
        assertThat(view(rollout -> rollout.setCanaryUntilClockMillis(NOW + 30_000)).getWaitingForList())
                .containsExactly("canary, promoted if all its tasks stay healthy: 30s left");
    }

    @Test
    void unavailableSlotsKeepNoSlotFromALane() {
        service.setMaxUnavailable(Share.newBuilder().setCount(1));
        running(1, OLD);
        task(2, OLD, TaskState.TASK_STATE_STARTING, task -> {});
        assertThat(waitReasons()).isEmpty();
    }

    @Test
    void monitorsAfterAllSlotsAreDone() {
        running(1, NEW).slot(1, slot -> slot.setStartedClockMillis(1).setSettledClockMillis(NOW).setGood(true));
        RolloutView view = view(rollout -> rollout.setWatchUntilClockMillis(NOW + 4_200));
        assertThat(view.getWaitingForList()).containsExactly("monitor: 5s left");
        assertThat(Durations.toMillis(view.getEstimate())).isEqualTo(4_200);
    }

    @Test
    void showsAnApproachingProgressDeadline() {
        started(1).task(1, NEW, TaskState.TASK_STATE_STARTING, task -> {});
        assertThat(view(rollout -> rollout.setProgressDeadlineClockMillis(NOW + 20_000)).getWaitingForList())
                .containsExactly("web.1 is starting on alpha",
                        "progress-deadline: 20s left for a slot to become healthy");
    }

    @Test
    void showsThePauseReason() {
        RolloutFailure failure = RolloutFailure.newBuilder()
                .setSlot(2)
                .setNodeName("alpha")
                .setError("task: non-zero exit (1)")
                .build();
        assertThat(pauseMessage(PauseCause.PAUSE_CAUSE_FAILURE, rollout -> rollout.setFailure(failure))).isEqualTo(
                "paused: web.2 failed on node alpha: task: non-zero exit (1): update to a fixed image, resume or"
                        + " roll back");
        assertThat(pauseMessage(PauseCause.PAUSE_CAUSE_FAILURE,
                rollout -> rollout.setFailure(RolloutFailure.newBuilder().setSlot(1))))
                .isEqualTo("paused: web.1 failed: update to a fixed image, resume or roll back");
        assertThat(pauseMessage(PauseCause.PAUSE_CAUSE_NO_PROGRESS, rollout -> rollout.setFailure(failure)))
                .isEqualTo("paused: no slot became healthy within the progress deadline of 10m0s (last: web.2 failed on"
                        + " node alpha: task: non-zero exit (1)): update to a fixed image, resume or roll back");
        SlotProgress done = SlotProgress.newBuilder().setSlot(1).setStartedClockMillis(1).setSettledClockMillis(1)
                .setGood(true).build();
        assertThat(pauseMessage(PauseCause.PAUSE_CAUSE_REQUEST, rollout -> rollout))
                .isEqualTo("paused by request: resume to continue");
        assertThat(pauseMessage(PauseCause.PAUSE_CAUSE_CANARY, rollout -> rollout.addSlots(done)))
                .isEqualTo("canary: the first slots are done: promote or resume to continue");
        assertThat(pauseMessage(PauseCause.PAUSE_CAUSE_CANARY, rollout -> rollout))
                .isEqualTo("canary: no task runs the new revision: add replicas to continue, or promote to finish");
        assertThat(
                pauseMessage(PauseCause.PAUSE_CAUSE_CANARY, rollout -> rollout.setCanaryUntilClockMillis(NOW + 8_000)))
                .isEqualTo("canary, promoted if all its tasks stay healthy: 8s left");
        assertThat(pauseMessage(PauseCause.PAUSE_CAUSE_STAGE, rollout -> rollout.addSlots(done)))
                .isEqualTo("stage: 1 slots are done: resume to continue to the next stage, or promote to finish");
        assertThat(pauseMessage(PauseCause.PAUSE_CAUSE_STEP, rollout -> rollout))
                .isEqualTo("step: the requested slots are done: step again or resume to continue");
    }

    private String pauseMessage(PauseCause cause, UnaryOperator<Rollout.Builder> change) {
        return view(rollout -> change.apply(rollout)
                .setState(RolloutState.ROLLOUT_STATE_PAUSED)
                .setPauseCause(cause)).getWaitingFor(0);
    }

    @Test
    void truncatesALongListWithACount() {
        for (int slot = 1; slot <= 25; slot++) {
            started(slot).task(slot, NEW, TaskState.TASK_STATE_STARTING, task -> {});
        }
        assertThat(waitReasons()).hasSize(21).endsWith("and 5 more");
    }

    // ---- estimate

    @Test
    void estimatesFromTheSlotsThatAreDone() {
        policy.setDelay(Durations.fromSeconds(10)).setMinHealthy(Durations.fromSeconds(2));
        running(1, NEW).slot(1, slot -> slot.setStartedClockMillis(NOW - 20_000)
                .setSettledClockMillis(NOW - 15_000)
                .setGood(true));
        running(2, OLD).running(3, OLD);
        // Two slots of 3 s plus 2 s of min-healthy each, one delay between them, and a monitor period that outlasts
        // the delay by 1 s.
        assertThat(Durations.toMillis(view().getEstimate())).isEqualTo(2 * 5_000 + 10_000 + 11_000);
        assertThat(Durations.toMillis(view(rollout -> rollout.setCanaryUntilClockMillis(NOW + 30_000)).getEstimate()))
                .isEqualTo(30_000 + 2 * 5_000 + 10_000 + 11_000);
    }

    @Test
    void hasNoEstimateWhileASlotIsUnschedulable() {
        running(1, OLD).started(1).task(1, NEW, TaskState.TASK_STATE_PENDING, Task.Builder::clearNodeId);
        assertThat(view().hasEstimate()).isFalse();
    }

    @Test
    void estimatesFromRecentStartTimes() {
        policy.setParallelism(Share.newBuilder().setCount(2));
        running(1, OLD).running(2, OLD).running(3, OLD);
        assertThat(Durations.toMillis(view().getEstimate())).isEqualTo(5_000);
    }

    @Test
    void hasNoEstimateIfAManualActionIsRequired() {
        running(1, OLD).running(2, OLD).running(3, OLD);
        policy.setCanary(Share.newBuilder().setCount(1));
        assertThat(view().hasEstimate()).isFalse();
        assertThat(view(rollout -> rollout.setPromoted(true)).hasEstimate()).isTrue();
        policy.setCanaryWait(Durations.fromSeconds(30));
        assertThat(view().hasEstimate()).isTrue();
        assertThat(view(rollout -> rollout.setStepUntilSlots(1)).hasEstimate()).isFalse();
        policy.clearCanary().addPauseAfter(Share.newBuilder().setPercent(50));
        assertThat(view().hasEstimate()).isFalse();
        assertThat(view(rollout -> rollout.setReleasedSlots(2)).hasEstimate()).isTrue();
        assertThat(view(rollout -> rollout.setState(RolloutState.ROLLOUT_STATE_COMPLETED)).hasEstimate()).isFalse();
    }

    // ---- helpers

    private RolloutViewsTest started(int slot) {
        return slot(slot, entry -> entry.setStartedClockMillis(1));
    }

    private RolloutViewsTest startedFirst(int slot) {
        return slot(slot, entry -> entry.setStartedClockMillis(1).setOrder(UpdateConfig.Order.START_FIRST));
    }

    private RolloutViewsTest slot(int number, UnaryOperator<SlotProgress.Builder> change) {
        progress.add(change.apply(SlotProgress.newBuilder().setSlot(number)).build());
        return this;
    }

    private RolloutViewsTest running(int slot, int revision) {
        return task(slot, revision, TaskState.TASK_STATE_RUNNING,
                task -> task.getDesiredBuilder().setState(TaskState.TASK_STATE_RUNNING));
    }

    /** Adds a task. Its desired state is READY until it is observed past READY, and RUNNING after that. */
    private RolloutViewsTest task(int slot, int revision, TaskState observed,
            Consumer<Task.Builder> change) {
        TaskState desired = observed.getNumber() <= TaskState.TASK_STATE_READY_VALUE
                ? TaskState.TASK_STATE_READY
                : TaskState.TASK_STATE_RUNNING;
        Task.Builder task = Task.newBuilder()
                .setId("t" + slot + "-" + revision)
                .setServiceId("web-id")
                .setSlot(slot)
                .setRevision(revision)
                .setNodeId("n1")
                .setDesired(DesiredState.newBuilder().setState(desired))
                .setStatus(TaskStatus.newBuilder().setState(observed));
        change.accept(task);
        mutations.add(Mutation.newBuilder().setCreateTask(task).build());
        return this;
    }

    private List<String> waitReasons() {
        return view().getWaitingForList();
    }

    private RolloutView view() {
        return view(rollout -> rollout);
    }

    private RolloutView view(UnaryOperator<Rollout.Builder> change) {
        Rollout.Builder rollout = Rollout.newBuilder()
                .setServiceId("web-id")
                .setFromRevision(OLD)
                .setToRevision(NEW)
                .setState(RolloutState.ROLLOUT_STATE_UPDATING)
                .setPolicy(policy)
                .addAllSlots(progress);
        List<Mutation> all = new ArrayList<>(List.of(
                revision(OLD),
                revision(NEW),
                Mutation.newBuilder().setPutService(service).build(),
                Mutation.newBuilder()
                        .setPutNode(PutNode.newBuilder()
                                .setId("n1")
                                .setName("alpha")
                                .setAvailability(Node.Availability.ACTIVE))
                        .build(),
                Mutation.newBuilder()
                        .setOpenSession(OpenSession.newBuilder()
                                .setNodeId("n1")
                                .setSessionId("s")
                                .setDescription(NodeMutations.agent()))
                        .build()));
        all.addAll(mutations);
        all.add(Mutation.newBuilder().setPutRollout(change.apply(rollout)).build());
        ClusterState state = Applier.applyAhead(ClusterState.empty(), Transaction.newBuilder()
                .setClockMillis(NOW)
                .setWallTime(Timestamp.newBuilder().setSeconds(1_700_000_000))
                .addAllMutations(all)
                .build()).state();
        return new RolloutViews(state, NOW).of(state.service("web-id").orElseThrow(),
                state.rollout("web-id").orElseThrow());
    }

    private Mutation revision(int number) {
        TaskSpec.Builder task = SpecSamples.redis("web", "redis:" + number).getTask().toBuilder();
        return Mutation.newBuilder()
                .setPutRevision(Revision.newBuilder()
                        .setServiceId("web-id")
                        .setNumber(number)
                        .setTask(spec.apply(task)))
                .build();
    }
}
