package dev.mure.manager.planning.scheduler;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.util.Timestamps;
import dev.mure.features.FeatureLevel;
import dev.mure.manager.planning.Changes;
import dev.mure.manager.planning.Plan;
import dev.mure.manager.planning.PlanningRound;
import dev.mure.manager.planning.start.NewTask;
import dev.mure.manager.planning.start.SampleTasks;
import dev.mure.manager.planning.task.SlotId;
import dev.mure.manager.state.store.Applier;
import dev.mure.manager.state.store.ApplyResult;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.FailureKind;
import dev.mure.v1.Label;
import dev.mure.v1.LoseSession;
import dev.mure.v1.Mount;
import dev.mure.v1.Mutation;
import dev.mure.v1.NamedObject;
import dev.mure.v1.Node;
import dev.mure.v1.NodeDescription;
import dev.mure.v1.NodeState;
import dev.mure.v1.ObserveTask;
import dev.mure.v1.OpenSession;
import dev.mure.v1.PortConfig;
import dev.mure.v1.PutNode;
import dev.mure.v1.ReplicatedMode;
import dev.mure.v1.Resources;
import dev.mure.v1.Revision;
import dev.mure.v1.Rollout;
import dev.mure.v1.Service;
import dev.mure.v1.SetDesiredState;
import dev.mure.v1.SetNodeState;
import dev.mure.v1.SlotKey;
import dev.mure.v1.SlotProgress;
import dev.mure.v1.Task;
import dev.mure.v1.TaskSpec;
import dev.mure.v1.TaskState;
import dev.mure.v1.TaskStatus;
import dev.mure.v1.Transaction;
import dev.mure.v1.UpdateConfig.Order;
import dev.mure.v1.VolumeData;
import dev.mure.v1.VolumeHolder;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Fluent fixture for nodes and tasks that runs only the scheduler. Nodes have 4 CPUs and 8 GiB. The first task of slot
 * 1 of service web is {@code web.1}, the next one {@code web.1.2}, and so on.
 */
final class PlacementScenario {

    static final long CPU = 1_000_000_000;
    static final long GIB = 1L << 30;

    private final PlanningRound round = new PlanningRound(List.of(new Scheduler(Integer.MAX_VALUE)));
    private ClusterState state = ClusterState.empty();
    private int mutationCount;

    static PlacementScenario nodes(String... ids) {
        PlacementScenario scenario = new PlacementScenario();
        for (String id : ids) {
            scenario.node(id, description -> description);
        }
        return scenario;
    }

    // ---- spec options

    static UnaryOperator<TaskSpec.Builder> cpus(double cpus) {
        return spec -> spec.setResources(withReservations(spec, (long) (cpus * CPU),
                spec.getResources().getReservations().getMemoryBytes()));
    }

    static UnaryOperator<TaskSpec.Builder> memory(double gibibytes) {
        return spec -> spec.setResources(withReservations(spec, spec.getResources().getReservations().getNanoCpus(),
                (long) (gibibytes * GIB)));
    }

    private static Resources.Builder withReservations(TaskSpec.Builder spec, long nanoCpus, long memoryBytes) {
        Resources.Builder resources = spec.getResources().toBuilder();
        resources.getReservationsBuilder().setNanoCpus(nanoCpus).setMemoryBytes(memoryBytes);
        return resources;
    }

    static UnaryOperator<TaskSpec.Builder> port(int published) {
        return port(published, PortConfig.Protocol.TCP);
    }

    static UnaryOperator<TaskSpec.Builder> port(int published, PortConfig.Protocol protocol) {
        return spec -> spec.addPorts(PortConfig.newBuilder()
                .setProtocol(protocol)
                .setTargetPort(80)
                .setPublishedPort(published)
                .setMode(PortConfig.PublishMode.HOST));
    }

    static UnaryOperator<TaskSpec.Builder> constraint(String constraint) {
        return spec -> {
            spec.getPlacementBuilder().addConstraints(constraint);
            return spec;
        };
    }

    static UnaryOperator<TaskSpec.Builder> volume(String name) {
        return spec -> {
            spec.getContainerBuilder()
                    .addMounts(Mount.newBuilder().setType(Mount.Type.VOLUME).setSource(name).setTarget("/" + name));
            return spec;
        };
    }

    // ---- volumes

    /**
     * Records which slots used the volume on which nodes, for example {@code n1:web.1,web.2 n2:}. A leading minus marks
     * a node that is deleting the volume.
     */
    PlacementScenario volumeHolders(String volume, String holders) {
        VolumeData.Builder data = VolumeData.newBuilder();
        for (String holder : holders.split(" ")) {
            VolumeHolder.Builder node = data.addHoldersBuilder()
                    .setNodeId(holder.substring(0, holder.indexOf(':')).replace("-", ""))
                    .setDeleting(holder.startsWith("-"));
            Stream.of(holder.substring(holder.indexOf(':') + 1).split(","))
                    .filter(slot -> !slot.isEmpty())
                    .forEach(slot -> node.addSlots(SlotKey.newBuilder()
                            .setServiceId(slot.substring(0, slot.indexOf('.')))
                            .setSlot(Integer.parseInt(slot.substring(slot.indexOf('.') + 1)))));
        }
        return commit(Mutation.newBuilder()
                .setPutObject(NamedObject.newBuilder().setId("volume/" + volume).setName(volume).setVolume(data)));
    }

    PlacementScenario nodeDown(String node) {
        return commit(
                Mutation.newBuilder().setLoseSession(LoseSession.newBuilder().setNodeId(node).setSessionId("session")),
                Mutation.newBuilder()
                        .setSetNodeState(
                                SetNodeState.newBuilder()
                                        .setNodeId(node)
                                        .setState(NodeState.NODE_STATE_DOWN)
                                        .setDownSince(Timestamps.EPOCH)));
    }

    // ---- nodes

    PlacementScenario node(String id, UnaryOperator<NodeDescription.Builder> description) {
        return availability(id, Node.Availability.ACTIVE).describe(id, description);
    }

    PlacementScenario describe(String id, UnaryOperator<NodeDescription.Builder> description) {
        return commit(Mutation.newBuilder()
                .setOpenSession(OpenSession.newBuilder()
                        .setNodeId(id)
                        .setSessionId("session")
                        .setDescription(description.apply(NodeDescription.newBuilder()
                                .setHostname(id)
                                .setOs("linux")
                                .setArchitecture("x86_64")
                                .setFeatureLevel(FeatureLevel.CURRENT)
                                .setNanoCpus(4 * CPU)
                                .setMemoryBytes(8 * GIB)))));
    }

    PlacementScenario availability(String id, Node.Availability availability) {
        return commit(Mutation.newBuilder()
                .setPutNode(PutNode.newBuilder().setId(id).setName(id).setAvailability(availability)));
    }

    PlacementScenario label(String id, String key, String value) {
        return commit(Mutation.newBuilder()
                .setPutNode(PutNode.newBuilder()
                        .setId(id)
                        .setName(id)
                        .setAvailability(Node.Availability.ACTIVE)
                        .addLabels(Label.newBuilder().setKey(key).setValue(value))));
    }

    // ---- services and tasks

    /** Creates a service with the given spec options, or adds a revision if the service exists. */
    @SafeVarargs
    final PlacementScenario service(String id, UnaryOperator<TaskSpec.Builder>... options) {
        TaskSpec.Builder spec = TaskSpec.newBuilder();
        for (UnaryOperator<TaskSpec.Builder> option : options) {
            spec = option.apply(spec);
        }
        long revision = state.service(id).map(Service::getRevision).orElse(0L) + 1;
        return commit(
                Mutation.newBuilder()
                        .setPutRevision(Revision.newBuilder().setServiceId(id).setNumber(revision).setTask(spec)),
                Mutation.newBuilder()
                        .setPutService(Service.newBuilder()
                                .setId(id)
                                .setName(id)
                                .setReplicated(ReplicatedMode.newBuilder().setReplicas(1))
                                .setRevision(revision)));
    }

    PlacementScenario tasks(String service, int count) {
        return commit(Stream.iterate(1, slot -> slot + 1)
                .limit(count)
                .map(slot -> Mutation.newBuilder().setCreateTask(runningTask(service, slot)))
                .toArray(Mutation.Builder[]::new));
    }

    PlacementScenario task(String service, int slot) {
        return commit(Mutation.newBuilder().setCreateTask(runningTask(service, slot)));
    }

    PlacementScenario taskOn(String service, int slot, String onlyNode) {
        return commit(Mutation.newBuilder().setCreateTask(runningTask(service, slot).setOnlyNodeId(onlyNode)));
    }

    /** Creates a gated task of the current revision as the successor of the slot's newest task. */
    PlacementScenario successor(String service, int slot) {
        return successors(service, slot);
    }

    PlacementScenario successors(String service, int... slots) {
        return commit(Arrays.stream(slots).mapToObj(slot -> {
            Task predecessor = state.tasksOfSlot(service, slot).getLast();
            return Mutation.newBuilder()
                    .setCreateTask(NewTask.gated(() -> nextId(service, slot), new SlotId(service, slot),
                            revision(service), Optional.of(predecessor)));
        }).toArray(Mutation.Builder[]::new));
    }

    private Task.Builder runningTask(String service, int slot) {
        return SampleTasks.running(() -> nextId(service, slot), new SlotId(service, slot), revision(service));
    }

    private String nextId(String service, int slot) {
        int existing = state.tasksOfSlot(service, slot).size();
        return service + "." + slot + (existing == 0 ? "" : "." + (existing + 1));
    }

    private long revision(String service) {
        return state.service(service).orElseThrow().getRevision();
    }

    /** Sets the service's rollout: the order in its policy, and the order chosen for slot 1. */
    PlacementScenario rollout(String service, Order policyOrder, Order slotOrder) {
        Rollout.Builder rollout = Rollout.newBuilder().setServiceId(service);
        rollout.getPolicyBuilder().setOrder(policyOrder);
        if (slotOrder != Order.ORDER_UNSPECIFIED) {
            rollout.addSlots(SlotProgress.newBuilder().setSlot(1).setOrder(slotOrder));
        }
        return commit(Mutation.newBuilder().setPutRollout(rollout));
    }

    PlacementScenario stop(String task) {
        return desire(task, TaskState.TASK_STATE_SHUTDOWN);
    }

    PlacementScenario desire(String task, TaskState desired) {
        return commit(Mutation.newBuilder()
                .setSetDesiredState(SetDesiredState.newBuilder().setTaskId(task).setState(desired)));
    }

    PlacementScenario startAfter(String task, String other) {
        return commit(Mutation.newBuilder()
                .setSetDesiredState(SetDesiredState.newBuilder()
                        .setTaskId(task)
                        .setState(TaskState.TASK_STATE_RUNNING)
                        .setStartAfterStopOf(other)));
    }

    PlacementScenario observe(String task, TaskState observed) {
        return observe(task, observed, FailureKind.FAILURE_KIND_NONE);
    }

    PlacementScenario observe(String task, TaskState observed, FailureKind failure) {
        return commit(Mutation.newBuilder()
                .setObserveTask(ObserveTask.newBuilder()
                        .setTaskId(task)
                        .setNodeId(state.task(task).orElseThrow().getNodeId())
                        .setSessionId("session")
                        .setStatus(TaskStatus.newBuilder().setState(observed).setFailure(failure))));
    }

    PlacementScenario removeTask(String task) {
        return commit(Mutation.newBuilder().setRemoveTask(task));
    }

    PlacementScenario commit(Mutation.Builder... mutations) {
        Changes changes = apply(List.of(mutations).stream().map(Mutation.Builder::build).toList());
        Plan plan = round.run(state, changes, 0);
        mutationCount += plan.mutations().size();
        apply(plan.mutations());
        assertThat(round.run(state, Changes.everything(state), 0).mutations()).as("planning again").isEmpty();
        return this;
    }

    private Changes apply(List<Mutation> mutations) {
        ApplyResult applied =
                Applier.applyAhead(state, Transaction.newBuilder().addAllMutations(mutations).build());
        Changes changes = Changes.between(state, applied.delta(), applied.state());
        state = applied.state();
        return changes;
    }

    // ---- queries

    ClusterState state() {
        return state;
    }

    /** Returns the task's node, or "-" if the task is unassigned. */
    String nodeOf(String task) {
        String node = state.task(task).orElseThrow().getNodeId();
        return node.isEmpty() ? "-" : node;
    }

    /** Returns the nodes of the service's tasks, in slot order. */
    String placement(String service) {
        return state.tasksOfService(service).stream().map(task -> nodeOf(task.getId()))
                .collect(Collectors.joining(" "));
    }

    String pendingReason(String task) {
        return state.task(task).orElseThrow().getStatus().getError();
    }

    /** Returns the number of mutations that the scheduler has produced. */
    int mutationCount() {
        return mutationCount;
    }

    Optional<String> startFirstBlocker(String task) {
        Task old = state.task(task).orElseThrow();
        Service service = state.service(old.getServiceId()).orElseThrow();
        return ClusterCapacity.startFirstBlocker(state, service, state.currentRevision(service).orElseThrow(), old);
    }
}
