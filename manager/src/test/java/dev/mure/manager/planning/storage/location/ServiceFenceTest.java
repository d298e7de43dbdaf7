package dev.mure.manager.planning.storage.location;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.util.Durations;
import dev.mure.manager.planning.Scenario;
import dev.mure.manager.planning.explain.Explanations;
import dev.mure.manager.planning.explain.model.ManagerObservations;
import dev.mure.manager.planning.explain.progress.RolloutViews;
import dev.mure.manager.planning.explain.services.TaskProblem;
import dev.mure.v1.ContainerSpec;
import dev.mure.v1.Explanation;
import dev.mure.v1.GlobalMode;
import dev.mure.v1.Job;
import dev.mure.v1.Mount;
import dev.mure.v1.Mutation;
import dev.mure.v1.Node;
import dev.mure.v1.ReplicatedMode;
import dev.mure.v1.Revision;
import dev.mure.v1.RolloutState;
import dev.mure.v1.Service;
import dev.mure.v1.Task;
import dev.mure.v1.TaskSpec;
import dev.mure.v1.TaskState;
import dev.mure.v1.UpdateConfig;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests the fence on a removed service's data: {@code old} has been removed but is still stopping, and {@code web}
 * mounts the same data, with another program.
 */
class ServiceFenceTest {

    private static final TaskState READY = TaskState.TASK_STATE_READY;
    private static final TaskState RUNNING = TaskState.TASK_STATE_RUNNING;
    private static final TaskState SHUTDOWN = TaskState.TASK_STATE_SHUTDOWN;
    private static final String WAIT_REASON =
            "waits for its data: old.1 of a removed service is still stopping on volume pg";

    /**
     * Parses {@code name}, {@code /path}, {@code /path:ro}, or {@code name=/device} for a volume that is backed by a
     * directory.
     */
    private static Mount mount(String text) {
        String[] parts = text.replace(":ro", "").split("=", -1);
        Mount.Builder mount = Mount.newBuilder().setSource(parts[0]).setTarget("/data")
                .setType(text.startsWith("/") ? Mount.Type.BIND : Mount.Type.VOLUME).setReadOnly(text.endsWith(":ro"));
        if (parts.length > 1) {
            mount.getVolumeOptionsBuilder().getDriverConfigBuilder().addOptionsBuilder().setKey("device")
                    .setValue(parts[1]);
        }
        return mount.build();
    }

    private static Scenario create(Scenario cluster, String name, String data, String mode) {
        Service.Builder service = Service.newBuilder().setId(name).setName(name).setRevision(1);
        if (mode.startsWith("global")) {
            service.setGlobal(GlobalMode.getDefaultInstance());
        } else {
            service.setReplicated(ReplicatedMode.newBuilder().setReplicas(1));
        }
        if (mode.endsWith("job")) {
            service.setJob(Job.newBuilder().setMaxConcurrent(service.hasGlobal() ? 0 : 1));
        }
        return cluster.commit(
                Mutation.newBuilder().setPutRevision(Revision.newBuilder().setServiceId(name).setNumber(1)
                        .setTask(TaskSpec.newBuilder()
                                .setContainer(ContainerSpec.newBuilder().setImage("v1").addArgs(name)
                                        .addMounts(mount(data))))),
                Mutation.newBuilder().setPutService(service));
    }

    private static Scenario withOldService(int nodes, String data) {
        return create(Scenario.nodes(nodes), "old", data, "replicated").settle();
    }

    private static Scenario removeOldService(Scenario cluster) {
        return cluster.commit(Mutation.newBuilder()
                .setPutService(cluster.state().service("old").orElseThrow().toBuilder().setRemoved(true)));
    }

    private static Task oldTask(Scenario cluster) {
        return cluster.state().tasksOfService("old").getFirst();
    }

    private static Explanation explanation(Scenario cluster) {
        return new Explanations(cluster.state(), cluster.now(), ManagerObservations.HEALTHY).of(cluster.newest(1))
                .getFirst();
    }

    @ParameterizedTest
    @CsvSource({"pg, pg, true", "pg, pg:ro, true", "pg, pg2, false", "pg-{{.Task.Slot}}, pg-1, true",
        "pg-2, pg-{{.Task.Slot}}, false", "pg-{{.Node.ID}}, pg-n1, true", "/srv/db, /srv/db, true",
        "/srv, /srv/db, true", "/srv/db, /srv, true", "/srv/db/, /srv//x/../db/., true", "/, /srv, true",
        "/srv/db, /srv/db2, false", "/srv/db:ro, /srv/db, false", "/srv/db, /srv/db:ro, false", "pg, /pg, false",
        "pg=/srv/db, /srv/db, true", "pg=/srv/db, other=/srv/db, true"})
    void onlySharedDataFencesATask(String oldMount, String newMount, boolean fenced) {
        Scenario cluster = create(removeOldService(withOldService(1, oldMount)), "web", newMount, "replicated");
        assertThat(cluster.slot(1)).isEqualTo(fenced ? "v1 ready/assigned" : "v1 running/assigned");
    }

    @ParameterizedTest
    @ValueSource(strings = {"replicated", "global", "replicated-job", "global-job"})
    void theNewTaskIsPreparedAndStartsWhenTheOldOneTerminates(String mode) {
        Scenario cluster =
                create(removeOldService(withOldService(1, "pg")), "web", "pg", mode).observe(1, READY).advance(600_000)
                        .leaderChange();
        assertThat(cluster.slot(1)).isEqualTo("v1 ready/ready");
        assertThat(explanation(cluster).getCause()).isEqualTo("data-in-use");
        assertThat(explanation(cluster).getSummary()).isEqualTo(WAIT_REASON);
        assertThat(explanation(cluster).getDetailsList()).containsExactly("old.1 on n1: is stopping");
        assertThat(new TaskProblem(cluster.state()).describe(cluster.newest(1))).isEqualTo(WAIT_REASON);

        assertThat(cluster.observe(oldTask(cluster), SHUTDOWN).slot(1)).isEqualTo("v1 running/ready");
    }

    @Test
    void theSamePathOnAnotherNodeIsNotFenced() {
        Scenario cluster = removeOldService(withOldService(2, "/srv")).availability("n1", Node.Availability.PAUSE);
        assertThat(create(cluster, "web", "/srv", "replicated").slot(1)).isEqualTo("v1 running/assigned");
    }

    @ParameterizedTest
    @ValueSource(strings = {"pg", "/srv"})
    void theFenceStillAppliesWhenADownNodeReturns(String data) {
        Scenario cluster = create(removeOldService(withOldService(1, data).nodeDown("n1")), "web", data, "replicated")
                .advance(60_000);
        assertThat(cluster.nodeUp("n1").slot(1)).isEqualTo("v1 ready/assigned");
        assertThat(cluster.observe(oldTask(cluster), SHUTDOWN).slot(1)).isEqualTo("v1 running/assigned");
    }

    @Test
    void aTaskPendingBeforeTheRemovalIsNotScheduledOnTheData() {
        Scenario cluster = withOldService(1, "pg").availability("n1", Node.Availability.PAUSE);
        removeOldService(create(cluster, "web", "pg", "replicated")).availability("n1", Node.Availability.ACTIVE);
        assertThat(cluster.slot(1)).isEqualTo("v1 running/pending");
        assertThat(explanation(cluster).getCause()).isEqualTo("data-in-use");
        assertThat(explanation(cluster).getSummary()).contains("another service still uses its data on 1 node");
        assertThat(cluster.observe(oldTask(cluster), SHUTDOWN).slot(1)).isEqualTo("v1 running/assigned");
    }

    @Test
    void aRestartIsFencedToo() {
        Scenario cluster = create(withOldService(1, "pg"), "web", "pg", "replicated").settle();
        removeOldService(cluster).observe(1, TaskState.TASK_STATE_FAILED).advance(60_000);
        assertThat(cluster.slot(1)).endsWith("v1 ready/assigned");
        assertThat(cluster.observe(oldTask(cluster), SHUTDOWN).slot(1)).endsWith("v1 running/assigned");
    }

    private static Scenario updateToMountTheVolume(UpdateConfig.Order order) {
        Scenario cluster = withOldService(1, "pg").create("v1", 1).settleFor(6_000)
                .updatePolicy(policy -> policy.setOrder(order).setStartDeadline(Durations.fromSeconds(10))
                        .setProgressDeadline(Durations.fromMinutes(5)));
        return removeOldService(cluster)
                .update(spec -> spec.setContainer(spec.getContainer().toBuilder().addMounts(mount("pg"))))
                .observe(1, READY);
    }

    @ParameterizedTest
    @EnumSource(names = {"STOP_FIRST", "START_FIRST"})
    void aFencedUpdateKeepsItsOldTaskAndSuspendsTheStartDeadline(UpdateConfig.Order order) {
        Scenario cluster = updateToMountTheVolume(order).advance(120_000);
        assertThat(cluster.slot(1)).isEqualTo("v1 running/running, v1 ready/ready");
        assertThat(cluster.rollout().hasFailure()).isFalse();
        assertThat(new RolloutViews(cluster.state(), cluster.now()).of(cluster.service(), cluster.rollout())
                .getWaitingForList()).contains("web.1 is prepared on n1, " + WAIT_REASON);

        cluster.settleFor(10_000);
        assertThat(cluster.newest(1).getStatus().getState()).isEqualTo(RUNNING);
        assertThat(cluster.rollout().getState()).isEqualTo(RolloutState.ROLLOUT_STATE_COMPLETED);
    }

    @Test
    void theProgressDeadlinePausesAFencedUpdateWithTheReason() {
        assertThat(updateToMountTheVolume(UpdateConfig.Order.STOP_FIRST).advance(400_000).update()).startsWith("paused")
                .contains("old.1 of a removed service is still stopping on volume pg");
    }
}
