package dev.mure.agent.task;

import dev.mure.agent.error.CodedError;
import dev.mure.agent.files.FileContentCache;
import dev.mure.agent.logs.SavedLogs;
import dev.mure.agent.runtime.AttachedRun;
import dev.mure.agent.runtime.ContainerRef;
import dev.mure.agent.runtime.ContainerRuntime;
import dev.mure.agent.runtime.ContainerRuntimeException;
import dev.mure.agent.runtime.ContainerState;
import dev.mure.agent.runtime.DiskMonitor;
import dev.mure.agent.runtime.ExistingContainer;
import dev.mure.agent.runtime.NetworkAccess;
import dev.mure.agent.runtime.NodeScope;
import dev.mure.agent.runtime.images.PushedImageProvider;
import dev.mure.features.ProtoTime;
import dev.mure.v1.Assignment;
import dev.mure.v1.Assignments;
import dev.mure.v1.ContainerSpec;
import dev.mure.v1.FailureKind;
import dev.mure.v1.ImagePull;
import dev.mure.v1.PortConfig;
import dev.mure.v1.RunCommand;
import dev.mure.v1.RunningTask;
import dev.mure.v1.TaskState;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Tracks all tasks of this node: the assigned tasks and the tasks whose containers were adopted. */
public final class TaskRegistry implements AutoCloseable {

    private static final Logger log = LoggerFactory.getLogger(TaskRegistry.class);

    private final String nodeId;
    private final ContainerRuntime runtime;
    private final NetworkAccess networks;
    private final PushedImageProvider pushedImages;
    private final StatusSink statuses;
    private final SupervisionSettings settings;
    private final ConcurrentHashMap<String, TaskController> tasks = new ConcurrentHashMap<>();
    private final FileContentCache files;
    private final VolumeRemover volumes;
    private final Optional<SavedLogs> savedLogs;
    private final DiskMonitor disks;
    private final StopRecords stops;
    private final PredecessorContainers predecessors;

    // Written by the session thread before the first assignment.
    private volatile Optional<NodeScope> scope = Optional.empty();
    private volatile boolean adopted;
    /** True if the session's initial list of assignments continues in the next message. */
    private volatile boolean initialListContinues;
    /** The task ids in that list so far. Accessed only by the session thread. */
    private final Set<String> listedTaskIds = new HashSet<>();

    /** Creates a registry for a node that has no image store, and no predecessor containers to clean up. */
    public TaskRegistry(String nodeId, ContainerRuntime runtime, NetworkAccess networks, StatusSink statuses,
            SupervisionSettings settings) {
        this(nodeId, runtime, networks, PushedImageProvider.NONE, statuses, settings, true, () -> {}, Optional.empty(),
                new DiskMonitor(), StopRecords.inMemory());
    }

    /**
     * Creates an empty registry.
     *
     * @param cleanedUp true if the containers of predecessor nodes on this host are already cleaned up
     * @param onCleanedUp called when that cleanup is done
     * @param savedLogs empty if the logs of ended tasks are not saved
     */
    public TaskRegistry(String nodeId, ContainerRuntime runtime, NetworkAccess networks,
            PushedImageProvider pushedImages, StatusSink statuses, SupervisionSettings settings, boolean cleanedUp,
            Runnable onCleanedUp, Optional<SavedLogs> savedLogs, DiskMonitor disks, StopRecords stops) {
        this.stops = stops;
        this.savedLogs = savedLogs;
        this.disks = disks;
        this.nodeId = nodeId;
        this.files = new FileContentCache(nodeId);
        this.runtime = runtime;
        this.networks = networks;
        this.pushedImages = pushedImages;
        this.statuses = statuses;
        this.settings = settings;
        this.volumes = new VolumeRemover(runtime, statuses, settings);
        this.predecessors = new PredecessorContainers(runtime, settings, cleanedUp, () -> {
            onCleanedUp.run();
            tasks.values().forEach(TaskController::wake);
        });
    }

    /**
     * Adopts the containers that an earlier agent of this node left in the cluster. Call it before {@link #apply}, and
     * retry until it succeeds; until then each task queries the runtime for its container when its assignment arrives.
     */
    public void adopt(String clusterId) throws ContainerRuntimeException, InterruptedException {
        if (adopted) {
            return;
        }
        NodeScope nodeScope = new NodeScope(clusterId, nodeId);
        scope = Optional.of(nodeScope);
        List<ExistingContainer> inventory = runtime.listContainers(nodeScope);
        predecessors.scan(nodeScope);
        for (ExistingContainer found : inventory) {
            tasks.computeIfAbsent(found.container().taskId(),
                    taskId -> supervise(taskId, found.state(), Optional.of(found)));
        }
        stops.retainOnly(tasks.keySet());
        savedLogs.ifPresent(logs -> logs.hookLogs().retainOnly(tasks.keySet()));
        adopted = true;
        if (!inventory.isEmpty()) {
            log.info("Adopted {} containers", inventory.size());
        }
    }

    /** Returns the containers that other nodes of the cluster have on this host. */
    public PredecessorContainers predecessors() {
        return predecessors;
    }

    /** Returns true if all containers of this node have been adopted. */
    public boolean isAdopted() {
        return adopted;
    }

    /** Returns the ids of the tasks that have a container, including exited ones. */
    public List<String> taskIdsWithContainer() {
        return tasks.values().stream()
                .filter(TaskController::hasContainer)
                .map(TaskController::taskId)
                .sorted()
                .toList();
    }

    /** Applies the changed assignments of this node. Tasks that are not listed are unchanged. Does not block. */
    public void apply(Assignments assignments) {
        files.apply(assignments);
        if (assignments.getComplete()) {
            listedTaskIds.clear(); // Discard the ids of an interrupted list.
        }
        // The former node ids arrive with the first message of a session.
        predecessors.cleanUp(assignments.getFormerNodeIdsList());
        // Register all tasks before delivering any assignment, because a task may have to wait for another one in the
        // same message.
        for (Assignment changed : assignments.getChangedList()) {
            listedTaskIds.add(changed.getTaskId());
            getOrCreate(changed.getTaskId());
        }
        assignments.getVolumesToDeleteList().forEach(volumes::deleteAsync);
        boolean initial = assignments.getComplete() || initialListContinues;
        initialListContinues = assignments.getMore();
        assignments.getChangedList().forEach(changed -> deliver(changed, initial));
        for (String deletedTaskId : assignments.getDeletedTaskIdsList()) {
            listedTaskIds.add(deletedTaskId);
            Optional.ofNullable(tasks.get(deletedTaskId)).ifPresent(TaskController::markDeleted);
        }
        if (initial && !assignments.getMore()) {
            tasks.forEach((taskId, task) -> {
                if (!listedTaskIds.contains(taskId)) {
                    task.markDeletedIfAbsent();
                }
            });
        }
        if (!assignments.getMore()) {
            listedTaskIds.clear();
        }
    }

    /**
     * Returns a task's container if it is running and its service publishes the target port for the protocol. Does not
     * block.
     */
    public Optional<ContainerRef> servingContainer(String taskId, PortConfig.Protocol protocol, int port) {
        return Optional.ofNullable(tasks.get(taskId)).flatMap(task -> task.servingContainer(protocol, port));
    }

    /** Connects a client to a one-off task. Does not block. */
    public AttachedRun attach(String taskId, RunCommand command) throws ContainerRuntimeException {
        return Optional.ofNullable(tasks.get(taskId)).flatMap(task -> task.attach(command))
                .orElseThrow(() -> new ContainerRuntimeException(ContainerRuntimeException.Kind.NO_SUCH_CONTAINER,
                        "task " + taskId + " is not waiting for a command"));
    }

    /** Describes the tasks whose containers run. Does not block. */
    public List<RunningTask> runningTasks() {
        return tasks.values().stream()
                .filter(task -> task.runningContainer().isPresent())
                .map(task -> describe(task.taskId(), task.assignment()))
                .toList();
    }

    private static RunningTask describe(String taskId, Assignment assignment) {
        String name = assignment.getServiceName();
        // A task with a name of its own belongs to a global service, whose slots users do not see.
        if (!name.isEmpty() && assignment.getTaskName().isEmpty()) {
            name += "." + assignment.getSlot();
        }
        return RunningTask.newBuilder()
                .setTaskId(taskId)
                .setServiceId(assignment.getServiceId())
                .setSlot(assignment.getSlot())
                .setName(name)
                .setImage(assignment.getSpec().getContainer().getImage())
                .build();
    }

    /** Returns the running containers. Does not block. */
    public List<ContainerRef> runningContainers() {
        return tasks.values().stream().map(TaskController::runningContainer).flatMap(Optional::stream).toList();
    }

    /**
     * Returns the assignments of the tasks that have addresses in networks, including tasks that are still starting.
     * Does not block.
     */
    public List<Assignment> networkedAssignments() {
        return tasks.values().stream()
                .filter(task -> !task.hasTerminated())
                .map(TaskController::assignment)
                .filter(assignment -> assignment.getAddressesCount() > 0)
                .toList();
    }

    /**
     * Returns the host ports that the container engine has bound, or is about to bind, for tasks with the given
     * protocol. Does not block.
     */
    public Set<Integer> enginePorts(PortConfig.Protocol protocol) {
        return tasks.values().stream()
                .filter(task -> !task.hasTerminated())
                .map(TaskController::assignment)
                .filter(assignment -> assignment.getDesired().getState() == TaskState.TASK_STATE_RUNNING)
                .flatMap(assignment -> assignment.getSpec().getPortsList().stream())
                .filter(port -> TaskController.isUdp(port.getProtocol()) == TaskController.isUdp(protocol))
                .map(PortConfig::getPublishedPort)
                .collect(Collectors.toSet());
    }

    /** Returns the digests of the pushed images of all tasks, including terminated ones. Does not block. */
    public Set<String> pushedImagesInUse() {
        return tasks.values().stream()
                .map(task -> task.assignment().getSpec().getContainer().getPushedImage())
                .filter(digest -> !digest.isEmpty())
                .collect(Collectors.toSet());
    }

    /** Returns true if a task that is meant to run has the image. Does not block. */
    public boolean usesImage(ImagePull image) {
        for (TaskController task : tasks.values()) {
            Assignment assignment = task.assignment();
            TaskState desired = assignment.getDesired().getState();
            ContainerSpec container = assignment.getSpec().getContainer();
            if ((desired == TaskState.TASK_STATE_READY || desired == TaskState.TASK_STATE_RUNNING)
                    && container.getImage().equals(image.getImage())
                    && container.getPushedImage().equals(image.getPushedImage())
                    && assignment.getImageDigest().equals(image.getImageDigest())) {
                return true;
            }
        }
        return false;
    }

    /** Returns the longest time that a task may need to drain and stop. Does not block. */
    public Duration longestStop() {
        return tasks.values().stream().filter(task -> !task.hasTerminated()).map(TaskController::assignment)
                .map(assignment -> ProtoTime.toDuration(assignment.getDrainPeriod())
                        .plus(TaskStopper.hooksAndGracePeriod(assignment, settings.defaultGrace())))
                .max(Comparator.naturalOrder()).orElse(Duration.ZERO);
    }

    /** Returns true if all tasks have terminated. */
    public boolean haveAllTerminated() {
        return tasks.values().stream().allMatch(TaskController::hasTerminated);
    }

    /**
     * Stops all tasks without waiting for assignments, because the node is leaving and no manager can send any. Does
     * not block.
     */
    public void shutDown() {
        tasks.values().forEach(TaskController::shutDown);
    }

    /** Rejects the tasks that have not started, so that other nodes can run them. Does not block. */
    public void onDiskHung(CodedError error) {
        TaskFailure failure = new TaskFailure(error, FailureKind.FAILURE_KIND_INFRASTRUCTURE, false);
        tasks.values().forEach(task -> task.rejectUnlessStarted(failure));
    }

    /** Removes all containers after the node has left the cluster. Does not block. */
    public void removeAll() {
        tasks.values().forEach(TaskController::markDeleted);
    }

    /** Stops supervising all tasks; their containers keep running. */
    @Override
    public void close() {
        tasks.values().forEach(TaskController::close);
        volumes.close();
        predecessors.close();
    }

    private void deliver(Assignment changed, boolean initial) {
        String taskId = changed.getTaskId();
        TaskController task = getOrCreate(taskId);
        while (!task.deliver(changed, initial)) {
            tasks.remove(taskId, task);
            task = getOrCreate(taskId);
        }
    }

    private TaskController getOrCreate(String taskId) {
        return tasks.computeIfAbsent(taskId, id -> supervise(id,
                adopted ? new ContainerState.Absent() : new ContainerState.Unknown(), Optional.empty()));
    }

    private TaskController supervise(String taskId, ContainerState container, Optional<ExistingContainer> found) {
        NodeScope nodeScope = scope.orElseThrow(() -> new IllegalStateException("assignments before adopt()"));
        TaskController task =
                new TaskController(taskId, nodeScope, runtime, files, networks, pushedImages, statuses, settings,
                        container, found, this::mayStartAfter, this::hasSuccessor, this::onTaskEnd, savedLogs, disks,
                        stops);
        task.start();
        return task;
    }

    private boolean mayStartAfter(String taskId) {
        return predecessors.isCleanedUp() && hasTerminated(taskId);
    }

    /**
     * An unknown task counts as terminated, because it has no container: it was removed, or never reached this node.
     */
    private boolean hasTerminated(String taskId) {
        TaskController task = tasks.get(taskId);
        return task == null || task.hasTerminated();
    }

    private boolean hasSuccessor(String taskId) {
        return tasks.values().stream().anyMatch(other -> other.predecessor().equals(taskId));
    }

    private void onTaskEnd(TaskController task) {
        if (task.isDone()) {
            tasks.remove(task.taskId(), task);
        }
        for (TaskController other : tasks.values()) {
            if (other.predecessor().equals(task.taskId())) {
                other.wake();
            }
        }
    }
}
