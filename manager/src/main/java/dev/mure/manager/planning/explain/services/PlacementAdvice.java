package dev.mure.manager.planning.explain.services;

import dev.mure.manager.planning.explain.cluster.UnavailableNodes;
import dev.mure.manager.planning.explain.data.DataCauses;
import dev.mure.manager.planning.explain.data.MoveCauses;
import dev.mure.manager.planning.explain.model.Advice;
import dev.mure.manager.planning.explain.model.ProblemKind;
import dev.mure.manager.planning.explain.network.PortAdvice;
import dev.mure.manager.planning.explain.network.SmallNetworks;
import dev.mure.manager.planning.node.AgentCompatibility;
import dev.mure.manager.planning.node.NodeUnavailability;
import dev.mure.manager.planning.node.PlacementFailure;
import dev.mure.manager.planning.scheduler.CapacityHolds;
import dev.mure.manager.planning.scheduler.ClusterCapacity;
import dev.mure.manager.planning.scheduler.RejectedNode;
import dev.mure.manager.planning.scheduler.RequiredNetwork;
import dev.mure.manager.planning.scheduler.ResourceShortage;
import dev.mure.manager.planning.service.RolloutStates;
import dev.mure.manager.planning.storage.location.DataLocator;
import dev.mure.manager.planning.storage.location.ExclusiveReplicas;
import dev.mure.manager.planning.task.EffectiveTaskState;
import dev.mure.manager.planning.task.Eviction;
import dev.mure.manager.planning.task.Slot;
import dev.mure.manager.planning.task.SlotId;
import dev.mure.manager.state.spec.ExpandedSpec;
import dev.mure.manager.state.spec.NodeReference;
import dev.mure.manager.state.spec.TaskNetworks;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.node.ShellQuoting;
import dev.mure.spec.placement.Constraints;
import dev.mure.spec.placement.GenericResourceKind;
import dev.mure.v1.Action;
import dev.mure.v1.Node;
import dev.mure.v1.Revision;
import dev.mure.v1.Service;
import dev.mure.v1.Task;
import dev.mure.v1.TaskSpec;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/** Builds advice for tasks and global services that get no node. */
record PlacementAdvice(ClusterState state, UnavailableNodes unavailableNodes) {

    static final Advice AWAIT_REMOVAL =
            new Advice("wait: the old task is killed when its stop grace period has ended", "");
    private static final String NODE_LABEL_PREFIX = "node.labels.";
    static final String ADD_NODE_COMMAND = "mure swarm join-token worker";
    private static final Advice ADD_NODE = new Advice("add a node", ADD_NODE_COMMAND);
    private static final Advice PROVIDE_DEVICE = new Advice(
            "attach the device or install its driver or runtime on a node, or add a node that has it",
            ADD_NODE_COMMAND);

    Advice adviseOnTask(ProblemKind problem, Task task, List<RejectedNode> rejectedNodes, CapacityHolds holds,
            DataCauses data) {
        Service service = state.service(task.getServiceId()).orElseGet(Service::getDefaultInstance);
        List<RejectedNode> suitable = rejectedNodes.stream().filter(node -> node.permanentFailure().isEmpty()).toList();
        CapacityAdvice capacity = new CapacityAdvice(state, service, task, suitable);
        return switch (problem) {
            case NODES_NOT_IN_USE ->
                    unavailableNodes.makeAvailable(suitable.stream().map(RejectedNode::node).toList()).orElse(ADD_NODE);
            case NO_CPUS -> capacity.keepReservations(holds, data)
                    .orElseGet(() -> capacity.reserveLess(ResourceShortage.Resource.CPUS, "--reserve-cpu"));
            case NO_MEMORY -> capacity.keepReservations(holds, data)
                    .orElseGet(() -> capacity.reserveLess(ResourceShortage.Resource.MEMORY, "--reserve-memory"));
            case CONSTRAINT_NOT_MET ->
                    adviseOnConstraint(service, spec(task),
                            preferAvailable(rejectedNodes.stream().map(RejectedNode::node).toList()));
            case OLDER_AGENT -> Advice.upgradeAgent(nameOf(rejectedNodes, PlacementFailure.OLDER_AGENT));
            case NO_NODE_ADDRESS -> new Advice("on " + nameOf(rejectedNodes, PlacementFailure.NODE_ADDRESS)
                    + ", free the port on which the agent cannot listen, or correct its --advertise",
                    "journalctl -u mure-agent");
            case PLATFORM_NOT_MET -> adviseOnPlatform(service);
            case DEVICE_MISSING -> PROVIDE_DEVICE;
            case NOT_SUPPORTED -> adviseOnUnsupported(service, spec(task), rejectedNodes);
            case NO_NETWORKS -> adviseOnNetworks(spec(task), rejectedNodes);
            case NO_ADDRESS -> rejectedNodes.stream().filter(RejectedNode::isShutOut).findFirst()
                    .map(shutOut -> new SmallNetworks(state).advise(shutOut.node(), TaskNetworks.of(spec(task))))
                    .orElse(SmallNetworks.ENLARGE);
            case NO_GENERIC_RESOURCE ->
                    capacity.keepReservations(holds, data).orElseGet(() -> adviseOnGenericResource(service, task));
            case MAX_REPLICAS_REACHED -> adviseOnLimitPerNode(service, task);
            case PORT_TAKEN -> new PortAdvice(state).forUnschedulable(service, task, suitable);
            case DATA_IN_USE -> AWAIT_REMOVAL;
            case SECOND_WRITER -> new Advice("add a node, or run fewer replicas", ADD_NODE_COMMAND);
            case VOLUME_OUTDATED -> new MoveCauses(state).adviseOnOutdated(task);
            case VOLUME_BEING_REMOVED -> new Advice("wait until the volume is removed", "mure volume ls");
            default -> ADD_NODE;
        };
    }

    private Advice adviseOnLimitPerNode(Service service, Task task) {
        if (!ExclusiveReplicas
                .commonMounts(state, service, state.currentRevision(service).orElseGet(Revision::getDefaultInstance))
                .isEmpty()) {
            return ADD_NODE;
        }
        // With stop-first, the task would take the place of its slot's old task.
        if (Slot.of(state, new SlotId(task.getServiceId(), task.getSlot())).tasks().stream()
                .anyMatch(old -> EffectiveTaskState.mayBeRunning(state, old)
                        && !Eviction.mustLeaveNode(state, old))
                && RolloutStates.startsFirst(state, task)) {
            return Advice.useAutoOrder(state, service, "its node's place");
        }
        return new Advice("add a node, or allow more replicas per node", "mure service update --replicas-max-per-node "
                + (spec(task).getPlacement().getMaxReplicas() + 1) + ' ' + service.getName());
    }

    Advice adviseOnGlobalService(ProblemKind problem, Service service) {
        return switch (problem) {
            case NO_NODES -> ADD_NODE;
            case CONSTRAINT_NOT_MET -> adviseOnConstraint(service,
                    state.currentRevision(service).map(Revision::getTask).orElseGet(TaskSpec::getDefaultInstance),
                    preferAvailable(ClusterCapacity.candidates(state)));
            case PLATFORM_NOT_MET -> adviseOnPlatform(service);
            case DEVICE_MISSING -> PROVIDE_DEVICE;
            default -> unavailableNodes.makeAvailable(List.copyOf(state.nodes())).orElse(ADD_NODE);
        };
    }

    Advice adviseOnData(Task task, Optional<Node> holder, DataCauses data) {
        Optional<Advice> move = data.adviseOnData(task, holder);
        Optional<Node> remaining = holder.filter(node -> !node.getLeaving());
        Optional<String> unmet = remaining.flatMap(Constraints.of(spec(task).getPlacement())::firstUnmetBy);
        if (unmet.isPresent()) {
            String service = state.service(task.getServiceId()).map(Service::getName).orElse("SERVICE");
            return move.orElseGet(() -> new Advice("remove the constraint, so that it runs where its data is",
                    "mure service update --constraint-rm " + ShellQuoting.quote(unmet.get()) + ' ' + service));
        }
        Optional<Advice> repair = remaining.flatMap(unavailableNodes::advice);
        if (repair.isPresent()) {
            // The service is down while a move copies its data, and the move may be refused.
            return new Advice(
                    repair.get().text() + move.filter(other -> other.choices().isEmpty())
                            .map(other -> ", or " + other.text() + " with '" + other.command() + "'")
                            .orElse(""),
                    repair.get().command(), repair.get().action());
        }
        String volume = new DataLocator(state).bindingVolumes(task).keySet().stream().findFirst().orElse("VOLUME");
        return move.orElseGet(() -> new Advice("if the data there is not needed any more, let it start elsewhere",
                "mure volume release " + volume).withAction(Action.Kind.RELEASE_VOLUME, volume, volume));
    }

    private Advice adviseOnPlatform(Service service) {
        if (state.currentRevision(service)
                .filter(revision -> !revision.getTask().getContainer().getPlatform().isEmpty()).isPresent()) {
            return new Advice("add a node of that platform, or let each node run its own",
                    "mure service update --platform '' " + service.getName());
        }
        return Advice.updateImage("add a node of that platform, or update to an image that is built for the nodes",
                service);
    }

    private Advice adviseOnGenericResource(Service service, Task task) {
        return new Advice("wait until it is free, declare it on a node that has it, or remove the reservation",
                "mure service update " + spec(task).getResources().getReservations()
                        .getGenericResourcesList().stream()
                        .map(resource -> "--generic-resource-rm "
                                + GenericResourceKind.of(resource) + ' ')
                        .collect(Collectors.joining()) + service.getName());
    }

    /**
     * Recommends a node label that would satisfy the constraints, or else a new node.
     *
     * @param node a node that does not meet the constraints
     */
    private Advice adviseOnConstraint(Service service, TaskSpec spec, Optional<Node> node) {
        String unmet =
                node.flatMap(candidate -> Constraints.of(spec.getPlacement()).firstUnmetBy(candidate)).orElse("");
        int equals = unmet.indexOf("==");
        if (node.isEmpty() || !unmet.startsWith(NODE_LABEL_PREFIX) || equals < 0) {
            return new Advice("add a node that meets it, or remove the constraint",
                    "mure service update --constraint-rm " + ShellQuoting.quote(unmet) + ' ' + service.getName());
        }
        String label =
                unmet.substring(NODE_LABEL_PREFIX.length(), equals).strip() + '=' + unmet.substring(equals + 2).strip();
        return new Advice("label a node that should run it",
                "mure node update --label-add " + ShellQuoting.quote(label) + ' '
                        + ShellQuoting.quote(NodeReference.of(state, node.get())));
    }

    /** Returns a node that accepts tasks, or else any node. */
    private static Optional<Node> preferAvailable(List<Node> nodes) {
        return nodes.stream().filter(node -> NodeUnavailability.of(node).isEmpty()).findFirst()
                .or(() -> nodes.stream().findFirst());
    }

    private static Advice adviseOnUnsupported(Service service, TaskSpec spec, List<RejectedNode> rejectedNodes) {
        boolean isCpuLimit = spec.getResources().getLimits().getNanoCpus() > 0 && rejectedNodes.stream()
                .filter(rejected -> rejected.failure() == PlacementFailure.UNSUPPORTED)
                .map(rejected -> rejected.node().getDescription().getUnsupportedList())
                .anyMatch(unsupported -> unsupported.contains(AgentCompatibility.CPU_LIMIT));
        return isCpuLimit
                ? new Advice("remove the limit, or enable the cgroup controller 'cpu' in the machine's kernel",
                        "mure service update --limit-cpu 0 " + service.getName())
                : new Advice("remove the setting, or add a node whose runtime supports it", ADD_NODE_COMMAND);
    }

    private Advice adviseOnNetworks(TaskSpec spec, List<RejectedNode> rejectedNodes) {
        String node = nameOf(rejectedNodes, PlacementFailure.NETWORK);
        List<RequiredNetwork> networks = RequiredNetwork.of(state, spec);
        boolean overlaps = rejectedNodes.stream().filter(rejected -> rejected.failure() == PlacementFailure.NETWORK)
                .flatMap(rejected -> networks.stream().flatMap(network -> network.check(rejected.node()).stream()))
                .anyMatch(RequiredNetwork.Problem::isOverlap);
        return overlaps
                ? new Advice("move the service to a network that does not overlap the machine's addresses",
                        "mure network create NAME")
                : new Advice("on " + node + ", give the agent what it lacks and restart it, or add a node",
                        "systemctl restart mure-agent");
    }

    private TaskSpec spec(Task task) {
        return ExpandedSpec.of(state, task);
    }

    private static String nameOf(List<RejectedNode> rejectedNodes, PlacementFailure permanentFailure) {
        return rejectedNodes.stream()
                .filter(node -> node.permanentFailure().filter(permanentFailure::equals).isPresent())
                .map(node -> node.node().getName())
                .findFirst()
                .orElse("a node");
    }
}
