package dev.mure.manager.planning.explain;

import dev.mure.manager.planning.NodeUnavailability;
import dev.mure.manager.planning.Slot;
import dev.mure.manager.planning.SlotId;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.Explanation;
import dev.mure.v1.Explanation.Subject;
import dev.mure.v1.NamedObject;
import dev.mure.v1.Node;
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
    private final ManagerObservations managers;
    private final SlotCauses slots;
    private final NodeCauses nodes;
    private final ServiceCauses services;
    private final FindingText wording;

    /**
     * Creates the explanations for one snapshot of the state.
     *
     * @param nowMillis the current state time
     */
    public Explanations(ClusterState state, long nowMillis, ManagerObservations managers) {
        this.state = state;
        this.managers = managers;
        this.slots = new SlotCauses(state, nowMillis);
        this.nodes = new NodeCauses(state, nowMillis, managers, slots);
        this.services = new ServiceCauses(state, nowMillis);
        this.wording = new FindingText(state, nowMillis, new RootCauses(state, managers));
    }

    /**
     * Explains the whole cluster. Within one urgency, cluster-wide problems come first, then nodes by name, then
     * services by name.
     */
    public List<Explanation> all() {
        List<Finding> found = new ArrayList<>(cluster());
        state.nodes().stream().sorted(Comparator.comparing(Node::getName)).map(this::find).forEach(found::addAll);
        state.services().stream().sorted(Comparator.comparing(Service::getName))
                .flatMap(service -> find(service).stream())
                // The node is already reported, together with the tasks that wait for it.
                .filter(finding -> !(finding.cause() instanceof Cause.NodeAway))
                .forEach(found::add);
        return worded(found);
    }

    /** Explains cluster-wide problems of the managers, such as a missing leader, which blocks all decisions. */
    public List<Explanation> ofCluster() {
        return worded(cluster());
    }

    public List<Explanation> of(Service service) {
        return worded(find(service));
    }

    /**
     * Explains a stack: its latest deployment, then its services.
     *
     * @param stack empty if only Docker's client deployed it
     */
    public List<Explanation> ofStack(Optional<NamedObject> stack, List<Service> members) {
        Stream<Finding> deployment = stack.stream().flatMap(one -> DeploymentCauses.of(one).stream()
                .map(cause -> new Finding(Subject.STACK, one.getId(), one.getName(), cause)));
        return worded(Stream.concat(deployment, members.stream().flatMap(member -> find(member).stream())).toList());
    }

    /** Explains only the node itself, not its tasks. */
    public List<Explanation> ofItself(Node node) {
        return worded(find(node));
    }

    /**
     * Explains the node and the tasks that fail on it. A drained or paused node is reported too, because that matters
     * to a user who inspects this one node.
     */
    public List<Explanation> of(Node node) {
        List<Finding> found = new ArrayList<>(find(node));
        if (found.isEmpty() && node.hasDescription()) {
            NodeUnavailability.of(node).ifPresent(why -> found.add(about(node, new Cause.ClosedNode(node, why))));
        }
        for (Service service : state.services()) {
            nodes.avoidedBy(service)
                    .stream()
                    .filter(avoided -> avoided.node().getId().equals(node.getId()))
                    .forEach(avoided -> found.add(about(node, avoided)));
            closedPorts(service).stream().filter(finding -> isClosedOn(node, finding.cause())).forEach(found::add);
        }
        state.tasksOnNode(node.getId())
                .stream()
                .filter(TaskStates::wanted)
                .flatMap(task -> find(slotOf(task)).stream())
                .filter(finding -> !(finding.cause() instanceof Cause.NodeAway))
                .forEach(found::add);
        return worded(found);
    }

    /** Explains the slot that the task belongs to, because an older task of the slot is only history. */
    public List<Explanation> of(Task task) {
        return worded(find(slotOf(task)).stream().toList());
    }

    private List<Explanation> worded(List<Finding> findings) {
        return findings.stream().sorted(Comparator.comparing(Finding::urgency)).map(wording::of).toList();
    }

    private List<Finding> cluster() {
        Optional<Cause> leaderless = managers.quorumLost()
                .<Cause>map(who -> new Cause.Leaderless(ProblemKind.QUORUM_LOST, who))
                .or(() -> managers.leaderlessSince()
                        .map(since -> new Cause.Leaderless(ProblemKind.NO_LEADER, "no manager leads since " + since)));
        Optional<Cause> root = managers.rootDates().map(Cause.RootOutOfTime::new);
        return Stream.of(leaderless, root)
                .flatMap(Optional::stream)
                .map(cause -> new Finding(Subject.CLUSTER, "", "cluster", cause))
                .toList();
    }

    private List<Finding> find(Node node) {
        return nodes.of(node).stream().map(cause -> about(node, cause)).toList();
    }

    private static boolean isClosedOn(Node node, Cause cause) {
        return cause instanceof Cause.ClosedPort(Service _, var port)
                && port.nodes().stream().anyMatch(at -> at.node().getId().equals(node.getId()));
    }

    private static Finding about(Node node, Cause cause) {
        return new Finding(Subject.NODE, node.getId(), node.getName(), cause);
    }

    private List<Finding> find(Service service) {
        List<Finding> found = new ArrayList<>();
        Optional<Cause> whole = services.of(service);
        whole.ifPresent(cause -> found.add(new Finding(Subject.SERVICE, service.getId(), service.getName(), cause)));
        if (service.getRemoved()) {
            return found;
        }
        found.addAll(alikeTogether(Slot.existingOf(state, service.getId())
                .stream()
                .flatMap(slot -> find(slot).stream())
                .filter(finding -> whole.filter(cause -> tells(cause, finding.cause())).isEmpty())));
        found.addAll(closedPorts(service));
        if (found.isEmpty()) {
            nodes.avoidedBy(service).forEach(avoided -> found.add(about(avoided.node(), avoided)));
        }
        return found;
    }

    private List<Finding> closedPorts(Service service) {
        return ClosedPorts.of(state, service)
                .stream()
                .map(port -> new Finding(Subject.SERVICE, service.getId(), service.getName(),
                        new Cause.ClosedPort(service, port)))
                .toList();
    }

    private Optional<Finding> find(Slot slot) {
        return slots.of(slot).map(cause -> {
            Task task = slot.tasks().getLast();
            return new Finding(Subject.TASK, task.getId(), SlotName.of(state, task), cause,
                    Urgencies.of(state, slot, cause), List.of());
        });
    }

    private Slot slotOf(Task task) {
        return Slot.of(state, new SlotId(task.getServiceId(), task.getSlot()));
    }

    /** True if the paused update or its rollback already reports the slot's failure. */
    private static boolean tells(Cause whole, Cause ofSlot) {
        return whole instanceof Cause.Stopped stopped && ofSlot instanceof Cause.Failed failed
                && stopped.rollout().getFailure().getError().equals(failed.task().getStatus().getError());
    }

    /**
     * Merges findings of the same problem, which hundreds of slots may share. The first slot is reported, with the
     * names of the others.
     */
    private static List<Finding> alikeTogether(Stream<Finding> findings) {
        Map<String, List<Finding>> byTrouble = findings.collect(Collectors.groupingBy(
                finding -> finding.cause().trouble() + words(finding.cause()), LinkedHashMap::new,
                Collectors.toList()));
        return byTrouble.values().stream().map(alike -> {
            Finding first = alike.getFirst();
            return new Finding(first.subject(), first.id(), first.name(), first.cause(),
                    alike.stream().map(Finding::urgency).min(Comparator.naturalOrder()).orElseThrow(),
                    alike.stream().skip(1).map(Finding::name).toList());
        }).toList();
    }

    private static String words(Cause cause) {
        return switch (cause) {
            case Cause.Unplaced unplaced -> unplaced.task().getStatus().getError();
            case Cause.DataAway away -> away.task().getStatus().getError();
            case Cause.Failed failed -> failed.task().getStatus().getError();
            case Cause.GivenUp over -> over.task().getStatus().getError();
            default -> "";
        };
    }
}
