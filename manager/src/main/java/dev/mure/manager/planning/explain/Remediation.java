package dev.mure.manager.planning.explain;

import dev.mure.docker.StackLabel;
import dev.mure.manager.planning.NodeUnavailability;
import dev.mure.manager.planning.PlacementFailure;
import dev.mure.manager.planning.RefusedAgents;
import dev.mure.manager.planning.judging.Deployments;
import dev.mure.manager.planning.rollout.Rollback;
import dev.mure.manager.planning.scheduler.ClusterCapacity;
import dev.mure.manager.planning.scheduler.RejectedNode;
import dev.mure.manager.planning.scheduler.ResourceShortage;
import dev.mure.manager.planning.storage.DataLocator;
import dev.mure.manager.state.history.LostHistory;
import dev.mure.manager.state.spec.ExpandedSpec;
import dev.mure.manager.state.spec.NodeReference;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.node.ShellQuoting;
import dev.mure.spec.placement.Constraints;
import dev.mure.spec.placement.GenericResourceKind;
import dev.mure.v1.Action;
import dev.mure.v1.MachineRange;
import dev.mure.v1.NamedObject;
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
    record Advice(String text, String command, Optional<Action> action) {

        Advice(String text, String command) {
            this(text, command, Optional.empty());
        }

        Advice withAction(Action.Kind kind, Service service) {
            return withAction(kind, service.getId(), service.getName());
        }

        Advice withAction(Action.Kind kind, Node node) {
            return withAction(kind, node.getId(), node.getName());
        }

        Advice withAction(Action.Kind kind, String target, String name) {
            return new Advice(text, command,
                    Optional.of(Action.newBuilder().setKind(kind).setTarget(target).setTargetName(name).build()));
        }
    }

    private static final Advice AWAIT_REMOVAL =
            new Advice("wait: the old task is killed when its stop grace period has ended", "");
    private static final String NODE_LABEL_PREFIX = "node.labels.";
    private static final String ADD_NODE_COMMAND = "mure swarm join-token worker";
    private static final Advice PROVIDE_DEVICE = new Advice(
            "attach the device or install its driver or runtime on a node, or add a node that has it",
            ADD_NODE_COMMAND);
    private static final String CPU_LIMIT = "resources.limits.nano_cpus";

    private final ClusterState state;
    private final PortAdvice portAdvice;
    private final FailureAdvice failureAdvice;

    Remediation(ClusterState state) {
        this.state = state;
        this.portAdvice = new PortAdvice(state);
        this.failureAdvice = new FailureAdvice(state, portAdvice);
    }

    Advice advise(Cause cause) {
        return switch (cause) {
            case Cause.Leaderless(ProblemKind problem, String _) -> problem == ProblemKind.QUORUM_LOST
                    ? new Advice("start the missing managers again", "systemctl start mure-manager")
                    : new Advice("wait a moment; if no leader is elected, check the managers", "mure swarm status");
            case Cause.HistoryLost(LostHistory lost) -> LostHistoryText.advice(lost);
            case Cause.DeployCertificatesExpiring expiring -> DeployCertificateCauses.advice(expiring);
            case Cause.RootNotValid _ ->
                    new Advice("rotate it once the managers' clocks are correct", "mure swarm ca --rotate");
            case Cause.UnreachableManager(Node node, var _) ->
                    new Advice("on " + node.getName() + ", start it again", "systemctl start mure-manager");
            case Cause.StalledManager(Node node, var _) -> new Advice("on " + node.getName()
                    + ", check the disk, that the leader can reach " + node.getManager().getRaftAddress()
                    + ", and the manager's log", "journalctl -u mure-manager -n 30 --no-pager");
            case Cause.ClonedNode(Node node, var refused) -> new Advice(
                    "on the refused machine, " + RefusedAgents.rejoinAdvice(node.getId(), "its data directory")
                            + "; if that machine should be the node instead, run 'mure node update --agent "
                            + ShellQuoting.quote(refused.getFirst().getId()) + " "
                            + ShellQuoting.quote(NodeReference.of(state, node))
                            + "' while the other one runs, and stop that one once it is refused",
                    "");
            case Cause.UnavailableNode(Node node, NodeUnavailability reason) -> adviseOnNode(node, reason);
            case Cause.Draining(Node _, var tasks) -> tasks.stream()
                    .flatMap(task -> task.blockedBy().stream())
                    .findFirst()
                    .map(this::advise)
                    .orElseGet(() -> new Advice("wait for them", ""));
            case Cause.ConflictingRoute(Node node, MachineRange route, var _) -> route.getSubnet().endsWith("/0")
                    ? new Advice("on " + node.getName() + ", give specific routes priority over the default route",
                            "ip rule add priority 100 lookup main suppress_prefixlength 0")
                    : new Advice("on " + node.getName() + ", make " + route.getInterface()
                            + " exclude these addresses, or move the services to a new network",
                            "mure network create NAME");
            case Cause.OutdatedNetwork(Node node, String network, var tasks) -> tasks.isEmpty()
                    ? new Advice("on " + node.getName() + ", stop those containers; this command lists them",
                            "docker ps --filter network=" + ShellQuoting.quote(network))
                    : new Advice("drain " + node.getName() + " for a moment, then make it active again",
                            "mure node update --availability drain " + ShellQuoting.quote(node.getName()))
                            .withAction(Action.Kind.DRAIN_NODE, node);
            case Cause.AvoidedNode(Node node, Service service, Task failed) -> failureAdvice
                    .specificAdvice(FailureClassifier.classify(failed), failed, service)
                    .orElseGet(
                            () -> new Advice("find out what " + node.getName() + " lacks that other nodes have", ""));
            case Cause.Unschedulable unschedulable -> adviseOnPlacement(unschedulable);
            case Cause.Moving(var move) -> new MoveCauses(state).advice(move);
            case Cause.DataUnavailable(Task task, Optional<Node> holder) -> new MoveCauses(state)
                    .adviseOnData(task, holder)
                    .or(() -> holder.filter(node -> !node.getLeaving() && meetsConstraints(task, node))
                            .flatMap(node -> NodeUnavailability.of(node).map(reason -> adviseOnNode(node, reason))))
                    .orElseGet(() -> new Advice("if the data there is not needed any more, let it start elsewhere",
                            "mure volume release " + bindingVolume(task))
                            .withAction(Action.Kind.RELEASE_VOLUME, bindingVolume(task), bindingVolume(task)));
            case Cause.DataInUse(Task _, var blocker) -> state.service(blocker.task().getServiceId())
                    .filter(run -> run.hasOneOff() && !run.getRemoved())
                    .map(run -> new Advice("wait until the command exits, or stop it",
                            "mure service rm " + run.getName()))
                    .orElse(AWAIT_REMOVAL);
            case Cause.FailingDomain failing -> FailingDomains.advice(state, failing);
            case Cause.NodeDown(Task task) -> state.node(task.getNodeId())
                    .flatMap(node -> NodeUnavailability.of(node).map(reason -> adviseOnNode(node, reason)))
                    .orElseGet(() -> new Advice("wait", ""));
            case Cause.RunBlocked(Task task) -> restartOrRemove(state.node(task.getNodeId()).orElseThrow());
            case Cause.RunTimedOut timedOut ->
                    adviseOnJobOfStack(timedOut.job()).orElseGet(() -> RunCauses.advice(timedOut));
            case Cause.RunOverdue overdue -> RunCauses.advice(overdue);
            case Cause.NotBackedUp failed -> BackupCauses.advice(failed);
            case Cause.Failed(ProblemKind problem, Task task, int _, long _) ->
                    adviseOnJobOfStack(task).orElseGet(() -> failureAdvice.advise(problem, task));
            case Cause.NotRestarted(Task task) -> adviseOnJobOfStack(task)
                    .or(() -> state.service(task.getServiceId())
                            .flatMap(service -> HealthCheckCauses.advice(service, task)))
                    .orElseGet(() -> new Advice("fix the cause, then restart it",
                            "mure service update --force " + serviceName(task))
                            .withAction(Action.Kind.RESTART, task.getServiceId(), serviceName(task)));
            case Cause.FailingReceiver failing -> ReceiverCauses.advice(failing);
            case Cause.ProbeRedirected redirected -> HealthCheckCauses.advice(state, redirected);
            case Cause.SlowStart(Task task) ->
                    new Advice("wait; the agent's log on " + nodeName(state, task) + " shows its progress",
                            "journalctl -u mure-agent");
            case Cause.RolloutStopped stopped -> adviseOnRollout(stopped);
            case Cause.Deployment deployment -> DeploymentCauses.advice(state, deployment);
            case Cause.UnfinishedImport unfinished -> ImportCauses.advice(unfinished);
            case Cause.ImageUnreachable image -> ImageCauses.advice(image);
            case Cause.Uncertified domain -> DomainCauses.advice(domain);
            case Cause.NotListening refused -> RefusedDomains.advice(refused);
            case Cause.ClosedDomainPort closed -> DomainCauses.advice(closed);
            case Cause.DomainsUnsupported unsupported -> DomainCauses.advice(unsupported);
            case Cause.ClosedPort(Service service, ClosedPorts.PortProblem closed) ->
                    portAdvice.forClosed(service, closed);
            case Cause.NoEligibleNodes(ProblemKind problem, Service service, String _) -> switch (problem) {
                case NO_NODES -> new Advice("add a node", ADD_NODE_COMMAND);
                case CONSTRAINT_NOT_MET -> adviseOnConstraint(service,
                        state.currentRevision(service).map(Revision::getTask).orElseGet(TaskSpec::getDefaultInstance),
                        preferAvailable(ClusterCapacity.candidates(state)));
                case PLATFORM_NOT_MET -> adviseOnPlatform(service);
                case DEVICE_MISSING -> PROVIDE_DEVICE;
                default -> makeAvailable(List.copyOf(state.nodes()));
            };
            case Cause.RemovalPending(Service _, List<Task> tasks) -> tasks.stream()
                    .flatMap(task -> state.node(task.getNodeId()).stream())
                    .filter(node -> NodeUnavailability.of(node)
                            .filter(reason -> reason.kind() == NodeUnavailability.Kind.DOWN).isPresent())
                    .findFirst()
                    .map(this::restartOrRemove)
                    .orElseGet(() -> new Advice("wait; the agent's log on " + nodeName(state, tasks.getFirst())
                            + " shows what is blocking it", "journalctl -u mure-agent"));
        };
    }

    // ---- nodes

    private Advice restartOrRemove(Node node) {
        return new Advice("start " + node.getName() + " again, or remove it if it is gone for good",
                "mure node rm " + ShellQuoting.quote(NodeReference.of(state, node)))
                .withAction(Action.Kind.REMOVE_NODE, node);
    }

    private Advice adviseOnNode(Node node, NodeUnavailability reason) {
        String name = NodeReference.of(state, node);
        return switch (reason.kind()) {
            case DRAINED, PAUSED -> new Advice("make " + name + " active again",
                    "mure node update --availability active " + ShellQuoting.quote(name))
                    .withAction(Action.Kind.ACTIVATE_NODE, node);
            case ENGINE -> new Advice(
                    "on " + name
                            + ", start the container engine; restarting a hung engine stops its containers unless it"
                            + " has live-restore",
                    "systemctl start docker");
            case HELD -> LostHistoryText.ACCEPT;
            case DOWN -> new Advice("on " + name + ", start the agent again; if the machine is gone for good,"
                    + " 'mure node rm " + ShellQuoting.quote(name) + "'", "systemctl start mure-agent");
        };
    }

    /**
     * Recommends making one of the nodes available. Paused and drained nodes are preferred, because one command
     * reactivates them.
     */
    private Advice makeAvailable(List<Node> nodes) {
        return nodes.stream()
                .flatMap(node -> NodeUnavailability.of(node).map(reason -> new Cause.UnavailableNode(node, reason))
                        .stream())
                .max(Comparator.comparing(closed -> switch (closed.reason().kind()) {
                    case PAUSED -> 3;
                    case DRAINED -> 2;
                    case ENGINE, HELD -> 1;
                    case DOWN -> 0;
                }))
                .map(closed -> adviseOnNode(closed.node(), closed.reason()))
                .orElseGet(() -> new Advice("add a node", ADD_NODE_COMMAND));
    }

    // ---- unschedulable tasks

    private Advice adviseOnPlacement(Cause.Unschedulable unschedulable) {
        Service service = state.service(unschedulable.task().getServiceId()).orElseGet(Service::getDefaultInstance);
        List<RejectedNode> rejectedNodes = unschedulable.rejectedNodes();
        List<RejectedNode> suitable = rejectedNodes.stream().filter(node -> node.permanentFailure().isEmpty()).toList();
        return switch (unschedulable.problem()) {
            case NODES_NOT_IN_USE -> makeAvailable(suitable.stream().map(RejectedNode::node).toList());
            case NO_CPUS -> adviseOnShortage(service, suitable, ResourceShortage.Resource.CPUS, "--reserve-cpu");
            case NO_MEMORY -> adviseOnShortage(service, suitable, ResourceShortage.Resource.MEMORY, "--reserve-memory");
            case CONSTRAINT_NOT_MET ->
                    adviseOnConstraint(service, spec(unschedulable.task()),
                            preferAvailable(rejectedNodes.stream().map(RejectedNode::node).toList()));
            case OLDER_AGENT ->
                    new Advice("install this version of Mure on " + nameOf(rejectedNodes, PlacementFailure.OLDER_AGENT)
                            + " and restart its agent", "systemctl restart mure-agent");
            case PLATFORM_NOT_MET -> adviseOnPlatform(service);
            case DEVICE_MISSING -> PROVIDE_DEVICE;
            case NOT_SUPPORTED -> adviseOnUnsupported(service, rejectedNodes);
            case NO_NETWORKS -> adviseOnNetworks(rejectedNodes);
            case NO_ADDRESS -> new Advice("create a larger network and move the service there",
                    "mure network create --subnet RANGE NAME");
            case NO_GENERIC_RESOURCE ->
                    new Advice("wait until it is free, declare it on a node that has it, or remove the reservation",
                            "mure service update " + spec(unschedulable.task()).getResources().getReservations()
                                    .getGenericResourcesList().stream()
                                    .map(resource -> "--generic-resource-rm "
                                            + GenericResourceKind.of(resource) + ' ')
                                    .collect(Collectors.joining()) + service.getName());
            case MAX_REPLICAS_REACHED -> new Advice("add a node, or allow more replicas per node",
                    "mure service update --replicas-max-per-node "
                            + (spec(unschedulable.task()).getPlacement().getMaxReplicas() + 1) + ' '
                            + service.getName());
            case PORT_TAKEN -> portAdvice.forUnschedulable(service, unschedulable.task(), suitable);
            case DATA_IN_USE -> AWAIT_REMOVAL;
            case VOLUME_OUTDATED -> new MoveCauses(state).adviseOnOutdated(unschedulable.task());
            case VOLUME_BEING_REMOVED -> new Advice("wait until the volume is removed", "mure volume ls");
            default -> new Advice("add a node", ADD_NODE_COMMAND);
        };
    }

    private Advice adviseOnPlatform(Service service) {
        if (state.currentRevision(service)
                .filter(revision -> !revision.getTask().getContainer().getPlatform().isEmpty()).isPresent()) {
            return new Advice("add a node of that platform, or let each node run its own",
                    "mure service update --platform '' " + service.getName());
        }
        return new Advice("add a node of that platform, or update to an image that is built for the nodes",
                "mure service update --image IMAGE " + service.getName()).withAction(Action.Kind.UPDATE_IMAGE, service);
    }

    /** Recommends a smaller reservation only if a node has at least half of the reserved amount free. */
    private static Advice adviseOnShortage(Service service, List<RejectedNode> suitable,
            ResourceShortage.Resource resource, String flag) {
        return suitable.stream()
                .flatMap(node -> node.shortages().stream())
                .filter(shortage -> shortage.resource() == resource)
                .max(Comparator.comparingLong(ResourceShortage::available))
                .filter(shortage -> shortage.available() * 2 >= shortage.requested())
                .map(shortage -> new Advice("reserve less, or add a node",
                        "mure service update " + flag + ' ' + shortage.format(shortage.available()) + ' '
                                + service.getName()))
                .orElseGet(() -> new Advice("add a node that is large enough, or reserve less", ADD_NODE_COMMAND));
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

    private static Advice adviseOnUnsupported(Service service, List<RejectedNode> rejectedNodes) {
        boolean isCpuLimit =
                rejectedNodes.stream()
                        .anyMatch(node -> node.reasons().stream().anyMatch(reason -> reason.endsWith(CPU_LIMIT)));
        return isCpuLimit
                ? new Advice("remove the limit, or enable the cgroup controller 'cpu' in the machine's kernel",
                        "mure service update --limit-cpu 0 " + service.getName())
                : new Advice("remove the setting, or add a node whose runtime supports it", ADD_NODE_COMMAND);
    }

    private static Advice adviseOnNetworks(List<RejectedNode> rejectedNodes) {
        String node = nameOf(rejectedNodes, PlacementFailure.NETWORK);
        return rejectedNodes.stream().flatMap(candidate -> candidate.reasons().stream())
                .anyMatch(reason -> reason.contains(" overlaps "))
                        ? new Advice("move the service to a network that does not overlap the machine's addresses",
                                "mure network create NAME")
                        : new Advice("on " + node + ", give the agent what it lacks and restart it, or add a node",
                                "systemctl restart mure-agent");
    }

    // ---- updates

    private Advice adviseOnRollout(Cause.RolloutStopped stopped) {
        String name = stopped.service().getName();
        return switch (stopped.problem()) {
            case UPDATE_FAILED, UPDATE_STUCK -> Rollback.target(state, stopped.service())
                    .map(target -> rollBack(state, stopped.service(), target, ", or update to a fixed image"))
                    .orElseGet(() -> new Advice("update to a fixed image", "mure service update --image IMAGE " + name)
                            .withAction(Action.Kind.UPDATE_IMAGE, stopped.service()));
            case UPDATE_JUDGED_BAD -> adviseOnLateVerdict(stopped.service());
            case CANARY_WAITS -> stopped.service().hasReplicated()
                    && stopped.service().getReplicated().getReplicas() == 0
                            ? new Advice("scale the service up; 'mure rollout abort " + name + "' rolls back",
                                    "mure service scale " + name + "=1")
                            : new Advice("check the new tasks, then promote; 'mure rollout abort " + name
                                    + "' rolls back", "mure rollout promote " + name)
                                    .withAction(Action.Kind.PROMOTE, stopped.service());
            case ROLLED_BACK -> DeploymentCauses.adviceAfterRollback(state, stopped.service()).orElseGet(
                    () -> new Advice("fix what failed, then update again", "mure service update --image IMAGE " + name)
                            .withAction(Action.Kind.UPDATE_IMAGE, stopped.service()));
            default -> new Advice("resume; 'mure rollout abort " + name + "' rolls back", "mure rollout resume " + name)
                    .withAction(Action.Kind.RESUME, stopped.service());
        };
    }

    private Advice adviseOnLateVerdict(Service service) {
        String promote = "mure rollout promote " + service.getName();
        String otherwise = "; if the revision is not to blame, '" + promote + "'";
        Optional<NamedObject> stack = Deployments.stackThatDeployed(state, service);
        if (stack.isPresent()) {
            return new Advice("roll back the deployment" + otherwise, "mure stack rollback " + stack.get().getName());
        }
        return Rollback.target(state, service).map(target -> rollBack(state, service, target, otherwise))
                .orElseGet(() -> new Advice("update to a fixed image" + otherwise,
                        "mure service update --image IMAGE " + service.getName())
                        .withAction(Action.Kind.UPDATE_IMAGE, service));
    }

    /** Names the key of a setting for a service of a stack, whose next deployment undoes what a command changes. */
    static String inComposeFile(Service service, String key) {
        return StackLabel.stackOf(service.getLabelsList()).isPresent() ? " (in the compose file: " + key + ")" : "";
    }

    /** A job that its stack's rollback left unfinished would otherwise be run against the previous release. */
    private Optional<Advice> adviseOnJobOfStack(Task task) {
        return state.service(task.getServiceId()).flatMap(this::adviseOnJobOfStack);
    }

    private Optional<Advice> adviseOnJobOfStack(Service service) {
        return service.hasJob() && !service.hasScheduleStatus()
                ? DeploymentCauses.adviceAfterRollback(state, service)
                : Optional.empty();
    }

    /** Recommends a rollback. The command names the target if it would otherwise undo a manual rollback. */
    static Advice rollBack(ClusterState state, Service service, Revision target, String suffix) {
        boolean isDefault = Rollback.undoTarget(state, service).isEmpty();
        return new Advice("roll back to revision " + target.getNumber() + suffix,
                "mure service rollback " + (isDefault ? "" : "--to " + target.getNumber() + ' ') + service.getName(),
                Optional.of(Action.newBuilder().setKind(Action.Kind.ROLL_BACK).setTarget(service.getId())
                        .setTargetName(service.getName()).setRevision(isDefault ? 0 : target.getNumber()).build()));
    }

    // ---- helpers

    private TaskSpec spec(Task task) {
        return ExpandedSpec.of(state, task);
    }

    /** Returns the name of a volume that ties the task to a node. */
    private String bindingVolume(Task task) {
        return new DataLocator(state).bindingVolumes(task).keySet().stream().findFirst().orElse("VOLUME");
    }

    private boolean meetsConstraints(Task task, Node node) {
        return Constraints.areMet(spec(task).getPlacement(), node);
    }

    private String serviceName(Task task) {
        return state.service(task.getServiceId()).map(Service::getName).orElse("SERVICE");
    }

    static String nodeName(ClusterState state, Task task) {
        return state.node(task.getNodeId()).map(Node::getName).orElse("its node");
    }

    private static String nameOf(List<RejectedNode> rejectedNodes, PlacementFailure permanentFailure) {
        return rejectedNodes.stream()
                .filter(node -> node.permanentFailure().filter(permanentFailure::equals).isPresent())
                .map(node -> node.node().getName())
                .findFirst()
                .orElse("a node");
    }
}
