package dev.mure.manager.planning.explain;

import dev.mure.manager.planning.NodeUnavailability;
import dev.mure.manager.planning.Slot;
import dev.mure.manager.planning.SlotId;
import dev.mure.manager.state.history.LostHistory;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.Explanation;
import dev.mure.v1.Explanation.Subject;
import dev.mure.v1.NamedObject;
import dev.mure.v1.Node;
import dev.mure.v1.RolloutState;
import dev.mure.v1.Service;
import dev.mure.v1.Task;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Explains what is not in its desired state, why, and what to do about it. Results are sorted by urgency, most urgent
 * first; an empty list indicates that there are no problems.
 */
public final class Explanations {

    private final ClusterState state;
    private final long nowMillis;
    private final ManagerObservations managers;
    private final SlotCauses slotCauses;
    private final NodeCauses nodeCauses;
    private final ServiceCauses serviceCauses;
    private final DomainCauses domainCauses;
    private final BackupCauses backupCauses;
    private final FindingText findingText;

    /**
     * Creates the explanations for one snapshot of the state.
     *
     * @param nowMillis the current state time
     */
    public Explanations(ClusterState state, long nowMillis, ManagerObservations managers) {
        this.state = state;
        this.nowMillis = nowMillis;
        this.managers = managers;
        this.slotCauses = new SlotCauses(state, nowMillis);
        this.nodeCauses = new NodeCauses(state, nowMillis, managers, slotCauses);
        this.serviceCauses = new ServiceCauses(state, nowMillis);
        this.domainCauses = new DomainCauses(state, nowMillis);
        this.backupCauses = new BackupCauses(state, nowMillis);
        this.findingText = new FindingText(state, nowMillis, new RootCauses(state, managers));
    }

    /**
     * Explains the whole cluster. Within one urgency, cluster-wide problems come first, then nodes, stacks that
     * are rolling back, and services, each by name.
     */
    public List<Explanation> all() {
        List<Finding> findings = new ArrayList<>(findClusterWide());
        findings.addAll(ReceiverCauses.find(state, nowMillis));
        DeployCertificateCauses.of(state, nowMillis)
                .ifPresent(cause -> findings.add(new Finding(Subject.CLUSTER, "", "cluster", cause)));
        state.nodes().stream().sorted(Comparator.comparing(Node::getName)).map(this::find).forEach(findings::addAll);
        state.objects(NamedObject.KindCase.STACK).stream()
                .filter(stack -> stack.getStack().getRollout()
                        .getState() == RolloutState.ROLLOUT_STATE_ROLLBACK_STARTED)
                .sorted(Comparator.comparing(NamedObject::getName))
                .flatMap(Explanations::findDeployment).forEach(findings::add);
        state.services().stream().sorted(Comparator.comparing(Service::getName))
                .flatMap(service -> find(service).stream())
                // The node is already reported, together with the tasks that wait for it.
                .filter(finding -> !(finding.cause() instanceof Cause.NodeDown))
                .forEach(findings::add);
        return render(findings);
    }

    /** Explains cluster-wide problems of the managers, such as a missing leader, which blocks all decisions. */
    public List<Explanation> ofCluster() {
        return render(findClusterWide());
    }

    public List<Explanation> of(Service service) {
        return render(find(service));
    }

    /**
     * Explains a stack: its latest deployment, then its services.
     *
     * @param stack empty if only Docker's client deployed it
     */
    public List<Explanation> ofStack(Optional<NamedObject> stack, List<Service> members) {
        Stream<Finding> deployment = stack.stream().flatMap(Explanations::findDeployment);
        return render(Stream.concat(deployment, members.stream().flatMap(member -> find(member).stream())).toList());
    }

    private static Stream<Finding> findDeployment(NamedObject stack) {
        return DeploymentCauses.of(stack).stream()
                .map(cause -> new Finding(Subject.STACK, stack.getId(), stack.getName(), cause));
    }

    /** Explains only the node itself, not its tasks. */
    public List<Explanation> ofNodeOnly(Node node) {
        return render(find(node));
    }

    /**
     * Explains the node and the tasks that fail on it. A drained or paused node is reported too, because that matters
     * to a user who inspects this one node.
     */
    public List<Explanation> of(Node node) {
        List<Finding> findings = new ArrayList<>(find(node));
        if (findings.isEmpty() && node.hasDescription()) {
            NodeUnavailability.of(node)
                    .ifPresent(reason -> findings.add(nodeFinding(node, new Cause.UnavailableNode(node, reason))));
        }
        for (Service service : state.services()) {
            nodeCauses.avoidedBy(service)
                    .stream()
                    .filter(avoided -> avoided.node().getId().equals(node.getId()))
                    .forEach(avoided -> findings.add(nodeFinding(node, avoided)));
            Stream.concat(closedPorts(service).stream(), domainProblems(service).stream())
                    .filter(finding -> isClosedOn(node, finding.cause())).forEach(findings::add);
        }
        state.tasksOnNode(node.getId())
                .stream()
                .filter(TaskStates::isDesired)
                .flatMap(task -> find(slotOf(task)).stream())
                .filter(finding -> !(finding.cause() instanceof Cause.NodeDown))
                .forEach(findings::add);
        return render(findings);
    }

    /** Explains the slot that the task belongs to, because an older task of the slot is only history. */
    public List<Explanation> of(Task task) {
        return render(find(slotOf(task)).stream().toList());
    }

    private List<Explanation> render(List<Finding> findings) {
        return findings.stream().sorted(Comparator.comparing(Finding::urgency)).map(findingText::render).toList();
    }

    private List<Finding> findClusterWide() {
        Optional<Cause> leaderless = managers.quorumLost()
                .<Cause>map(message -> new Cause.Leaderless(ProblemKind.QUORUM_LOST, message))
                .or(() -> managers.leaderlessSince()
                        .map(since -> new Cause.Leaderless(ProblemKind.NO_LEADER,
                                "the cluster has had no leader since " + since)));
        Optional<Cause> root = managers.invalidRootDates().map(Cause.RootNotValid::new);
        LostHistory lost = LostHistory.of(state, managers.histories());
        Optional<Cause> history = lost.isEmpty() ? Optional.empty() : Optional.of(new Cause.HistoryLost(lost));
        // A diverged manager has no leader only because it is diverged.
        return Stream.of(history, leaderless.filter(_ -> lost.prevailingManager().isEmpty()), root)
                .flatMap(Optional::stream)
                .map(cause -> new Finding(Subject.CLUSTER, "", "cluster", cause))
                .toList();
    }

    private List<Finding> find(Node node) {
        return nodeCauses.of(node).stream().map(cause -> nodeFinding(node, cause)).toList();
    }

    private static boolean isClosedOn(Node node, Cause cause) {
        Stream<Node> affected = switch (cause) {
            case Cause.ClosedPort(Service _, var port) -> port.nodes().stream().map(ClosedPorts.NodeFailure::node);
            case Cause.ClosedDomainPort(var port) -> port.nodes().stream().map(ClosedPorts.NodeFailure::node);
            case Cause.DomainsUnsupported(var nodes) -> nodes.stream();
            default -> Stream.empty();
        };
        return affected.anyMatch(other -> other.getId().equals(node.getId()));
    }

    private static Finding nodeFinding(Node node, Cause cause) {
        return new Finding(Subject.NODE, node.getId(), node.getName(), cause);
    }

    private List<Finding> find(Service service) {
        if (service.hasOneOff()) {
            return List.of(); // Its client is told of its problems.
        }
        List<Finding> findings = new ArrayList<>();
        Optional<Cause> serviceCause = serviceCauses.of(service);
        serviceCause.ifPresent(
                cause -> findings.add(new Finding(Subject.SERVICE, service.getId(), service.getName(), cause)));
        if (service.getRemoved()) {
            return findings;
        }
        Optional<Cause> imageCause = ImageCauses.of(state, service);
        imageCause.ifPresent(
                cause -> findings.add(new Finding(Subject.SERVICE, service.getId(), service.getName(), cause)));
        findings.addAll(mergeSimilar(Slot.existingOf(state, service.getId())
                .stream()
                .flatMap(slot -> find(slot).stream())
                .filter(finding -> imageCause.filter(cause -> alreadyExplains(cause, finding.cause())).isEmpty())
                .filter(finding -> serviceCause.filter(cause -> alreadyExplains(cause, finding.cause())).isEmpty())));
        new MoveCauses(state).of(service).forEach(
                cause -> findings.add(new Finding(Subject.SERVICE, service.getId(), service.getName(), cause)));
        findings.addAll(closedPorts(service));
        findings.addAll(domainProblems(service));
        backupCauses.of(service).forEach(
                cause -> findings.add(new Finding(Subject.SERVICE, service.getId(), service.getName(), cause)));
        FailingDomains.of(state, service).ifPresent(
                cause -> findings.add(new Finding(Subject.SERVICE, service.getId(), service.getName(), cause)));
        if (findings.isEmpty()) {
            nodeCauses.avoidedBy(service).forEach(avoided -> findings.add(nodeFinding(avoided.node(), avoided)));
        }
        HealthCheckCauses.redirectedProbe(state, service).ifPresent(
                cause -> findings.add(new Finding(Subject.SERVICE, service.getId(), service.getName(), cause)));
        return findings;
    }

    private List<Finding> closedPorts(Service service) {
        return ClosedPorts.of(state, service)
                .stream()
                .map(port -> new Finding(Subject.SERVICE, service.getId(), service.getName(),
                        new Cause.ClosedPort(service, port)))
                .toList();
    }

    private List<Finding> domainProblems(Service service) {
        return service.getRemoved()
                ? List.of()
                : domainCauses.of(service).stream()
                        .map(cause -> new Finding(Subject.SERVICE, service.getId(), service.getName(), cause)).toList();
    }

    private Optional<Finding> find(Slot slot) {
        if (state.service(slot.id().serviceId()).filter(Service::hasOneOff).isPresent()) {
            return Optional.empty();
        }
        return slotCauses.of(slot).map(cause -> {
            Task task = slot.tasks().getLast();
            return new Finding(Subject.TASK, task.getId(), SlotName.of(state, task), cause,
                    Urgencies.of(state, slot, cause), List.of());
        });
    }

    private Slot slotOf(Task task) {
        return Slot.of(state, new SlotId(task.getServiceId(), task.getSlot()));
    }

    /** True if a problem of the service, such as its paused update, already reports the slot's failure. */
    private static boolean alreadyExplains(Cause serviceCause, Cause slotCause) {
        if (serviceCause instanceof Cause.ImageUnreachable image) {
            return !image.affectsOnlyRollback() && slotCause.problem() == image.problem();
        }
        if (serviceCause instanceof Cause.RunTimedOut) {
            return slotCause instanceof Cause.NotRestarted(Task task) && TaskProblem.describeExit(task).isEmpty();
        }
        return serviceCause instanceof Cause.RolloutStopped stopped && slotCause instanceof Cause.Failed failed
                && stopped.rollout().getFailure().getError().equals(failed.task().getStatus().getError());
    }

    /**
     * Merges findings of the same problem, which hundreds of slots may share. The first slot is reported, with the
     * names of the others.
     */
    private static List<Finding> mergeSimilar(Stream<Finding> findings) {
        Map<String, List<Finding>> byProblem = findings.collect(Collectors.groupingBy(
                finding -> finding.cause().problem() + errorOf(finding.cause()), LinkedHashMap::new,
                Collectors.toList()));
        return byProblem.values().stream().map(similar -> {
            Finding first = similar.getFirst();
            return new Finding(first.subject(), first.id(), first.name(), first.cause(),
                    similar.stream().map(Finding::urgency).min(Comparator.naturalOrder()).orElseThrow(),
                    similar.stream().skip(1).map(Finding::name).toList());
        }).toList();
    }

    private static String errorOf(Cause cause) {
        return switch (cause) {
            case Cause.Unschedulable unschedulable -> unschedulable.task().getStatus().getError();
            case Cause.DataUnavailable unavailable -> unavailable.task().getStatus().getError();
            case Cause.Failed failed -> failed.task().getStatus().getError();
            case Cause.NotRestarted notRestarted -> notRestarted.task().getStatus().getError();
            case Cause.NotListening refused -> RefusedDomains.summary(refused);
            default -> "";
        };
    }
}
