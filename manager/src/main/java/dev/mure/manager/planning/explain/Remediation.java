package dev.mure.manager.planning.explain;

import dev.mure.manager.planning.NodeUnavailability;
import dev.mure.manager.planning.PlacementFailure;
import dev.mure.manager.planning.rollout.Rollback;
import dev.mure.manager.planning.scheduler.ClusterCapacity;
import dev.mure.manager.planning.scheduler.RejectedNode;
import dev.mure.manager.planning.scheduler.ResourceShortage;
import dev.mure.manager.planning.storage.DataLocator;
import dev.mure.manager.state.spec.ExpandedSpec;
import dev.mure.manager.state.spec.NodeReference;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.node.ShellQuoting;
import dev.mure.spec.Constraints;
import dev.mure.spec.GenericResourceKind;
import dev.mure.v1.Action;
import dev.mure.v1.MachineRange;
import dev.mure.v1.Node;
import dev.mure.v1.Revision;
import dev.mure.v1.Service;
import dev.mure.v1.Task;
import dev.mure.v1.TaskSpec;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/** Recommends one action for a problem: the fastest way to restore the desired state without losing anything. */
final class Remediation {

    /**
     * A recommended action.
     *
     * @param command the shell command that performs it; empty if there is none
     * @param action the machine-readable form, if a single request performs it
     */
    record Step(String words, String command, Optional<Action> action) {

        Step(String words, String command) {
            this(words, command, Optional.empty());
        }

        Step by(Action.Kind kind, Service service) {
            return by(kind, service.getId(), service.getName());
        }

        Step by(Action.Kind kind, Node node) {
            return by(kind, node.getId(), node.getName());
        }

        Step by(Action.Kind kind, String target, String name) {
            return new Step(words, command,
                    Optional.of(Action.newBuilder().setKind(kind).setTarget(target).setTargetName(name).build()));
        }
    }

    private static final Step AWAIT_REMOVAL =
            new Step("wait: the old task is killed when its stop grace period is over", "");
    private static final String NODE_LABEL = "node.labels.";
    private static final String ADD_NODE = "mure swarm join-token worker";
    private static final String CPU_LIMIT = "resources.limits.nano_cpus";

    private final ClusterState state;
    private final PortAdvice ports;
    private final FailureAdvice failures;

    Remediation(ClusterState state) {
        this.state = state;
        this.ports = new PortAdvice(state);
        this.failures = new FailureAdvice(state, ports);
    }

    Step of(Cause cause) {
        return switch (cause) {
            case Cause.Leaderless(ProblemKind trouble, String _) -> trouble == ProblemKind.QUORUM_LOST
                    ? new Step("start the missing managers again", "systemctl start mure-manager")
                    : new Step("wait a moment; if none is elected, look at the managers", "mure swarm status");
            case Cause.RootOutOfTime _ ->
                    new Step("replace it when the clocks of the managers are right", "mure swarm ca --rotate");
            case Cause.SilentManager(Node node, var _) ->
                    new Step("on " + node.getName() + ", start it again", "systemctl start mure-manager");
            case Cause.ClosedNode(Node node, NodeUnavailability why) -> repair(node, why);
            case Cause.Draining(Node _, var tasks) -> tasks.stream()
                    .flatMap(task -> task.behind().stream())
                    .findFirst()
                    .map(this::of)
                    .orElseGet(() -> new Step("wait for them", ""));
            case Cause.Detour(Node node, MachineRange way, var _) -> way.getSubnet().endsWith("/0")
                    ? new Step("on " + node.getName() + ", have its exact routes go before that to everywhere",
                            "ip rule add priority 100 lookup main suppress_prefixlength 0")
                    : new Step("on " + node.getName() + ", have " + way.getInterface()
                            + " leave these addresses out, or move the services to a new network",
                            "mure network create NAME");
            case Cause.OutdatedNetwork(Node node, String network, var tasks) -> tasks.isEmpty()
                    ? new Step("on " + node.getName() + ", end them; this lists them",
                            "docker ps --filter network=" + ShellQuoting.quoted(network))
                    : new Step("have its tasks leave " + node.getName() + " for a moment, then make it active again",
                            "mure node update --availability drain " + ShellQuoting.quoted(node.getName()))
                            .by(Action.Kind.DRAIN_NODE, node);
            case Cause.AvoidedNode(Node node, Service service, Task failed) -> failures
                    .ofFailure(FailureClassifier.of(failed), failed, service)
                    .orElseGet(() -> new Step("find out what " + node.getName() + " has not that others have", ""));
            case Cause.Unplaced unplaced -> place(unplaced);
            case Cause.DataAway(Task task, Optional<Node> holder) -> holder
                    .filter(node -> !node.getLeaving() && meetsConstraints(task, node))
                    .flatMap(node -> NodeUnavailability.of(node).map(why -> repair(node, why)))
                    .orElseGet(() -> new Step("if the data there is not needed any more, let it start elsewhere",
                            "mure volume release " + volume(task))
                            .by(Action.Kind.RELEASE_VOLUME, volume(task), volume(task)));
            case Cause.DataInUse _ -> AWAIT_REMOVAL;
            case Cause.NodeAway(Task task) -> state.node(task.getNodeId())
                    .flatMap(node -> NodeUnavailability.of(node).map(why -> repair(node, why)))
                    .orElseGet(() -> new Step("wait", ""));
            case Cause.Failed(ProblemKind trouble, Task task, int _, long _) -> failures.afterFailure(trouble, task);
            case Cause.GivenUp(Task task) -> new Step("when the reason is mended, have it started again",
                    "mure service update --force " + serviceName(task))
                    .by(Action.Kind.RESTART, task.getServiceId(), serviceName(task));
            case Cause.Slow(Task task) ->
                    new Step("wait; the agent's log on " + nodeName(state, task) + " says what it does",
                            "journalctl -u mure-agent");
            case Cause.Stopped stopped -> goOn(stopped);
            case Cause.Deployment deployment -> DeploymentCauses.nextStep(deployment);
            case Cause.ClosedPort(Service service, ClosedPorts.Closed closed) -> ports.forClosed(service, closed);
            case Cause.Nowhere(ProblemKind trouble, Service service, String _) -> switch (trouble) {
                case NO_NODES -> new Step("add a node", ADD_NODE);
                case CONSTRAINT_NOT_MET -> label(service,
                        state.currentRevision(service).map(Revision::getTask).orElseGet(TaskSpec::getDefaultInstance),
                        inUse(ClusterCapacity.candidates(state)));
                case PLATFORM_NOT_MET -> otherPlatform(service);
                default -> takeIntoUse(List.copyOf(state.nodes()));
            };
            case Cause.Remains(Service _, List<Task> tasks) -> tasks.stream()
                    .flatMap(task -> state.node(task.getNodeId()).stream())
                    .filter(node -> NodeUnavailability.of(node).filter(why -> why.kind() == NodeUnavailability.Kind.DOWN).isPresent())
                    .findFirst()
                    .map(node -> new Step("start " + node.getName() + " again, or forget it if it is gone for good",
                            "mure node rm " + ShellQuoting.quoted(NodeReference.of(state, node)))
                            .by(Action.Kind.REMOVE_NODE, node))
                    .orElseGet(() -> new Step("wait; the agent's log on " + nodeName(state, tasks.getFirst())
                            + " says what holds it up", "journalctl -u mure-agent"));
        };
    }

    // ---- nodes

    private Step repair(Node node, NodeUnavailability why) {
        String name = NodeReference.of(state, node);
        return switch (why.kind()) {
            case DRAINED, PAUSED -> new Step("take " + name + " into use again",
                    "mure node update --availability active " + ShellQuoting.quoted(name))
                    .by(Action.Kind.ACTIVATE_NODE, node);
            case ENGINE -> new Step(
                    "on " + name + ", start the container engine; to restart one that hangs ends its containers"
                            + " unless it has live-restore",
                    "systemctl start docker");
            case DOWN -> new Step("on " + name + ", start the agent again; if the machine is gone for good,"
                    + " 'mure node rm " + ShellQuoting.quoted(name) + "'", "systemctl start mure-agent");
        };
    }

    /**
     * Recommends making one of the nodes available. Paused and drained nodes are preferred, because one command
     * reactivates them.
     */
    private Step takeIntoUse(List<Node> nodes) {
        return nodes.stream()
                .flatMap(node -> NodeUnavailability.of(node).map(why -> new Cause.ClosedNode(node, why)).stream())
                .max(Comparator.comparing(closed -> switch (closed.why().kind()) {
                    case PAUSED -> 3;
                    case DRAINED -> 2;
                    case ENGINE -> 1;
                    case DOWN -> 0;
                }))
                .map(closed -> repair(closed.node(), closed.why()))
                .orElseGet(() -> new Step("add a node", ADD_NODE));
    }

    // ---- unschedulable tasks

    private Step place(Cause.Unplaced unplaced) {
        Service service = state.service(unplaced.task().getServiceId()).orElseGet(Service::getDefaultInstance);
        List<RejectedNode> refusing = unplaced.refusing();
        List<RejectedNode> suitable = refusing.stream().filter(node -> node.lasting().isEmpty()).toList();
        return switch (unplaced.trouble()) {
            case NODES_NOT_IN_USE -> takeIntoUse(suitable.stream().map(RejectedNode::node).toList());
            case NO_CPUS -> room(service, suitable, ResourceShortage.Resource.CPUS, "--reserve-cpu");
            case NO_MEMORY -> room(service, suitable, ResourceShortage.Resource.MEMORY, "--reserve-memory");
            case CONSTRAINT_NOT_MET ->
                    label(service, spec(unplaced.task()),
                            inUse(refusing.stream().map(RejectedNode::node).toList()));
            case OLDER_AGENT -> new Step("install this version of Mure on " + nameOf(refusing, PlacementFailure.OLDER_AGENT)
                    + " and restart its agent", "systemctl restart mure-agent");
            case PLATFORM_NOT_MET -> otherPlatform(service);
            case NOT_SUPPORTED -> unsupported(service, refusing);
            case NO_NETWORKS -> networks(refusing);
            case NO_ADDRESS -> new Step("make a larger network and move the service there",
                    "mure network create --subnet RANGE NAME");
            case NO_GENERIC_RESOURCE ->
                    new Step("wait until it is free, declare it on a node that has it, or do without",
                            "mure service update " + spec(unplaced.task()).getResources().getReservations()
                                    .getGenericResourcesList().stream()
                                    .map(resource -> "--generic-resource-rm "
                                            + GenericResourceKind.of(resource) + ' ')
                                    .collect(Collectors.joining()) + service.getName());
            case MAX_REPLICAS_REACHED -> new Step("add a node, or let one have more tasks of the service",
                    "mure service update --replicas-max-per-node "
                            + (spec(unplaced.task()).getPlacement().getMaxReplicas() + 1) + ' ' + service.getName());
            case PORT_TAKEN -> ports.forUnplaced(service, unplaced.task(), suitable);
            case DATA_IN_USE -> AWAIT_REMOVAL;
            case VOLUME_BEING_REMOVED -> new Step("wait until the volume is removed", "mure volume ls");
            default -> new Step("add a node", ADD_NODE);
        };
    }

    private static Step otherPlatform(Service service) {
        return new Step("add a node of that platform, or update to an image that is built for the nodes",
                "mure service update --image IMAGE " + service.getName()).by(Action.Kind.UPDATE_IMAGE, service);
    }

    /** Recommends a smaller reservation only if a node has at least half of the reserved amount free. */
    private static Step room(Service service, List<RejectedNode> suitable, ResourceShortage.Resource resource, String flag) {
        return suitable.stream()
                .flatMap(node -> node.shortages().stream())
                .filter(shortage -> shortage.resource() == resource)
                .max(Comparator.comparingLong(ResourceShortage::left))
                .filter(shortage -> shortage.left() * 2 >= shortage.wanted())
                .map(shortage -> new Step("reserve less, or add a node",
                        "mure service update " + flag + ' ' + shortage.amount(shortage.left()) + ' '
                                + service.getName()))
                .orElseGet(() -> new Step("add a node that is large enough, or reserve less", ADD_NODE));
    }

    /**
     * Recommends a node label that would satisfy the constraints, or else a new node.
     *
     * @param node a node that does not meet the constraints
     */
    private Step label(Service service, TaskSpec spec, Optional<Node> node) {
        String unmet = node.flatMap(one -> Constraints.of(spec.getPlacement()).unmetBy(one)).orElse("");
        int equals = unmet.indexOf("==");
        if (node.isEmpty() || !unmet.startsWith(NODE_LABEL) || equals < 0) {
            return new Step("add a node that meets it, or do without",
                    "mure service update --constraint-rm " + ShellQuoting.quoted(unmet) + ' ' + service.getName());
        }
        String label =
                unmet.substring(NODE_LABEL.length(), equals).strip() + '=' + unmet.substring(equals + 2).strip();
        return new Step("label a node that is to run it",
                "mure node update --label-add " + ShellQuoting.quoted(label) + ' '
                        + ShellQuoting.quoted(NodeReference.of(state, node.get())));
    }

    /** Returns a node that accepts tasks, or else any node. */
    private static Optional<Node> inUse(List<Node> nodes) {
        return nodes.stream().filter(node -> NodeUnavailability.of(node).isEmpty()).findFirst()
                .or(() -> nodes.stream().findFirst());
    }

    private static Step unsupported(Service service, List<RejectedNode> refusing) {
        boolean limit =
                refusing.stream().anyMatch(node -> node.reasons().stream().anyMatch(why -> why.endsWith(CPU_LIMIT)));
        return limit
                ? new Step("do without the limit, or have the machine's kernel offer the cgroup controller 'cpu'",
                        "mure service update --limit-cpu 0 " + service.getName())
                : new Step("do without it, or add a node whose runtime can do it", ADD_NODE);
    }

    private static Step networks(List<RejectedNode> refusing) {
        String node = nameOf(refusing, PlacementFailure.NETWORK);
        return refusing.stream().flatMap(one -> one.reasons().stream()).anyMatch(why -> why.contains(" overlaps "))
                ? new Step("move the service to a network that has no addresses of the machine's own",
                        "mure network create NAME")
                : new Step("on " + node + ", give the agent what it lacks and restart it, or add a node",
                        "systemctl restart mure-agent");
    }

    // ---- updates

    private Step goOn(Cause.Stopped stopped) {
        String name = stopped.service().getName();
        return switch (stopped.trouble()) {
            case UPDATE_FAILED, UPDATE_STUCK -> Rollback.target(state, stopped.service())
                    .map(good -> new Step("go back to revision " + good.getNumber() + ", or update to a mended image",
                            "mure service rollback " + name)
                            .by(Action.Kind.ROLL_BACK, stopped.service()))
                    .orElseGet(() -> new Step("update to a mended image", "mure service update --image IMAGE " + name)
                            .by(Action.Kind.UPDATE_IMAGE, stopped.service()));
            case CANARY_WAITS -> new Step("look whether the new tasks are good, then go on; 'mure rollout abort " + name
                    + "' goes back", "mure rollout promote " + name)
                    .by(Action.Kind.PROMOTE, stopped.service());
            case ROLLED_BACK ->
                    new Step("mend what failed, then update again", "mure service update --image IMAGE " + name)
                            .by(Action.Kind.UPDATE_IMAGE, stopped.service());
            default -> new Step("go on; 'mure rollout abort " + name + "' goes back", "mure rollout resume " + name)
                    .by(Action.Kind.RESUME, stopped.service());
        };
    }

    // ---- helpers

    private TaskSpec spec(Task task) {
        return ExpandedSpec.of(state, task);
    }

    /** Returns the name of a volume that ties the task to a node. */
    private String volume(Task task) {
        return new DataLocator(state).binding(task).keySet().stream().findFirst().orElse("VOLUME");
    }

    private boolean meetsConstraints(Task task, Node node) {
        return Constraints.met(spec(task).getPlacement(), node);
    }

    private String serviceName(Task task) {
        return state.service(task.getServiceId()).map(Service::getName).orElse("SERVICE");
    }

    static String nodeName(ClusterState state, Task task) {
        return state.node(task.getNodeId()).map(Node::getName).orElse("its node");
    }

    private static String nameOf(List<RejectedNode> refusing, PlacementFailure lasting) {
        return refusing.stream()
                .filter(node -> node.lasting().filter(lasting::equals).isPresent())
                .map(node -> node.node().getName())
                .findFirst()
                .orElse("a node");
    }
}
