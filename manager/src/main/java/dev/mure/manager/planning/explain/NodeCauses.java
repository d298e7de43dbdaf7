package dev.mure.manager.planning.explain;

import com.google.protobuf.util.Timestamps;
import dev.mure.manager.planning.explain.cluster.DiskCauses;
import dev.mure.manager.planning.explain.cluster.ManagerCauses;
import dev.mure.manager.planning.explain.cluster.QuotaCauses;
import dev.mure.manager.planning.explain.cluster.UnavailableNodes;
import dev.mure.manager.planning.explain.data.BackupCauses;
import dev.mure.manager.planning.explain.data.BindCauses;
import dev.mure.manager.planning.explain.data.MoveCauses;
import dev.mure.manager.planning.explain.model.Advice;
import dev.mure.manager.planning.explain.model.Cause;
import dev.mure.manager.planning.explain.model.Finding;
import dev.mure.manager.planning.explain.model.ManagerObservations;
import dev.mure.manager.planning.explain.model.ProblemKind;
import dev.mure.manager.planning.explain.model.SlotName;
import dev.mure.manager.planning.explain.services.BlockedStops;
import dev.mure.manager.planning.explain.services.FailureAdvice;
import dev.mure.manager.planning.explain.services.FailureClassifier;
import dev.mure.manager.planning.explain.services.SlotCauses;
import dev.mure.manager.planning.node.MeshNodes;
import dev.mure.manager.planning.node.NodeUnavailability;
import dev.mure.manager.planning.node.RefusedAgents;
import dev.mure.manager.planning.node.SessionContinuity;
import dev.mure.manager.planning.orchestrator.EvictionGate;
import dev.mure.manager.planning.orchestrator.EvictionGate.Decision;
import dev.mure.manager.planning.scheduler.FailingNodes;
import dev.mure.manager.planning.stop.DisruptionBudget;
import dev.mure.manager.planning.storage.location.BindLocator;
import dev.mure.manager.planning.storage.location.DataConflict;
import dev.mure.manager.planning.task.EffectiveTaskState;
import dev.mure.manager.planning.task.Slot;
import dev.mure.manager.planning.task.SlotId;
import dev.mure.manager.state.spec.NodeReference;
import dev.mure.manager.state.spec.TaskNetworks;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.NodeConditions;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.node.ShellQuoting;
import dev.mure.v1.Action;
import dev.mure.v1.Explanation.Subject;
import dev.mure.v1.HostCondition;
import dev.mure.v1.MachineRange;
import dev.mure.v1.NamedObject;
import dev.mure.v1.Node;
import dev.mure.v1.NodeState;
import dev.mure.v1.Origin;
import dev.mure.v1.RefusedAgent;
import dev.mure.v1.Service;
import dev.mure.v1.Task;
import dev.mure.v1.Urgency;
import dev.mure.v1.VolumeMove;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * Finds the problems of nodes. A node that a user drained or paused is not a problem once its evicted tasks are gone.
 */
final class NodeCauses {

    /**
     * A task that has not left a drained node yet.
     *
     * @param blockedBy the problem that blocks the eviction; empty if the eviction merely takes time
     */
    private record RemainingTask(Task task, String reason, Optional<Cause> blockedBy) {

        RemainingTask(Task task, String reason) {
            this(task, reason, Optional.empty());
        }
    }

    private final ClusterState state;
    private final long nowMillis;
    private final ManagerObservations managers;
    private final SlotCauses slotCauses;
    private final Map<String, EvictionGate> gateByService = new HashMap<>();

    NodeCauses(ClusterState state, long nowMillis, ManagerObservations managers, SlotCauses slotCauses) {
        this.state = state;
        this.nowMillis = nowMillis;
        this.managers = managers;
        this.slotCauses = slotCauses;
    }

    List<Cause> of(Node node) {
        List<Cause> causes = new ArrayList<>();
        // A node that is leaving the cluster is expected to be down.
        Optional<NodeUnavailability> unavailability = node.hasDescription() && !node.getLeaving()
                ? NodeUnavailability.of(node).filter(reason -> switch (reason.kind()) {
                    case DOWN, ENGINE, OLDER_AGENT -> true;
                    // Lost history is reported once, for the cluster.
                    case DRAINED, PAUSED, SHUTTING_DOWN, HELD -> false;
                })
                : Optional.empty();
        List<RefusedAgent> refused = RefusedAgents.calling(node, nowMillis);
        if (!refused.isEmpty()) {
            causes.add(cloned(node, refused));
        }
        if (NodeConditions.hasDiskFault(node) && node.getState() == NodeState.NODE_STATE_READY) {
            // An engine or a manager that does not respond is then a consequence.
            causes.add(DiskCauses.of(state, node));
        } else if (unavailability.isPresent()) {
            causes.add(unavailable(node, unavailability.get()));
        } else {
            ManagerCauses.of(state, node, managers).ifPresent(causes::add);
        }
        List<RemainingTask> remaining = node.getAvailability() == Node.Availability.DRAIN
                ? state.tasksOnNode(node.getId()).stream().filter(TaskStates::occupiesNode).map(this::explainRemaining)
                        .toList()
                : List.of();
        if (!remaining.isEmpty()) {
            causes.add(draining(node, remaining));
        }
        if (node.getState() == NodeState.NODE_STATE_READY && MeshNodes.isMember(node)) {
            for (MachineRange route : node.getDescription().getNetworks().getRangesList()) {
                if (route.getInFront()) {
                    causes.add(conflictingRoute(node, route));
                }
            }
            for (String id : node.getDescription().getNetworks().getOutdatedNetworkIdsList()) {
                state.object(id).ifPresent(network -> causes.add(outdatedNetwork(node, network)));
            }
        }
        // Also while the node is down, so that a reboot does not resolve the problem and announce it again.
        for (HostCondition condition : node.getDescription().getConditionsList()) {
            if (condition.hasFillingDisk() && !node.getLeaving()) {
                causes.add(DiskCauses.filling(state, node, condition.getFillingDisk()));
            }
        }
        QuotaCauses.of(state, node).ifPresent(causes::add);
        return causes;
    }

    /** Ignores nodes that are down: a reinstalled machine has the name of its predecessor. */
    List<Cause> sharedHostnames() {
        return state.nodes().stream().filter(node -> SessionContinuity.isConnected(node, nowMillis))
                .collect(Collectors.groupingBy(Node::getName, TreeMap::new, Collectors.toList()))
                .values().stream().filter(nodes -> nodes.size() > 1).map(NodeCauses::sharedHostname).toList();
    }

    private static Cause sharedHostname(List<Node> nodes) {
        String name = nodes.getFirst().getName();
        return new Cause(ProblemKind.HOSTNAME_SHARED, Urgency.URGENCY_NOTE,
                nodes.size() + " nodes have the hostname " + name
                        + ": constraints match them all, and commands need an id",
                () -> new Advice(
                        "on all but one, set '--name NAME' in /etc/mure/agent.env and manager.env, and restart",
                        "systemctl restart mure-manager; systemctl restart mure-agent"))
                .addDetails(() -> nodes.stream()
                        .map(node -> machine(node.getId(), node.getDescription().getTrafficAddress())).toList())
                .setKey(ProblemKind.HOSTNAME_SHARED.code() + '/' + name);
    }

    /** Agents on copies of a node's data directory keep requesting the node. */
    private Cause cloned(Node node, List<RefusedAgent> refused) {
        String summary = "its machine was cloned: "
                + (refused.size() == 1 ? "another agent" : refused.size() + " other agents") + " with its identity "
                + (refused.size() == 1 ? "is" : "are") + " refused";
        String step = "on the refused machine, " + RefusedAgents.rejoinAdvice(node.getId(), "its data directory")
                + "; if that machine should be the node instead, run 'mure node update --agent "
                + ShellQuoting.quote(refused.getFirst().getId()) + " "
                + ShellQuoting.quote(NodeReference.of(state, node))
                + "' while the other one runs, and stop that one once it is refused";
        return new Cause(ProblemKind.NODE_CLONED, Urgency.URGENCY_BROKEN, summary, () -> new Advice(step, ""))
                .addDetails(() -> cloneDetails(node, refused));
    }

    /** Includes the addresses, because a clone usually has the original's host name. */
    private static List<String> cloneDetails(Node node, List<RefusedAgent> refused) {
        List<String> details = new ArrayList<>();
        details.add("the node belongs to the agent on "
                + machine(node.getDescription().getHostname(), node.getDescription().getTrafficAddress()));
        for (RefusedAgent agent : refused) {
            details.add("refused: agent " + agent.getId() + " on " + machine(agent.getHostname(), agent.getAddress()));
        }
        return details;
    }

    private static String machine(String hostname, String address) {
        return address.isEmpty() ? hostname : hostname + " (" + address + ")";
    }

    /** A route on a host captures traffic that is destined for overlay networks on other nodes. */
    private Cause conflictingRoute(Node node, MachineRange route) {
        // Empty if only the mesh addresses of the nodes are affected.
        List<String> networks = TaskNetworks.overlapping(state, route);
        String summary = route.getSubnet() + " (" + route.getInterface() + ") captures traffic for other nodes"
                + (networks.isEmpty() ? "" : " in " + namesOf("network", networks));
        Advice advice = route.getSubnet().endsWith("/0")
                ? new Advice("on " + node.getName() + ", give specific routes priority over the default route",
                        "ip rule add priority 100 lookup main suppress_prefixlength 0")
                : new Advice("on " + node.getName() + ", make " + route.getInterface()
                        + " exclude these addresses, or move the services to a new network",
                        "mure network create NAME");
        return new Cause(ProblemKind.NETWORK_CUT_OFF, Urgency.URGENCY_BROKEN, summary, () -> advice);
    }

    private static String namesOf(String kind, List<String> names) {
        return kind + (names.size() == 1 ? " " : "s ") + String.join(", ", names);
    }

    /** A node's engine isolates a network from other nodes until the network is recreated there. */
    private Cause outdatedNetwork(Node node, NamedObject network) {
        List<Task> attached = state.tasksOnNode(node.getId()).stream()
                .filter(task -> TaskStates.occupiesNode(task) && TaskNetworks.of(state, task).contains(network.getId()))
                .toList();
        String summary = "network " + network.getName()
                + " must be recreated once it is empty: its container engine blocks traffic from other nodes";
        Advice advice = attached.isEmpty()
                ? new Advice("on " + node.getName() + ", stop those containers; this command lists them",
                        "docker ps --filter network=" + ShellQuoting.quote(network.getName()))
                : new Advice("drain " + node.getName() + " for a moment, then make it active again",
                        "mure node update --availability drain " + ShellQuoting.quote(node.getName()))
                        .withAction(Action.Kind.DRAIN_NODE, node);
        return new Cause(ProblemKind.NETWORK_OUTDATED, Urgency.URGENCY_BROKEN, summary, () -> advice)
                .addDetails(() -> List.of("attached: " + (attached.isEmpty()
                        ? "containers that are not tasks"
                        : String.join(", ", Cause.truncate(attached, task -> SlotName.of(state, task))))));
    }

    /** Returns the nodes on which the service fails repeatedly, each with its last failed task. */
    List<Finding> avoidedBy(Service service) {
        return FailingNodes.of(state, service.getId(), service.getRevision(), nowMillis)
                .stream()
                .sorted()
                .flatMap(id -> state.node(id).stream())
                .flatMap(node -> state.tasksOfService(service.getId())
                        .stream()
                        .filter(task -> task.getNodeId().equals(node.getId()) && TaskStates.hasFailed(task))
                        .reduce((older, newer) -> newer)
                        // A node need not have the service's paths, and the node with its data is never avoided.
                        .filter(failed -> BindCauses.missingSource(failed).isEmpty()
                                && !new BindLocator(state).isOnOwnNode(failed))
                        .map(failed -> Finding.of(node, avoided(node, service, failed)))
                        .stream())
                .toList();
    }

    private Cause avoided(Node node, Service service, Task failed) {
        Advice fallback = new Advice("find out what " + node.getName() + " lacks that other nodes have", "");
        return new Cause(ProblemKind.NODE_AVOIDED, Urgency.URGENCY_NOTE,
                "avoided by " + service.getName() + " for a while: it fails there repeatedly",
                () -> new FailureAdvice(state).specificAdvice(FailureClassifier.classify(failed), failed, service)
                        .orElse(fallback))
                .addDetails(() -> List.of(SlotName.of(state, failed) + ": " + failed.getStatus().getError()))
                .setLastOutput(failed.getStatus().getLastOutputList())
                .setSince(failed.getStatus().getAt());
    }

    Cause unavailable(Node node, NodeUnavailability reason) {
        return new BackupCauses(state, nowMillis).offerBackupsOf(node,
                new UnavailableNodes(state, nowMillis).cause(node, reason));
    }

    /** A drained node still has tasks. */
    private Cause draining(Node node, List<RemainingTask> tasks) {
        List<Cause> blockers = new ArrayList<>();
        if (node.getState() == NodeState.NODE_STATE_READY && !node.getMessage().isEmpty()) {
            blockers.add(unavailable(node,
                    new NodeUnavailability(NodeUnavailability.Kind.ENGINE, node.getMessage())));
        }
        tasks.forEach(task -> task.blockedBy().ifPresent(blockers::add));
        boolean onlyNotes = blockers.stream().allMatch(blocker -> blocker.urgency() == Urgency.URGENCY_NOTE);
        return new Cause(ProblemKind.NODE_DRAINING, onlyNotes ? Urgency.URGENCY_NOTE : Urgency.URGENCY_WAITS,
                "drained, and " + tasks.size() + (tasks.size() == 1 ? " task is" : " tasks are") + " still there",
                () -> blockers.isEmpty() ? new Advice("wait for them", "") : blockers.getFirst().advice())
                .addDetails(() -> tasks.stream().map(task -> describe(task, Cause::summary)).toList())
                .setDetailKeys(tasks.stream().map(task -> describe(task, NodeCauses::timelessSummary)).toList())
                .setSince(blockers.stream().flatMap(blocker -> blocker.since().stream()).min(Timestamps.comparator()))
                // An unschedulable successor is a consequence of the drain, not its cause, so only failing tasks count.
                .setOrigins(() -> blockers.stream().filter(Cause::isRetriedFailure).map(this::failingTask));
    }

    private String describe(RemainingTask remaining, Function<Cause, String> summary) {
        return SlotName.of(state, remaining.task()) + ": " + remaining.reason()
                + remaining.blockedBy().map(blocker -> ": " + summary.apply(blocker)).orElse("");
    }

    /** The summary of a slow start changes every second. */
    private static String timelessSummary(Cause cause) {
        return cause.problem() == ProblemKind.START_SLOW ? cause.problem().code() : cause.summary();
    }

    private Origin failingTask(Cause failure) {
        Task task = failure.failedTask().orElseThrow();
        String name = SlotName.of(state, task);
        return Origin.newBuilder()
                .setSubject(Subject.TASK)
                .setId(task.getId())
                .setName(name)
                .setCause(failure.problem().code())
                .setWords(name + " fails to start")
                .build();
    }

    private RemainingTask explainRemaining(Task task) {
        if (EffectiveTaskState.isLost(state, task)) {
            return new RemainingTask(task, "its node is down");
        }
        Optional<Service> service = state.service(task.getServiceId());
        if (!TaskStates.isDesired(task) || service.isEmpty()) {
            return new RemainingTask(task, "is stopping");
        }
        EvictionGate gate = gateByService.computeIfAbsent(task.getServiceId(),
                _ -> EvictionGate.of(state, service.get(), nowMillis));
        return switch (gate.decisionFor(task)) {
            case Decision.LeavesWithData(VolumeMove move) ->
                    new RemainingTask(task, "leaves with its data", Optional.of(new MoveCauses(state).moving(move)));
            case Decision.RunningJob _ -> new RemainingTask(task, "is a running job: the drain waits for it to finish");
            case Decision.StopsLast _ -> new RemainingTask(task, "is global: it stops after the node's other tasks");
            case Decision.LeftToRollout _ -> awaitingOther(task, "the update in progress moves it");
            case Decision.ExtraTask _ -> awaitingOther(task, "waits for another task of its slot");
            case Decision.AwaitsSuccessor _ -> awaitingReplacement(task, "is starting");
            case Decision.DataInUse(DataConflict conflict) -> awaitingReplacement(task, conflict.describeWait(state));
            case Decision.Retry retry -> new RemainingTask(task, "its replacement task failed, and will be retried",
                    Optional.of(slotCauses.ofFailedSuccessor(retry.failed())));
            case Decision.NoBudget(DisruptionBudget budget) ->
                    awaitingBudget(task, service.get(), budget.unavailable().stream().findFirst());
            case Decision.Queued _ -> new RemainingTask(task, "is queued");
            case Decision.Replace _ -> new RemainingTask(task, "is queued");
            case Decision.MayStop _ -> new RemainingTask(task, "is stopping");
        };
    }

    /** @param activity what the replacement does, unless it has a problem, which says more */
    private RemainingTask awaitingReplacement(Task task, String activity) {
        Optional<Cause> problem = replacementProblem(task);
        return new RemainingTask(task, "its replacement task " + (problem.isPresent() ? "is not running" : activity),
                problem);
    }

    private RemainingTask awaitingOther(Task task, String reason) {
        Optional<Cause> problem = replacementProblem(task);
        return new RemainingTask(task,
                reason + (problem.isPresent() ? ", but its replacement task is not running" : ""), problem);
    }

    private Optional<Cause> replacementProblem(Task task) {
        Task newest = Slot.of(state, new SlotId(task.getServiceId(), task.getSlot())).desiredTasks().getLast();
        return newest.equals(task) ? Optional.empty() : slotCauses.ofNewest(newest);
    }

    private RemainingTask awaitingBudget(Task task, Service service, Optional<Slot> unavailable) {
        String condition = unavailable
                .map(slot -> " while " + SlotName.of(state, slot.tasks().getLast()) + " is out of service").orElse("");
        // A slot that has left its node has no problem of its own to report.
        Optional<Cause> usedUp =
                new BlockedStops(state, nowMillis).usedUpBudget(service).filter(_ -> service.hasGlobal());
        return usedUp.isPresent()
                ? new RemainingTask(task, "stays" + condition, usedUp)
                : new RemainingTask(task, (service.hasMaxUnavailable() ? "max-unavailable" : "update-parallelism")
                        + " allows no further task of its service to stop" + condition,
                        unavailable.filter(Slot::exists).flatMap(slotCauses::of));
    }
}
