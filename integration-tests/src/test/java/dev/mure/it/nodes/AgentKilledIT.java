package dev.mure.it.nodes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mure.it.ObservedService;
import dev.mure.it.SharedCluster;
import dev.mure.it.Specs;
import dev.mure.lab.ClusterHarness;
import dev.mure.lab.MureProcess;
import dev.mure.v1.RolloutState;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import dev.mure.v1.TaskView;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests that tasks are unaffected when their agent is killed and restarted. */
@Tag("long")
@Tag("nodes")
@Order(SharedCluster.POOLED_ORDER)
class AgentKilledIT {

    private static final int REPLICAS = 3;

    @RegisterExtension
    static final SharedCluster SHARED = SharedCluster.pooled();

    @Test
    void adoptsItsTasksDuringAnUpdate() {
        ClusterHarness cluster = SHARED.get();
        ObservedService bystander = new ObservedService(cluster, "bystander");
        cluster.control().create(Specs.service("bystander", "steered:1", REPLICAS));
        bystander.awaitRunning(1, REPLICAS);
        Map<String, SortedSet<Long>> untouched = bystander.processes();
        ObservedService service = new ObservedService(cluster, "updated");
        cluster.control().create(Specs.withDelay(Specs.service("updated", "steered:1", REPLICAS), 2000));
        service.awaitRunning(1, REPLICAS);
        List<Task> before = service.tasks();

        cluster.control().update("updated", current -> Specs.withImage(current, "steered:2"));
        Task first = service.awaitTask("the first new task runs",
                task -> task.getRevision() == 2 && ObservedService.isRunning(task));
        SortedSet<Long> firstProcesses = service.processes().get(first.getId());
        MureProcess agent = agentOf(first.getId());
        agent.kill();
        agent.start();

        service.awaitRollout(RolloutState.ROLLOUT_STATE_COMPLETED);
        service.assertEachSlotReplacedOnce(before, 2);
        assertThat(service.processes()).as("the task that existed when its agent was killed")
                .containsEntry(first.getId(), firstProcesses);
        assertThat(bystander.processes()).as("processes of an unchanged service").isEqualTo(untouched);
        ObservedService.assertProcessesMatchState(cluster);
        cluster.awaitReady();
    }

    @Test
    void reportsATaskExitThatHappenedWhileItWasDown() {
        ClusterHarness cluster = SHARED.get();
        ObservedService service = new ObservedService(cluster, "ends");
        cluster.control().create(Specs.service("ends", "ending:1", REPLICAS));
        service.awaitRunning(1, REPLICAS);
        Task victim = service.tasks().getFirst();
        List<String> otherTaskIds = service.tasks().stream().map(Task::getId).filter(id -> !id.equals(victim.getId()))
                .toList();

        MureProcess agent = agentOf(victim.getId());
        agent.kill();
        cluster.taskControl().exit(victim.getId(), 3);
        await("the task has terminated").atMost(ClusterHarness.CONVERGENCE_TIMEOUT).pollInterval(Duration.ofMillis(20))
                .until(() -> !cluster.taskProcesses().containsKey(victim.getId()));
        agent.start();

        Task failed = service.awaitTask("the end is known", task -> task.getId().equals(victim.getId())
                && task.getStatus().getState() == TaskState.TASK_STATE_FAILED);
        assertThat(failed.getStatus().getContainer().getExitCode()).isEqualTo(3);
        assertThat(failed.getStatus().getError()).isEqualTo("task: non-zero exit (3)");
        service.awaitRunning(1, REPLICAS);
        assertThat(service.runningTasks(1)).extracting(Task::getId).containsAll(otherTaskIds);
        ObservedService.assertProcessesMatchState(cluster);
    }

    private static MureProcess agentOf(String taskId) {
        TaskView task = SHARED.get().control().tasks().stream()
                .filter(view -> view.getTask().getId().equals(taskId)).findFirst().orElseThrow();
        return SHARED.get().agent(task.getNodeName());
    }
}
