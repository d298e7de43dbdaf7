package dev.mure.manager.planning.orchestrator;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.util.Durations;
import dev.mure.manager.planning.Changes;
import dev.mure.manager.planning.Scenario;
import dev.mure.manager.planning.schedule.RunTimers;
import dev.mure.manager.state.events.TaskFailures;
import dev.mure.manager.state.events.TransactionWithEvents;
import dev.mure.manager.state.store.Applier;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.ContainerStatus;
import dev.mure.v1.FailureHistory;
import dev.mure.v1.FailureKind;
import dev.mure.v1.Label;
import dev.mure.v1.Mutation;
import dev.mure.v1.RestartPolicy;
import dev.mure.v1.Revision;
import dev.mure.v1.Service;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import dev.mure.v1.TaskStatus;
import dev.mure.v1.Transaction;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/** Tests the record of failed tasks, and the rate of their events. */
class FailurePlannerTest {

    private static final long MINUTE = Duration.ofMinutes(1).toMillis();
    private static final long HOUR = Duration.ofHours(1).toMillis();
    private static final ContainerStatus STARTED = ContainerStatus.newBuilder().setStarted(true).build();

    private static Scenario web(int replicas, int historyLimit) {
        return Scenario.nodes(1).updateCluster(settings -> settings.setTaskHistoryLimit(historyLimit))
                .create("v1", replicas, restart -> restart.setMaxDelay(restart.getDelay())).settle();
    }

    /** Returns the id of the failed task, after its replacement has started. */
    private static String crash(Scenario web, int slot) {
        String id = web.newest(slot).getId();
        web.failWith(slot, STARTED).advance(5_000).settle();
        return id;
    }

    private static List<String> retained(Scenario web) {
        return TaskFailures.retained(web.state(), web.service().getId(), web.now()).stream()
                .map(failed -> failed.getTask().getId()).toList();
    }

    /** Returns the attributes of all failure events so far. */
    private static List<Map<String, String>> events(Scenario web) {
        return web.events().stream().filter(event -> event.getAction().equals("task-failed"))
                .map(event -> event.getAttributesList().stream()
                        .collect(Collectors.toMap(Label::getKey, Label::getValue)))
                .toList();
    }

    private static int accountedFor(List<Map<String, String>> events) {
        return events.stream().mapToInt(event -> 1 + Integer.parseInt(event.getOrDefault("omitted", "0"))).sum();
    }

    @Test
    void reportsTheFirstFailureImmediatelyAndTheNextOnesTogetherEvenAfterALeaderChange() {
        Scenario web = web(3, 0);
        String first = crash(web, 1);
        assertThat(events(web)).singleElement().satisfies(event -> assertThat(event).containsEntry("task.id", first)
                .containsEntry("logs", "mure service logs " + web.service().getName()).doesNotContainKey("omitted"));
        crash(web, 2);
        String last = crash(web, 3);
        assertThat(events(web)).hasSize(1);
        web.leaderChange().advance(MINUTE);
        assertThat(events(web)).hasSize(2).last().satisfies(
                event -> assertThat(event).containsEntry("task.id", last).containsEntry("omitted", "1"));
    }

    @Test
    void aCrashLoopBacksOffToOneEventAnHourAndARecoveryResetsThat() {
        Scenario web = web(1, 5);
        for (int i = 0; i < 180; i++) {
            crash(web, 1);
            web.advance(MINUTE - 5_000);
        }
        web.advance(3 * HOUR);
        // After 0, 1, 3, 7, 15, 31, 63, 123 and 183 minutes.
        assertThat(events(web)).hasSize(9);
        assertThat(accountedFor(events(web))).isEqualTo(180);
        crash(web, 1);
        crash(web, 1);
        web.advance(MINUTE);
        assertThat(events(web)).hasSize(11);
    }

    @Test
    void theRecordMovesToANewRevisionDuringABatch() {
        List<Mutation> failures = new ArrayList<>();
        ClusterState state = plan(apply(withServices(1), List.of(failedTask("s0", "first")), 0), 0).applied().state();
        for (int i = 0; i < 5; i++) {
            failures.add(failedTask("s0", "t" + i));
        }
        state = plan(apply(state, failures, 1_000), 1_000).applied().state();
        Mutation update =
                Mutation.newBuilder().setPutRevision(Revision.newBuilder().setServiceId("s0").setNumber(2)).build();

        state = plan(apply(state, List.of(update), 2_000), 2_000).applied().state();

        assertThat(state.revision("s0", 2).orElseThrow().getFailureHistory().getFailedCount()).isEqualTo(6);
    }

    /** Returns the state after the mutations, at the given time. */
    private static ClusterState apply(ClusterState state, List<Mutation> mutations, long nowMillis) {
        return Applier.applyAhead(state,
                Transaction.newBuilder().setClockMillis(nowMillis).addAllMutations(mutations).build()).state();
    }

    private static Mutation failedTask(String service, String id) {
        return Mutation.newBuilder().setCreateTask(Task.newBuilder().setId(id).setServiceId(service).setRevision(1)
                .setStatus(TaskStatus.newBuilder().setState(TaskState.TASK_STATE_FAILED).setContainer(STARTED)))
                .build();
    }

    private static ClusterState withServices(int count) {
        List<Mutation> mutations = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            mutations.add(Mutation.newBuilder()
                    .setPutService(Service.newBuilder().setId("s" + i).setName("s" + i).setRevision(1)).build());
            mutations.add(Mutation.newBuilder()
                    .setPutRevision(Revision.newBuilder().setServiceId("s" + i).setNumber(1)).build());
        }
        return apply(ClusterState.empty(), mutations, 0);
    }

    private static TransactionWithEvents plan(ClusterState state, long nowMillis) {
        return TransactionWithEvents.of(state, Transaction.newBuilder().setClockMillis(nowMillis)
                .addAllMutations(new FailurePlanner().plan(state, Changes.everything(state), nowMillis).mutations())
                .build(), "");
    }

    @Test
    void aThousandReplicasThatFailTogetherRaiseOneEvent() {
        List<Mutation> failures = new ArrayList<>();
        for (int i = 0; i < 1_000; i++) {
            failures.add(failedTask("s0", "t" + i));
        }
        TransactionWithEvents planned = plan(apply(withServices(1), failures, 0), 0);
        assertThat(planned.transaction().getEventsList()).singleElement().satisfies(event -> assertThat(
                event.getAttributesList()).contains(Label.newBuilder().setKey("omitted").setValue("999").build()));
        assertThat(TaskFailures.of(planned.applied().state(), "s0").getRetainedList()).hasSize(5);
    }

    @Test
    void manyCrashLoopsTogetherRaiseAboutOneEventAMinute() {
        int services = 200;
        ClusterState state = withServices(services);
        int events = 0;
        for (long now = 0; now < 24 * HOUR; now += 20 * MINUTE) {
            List<Mutation> failures = new ArrayList<>();
            for (int i = 0; i < services; i++) {
                failures.add(Mutation.newBuilder().setRemoveTask("t" + i).build());
                failures.add(failedTask("s" + i, "t" + i));
            }
            TransactionWithEvents planned = plan(apply(state, failures, now), now);
            events += planned.transaction().getEventsCount();
            state = planned.applied().state();
        }
        assertThat(events).isBetween(2 * services, 24 * 60 + 2 * services);
    }

    @Test
    void retainsTheLastFiveFailuresForAWeekThroughDeploymentsAndScalingAndHoldsNoRevision() {
        Scenario web = web(2, 0);
        List<String> failed = new ArrayList<>();
        for (int i = 0; i < 7; i++) {
            failed.add(crash(web, 2));
        }
        web.scale(1).settle();
        for (int i = 2; i < 15; i++) {
            web.update("v" + i).settleFor(10_000);
        }
        assertThat(web.state().revision(web.service().getId(), 1)).isEmpty();
        assertThat(web.state().tasks()).hasSize(1);
        assertThat(web.state().revisionsOf(web.service().getId())).filteredOn(Revision::hasFailureHistory).hasSize(1);
        assertThat(retained(web.advance(167 * HOUR))).isEqualTo(failed.subList(2, 7));
        assertThat(retained(web.advance(HOUR))).isEmpty();
    }

    @Test
    void aTaskThatIsStillInTheHistoryIsNotListedTwice() {
        Scenario web = web(1, 5);
        crash(web, 1);
        assertThat(retained(web)).isEmpty();
    }

    @Test
    void aTaskThatNeverStartedIsReportedButDisplacesNoLog() {
        Scenario web = web(1, 0);
        String crashed = crash(web, 1);
        for (int i = 0; i < 6; i++) {
            web.fail(1, TaskState.TASK_STATE_REJECTED, FailureKind.FAILURE_KIND_APPLICATION).advance(5_000);
        }
        assertThat(retained(web)).containsExactly(crashed);
        assertThat(events(web.advance(MINUTE)).getLast()).containsEntry("omitted", "5").doesNotContainKey("logs");
    }

    @Test
    void recordsTheFailureOfAJob() {
        Scenario job = Scenario.nodes(1).createJob("v1", 1, 1, RestartPolicy.Condition.NONE).runAgentSteps(10);
        job.failWith(1, STARTED);
        assertThat(events(job)).hasSize(1);
    }

    @Test
    void recordsATaskThatItsJobsTimeoutStopped() {
        Scenario job = Scenario.nodes(1).createJob("v1", 1, 1, RestartPolicy.Condition.NONE).runAgentSteps(10);
        Service.Builder limited = job.service().toBuilder();
        limited.getJobBuilder().setTimeout(Durations.fromMinutes(1));
        job.commit(Mutation.newBuilder().setPutService(limited));
        assertThat(RunTimers.stopReason(job.state(), job.newest(1))).isEmpty();

        Task task = job.advance(MINUTE).tasks(1).getLast();
        assertThat(RunTimers.stopReason(job.state(), task)).contains("timed out after 1m0s");
        job.shutDownWith(task, STARTED);
        assertThat(events(job)).singleElement().satisfies(event -> assertThat(event)
                .containsEntry("task.id", task.getId()).containsEntry("task.error", "timed out after 1m0s")
                .containsKey("logs"));
    }

    @Test
    void aTaskThatAnUpdateStoppedIsNoFailure() {
        Scenario web = web(1, 5);
        Task old = web.newest(1);
        web.update("v2").runAgentSteps(2).shutDownWith(old, STARTED).settle();
        assertThat(events(web)).isEmpty();
    }

    @Test
    void aCrashLoopSharesItsWritesAndChangesNothingElse() {
        Scenario web = web(100, 5);
        ClusterState before = web.state();
        Service service = web.service();
        int start = web.history().size();
        String last = "";
        for (int slot = 1; slot <= 100; slot++) {
            last = web.newest(slot).getId();
            web.failWith(slot, STARTED).advance(200);
        }
        web.leaderChange().advance(10_000);

        FailureHistory history = TaskFailures.of(web.state(), service.getId());
        assertThat(history.getFailedCount()).isEqualTo(100);
        assertThat(history.getRetainedList().getLast().getTask().getId()).isEqualTo(last);
        assertThat(web.history().stream().skip(start).flatMap(written -> written.getMutationsList().stream()))
                .filteredOn(Mutation::hasPutRevision).hasSizeLessThan(10);
        assertThat(web.service()).isEqualTo(service);
        Revision revision = web.state().currentRevision(service).orElseThrow();
        assertThat(TaskFailures.hasOtherChanges(before, revision)).isFalse();
        assertThat(TaskFailures.hasOtherChanges(before, revision.toBuilder().clearTask().build())).isTrue();
    }

    @Test
    void theRecordOutlivesARollback() {
        Scenario web = web(1, 0).settleFor(MINUTE).update("v2").settleFor(MINUTE);
        String crashed = crash(web, 1);
        web.rollback().settleFor(MINUTE);
        String second = crash(web, 1);
        assertThat(retained(web)).containsExactly(crashed, second);
        assertThat(accountedFor(events(web.advance(HOUR)))).isEqualTo(2);
    }

    @Test
    void aRemovedServiceLeavesNothingBehind() {
        Scenario web = web(1, 0);
        crash(web, 1);
        crash(web, 1);
        assertThat(web.remove().settle().advance(HOUR).state().revisionCount()).isZero();
    }
}
