package dev.mure.manager.simulator;

import dev.mure.manager.api.dispatcher.SentFiles;
import dev.mure.manager.planning.node.AgentCompatibility;
import dev.mure.manager.planning.rollout.RoleQueries;
import dev.mure.manager.planning.traffic.DeferredStops;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.ContainerSpec;
import dev.mure.v1.ContainerStatus.ProvisionalHealth;
import dev.mure.v1.DesiredState;
import dev.mure.v1.DiscardUnknownTask;
import dev.mure.v1.FailureKind;
import dev.mure.v1.LoseSession;
import dev.mure.v1.Mutation;
import dev.mure.v1.Node;
import dev.mure.v1.NodeDescription;
import dev.mure.v1.ObserveTask;
import dev.mure.v1.OpenSession;
import dev.mure.v1.Revision;
import dev.mure.v1.Task;
import dev.mure.v1.TaskSpec;
import dev.mure.v1.TaskState;
import dev.mure.v1.TaskStatus;
import dev.mure.v1.VolumeSupport;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;

/**
 * Simulates a node and its agent: runs containers according to their desired states, reports their statuses, and can
 * lose its session, crash and recover.
 */
final class SimulatedAgent {

    /** Spec for a task whose revision no longer exists. */
    private static final TaskSpec UNKNOWN_SPEC = TaskSpec.newBuilder()
            .setContainer(ContainerSpec.newBuilder().setImage(SimulatedImage.GOOD.tagged(0)))
            .build();

    private final Simulation simulation;
    private final String nodeId;
    private NodeDescription description;
    private final Random random;
    private final TreeMap<String, SimulatedContainer> containers = new TreeMap<>();
    private final SentFiles files = new SentFiles();
    private final Set<String> missingPaths = new HashSet<>();
    private boolean hostUp = true;
    private boolean connected;
    private boolean connecting;
    private boolean dead;
    private String session = "";
    private int sessionCount;
    private long seenIndex;
    private boolean reporting;

    SimulatedAgent(Simulation simulation, String nodeId) {
        this.simulation = simulation;
        this.nodeId = nodeId;
        this.description = simulation.networks()
                .restarted(simulation.versions().restarted(simulation.resources().describeNode(nodeId)));
        this.random = simulation.random();
        if (simulation.moves().isPresent()) {
            description = description.toBuilder().setVolumeSupport(VolumeSupport.getDefaultInstance()).build();
        }
    }

    NodeDescription description() {
        return description;
    }

    String nodeId() {
        return nodeId;
    }

    Collection<SimulatedContainer> containers() {
        return containers.values();
    }

    SentFiles files() {
        return files;
    }

    boolean isConnected() {
        return connected;
    }

    String session() {
        return session;
    }

    /** Makes the node reject the tasks that mount the path. */
    void removePath(String path) {
        missingPaths.add(path);
    }

    void boot() {
        connect();
    }

    /** Drops the session while the host keeps running, the agent restarts, or the whole host crashes. */
    void injectFault() {
        if (dead || !hostUp) {
            return;
        }
        int kind = random.nextInt(3);
        if (kind == 2) {
            crashHost();
        }
        disconnect();
        restartAs(simulation.networks().restarted(simulation.versions().restarted(description)));
        simulation.timeline().after(random.nextInt(random.nextBoolean() ? 1_000 : 30_000), this::recover);
    }

    /** Announces a shutdown, and restarts the machine after the handover. */
    void reboot(long handoverMillis) {
        if (dead || !connected || description.getShuttingDown()) {
            return;
        }
        Coverage.record("reboot");
        description = description.toBuilder().setShuttingDown(true).build();
        disconnect();
        connect();
        simulation.timeline().after(handoverMillis, () -> {
            crashHost();
            disconnect();
            restartAs(description.toBuilder().clearShuttingDown().build());
            simulation.timeline().after(random.nextInt(10_000), this::recover);
        });
    }

    boolean isShuttingDown() {
        return description.getShuttingDown();
    }

    void recover() {
        if (dead) {
            return;
        }
        if (!hostUp) {
            hostUp = true;
            containers.values().forEach(this::reconcile);
        }
        connect();
    }

    /** Upgrades the agent to the latest version, if it is older. */
    void upgrade() {
        NodeDescription upgraded = SimulatedVersions.upgraded(description);
        if (!upgraded.equals(description)) {
            restartAs(upgraded);
            disconnect();
        }
    }

    /**
     * Restarts the agent if its description changed. The new process knows only the containers that were created, and
     * receives the other tasks again.
     */
    private void restartAs(NodeDescription agentDescription) {
        if (!agentDescription.equals(description)) {
            description = agentDescription;
            containers.values().removeIf(
                    container -> TaskStates.isBefore(container.state, TaskState.TASK_STATE_READY));
        }
    }

    /** Kills the processes of a service. */
    void kill(String serviceId) {
        for (SimulatedContainer container : List.copyOf(containers.values())) {
            if (container.isAlive() && container.task.getServiceId().equals(serviceId)) {
                container.operationId++;
                fail(container, TaskState.TASK_STATE_FAILED, FailureKind.FAILURE_KIND_APPLICATION);
            }
        }
    }

    void reportHealth(SimulatedContainer container, ProvisionalHealth health) {
        simulation.trace().log(() -> nodeId + ": " + container.task.getId() + " is " + health);
        container.health = health;
        scheduleReport();
    }

    void runPrimaryCommand(SimulatedContainer container) {
        container.primary = container.leads;
        scheduleReport();
    }

    /** Reports whether a task fails its check, in a service that keeps such tasks. */
    void reportKept(SimulatedContainer container, boolean unhealthy) {
        simulation.trace().log(() -> nodeId + ": " + container.task.getId() + " is unhealthy: " + unhealthy);
        container.unhealthy = unhealthy;
        scheduleReport();
    }

    void failPermanently() {
        dead = true;
        crashHost();
        disconnect();
    }

    boolean isDead() {
        return dead;
    }

    private void crashHost() {
        simulation.trace().log(() -> nodeId + " crashes");
        hostUp = false;
        for (SimulatedContainer container : containers.values()) {
            container.operationId++;
            container.interrupted = true;
            container.stopping = false;
            if (container.isAlive()) {
                simulation.moves().ifPresent(moves -> moves.data().onExited(nodeId, container));
                container.state = TaskState.TASK_STATE_FAILED;
                container.failure = FailureKind.FAILURE_KIND_INFRASTRUCTURE;
            }
        }
    }

    // ---- session

    private void disconnect() {
        simulation.trace().log(() -> nodeId + " loses its session");
        connected = false;
        simulation.moves().ifPresent(moves -> moves.onAgentFault(nodeId));
        simulation.timeline().after(random.nextInt(2_000), this::reportLost);
    }

    /** Reports the session as lost, as its manager would. Retries until a new session is being opened. */
    private void reportLost() {
        if (connected || connecting) {
            return;
        }
        simulation.withLeader(leader -> leader.decide((state, now) -> state.node(nodeId)
                .map(Node::getSession)
                .filter(current -> !current.getId().isEmpty() && current.getLostClockMillis() == 0)
                .map(current -> Mutation.newBuilder()
                        .setLoseSession(LoseSession.newBuilder().setNodeId(nodeId).setSessionId(current.getId()))
                        .build())
                .stream()
                .toList()));
        simulation.timeline().after(500, this::reportLost);
    }

    private void connect() {
        if (connected || connecting) {
            return;
        }
        connecting = true;
        openSession(nodeId + "-" + ++sessionCount);
    }

    private void openSession(String id) {
        if (!hostUp) {
            connecting = false;
            reportLost();
            return;
        }
        Node node = simulation.log().state().node(nodeId).orElse(Node.getDefaultInstance());
        if (node.getSession().getId().equals(id) && !node.getDescription().equals(description)) {
            openSession(nodeId + "-" + ++sessionCount); // An agent of another version has replaced the process meanwhile.
            return;
        }
        if (node.getSession().getId().equals(id)) {
            connecting = false;
            connected = true;
            session = id;
            simulation.traffic().onSessionOpened(this);
            resync();
            return;
        }
        simulation.withLeader(leader -> leader.decide((state, now) -> List.of(Mutation.newBuilder()
                .setOpenSession(OpenSession.newBuilder()
                        .setNodeId(nodeId)
                        .setSessionId(id)
                        .setManagerId("manager")
                        .setDescription(description))
                .build())));
        simulation.timeline().after(100, () -> openSession(id));
    }

    /**
     * Reports the agent's containers, so that unknown ones are discarded. Then resynchronizes all assignments and
     * statuses.
     */
    private void resync() {
        simulation.trace().log(() -> nodeId + " has session " + session);
        String sessionId = session;
        boolean hasUnknownContainer = containers.values()
                .stream()
                .anyMatch(
                        container -> !container.isTerminated()
                                && simulation.log().state().task(container.task.getId()).isEmpty());
        boolean reachedLeader = simulation.withLeader(leader -> leader.decide((state, now) -> containers.values()
                .stream()
                .filter(container -> state.task(container.task.getId()).isEmpty())
                .map(container -> Mutation.newBuilder()
                        .setDiscardUnknownTask(
                                DiscardUnknownTask.newBuilder().setTaskId(container.task.getId()).setNodeId(nodeId))
                        .build())
                .toList()));
        if (!reachedLeader || hasUnknownContainer) {
            // Retries until the decision to discard them is known to be committed.
            simulation.timeline().after(200, () -> {
                if (connected && session.equals(sessionId)) {
                    resync();
                }
            });
        }
        if (!reachedLeader) {
            return;
        }
        seenIndex = 0;
        files.startSession();
        containers.values().forEach(container -> container.acknowledged = TaskState.TASK_STATE_NEW);
        receive(simulation.log().state());
        scheduleReport();
    }

    // ---- assignments

    /**
     * Handles a commit that affects this node's tasks. The agent receives it after a delay, possibly merged with later
     * commits.
     */
    void onApplied(ClusterState state) {
        NodeDescription agentDescription = description;
        if (connected) {
            simulation.timeline().after(simulation.faults().messageDelay(), () -> {
                if (connected && agentDescription.equals(description)) {
                    receive(state);
                }
            });
        }
    }

    private void receive(ClusterState state) {
        if (state.index() <= seenIndex) {
            return;
        }
        seenIndex = state.index();
        List<Task> tasks =
                state.tasksOnNode(nodeId).stream().filter(task -> !AgentCompatibility.isUnsupported(state, task))
                        .toList();
        files.receive(state, tasks);
        tasks.forEach(task -> applyAssignment(state, task));
        // A terminated container is removed once its task is deleted; a live one is stopped only by its desired state.
        containers.values()
                .removeIf(container -> container.isTerminated() && state.task(container.task.getId()).isEmpty());
    }

    private void applyAssignment(ClusterState state, Task task) {
        SimulatedContainer container = containers.get(task.getId());
        if (container == null) {
            if (TaskStates.isTerminal(task)) {
                return;
            }
            container = new SimulatedContainer(task, specOf(state, task));
            container.desired = DeferredStops.effectiveDesiredState(state, task);
            containers.put(task.getId(), container);
        }
        container.acknowledged = task.getStatus().getState();
        container.acknowledgedStatus = task.getStatus().getContainer();
        container.hooks = specOf(state, task).getPreStopList();
        container.roleQuery = RoleQueries.of(state, task);
        if (container.roleQuery != 0 && container.roleQuery != container.answeredRoleQuery) {
            container.answeredRoleQuery = container.roleQuery;
            runPrimaryCommand(container);
        }
        DesiredState desired = DeferredStops.effectiveDesiredState(state, task);
        if (desired.getVersion() >= container.desired.getVersion()) {
            container.desired = desired;
        }
        reconcile(container);
        if (container.hasUnacknowledgedStatus()) {
            scheduleReport();
        }
    }

    private static TaskSpec specOf(ClusterState state, Task task) {
        return state.revision(task.getServiceId(), task.getRevision()).map(Revision::getTask).orElse(UNKNOWN_SPEC);
    }

    /** Performs the next action that moves the container from its current state towards its desired state. */
    private void reconcile(SimulatedContainer container) {
        if (!hostUp || container.isTerminated()) {
            return;
        }
        if (container.shouldStop()) {
            stop(container);
        } else if (container.state == TaskState.TASK_STATE_ACCEPTED) {
            container.registryUnavailable = simulation.faults().isRegistryAway(container.imageReference());
            transition(container, TaskState.TASK_STATE_PREPARING);
            prepare(container);
        } else if (container.state == TaskState.TASK_STATE_READY && container.shouldRun()
                && isPredecessorTerminated(container)) {
            transition(container, TaskState.TASK_STATE_STARTING);
            start(container);
        } else if (container.state == TaskState.TASK_STATE_PREPARING && container.interrupted) {
            prepare(container);
        }
    }

    private boolean isPredecessorTerminated(SimulatedContainer container) {
        SimulatedContainer predecessor = containers.get(container.desired.getStartAfterStopOf());
        return predecessor == null || predecessor.isTerminated();
    }

    private void prepare(SimulatedContainer container) {
        SimulatedVersions.checkAgent(description, container);
        container.interrupted = false;
        schedule(container, simulation.faults().prepareTime(), () -> {
            container.registryUnavailable = simulation.faults().isRegistryAway(container.imageReference());
            if (container.registryUnavailable) {
                schedule(container, 5_000, () -> prepare(container));
            } else if (container.image == SimulatedImage.MISSING) {
                fail(container, TaskState.TASK_STATE_REJECTED, FailureKind.FAILURE_KIND_IMAGE);
            } else if (container.spec.getContainer().getMountsList().stream()
                    .anyMatch(mount -> missingPaths.contains(mount.getSource()))) {
                fail(container, TaskState.TASK_STATE_REJECTED, FailureKind.FAILURE_KIND_INFRASTRUCTURE);
            } else if (!SimulatedImage.canRunOn(container.imageReference(), nodeId)
                    || simulation.faults().engineFails()) {
                container.registryUnavailable = random.nextBoolean();
                fail(container, TaskState.TASK_STATE_REJECTED, FailureKind.FAILURE_KIND_INFRASTRUCTURE);
            } else {
                transition(container, TaskState.TASK_STATE_READY);
            }
        });
    }

    private void start(SimulatedContainer container) {
        if (!simulation.files().checkStart(simulation.log().state(), container, files)) {
            schedule(container, 0,
                    () -> fail(container, TaskState.TASK_STATE_FAILED, FailureKind.FAILURE_KIND_APPLICATION));
            return;
        }
        long time =
                simulation.faults().startTime()
                        + (container.image == SimulatedImage.SLOW ? simulation.faults().slowStartDelay() : 0);
        boolean crashesNow = container.image == SimulatedImage.CRASHES
                || (container.image == SimulatedImage.FLAPS && random.nextInt(3) == 0);
        boolean crashesLater = container.image == SimulatedImage.CRASHES_LATER
                || (container.image == SimulatedImage.FLAPS && random.nextBoolean())
                || (container.image.isLongRunning() && simulation.faults().healthyTaskCrashes());
        if (container.image == SimulatedImage.NEVER_HEALTHY) {
            return;
        }
        schedule(container, time, () -> {
            if (crashesNow || !simulation.startProgram(container.spec)) {
                fail(container, TaskState.TASK_STATE_FAILED, FailureKind.FAILURE_KIND_APPLICATION);
                return;
            }
            transition(container, TaskState.TASK_STATE_RUNNING);
            if (crashesLater) {
                schedule(container, simulation.faults().lifetime(),
                        () -> fail(container, TaskState.TASK_STATE_FAILED, FailureKind.FAILURE_KIND_APPLICATION));
            } else if (container.image == SimulatedImage.COMPLETES) {
                schedule(container, simulation.faults().lifetime(),
                        () -> transition(container, TaskState.TASK_STATE_COMPLETE));
            }
        });
    }

    private void fail(SimulatedContainer container, TaskState state, FailureKind kind) {
        container.failure = kind;
        transition(container, state);
    }

    private void stop(SimulatedContainer container) {
        if (!container.stopping) {
            container.stopping = true;
            simulation.traffic().checkStop(container.task.getId());
            long time = container.isAlive() ? simulation.faults().stopTime() : random.nextInt(20);
            if (container.isAlive() && !container.hooks.isEmpty()) {
                container.failedHook = SimulatedHandovers.failureOf(container.hooks.getFirst());
                container.hooksBegun = true;
                time += simulation.faults().hookTime();
                scheduleReport();
            }
            schedule(container, time, () -> transition(container, TaskState.TASK_STATE_SHUTDOWN));
        }
    }

    private void schedule(SimulatedContainer container, long delay, Runnable action) {
        long operationId = ++container.operationId;
        simulation.timeline().after(delay, () -> {
            if (container.operationId == operationId && hostUp && containers.containsValue(container)) {
                action.run();
            }
        });
    }

    private void transition(SimulatedContainer container, TaskState state) {
        simulation.trace().log(() -> nodeId + ": " + container.task.getId() + " is " + Trace.state(state));
        if (container.isAlive() && TaskStates.isTerminal(state)) {
            simulation.moves().ifPresent(moves -> moves.data().onExited(nodeId, container));
        }
        container.state = state;
        if (state == TaskState.TASK_STATE_STARTING) {
            simulation.moves().ifPresent(moves -> moves.data().onStarted(nodeId, container));
            container.started = true;
            simulation.invariants().checkContainers(simulation);
            simulation.removals().check(this);
            simulation.jobRuns().onProcessStarted(container.task);
        }
        containers.values().stream().toList().forEach(this::reconcile);
        scheduleReport();
    }

    // ---- statuses

    /**
     * Schedules a status report. Only one is pending at a time, and it is retried until its statuses are acknowledged.
     */
    private void scheduleReport() {
        if (!reporting && connected) {
            reporting = true;
            simulation.timeline().after(random.nextInt(20), this::report);
        }
    }

    private void report() {
        reporting = false;
        List<Mutation> statuses = unacknowledgedStatuses();
        if (!connected || statuses.isEmpty()) {
            return;
        }
        if (!simulation.faults().losesMessage()) {
            deliver(statuses);
        }
        if (simulation.faults().duplicatesMessage()) {
            deliver(statuses);
        }
        reporting = true;
        simulation.timeline().after(400, this::report);
    }

    private void deliver(List<Mutation> statuses) {
        simulation.timeline()
                .after(simulation.faults().messageDelay(),
                        () -> simulation.withLeader(leader -> leader.decide((state, now) -> statuses)));
    }

    private List<Mutation> unacknowledgedStatuses() {
        List<Mutation> statuses = new ArrayList<>();
        for (SimulatedContainer container : containers.values()) {
            if (container.hasUnacknowledgedStatus()) {
                statuses.add(Mutation.newBuilder()
                        .setObserveTask(ObserveTask.newBuilder()
                                .setTaskId(container.task.getId())
                                .setNodeId(nodeId)
                                .setSessionId(session)
                                .setStatus(TaskStatus.newBuilder()
                                        .setState(container.state)
                                        .setError(switch (container.state) {
                                            case TASK_STATE_FAILED -> "task: non-zero exit (1)";
                                            case TASK_STATE_REJECTED -> "it failed";
                                            default -> "";
                                        })
                                        .setContainer(container.status())
                                        .setFailure(container.failure)
                                        .setRegistryTrouble(container.registryUnavailable)))
                        .build());
            }
        }
        return statuses;
    }
}
