package dev.mure.manager.operations.service;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.util.Durations;
import dev.mure.manager.planning.Scenario;
import dev.mure.manager.replication.leader.DecisionResult;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.FailureKind;
import dev.mure.v1.Mutation;
import dev.mure.v1.PortConfig;
import dev.mure.v1.RestartPolicy;
import dev.mure.v1.RestartSlotResponse;
import dev.mure.v1.ServiceProgress;
import dev.mure.v1.Share;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import dev.mure.v1.UpdateConfig;
import dev.mure.v1.UpdateGoal;
import dev.mure.v1.UpdateOutcome.Result;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the restart of a single slot, from the request to its outcome. */
class RestartSlotTest {

    private int tasksCreated;

    private static Scenario running(String image, int replicas) {
        return Scenario.nodes(2).create(image, replicas).settleFor(6_000);
    }

    private RestartSlotResponse restart(Scenario web, String slot) throws RejectedException {
        DecisionResult<RestartSlotResponse> result =
                new RestartSlot(slot, () -> "restart" + ++tasksCreated).decide(web.state(), web.now());
        web.commit(result.mutations().stream().map(Mutation::toBuilder).toArray(Mutation.Builder[]::new));
        return result.response();
    }

    private static ServiceProgress progress(Scenario web, UpdateGoal goal) {
        return new ServiceViews(web.state()).progress(web.service(), goal, web.now());
    }

    /** Watches the restart for two monitor periods. */
    private static Result outcome(Scenario web, RestartSlotResponse restart) {
        UpdateGoal goal = progress(web.settleFor(6_000), restart.getGoal()).getService().getOutcome().getGoal();
        return progress(web.settleFor(6_000), goal).getService().getOutcome().getResult();
    }

    private static String problem(Scenario web, RestartSlotResponse restart) {
        return progress(web, restart.getGoal()).getTasks(0).getTrouble();
    }

    @Test
    void replacesOneTaskOnItsNodeWithoutARevision() throws Exception {
        Scenario web = running("web:1", 3);
        String placement = web.placement();
        RestartSlotResponse restart = restart(web, "web.2");

        assertThat(outcome(web, restart)).isEqualTo(Result.SUCCEEDED);
        assertThat(web.slot(2)).isEqualTo("web:1 shutdown/shutdown, web:1 running/running");
        assertThat(web.state().tasksOfService("web")).hasSize(4);
        assertThat(web.placement()).isEqualTo(placement);
        assertThat(web.state().revisionsOf("web")).hasSize(1);
        assertThat(web.update()).isEqualTo("none");
    }

    @ParameterizedTest
    @CsvSource({"STOP_FIRST, '', 1", "START_FIRST, '', 2", "AUTO, '', 2", "START_FIRST, /uploads, 2",
        "AUTO, /uploads, 1",
        "START_FIRST, /data, 1"})
    void followsTheUpdateOrderUnlessAMountIsExclusive(UpdateConfig.Order order, String mount, int peak)
            throws Exception {
        Scenario web = Scenario.nodes(2).create("web:1", 0).updatePolicy(policy -> policy.setOrder(order));
        (mount.isEmpty() ? web : web.volumePerSlot(mount)).scale(1).settleFor(6_000);
        String placement = web.placement();

        restart(web, "web.1");
        long mostRunning = 0;
        while (web.stepAgents()) {
            mostRunning = Math.max(mostRunning, web.countRunning("web:1"));
        }
        assertThat(mostRunning).isEqualTo(peak);
        assertThat(web.slot(1)).isEqualTo("web:1 shutdown/shutdown, web:1 running/running");
        assertThat(web.placement()).isEqualTo(placement);
    }

    @Test
    void aHostPortIsTakenOverOnlyStopFirst() throws Exception {
        Scenario web = Scenario.nodes(1).create("web:1", 1).settle()
                .updatePolicy(policy -> policy.setOrder(UpdateConfig.Order.START_FIRST)).update(spec -> spec
                        .addPorts(PortConfig.newBuilder().setPublishedPort(80).setTargetPort(80)))
                .settleFor(11_000);
        assertThatThrownBy(() -> restart(web, "web.1"))
                .hasMessageStartingWith("web.1 cannot be restarted start-first: ")
                .hasMessageEndingWith("'mure service update --update-order auto web'");

        web.updatePolicy(policy -> policy.setOrder(UpdateConfig.Order.AUTO));
        assertThat(outcome(web, restart(web, "web.1"))).isEqualTo(Result.SUCCEEDED);
    }

    @Test
    void waitsForTheBudget() throws Exception {
        Scenario web = Scenario.nodes(1).create("web:1", 3, restart -> restart.setDelay(Durations.fromSeconds(60)))
                .maxUnavailable(1).settleFor(6_000).observe(3, TaskState.TASK_STATE_FAILED);
        RestartSlotResponse restart = restart(web, "web.1");
        assertThat(outcome(web, restart)).isEqualTo(Result.PENDING);
        assertThat(problem(web, restart)).isEqualTo("waits to be restarted: too many slots are out of service");

        assertThat(outcome(web.leaderChange().advance(60_000), restart)).isEqualTo(Result.SUCCEEDED);
    }

    @Test
    void twoRestartsTakeTurns() throws Exception {
        Scenario web = running("web:1", 3).maxUnavailable(1)
                .updatePolicy(policy -> policy.setParallelism(Share.newBuilder().setCount(3)));
        restart(web, "web.3");
        restart(web, "web.1");
        while (web.stepAgents()) {
            assertThat(web.countRunning("web:1")).isGreaterThanOrEqualTo(2);
        }
        assertThat(web.state().tasksOfService("web")).hasSize(5).filteredOn(TaskStates::isRunning).hasSize(3);
    }

    @Test
    void aSecondRequestJoinsTheRestart() throws Exception {
        Scenario web = running("busy:1", 1);
        assertThat(restart(web, "web.1").getUnchanged()).isFalse();
        assertThat(restart(web, "web.1").getUnchanged()).isTrue();
        assertThat(restart(web.settle(), "web.1").getUnchanged()).isTrue();

        web.observe(web.oldest(1), TaskState.TASK_STATE_SHUTDOWN).settle();
        assertThat(web.slot(1)).isEqualTo("busy:1 shutdown/shutdown, busy:1 running/running");
    }

    @Test
    void theOldTaskServesWhileItsSuccessorCannotBePrepared() throws Exception {
        Scenario web = running("web:1", 1);
        RestartSlotResponse restart = restart(web, "web.1");
        web.fail(1, TaskState.TASK_STATE_REJECTED, FailureKind.FAILURE_KIND_IMAGE).settle();
        assertThat(web.desiredTasks()).isEqualTo("1 web:1 running/running");
        assertThat(problem(web, restart)).isEqualTo("waits to be restarted: FAILURE_KIND_IMAGE");
        assertThat(outcome(web, restart)).isEqualTo(Result.SUCCEEDED);
    }

    @ParameterizedTest
    @CsvSource({"ANY, TASK_STATE_FAILED", "NONE, TASK_STATE_FAILED", "ON_FAILURE, TASK_STATE_COMPLETE"})
    void aSlotThatIsDownStartsAtOnce(RestartPolicy.Condition condition, TaskState exit) throws Exception {
        Scenario web = Scenario.nodes(1).create("web:1", 2, restart -> restart.setCondition(condition))
                .maxUnavailable(1).settle().observe(1, exit).observe(2, exit).settle();
        RestartSlotResponse restart = restart(web, "web.2");
        assertThat(web.settle().countRunning("web:1")).isEqualTo(1);
        assertThat(outcome(web, restart)).isEqualTo(Result.SUCCEEDED);
    }

    @ParameterizedTest
    @CsvSource({"1, web:2", "2, web:1"})
    void aSlotKeepsItsRevisionDuringAPausedUpdate(int slot, String image) throws Exception {
        Scenario web = running("web:1", 2).updatePolicy(policy -> policy.setCanary(Share.newBuilder().setCount(1)))
                .update("web:2").settleFor(11_000);
        Task old = web.newest(slot);

        assertThat(outcome(web, restart(web, "web." + slot))).isEqualTo(Result.SUCCEEDED);
        assertThat(web.newest(slot).getPredecessorId()).isEqualTo(old.getId());
        assertThat(web.slot(slot)).endsWith(image + " shutdown/shutdown, " + image + " running/running");
        assertThat(web.update()).startsWith("paused");
    }

    @Test
    void anUpdateOrAScaleDownTakesOver() throws Exception {
        Scenario web = running("web:1", 2);
        RestartSlotResponse first = restart(web, "web.1");
        web.update("web:2").settleFor(16_000);
        assertThat(outcome(web, first)).isEqualTo(Result.SUCCEEDED);
        assertThat(web.tasks(1)).filteredOn(TaskStates::hasStarted).map(Task::getRevision).containsExactly(1L, 2L);

        RestartSlotResponse second = restart(web, "web.2");
        assertThat(outcome(web.scale(1), second)).isEqualTo(Result.REPLACED);
    }

    @Test
    void survivesAFailoverAtEveryMutation() throws Exception {
        for (int plan = 0; plan < 8; plan++) {
            for (int committed = 0; committed < 4; committed++) {
                Scenario web = Scenario.nodes(1, new Scenario.Failover(plan, committed, 1_000)).create("web:1", 2)
                        .settleFor(6_000);
                restart(web, "web.2");
                assertThat(web.settle().slot(2)).as("plan %d, %d mutations", plan, committed)
                        .isEqualTo("web:1 shutdown/shutdown, web:1 running/running");
            }
        }
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
            running  | web.3  | service web has no slot 3: 'mure service ps web' lists its slots
            running  | web.x  | service web has no slot x: 'mure service ps web' lists its slots
            running  | web    | slot: web is not the name of a slot: write the service and the number, such as web.2
            running  | shop.1 | service shop not found
            global   | web.n1 | service web is global, and restarts only on all its nodes: use 'mure service restart web'
            job      | web.1  | service web is a job, which runs again only as a whole: use 'mure service restart web'
            updating | web.2  | a rollout is replacing the tasks of service web: wait for it with 'mure rollout watch web', or pause it first
            lost     | web.1  | the node of web.1 is down: see 'mure explain web'
            """)
    void refuses(String situation, String slot, String message) {
        Scenario web = switch (situation) {
            case "global" -> Scenario.nodes(1).createGlobal("web:1").settle();
            case "job" -> Scenario.nodes(1).createJob("job:1", 1, 1, RestartPolicy.Condition.NONE).settle();
            case "updating" -> running("web:1", 2).update("web:2");
            case "lost" -> Scenario.nodes(1).create("web:1", 0).volumePerSlot("/data").scale(1).settle().nodeDown("n1");
            default -> running("web:1", 2);
        };
        assertThatThrownBy(() -> restart(web, slot)).isInstanceOf(RejectedException.class).hasMessage(message);
    }
}
