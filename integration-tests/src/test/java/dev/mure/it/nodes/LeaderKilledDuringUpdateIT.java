package dev.mure.it.nodes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mure.it.AcknowledgedWrites;
import dev.mure.it.ObservedService;
import dev.mure.it.SharedCluster;
import dev.mure.it.Specs;
import dev.mure.lab.ClusterHarness;
import dev.mure.lab.ManagerNode;
import dev.mure.lab.MureProcess;
import dev.mure.v1.RolloutState;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Kills the leader at five points of an update. Each time, the update must complete, every slot must be replaced
 * exactly once, no other task may stop, and no acknowledged write may be lost. The killed manager is restarted after
 * each test.
 */
@Tag("raft")
@Order(SharedCluster.POOLED_ORDER)
class LeaderKilledDuringUpdateIT {

    private static final int REPLICAS = 3;
    private static final String OLD_IMAGE = "steered:1";
    private static final String NEW_IMAGE = "steered:2";

    @RegisterExtension
    static final SharedCluster SHARED = SharedCluster.pooled();

    /** Defines what happens between the update's response and the kill, and what happens after the kill. */
    private interface KillPoint {

        void reach(ObservedService service);

        default void afterKill() {}
    }

    @BeforeAll
    static void createBystander() {
        SHARED.get().control().create(Specs.service("bystander", OLD_IMAGE, REPLICAS));
        bystander().awaitRunning(1, REPLICAS);
    }

    @Test
    @Tag("long")
    void beforeTheFirstSlot() {
        killLeaderAt(Specs.service("before", OLD_IMAGE, REPLICAS), _ -> {});
    }

    /** The only test with a cluster of real processes in the quick build. */
    @Test
    void whileTheOldTaskStops() {
        ClusterHarness cluster = SHARED.get();
        cluster.taskControl().holdStopping();
        killLeaderAt(Specs.service("stopping", OLD_IMAGE, REPLICAS), new KillPoint() {
            @Override
            public void reach(ObservedService service) {
                List<String> ids = service.tasks().stream().map(Task::getId).toList();
                await("a task was asked to stop").atMost(ClusterHarness.CONVERGENCE_TIMEOUT)
                        .pollInterval(Duration.ofMillis(10))
                        .until(() -> cluster.taskControl().stoppingTasks().stream().anyMatch(ids::contains));
            }

            @Override
            public void afterKill() {
                cluster.awaitLeader();
                cluster.taskControl().release();
            }
        });
    }

    @Test
    @Tag("long")
    void whileTheNewTaskStarts() {
        // Pausing the agents holds the new task between ASSIGNED and RUNNING.
        List<MureProcess> agents = SHARED.get().agents();
        ServiceSpec spec = Specs.service("starting", OLD_IMAGE, REPLICAS);
        killLeaderAt(spec, new KillPoint() {
            @Override
            public void reach(ObservedService service) {
                service.awaitTask("a new task that does not run yet", task -> task.getRevision() == 2
                        && task.getStatus().getState().getNumber() >= TaskState.TASK_STATE_ASSIGNED_VALUE
                        && task.getStatus().getState().getNumber() < TaskState.TASK_STATE_RUNNING_VALUE);
            }

            @Override
            public void afterKill() {
                agents.forEach(MureProcess::resume);
            }
        }, () -> agents.forEach(MureProcess::pause));
    }

    @Test
    @Tag("long")
    void duringTheUpdateDelay() {
        ServiceSpec spec = Specs.withDelay(Specs.service("delay", OLD_IMAGE, REPLICAS), 2000);
        killLeaderAt(spec, service -> {
            service.awaitTask("the first new task runs",
                    task -> task.getRevision() == 2 && ObservedService.isRunning(task));
            assertThat(service.runningTasks(1)).as("old tasks in the delay").hasSize(REPLICAS - 1);
        });
    }

    @Test
    @Tag("long")
    void duringTheMonitorPeriod() {
        ServiceSpec spec = Specs.withMonitor(Specs.service("monitor", OLD_IMAGE, REPLICAS), 3000);
        killLeaderAt(spec, service -> {
            service.awaitRunning(2, REPLICAS);
            assertThat(service.rolloutState()).isEqualTo(RolloutState.ROLLOUT_STATE_UPDATING);
        });
    }

    private static void killLeaderAt(ServiceSpec spec, KillPoint point) {
        killLeaderAt(spec, point, () -> {});
    }

    private static void killLeaderAt(ServiceSpec spec, KillPoint point, Runnable beforeUpdate) {
        ClusterHarness cluster = SHARED.get();
        String name = spec.getName();
        ObservedService service = new ObservedService(cluster, name);
        cluster.control().create(spec);
        service.awaitRunning(1, REPLICAS);
        List<Task> before = service.tasks();
        Map<String, SortedSet<Long>> untouched = bystander().processes();
        ManagerNode leader = cluster.awaitLeader();

        try (AcknowledgedWrites writes = AcknowledgedWrites.start(cluster, "written-" + name)) {
            beforeUpdate.run();
            leader.control().update(name, current -> Specs.withImage(current, NEW_IMAGE));
            point.reach(service);
            leader.process().kill();
            point.afterKill();
            service.awaitRollout(RolloutState.ROLLOUT_STATE_COMPLETED);
            writes.assertNoneLost();
        }

        service.assertEachSlotReplacedOnce(before, 2);
        assertThat(bystander().processes()).as("processes of an unchanged service").isEqualTo(untouched);
        ObservedService.assertProcessesMatchState(cluster);
        leader.process().start();
        cluster.awaitReady();
        cluster.control().remove(name);
    }

    private static ObservedService bystander() {
        return new ObservedService(SHARED.get(), "bystander");
    }
}
