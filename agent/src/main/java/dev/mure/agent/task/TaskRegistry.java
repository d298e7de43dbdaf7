package dev.mure.agent.task;

import dev.mure.agent.files.FileContentCache;
import dev.mure.agent.runtime.ContainerRef;
import dev.mure.agent.runtime.ContainerRuntime;
import dev.mure.agent.runtime.ContainerState;
import dev.mure.agent.runtime.ExistingContainer;
import dev.mure.agent.runtime.NetworkAccess;
import dev.mure.agent.runtime.NodeScope;
import dev.mure.agent.runtime.ContainerRuntimeException;
import dev.mure.v1.Assignment;
import dev.mure.v1.Assignments;
import dev.mure.v1.PortConfig;
import dev.mure.v1.TaskState;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** All tasks of this node: those that the cluster assigned to it and those whose containers were found. */
public final class TaskRegistry implements AutoCloseable {

    private static final Logger log = LoggerFactory.getLogger(TaskRegistry.class);

    private final String nodeId;
    private final ContainerRuntime runtime;
    private final NetworkAccess networks;
    private final StatusSink statuses;
    private final SupervisionSettings settings;
    private final ConcurrentHashMap<String, TaskController> tasks = new ConcurrentHashMap<>();
    private final FileContentCache files;
    private final VolumeRemover volumes;
    private final PredecessorContainers formerNodes;

    // Written by the session's thread before the first assignment.
    private volatile Optional<NodeScope> scope = Optional.empty();
    private volatile boolean adopted;
    /** The list with which a session begins goes on with the next message. */
    private volatile boolean beginning;
    /** The tasks that this list has named so far. Only the session's thread. */
    private final Set<String> named = new HashSet<>();

    /** That of a node which has been here before. */
    public TaskRegistry(String nodeId, ContainerRuntime runtime, NetworkAccess networks, StatusSink statuses,
            SupervisionSettings settings) {
        this(nodeId, runtime, networks, statuses, settings, true, () -> {});
    }

    /**
     * Makes an empty one.
     *
     * @param settled
     *            whether nothing is left on the machine that nodes before this one had there
     * @param onSettled
     *            called when that is so
     */
    public TaskRegistry(String nodeId, ContainerRuntime runtime, NetworkAccess networks, StatusSink statuses,
            SupervisionSettings settings, boolean settled, Runnable onSettled) {
        this.nodeId = nodeId;
        this.files = new FileContentCache(nodeId);
        this.runtime = runtime;
        this.networks = networks;
        this.statuses = statuses;
        this.settings = settings;
        this.volumes = new VolumeRemover(runtime, statuses, settings);
        this.formerNodes = new PredecessorContainers(runtime, settings, settled, () -> {
            onSettled.run();
            tasks.values().forEach(TaskController::wake);
        });
    }

    /**
     * Takes over the containers that an earlier agent of this node left in that cluster. To be called before {@link #apply}, and
     * again until it succeeds: meanwhile each task is looked for when its order comes.
     */
    public void adopt(String clusterId) throws ContainerRuntimeException, InterruptedException {
        if (adopted) {
            return;
        }
        NodeScope ours = new NodeScope(clusterId, nodeId);
        scope = Optional.of(ours);
        List<ExistingContainer> inventory = runtime.inventory(ours);
        formerNodes.look(ours);
        for (ExistingContainer found : inventory) {
            tasks.computeIfAbsent(found.container().taskId(),
                    taskId -> supervise(taskId, found.state(), Optional.of(found)));
        }
        adopted = true;
        if (!inventory.isEmpty()) {
            log.info("Adopted {} containers", inventory.size());
        }
    }

    /** What else of the cluster is on this machine. */
    public PredecessorContainers formerNodes() {
        return formerNodes;
    }

    /** Whether all containers of this node are known. */
    public boolean isAdopted() {
        return adopted;
    }

    /** The tasks of which the runtime holds a container, ended ones included. */
    public List<String> heldTaskIds() {
        return tasks.values().stream()
                .filter(TaskController::isHeld)
                .map(TaskController::taskId)
                .sorted()
                .toList();
    }

    /** Takes what changed for this node. A task that is not named is left as it is. Does not block. */
    public void apply(Assignments assignments) {
        files.take(assignments);
        if (assignments.getComplete()) {
            named.clear(); // Of a list that broke off.
        }
        // With the first message of a session.
        formerNodes.settle(assignments.getFormerNodeIdsList());
        // All are known before the first order is given: a task may have to wait for another one of the same message.
        for (Assignment changed : assignments.getChangedList()) {
            named.add(changed.getTaskId());
            taskOf(changed.getTaskId());
        }
        assignments.getVolumesToDeleteList().forEach(volumes::begin);
        boolean begins = assignments.getComplete() || beginning;
        beginning = assignments.getMore();
        assignments.getChangedList().forEach(changed -> deliver(changed, begins));
        for (String forgotten : assignments.getForgottenTaskIdsList()) {
            named.add(forgotten);
            Optional.ofNullable(tasks.get(forgotten)).ifPresent(TaskController::forget);
        }
        if (begins && !assignments.getMore()) {
            tasks.forEach((taskId, task) -> {
                if (!named.contains(taskId)) {
                    task.forgetIfAbsent();
                }
            });
        }
        if (!assignments.getMore()) {
            named.clear();
        }
    }

    /** The running container of a task of this node whose service has that port of it published for the protocol. Does not block. */
    public Optional<ContainerRef> serving(String taskId, PortConfig.Protocol protocol, int port) {
        return Optional.ofNullable(tasks.get(taskId)).flatMap(task -> task.serving(protocol, port));
    }

    /** The containers that run. Does not block. */
    public List<ContainerRef> running() {
        return tasks.values().stream().map(TaskController::running).flatMap(Optional::stream).toList();
    }

    /** The tasks of this node that have addresses in networks, those included that only start. Does not block. */
    public List<Assignment> inNetworks() {
        return tasks.values().stream()
                .filter(task -> !task.hasEnded())
                .map(TaskController::assignment)
                .filter(order -> order.getAddressesCount() > 0)
                .toList();
    }

    /** The ports of this node that its container engine has for tasks, or is about to take, for TCP or UDP. Does not block. */
    public Set<Integer> portsOfEngine(PortConfig.Protocol protocol) {
        return tasks.values().stream()
                .filter(task -> !task.hasEnded())
                .map(TaskController::assignment)
                .filter(order -> order.getDesired().getState() == TaskState.TASK_STATE_RUNNING)
                .flatMap(order -> order.getSpec().getPortsList().stream())
                .filter(port -> TaskController.isUdp(port.getProtocol()) == TaskController.isUdp(protocol))
                .map(PortConfig::getPublishedPort)
                .collect(Collectors.toSet());
    }

    /** Whether nothing runs here any more. */
    public boolean allEnded() {
        return tasks.values().stream().allMatch(TaskController::hasEnded);
    }

    /** Stops all tasks without an order: this node leaves, and nobody can give any. Does not block. */
    public void shutDown() {
        tasks.values().forEach(TaskController::shutDown);
    }

    /** Has all containers removed: this node has left. Does not block. */
    public void forgetAll() {
        tasks.values().forEach(TaskController::forget);
    }

    /** Ends the supervision of all tasks; their containers go on. */
    @Override
    public void close() {
        tasks.values().forEach(TaskController::close);
        volumes.close();
        formerNodes.close();
    }

    private void deliver(Assignment changed, boolean begins) {
        String taskId = changed.getTaskId();
        TaskController task = taskOf(taskId);
        while (!task.deliver(changed, begins)) {
            tasks.remove(taskId, task);
            task = taskOf(taskId);
        }
    }

    private TaskController taskOf(String taskId) {
        return tasks.computeIfAbsent(taskId, id -> supervise(id,
                adopted ? new ContainerState.Absent() : new ContainerState.Unknown(), Optional.empty()));
    }

    private TaskController supervise(String taskId, ContainerState container, Optional<ExistingContainer> found) {
        NodeScope ours = scope.orElseThrow(() -> new IllegalStateException("assignments before adopt()"));
        TaskController task =
                new TaskController(taskId, ours, runtime, files, networks, statuses, settings, container, found,
                        this::mayStartAfter,
                        this::handsOver, this::ended);
        task.start();
        return task;
    }

    private boolean mayStartAfter(String taskId) {
        return formerNodes.areSettled() && hasEnded(taskId);
    }

    /** A task that is not here has no container either: it was removed, or never came this far. */
    private boolean hasEnded(String taskId) {
        TaskController task = tasks.get(taskId);
        return task == null || task.hasEnded();
    }

    private boolean handsOver(String taskId) {
        return tasks.values().stream().anyMatch(other -> other.predecessor().equals(taskId));
    }

    private void ended(TaskController task) {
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
