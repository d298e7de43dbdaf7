package dev.mure.manager.simulator;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.features.NewFields;
import dev.mure.manager.api.dispatcher.SentFiles;
import dev.mure.manager.planning.AgentCompatibility;
import dev.mure.manager.planning.traffic.HeldStops;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.CondemnTask;
import dev.mure.v1.ContainerSpec;
import dev.mure.v1.ContainerStatus;
import dev.mure.v1.DesiredState;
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
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Random;
import java.util.TreeMap;

/**
 * Simulates a node and its agent: runs containers according to their desired states, reports their statuses, and can
 * lose its session, crash and recover.
 */
final class SimulatedAgent {

    /** Spec for a task whose revision no longer exists. */
    private static final TaskSpec UNKNOWN = TaskSpec.newBuilder()
            .setContainer(ContainerSpec.newBuilder().setImage(SimulatedImage.GOOD.tagged(0)))
            .build();

    private final Simulation world;
    private final String nodeId;
    private NodeDescription description;
    private final Random random;
    private final TreeMap<String, SimulatedContainer> containers = new TreeMap<>();
    private final SentFiles files = new SentFiles();
    private boolean machineUp = true;
    private boolean connected;
    private boolean connecting;
    private boolean dead;
    private String session = "";
    private int sessions;
    private long seenIndex;
    private boolean reporting;

    SimulatedAgent(Simulation world, String nodeId) {
        this.world = world;
        this.nodeId = nodeId;
        this.description = world.networks().restarted(world.builds().restarted(world.scarcity().node(nodeId)));
        this.random = world.random();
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

    boolean connected() {
        return connected;
    }

    String session() {
        return session;
    }

    void boot() {
        connect();
    }

    /** Drops the session while the host keeps running, the agent restarts, or the whole host crashes. */
    void haveTrouble() {
        if (dead || !machineUp) {
            return;
        }
        int kind = random.nextInt(3);
        if (kind == 2) {
            crashMachine();
        }
        disconnect();
        startAgain(world.networks().restarted(world.builds().restarted(description)));
        world.timeline().after(random.nextInt(random.nextBoolean() ? 1_000 : 30_000), this::recover);
    }

    void recover() {
        if (dead) {
            return;
        }
        if (!machineUp) {
            machineUp = true;
            containers.values().forEach(this::step);
        }
        connect();
    }

    /** Upgrades the agent to the latest version, if it is older. */
    void upgrade() {
        NodeDescription newest = world.networks().upgraded(SimulatedBuilds.upgraded(description));
        if (!newest.equals(description)) {
            startAgain(newest);
            disconnect();
        }
    }

    /**
     * Restarts the agent if its description changed. The new process knows only the containers that were created, and
     * receives the other tasks again.
     */
    private void startAgain(NodeDescription build) {
        if (!build.equals(description)) {
            description = build;
            containers.values().removeIf(
                    container -> TaskStates.isBefore(container.state, TaskState.TASK_STATE_READY));
        }
    }

    void dieForGood() {
        dead = true;
        crashMachine();
        disconnect();
    }

    boolean dead() {
        return dead;
    }

    private void crashMachine() {
        world.trace().say(() -> nodeId + " crashes");
        machineUp = false;
        for (SimulatedContainer container : containers.values()) {
            container.activity++;
            container.interrupted = true;
            container.stopping = false;
            if (container.alive()) {
                container.state = TaskState.TASK_STATE_FAILED;
                container.failure = FailureKind.FAILURE_KIND_INFRASTRUCTURE;
            }
        }
    }

    // ---- session

    private void disconnect() {
        world.trace().say(() -> nodeId + " loses its session");
        connected = false;
        world.timeline().after(random.nextInt(2_000), this::reportLost);
    }

    /** Reports the session as lost, as its manager would. Retries until a new session is being opened. */
    private void reportLost() {
        if (connected || connecting) {
            return;
        }
        world.withLeader(leader -> leader.decide((state, now) -> state.node(nodeId)
                .map(Node::getSession)
                .filter(held -> !held.getId().isEmpty() && held.getLostClockMillis() == 0)
                .map(held -> Mutation.newBuilder()
                        .setLoseSession(LoseSession.newBuilder().setNodeId(nodeId).setSessionId(held.getId()))
                        .build())
                .stream()
                .toList()));
        world.timeline().after(500, this::reportLost);
    }

    private void connect() {
        if (connected || connecting) {
            return;
        }
        connecting = true;
        openSession(nodeId + "-" + ++sessions);
    }

    private void openSession(String id) {
        if (!machineUp) {
            connecting = false;
            reportLost();
            return;
        }
        Node node = world.log().state().node(nodeId).orElse(Node.getDefaultInstance());
        if (node.getSession().getId().equals(id) && !node.getDescription().equals(description)) {
            openSession(nodeId + "-" + ++sessions); // An agent of another version has replaced the process meanwhile.
            return;
        }
        if (node.getSession().getId().equals(id)) {
            connecting = false;
            connected = true;
            session = id;
            world.traffic().begins(this);
            hello();
            return;
        }
        world.withLeader(leader -> leader.decide((state, now) -> List.of(Mutation.newBuilder()
                .setOpenSession(OpenSession.newBuilder()
                        .setNodeId(nodeId)
                        .setSessionId(id)
                        .setManagerId("manager")
                        .setDescription(description))
                .build())));
        world.timeline().after(100, () -> openSession(id));
    }

    /**
     * Reports the agent's containers, so that unknown ones are condemned. Then resynchronizes all assignments and
     * statuses.
     */
    private void hello() {
        world.trace().say(() -> nodeId + " has session " + session);
        String mine = session;
        boolean stray = containers.values()
                .stream()
                .anyMatch(
                        container -> !container.ended() && world.log().state().task(container.task.getId()).isEmpty());
        boolean heard = world.withLeader(leader -> leader.decide((state, now) -> containers.values()
                .stream()
                .filter(container -> state.task(container.task.getId()).isEmpty())
                .map(container -> Mutation.newBuilder()
                        .setCondemnTask(CondemnTask.newBuilder().setTaskId(container.task.getId()).setNodeId(nodeId))
                        .build())
                .toList()));
        if (!heard || stray) {
            // Retries until the condemnation is known to be committed.
            world.timeline().after(200, () -> {
                if (connected && session.equals(mine)) {
                    hello();
                }
            });
        }
        if (!heard) {
            return;
        }
        seenIndex = 0;
        files.beginSession();
        containers.values().forEach(container -> container.acknowledged = TaskState.TASK_STATE_NEW);
        receive(world.log().state());
        reportSoon();
    }

    // ---- assignments

    /**
     * Handles a commit that affects this node's tasks. The agent receives it after a delay, possibly merged with later
     * commits.
     */
    void applied(ClusterState state) {
        NodeDescription build = description;
        if (connected) {
            world.timeline().after(world.faults().messageDelay(), () -> {
                if (connected && build.equals(description)) {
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
        files.hear(state, tasks);
        tasks.forEach(task -> obey(state, task));
        // A terminated container is removed once its task is deleted; a live one is stopped only by its desired state.
        containers.values().removeIf(container -> container.ended() && state.task(container.task.getId()).isEmpty());
    }

    private void obey(ClusterState state, Task task) {
        SimulatedContainer container = containers.get(task.getId());
        if (container == null) {
            if (TaskStates.isTerminal(task)) {
                return;
            }
            container = new SimulatedContainer(task, specOf(state, task));
            container.desired = HeldStops.effectiveDesiredState(state, task);
            containers.put(task.getId(), container);
        }
        container.acknowledged = task.getStatus().getState();
        DesiredState order = HeldStops.effectiveDesiredState(state, task);
        if (order.getVersion() >= container.desired.getVersion()) {
            container.desired = order;
        }
        step(container);
        if (container.acknowledged != container.state) {
            reportSoon();
        }
    }

    private static TaskSpec specOf(ClusterState state, Task task) {
        return state.revision(task.getServiceId(), task.getRevision()).map(Revision::getTask).orElse(UNKNOWN);
    }

    /** Performs the next action that moves the container from its current state towards its desired state. */
    private void step(SimulatedContainer container) {
        if (!machineUp || container.ended()) {
            return;
        }
        if (container.toldToEnd()) {
            stop(container);
        } else if (container.state == TaskState.TASK_STATE_ACCEPTED) {
            become(container, TaskState.TASK_STATE_PREPARING);
            prepare(container);
        } else if (container.state == TaskState.TASK_STATE_READY && container.wantedRunning()
                && predecessorEnded(container)) {
            become(container, TaskState.TASK_STATE_STARTING);
            start(container);
        } else if (container.state == TaskState.TASK_STATE_PREPARING && container.interrupted) {
            prepare(container);
        }
    }

    private boolean predecessorEnded(SimulatedContainer container) {
        SimulatedContainer predecessor = containers.get(container.desired.getStartAfterStopOf());
        return predecessor == null || predecessor.ended();
    }

    private void prepare(SimulatedContainer container) {
        assertThat(NewFields.of(container.spec).level()).as("what %s asks of %s", container.task.getId(), nodeId)
                .isLessThanOrEqualTo(description.getFeatureLevel());
        container.interrupted = false;
        later(container, world.faults().prepareTime(), () -> {
            if (container.image == SimulatedImage.MISSING) {
                fail(container, TaskState.TASK_STATE_REJECTED, FailureKind.FAILURE_KIND_IMAGE);
            } else if (!SimulatedImage.fits(container.reference(), nodeId) || world.faults().engineFails()) {
                container.registryTrouble = random.nextBoolean();
                fail(container, TaskState.TASK_STATE_REJECTED, FailureKind.FAILURE_KIND_INFRASTRUCTURE);
            } else {
                become(container, TaskState.TASK_STATE_READY);
            }
        });
    }

    private void start(SimulatedContainer container) {
        if (!world.files().start(world.log().state(), container, files)) {
            later(container, 0,
                    () -> fail(container, TaskState.TASK_STATE_FAILED, FailureKind.FAILURE_KIND_APPLICATION));
            return;
        }
        long time =
                world.faults().startTime() + (container.image == SimulatedImage.SLOW ? world.faults().slowStart() : 0);
        boolean crashesNow = container.image == SimulatedImage.CRASHES
                || (container.image == SimulatedImage.FLAPS && random.nextInt(3) == 0);
        boolean crashesLater = container.image == SimulatedImage.CRASHES_LATER
                || (container.image == SimulatedImage.FLAPS && random.nextBoolean())
                || (container.image.stays() && world.faults().goodTaskCrashes());
        if (container.image == SimulatedImage.NEVER_HEALTHY) {
            return;
        }
        later(container, time, () -> {
            if (crashesNow) {
                fail(container, TaskState.TASK_STATE_FAILED, FailureKind.FAILURE_KIND_APPLICATION);
                return;
            }
            become(container, TaskState.TASK_STATE_RUNNING);
            if (crashesLater) {
                later(container, world.faults().lifeTime(),
                        () -> fail(container, TaskState.TASK_STATE_FAILED, FailureKind.FAILURE_KIND_APPLICATION));
            } else if (container.image == SimulatedImage.COMPLETES) {
                later(container, world.faults().lifeTime(), () -> become(container, TaskState.TASK_STATE_COMPLETE));
            }
        });
    }

    private void fail(SimulatedContainer container, TaskState state, FailureKind kind) {
        container.failure = kind;
        become(container, state);
    }

    private void stop(SimulatedContainer container) {
        if (!container.stopping) {
            container.stopping = true;
            world.traffic().checkStop(container.task.getId());
            long time = container.alive() ? world.faults().stopTime() : random.nextInt(20);
            later(container, time, () -> become(container, TaskState.TASK_STATE_SHUTDOWN));
        }
    }

    private void later(SimulatedContainer container, long delay, Runnable action) {
        long activity = ++container.activity;
        world.timeline().after(delay, () -> {
            if (container.activity == activity && machineUp && containers.containsValue(container)) {
                action.run();
            }
        });
    }

    private void become(SimulatedContainer container, TaskState state) {
        world.trace().say(() -> nodeId + ": " + container.task.getId() + " is " + TraceText.state(state));
        container.state = state;
        if (state == TaskState.TASK_STATE_STARTING) {
            container.started = true;
            world.invariants().checkContainers(world);
            world.removals().check(this);
            world.jobRuns().starts(container.task);
        }
        containers.values().stream().toList().forEach(this::step);
        reportSoon();
    }

    // ---- statuses

    /**
     * Schedules a status report. Only one is pending at a time, and it is retried until its statuses are acknowledged.
     */
    private void reportSoon() {
        if (!reporting && connected) {
            reporting = true;
            world.timeline().after(random.nextInt(20), this::report);
        }
    }

    private void report() {
        reporting = false;
        List<Mutation> news = news();
        if (!connected || news.isEmpty()) {
            return;
        }
        if (!world.faults().losesMessage()) {
            deliver(news);
        }
        if (world.faults().repeatsMessage()) {
            deliver(news);
        }
        reporting = true;
        world.timeline().after(400, this::report);
    }

    private void deliver(List<Mutation> news) {
        world.timeline()
                .after(world.faults().messageDelay(),
                        () -> world.withLeader(leader -> leader.decide((state, now) -> news)));
    }

    private List<Mutation> news() {
        List<Mutation> news = new ArrayList<>();
        for (SimulatedContainer container : containers.values()) {
            if (container.acknowledged != container.state) {
                news.add(Mutation.newBuilder()
                        .setObserveTask(ObserveTask.newBuilder()
                                .setTaskId(container.task.getId())
                                .setNodeId(nodeId)
                                .setSessionId(session)
                                .setStatus(TaskStatus.newBuilder()
                                        .setState(container.state)
                                        .setError(switch (container.state) {
                                            case TASK_STATE_FAILED, TASK_STATE_REJECTED -> "it failed";
                                            default -> "";
                                        })
                                        .setContainer(ContainerStatus.newBuilder().setStarted(container.started))
                                        .setFailure(container.failure).setRegistryTrouble(container.registryTrouble)))
                        .build());
            }
        }
        return news;
    }
}
