package dev.mure.agent.task;

import static org.awaitility.Awaitility.await;

import dev.mure.agent.logs.SavedLogs;
import dev.mure.agent.runtime.DiskMonitor;
import dev.mure.agent.runtime.FakeRuntime;
import dev.mure.agent.runtime.NetworkAccess;
import dev.mure.agent.runtime.NetworkAttachments;
import dev.mure.agent.runtime.NodeScope;
import dev.mure.agent.runtime.images.PushedImageProvider;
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
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Semaphore;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Timeout;

/** Base class for tests of task supervision as a whole, on a {@link FakeRuntime}. */
@Timeout(60)
abstract class SupervisionTestBase {

    static final Duration TIMEOUT = Duration.ofSeconds(10);
    static final NodeScope SCOPE = new NodeScope("cluster", "node");
    static final SupervisionSettings SETTINGS =
            new SupervisionSettings(Duration.ofMillis(1), Duration.ofMillis(5), TIMEOUT, Duration.ofMillis(20),
                    Duration.ofSeconds(10), Duration.ofMinutes(1), Duration.ofMillis(20));
    static final SupervisionSettings SHORT_TIMEOUT_SETTINGS =
            new SupervisionSettings(Duration.ofMillis(1), Duration.ofMillis(5), Duration.ofMillis(50),
                    Duration.ofMillis(20), Duration.ofSeconds(10), Duration.ofMillis(50), Duration.ofMillis(20));

    final FakeRuntime runtime = new FakeRuntime();
    final Map<String, List<TaskStatus>> reports = new ConcurrentHashMap<>();
    final Map<String, ReportPriority> priorities = new ConcurrentHashMap<>();
    final List<String> volumeReports = new CopyOnWriteArrayList<>();
    /** Called when the engine reports a missing network. */
    volatile Runnable onMissingNetwork = () -> {};
    /** A task that gets traffic takes a permit before it is stopped. */
    final Semaphore currentRoutes = new Semaphore(Integer.MAX_VALUE);
    volatile PushedImageProvider pushedImages = PushedImageProvider.NONE;
    TaskRegistry registry;

    @BeforeEach
    void openRegistry() {
        registry = newRegistry();
    }

    @AfterEach
    void closeRegistry() {
        registry.close();
    }

    TaskRegistry newRegistry() {
        return newRegistry(SETTINGS);
    }

    TaskRegistry newRegistry(SupervisionSettings settings) {
        return newRegistry(settings, true, () -> {});
    }

    TaskRegistry newRegistry(SupervisionSettings settings, boolean cleanedUp, Runnable onCleanedUp) {
        return new TaskRegistry("node", runtime, new NetworkAccess() {
            @Override
            public NetworkAttachments attach(Assignment task) {
                return NetworkAttachments.NONE;
            }

            @Override
            public void awaitCurrentRoutes() throws InterruptedException {
                currentRoutes.acquire();
            }

            @Override
            public void onNetworkMissing() {
                onMissingNetwork.run();
            }
        }, (digest, listener) -> pushedImages.provide(digest, listener), new StatusSink() {
            @Override
            public void report(String taskId, TaskStatus status, ReportPriority priority) {
                priorities.put(taskId + " " + status.getState(), priority);
                reports.compute(taskId, (_, previous) -> {
                    List<TaskStatus> statuses = previous == null ? new ArrayList<>() : new ArrayList<>(previous);
                    statuses.add(status);
                    return statuses;
                });
            }

            @Override
            public void report(VolumeDeletion volume) {
                volumeReports.add(volume.getName() + ": " + volume.getError());
            }
        }, settings, cleanedUp, onCleanedUp, savedLogs(), new DiskMonitor(), stopRecords());
    }

    StopRecords stopRecords() {
        return StopRecords.inMemory();
    }

    Optional<SavedLogs> savedLogs() {
        return Optional.empty();
    }

    void run(String taskId) {
        assign(taskId, TaskState.TASK_STATE_RUNNING);
        awaitState(taskId, TaskState.TASK_STATE_RUNNING);
    }

    void assign(String taskId, TaskState desired) {
        registry.apply(changed(assignment(taskId, desired)));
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
    static Assignment observedAs(String taskId, TaskState observed) {
        return assignment(taskId, TaskState.TASK_STATE_RUNNING).toBuilder().setObserved(observed).build();
    }

    static Assignment observedRunning(String taskId, long pid) {
        return observedAs(taskId, TaskState.TASK_STATE_RUNNING).toBuilder()
                .setContainer(ContainerStatus.newBuilder().setId("container-" + taskId).setPid(pid)).build();
    }

    static Assignment successor(String taskId, String predecessor) {
        Assignment.Builder assignment = assignment(taskId, TaskState.TASK_STATE_RUNNING).toBuilder();
        assignment.getDesiredBuilder().setStartAfterStopOf(predecessor);
        return assignment.build();
    }

    void awaitState(String taskId, TaskState state) {
        await().atMost(TIMEOUT).pollInterval(Duration.ofMillis(2))
                .until(() -> reports.containsKey(taskId) && lastStatus(taskId).getState() == state);
    }

    TaskStatus lastStatus(String taskId) {
        return reports.getOrDefault(taskId, List.of()).getLast();
    }

    List<TaskState> states(String taskId) {
        return reports.getOrDefault(taskId, List.of()).stream().map(TaskStatus::getState).toList();
    }
}
