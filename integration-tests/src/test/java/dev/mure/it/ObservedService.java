package dev.mure.it;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mure.lab.ClusterHarness;
import dev.mure.v1.RolloutState;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import dev.mure.v1.TaskView;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * A test's view of a service: its tasks in the cluster state, and their processes on the host.
 *
 * @param name the service name
 */
public record ObservedService(ClusterHarness cluster, String name) {

    private static final Duration POLL_INTERVAL = Duration.ofMillis(20);

    /** Returns all tasks, including history, ordered by slot and then oldest first. */
    public List<Task> tasks() {
        return cluster.control().tasks(name).stream().map(TaskView::getTask)
                .sorted(Comparator.comparingInt(Task::getSlot)
                        .thenComparingLong(task -> task.getMeta().getCreatedVersion()))
                .toList();
    }

    public List<Task> runningTasks(long revision) {
        return tasks().stream().filter(task -> task.getRevision() == revision && isRunning(task)).toList();
    }

    /** Waits until {@code count} tasks of the revision are running and no other task is desired. */
    public void awaitRunning(long revision, int count) {
        await(name + " runs " + count + " tasks of revision " + revision).atMost(ClusterHarness.CONVERGENCE_TIMEOUT)
                .pollDelay(Duration.ZERO).pollInterval(POLL_INTERVAL)
                .untilAsserted(() -> {
                    List<Task> live = tasks().stream().filter(ObservedService::isDesired).toList();
                    assertThat(live).hasSize(count)
                            .allMatch(task -> task.getRevision() == revision && isRunning(task), "runs the revision");
                });
    }

    /** Waits until {@code count} tasks of a job have completed. */
    public void awaitCompleted(int count) {
        await(name + " has completed " + count + " times").atMost(ClusterHarness.CONVERGENCE_TIMEOUT)
                .pollDelay(Duration.ZERO).pollInterval(POLL_INTERVAL)
                .untilAsserted(() -> assertThat(tasks())
                        .filteredOn(task -> task.getStatus().getState() == TaskState.TASK_STATE_COMPLETE)
                        .hasSize(count));
    }

    /** Waits until every task that was asked to stop has reached a terminal state. */
    public void awaitStoppedTasksExited() {
        await(name + " has stopped its replaced tasks").atMost(ClusterHarness.CONVERGENCE_TIMEOUT)
                .pollDelay(Duration.ZERO).pollInterval(POLL_INTERVAL)
                .untilAsserted(() -> assertThat(tasks()).filteredOn(task -> !isDesired(task))
                        .allMatch(task -> task.getStatus().getState().compareTo(TaskState.TASK_STATE_RUNNING) > 0));
    }

    /** Waits until a task matches the condition, and returns the first match. */
    public Task awaitTask(String description, Predicate<Task> condition) {
        return await(description).atMost(ClusterHarness.CONVERGENCE_TIMEOUT).pollDelay(Duration.ZERO)
                .pollInterval(POLL_INTERVAL)
                .until(() -> tasks().stream().filter(condition).findFirst(), java.util.Optional::isPresent)
                .orElseThrow();
    }

    /** Waits until the rollout reaches the given state. */
    public void awaitRollout(RolloutState state) {
        await("rollout of " + name + " is " + state).atMost(ClusterHarness.CONVERGENCE_TIMEOUT)
                .pollDelay(Duration.ZERO).pollInterval(POLL_INTERVAL)
                .untilAsserted(() -> assertThat(rolloutState()).isEqualTo(state));
    }

    public RolloutState rolloutState() {
        return cluster.control().service(name).getRollout().getState();
    }

    /**
     * Returns the process group leaders of the tasks that are running according to the state, by task id. Fails if such
     * a task has no process.
     */
    public Map<String, SortedSet<Long>> processes() {
        Map<String, SortedSet<Long>> allProcesses = cluster.taskProcesses();
        Map<String, SortedSet<Long>> result = new TreeMap<>();
        for (Task task : tasks()) {
            if (isRunning(task)) {
                assertThat(allProcesses).as("processes by task").containsKey(task.getId());
                result.put(task.getId(), allProcesses.get(task.getId()));
            }
        }
        return result;
    }

    /**
     * Asserts that after an update each slot has exactly two tasks: the previous one, shut down, and a new running one.
     * No other task was ever started or stopped.
     *
     * @param before the tasks before the update, one per slot
     */
    public void assertEachSlotReplacedOnce(List<Task> before, long newRevision) {
        Map<Integer, List<Task>> slots = tasks().stream().collect(Collectors.groupingBy(Task::getSlot));
        assertThat(slots).hasSameSizeAs(before);
        for (Task old : before) {
            List<Task> slot = slots.get(old.getSlot());
            assertThat(slot).as("tasks of slot %s", old.getSlot()).hasSize(2);
            assertThat(slot.getFirst().getId()).isEqualTo(old.getId());
            assertThat(slot.getFirst().getStatus().getState()).as("state of the old task of slot %s", old.getSlot())
                    .isEqualTo(TaskState.TASK_STATE_SHUTDOWN);
            assertThat(slot.getLast().getRevision()).isEqualTo(newRevision);
            assertThat(isRunning(slot.getLast())).as("new task of slot %s runs: %s", old.getSlot(), slot.getLast())
                    .isTrue();
        }
    }

    /** Waits until the host runs exactly the tasks that are running according to the state. */
    public static void assertProcessesMatchState(ClusterHarness cluster) {
        await("the host's processes match the cluster state").atMost(ClusterHarness.CONVERGENCE_TIMEOUT)
                .pollDelay(Duration.ZERO)
                .pollInterval(POLL_INTERVAL).untilAsserted(() -> {
                    List<String> running = cluster.control().tasks().stream().map(TaskView::getTask)
                            .filter(ObservedService::isRunning).map(Task::getId).toList();
                    assertThat(cluster.taskProcesses().keySet()).containsExactlyInAnyOrderElementsOf(running);
                });
    }

    public static boolean isRunning(Task task) {
        return isDesired(task) && task.getStatus().getState() == TaskState.TASK_STATE_RUNNING;
    }

    private static boolean isDesired(Task task) {
        return task.getDesired().getState().getNumber() <= TaskState.TASK_STATE_RUNNING_VALUE;
    }
}
