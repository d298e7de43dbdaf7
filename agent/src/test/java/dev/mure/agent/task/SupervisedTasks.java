package dev.mure.agent.task;

import static org.awaitility.Awaitility.await;

import dev.mure.agent.runtime.FakeRuntime;
import dev.mure.agent.runtime.NetworkAccess;
import dev.mure.agent.runtime.NetworkAttachments;
import dev.mure.agent.runtime.NodeScope;
import dev.mure.v1.Assignment;
import dev.mure.v1.Assignments;
import dev.mure.v1.ContainerStatus;
import dev.mure.v1.DesiredState;
import dev.mure.v1.TaskState;
import dev.mure.v1.TaskStatus;
import dev.mure.v1.VolumeDeletion;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Timeout;

/** Base class for tests of task supervision as a whole, on a {@link FakeRuntime}. */
@Timeout(60)
abstract class SupervisedTasks {

    static final Duration SOON = Duration.ofSeconds(10);
    static final NodeScope SCOPE = new NodeScope("cluster", "node");
    static final SupervisionSettings SETTINGS =
            new SupervisionSettings(Duration.ofMillis(1), Duration.ofMillis(5), SOON, Duration.ofMillis(20),
                    Duration.ofSeconds(10));
    static final SupervisionSettings IMPATIENT =
            new SupervisionSettings(Duration.ofMillis(1), Duration.ofMillis(5), Duration.ofMillis(50),
                    Duration.ofMillis(20), Duration.ofSeconds(10));

    final FakeRuntime runtime = new FakeRuntime();
    final Map<String, List<TaskStatus>> reports = new ConcurrentHashMap<>();
    final Map<String, ReportPriority> urgencies = new ConcurrentHashMap<>();
    final List<String> volumes = new CopyOnWriteArrayList<>();
    /** Called when the engine reports a missing network. */
    volatile Runnable onMissingNetwork = () -> {};
    TaskRegistry table;

    @BeforeEach
    void openTable() {
        table = newTable();
    }

    @AfterEach
    void closeTable() {
        table.close();
    }

    TaskRegistry newTable() {
        return newTable(SETTINGS);
    }

    TaskRegistry newTable(SupervisionSettings settings) {
        return newTable(settings, true, () -> {});
    }

    TaskRegistry newTable(SupervisionSettings settings, boolean settled, Runnable onSettled) {
        return new TaskRegistry("node", runtime, new NetworkAccess() {
            @Override
            public NetworkAttachments attach(Assignment task) {
                return NetworkAttachments.NONE;
            }

            @Override
            public void onNetworkMissing() {
                onMissingNetwork.run();
            }
        }, new StatusSink() {
            @Override
            public void report(String taskId, TaskStatus status, ReportPriority urgency) {
                urgencies.put(taskId + " " + status.getState(), urgency);
                reports.compute(taskId, (_, known) -> {
                    List<TaskStatus> all = known == null ? new ArrayList<>() : new ArrayList<>(known);
                    all.add(status);
                    return all;
                });
            }

            @Override
            public void report(VolumeDeletion volume) {
                volumes.add(volume.getName() + ": " + volume.getError());
            }
        }, settings, settled, onSettled);
    }

    void run(String taskId) {
        order(taskId, TaskState.TASK_STATE_RUNNING);
        awaitState(taskId, TaskState.TASK_STATE_RUNNING);
    }

    void order(String taskId, TaskState desired) {
        table.apply(changed(assignment(taskId, desired)));
    }

    static Assignments changed(Assignment assignment) {
        return Assignments.newBuilder().addChanged(assignment).build();
    }

    static Assignment assignment(String taskId, TaskState desired) {
        return Assignment.newBuilder()
                .setTaskId(taskId)
                .setServiceName("web")
                .setObserved(TaskState.TASK_STATE_ASSIGNED)
                .setDesired(DesiredState.newBuilder().setState(desired))
                .build();
    }

    /** Builds an assignment with desired state RUNNING and the given observed state. */
    static Assignment known(String taskId, TaskState observed) {
        return assignment(taskId, TaskState.TASK_STATE_RUNNING).toBuilder().setObserved(observed).build();
    }

    static Assignment reported(String taskId, long pid) {
        return known(taskId, TaskState.TASK_STATE_RUNNING).toBuilder()
                .setContainer(ContainerStatus.newBuilder().setId("container-" + taskId).setPid(pid)).build();
    }

    static Assignment after(String taskId, String predecessor) {
        Assignment.Builder assignment = assignment(taskId, TaskState.TASK_STATE_RUNNING).toBuilder();
        assignment.getDesiredBuilder().setStartAfterStopOf(predecessor);
        return assignment.build();
    }

    void awaitState(String taskId, TaskState state) {
        await().atMost(SOON).pollInterval(Duration.ofMillis(2))
                .until(() -> reports.containsKey(taskId) && last(taskId).getState() == state);
    }

    TaskStatus last(String taskId) {
        return reports.getOrDefault(taskId, List.of()).getLast();
    }

    List<TaskState> states(String taskId) {
        return reports.getOrDefault(taskId, List.of()).stream().map(TaskStatus::getState).toList();
    }
}
