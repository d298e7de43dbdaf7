package dev.mure.manager.planning.explain;

import com.google.protobuf.Timestamp;
import dev.mure.docker.StackLabel;
import dev.mure.manager.planning.explain.cluster.ClusterBackupCauses;
import dev.mure.manager.planning.explain.cluster.ContainedFailureCauses;
import dev.mure.manager.planning.explain.cluster.DeployCertificateCauses;
import dev.mure.manager.planning.explain.cluster.ManagerCauses;
import dev.mure.manager.planning.explain.cluster.QuotaCauses;
import dev.mure.manager.planning.explain.cluster.ReceiverCauses;
import dev.mure.manager.planning.explain.data.BackupCauses;
import dev.mure.manager.planning.explain.data.BindCauses;
import dev.mure.manager.planning.explain.data.DataCauses;
import dev.mure.manager.planning.explain.data.ImageCauses;
import dev.mure.manager.planning.explain.data.ImageVolumeCauses;
import dev.mure.manager.planning.explain.data.MoveCauses;
import dev.mure.manager.planning.explain.data.SoleCopyCauses;
import dev.mure.manager.planning.explain.data.WriterCauses;
import dev.mure.manager.planning.explain.model.Cause;
import dev.mure.manager.planning.explain.model.Finding;
import dev.mure.manager.planning.explain.model.ManagerObservations;
import dev.mure.manager.planning.explain.model.ProblemKind;
import dev.mure.manager.planning.explain.model.SlotName;
import dev.mure.manager.planning.explain.network.ClosedPorts;
import dev.mure.manager.planning.explain.network.DomainCauses;
import dev.mure.manager.planning.explain.network.NetworkCauses;
import dev.mure.manager.planning.explain.network.SmallNetworks;
import dev.mure.manager.planning.explain.releases.FailedDeployment;
import dev.mure.manager.planning.explain.releases.FailingDomains;
import dev.mure.manager.planning.explain.releases.OutdatedFiles;
import dev.mure.manager.planning.explain.services.BlockedStops;
import dev.mure.manager.planning.explain.services.DeploymentCauses;
import dev.mure.manager.planning.explain.services.HealthCheckCauses;
import dev.mure.manager.planning.explain.services.PiledReplicas;
import dev.mure.manager.planning.explain.services.RecurringFailureCauses;
import dev.mure.manager.planning.explain.services.ServiceCauses;
import dev.mure.manager.planning.explain.services.SlotCauses;
import dev.mure.manager.planning.explain.services.SlowStops;
import dev.mure.manager.planning.node.NodeUnavailability;
import dev.mure.manager.planning.service.StackStates;
import dev.mure.manager.planning.storage.location.VolumeSurvey;
import dev.mure.manager.planning.task.Slot;
import dev.mure.manager.planning.task.SlotId;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.Explanation;
import dev.mure.v1.Explanation.Subject;
import dev.mure.v1.NamedObject;
import dev.mure.v1.Node;
import dev.mure.v1.RolloutState;
import dev.mure.v1.Service;
import dev.mure.v1.Task;
import dev.mure.v1.Urgency;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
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
    private final DataCauses dataCauses;
    private final SlotCauses slotCauses;
    private final NodeCauses nodeCauses;
    private final ServiceCauses serviceCauses;
    private final DomainCauses domainCauses;
    private final BackupCauses backupCauses;
    private final PiledReplicas piledReplicas;
    private final SlowStops slowStops;

    /**
     * Creates the explanations for one snapshot of the state.
     *
     * @param nowMillis the current state time
     */
    public Explanations(ClusterState state, long nowMillis, ManagerObservations managers) {
        this(state, nowMillis, managers, VolumeSurvey.NONE);
    }

    /** @param volumes the nodes' responses for {@link DataCauses#volumesToSurvey} */
    public Explanations(ClusterState state, long nowMillis, ManagerObservations managers, VolumeSurvey volumes) {
        this.state = state;
        this.nowMillis = nowMillis;
        this.managers = managers;
        this.dataCauses = new DataCauses(state, volumes);
        this.slotCauses = new SlotCauses(state, nowMillis, dataCauses);
        this.nodeCauses = new NodeCauses(state, nowMillis, managers, slotCauses);
        this.serviceCauses = new ServiceCauses(state, nowMillis);
        this.domainCauses = new DomainCauses(state, nowMillis);
        this.backupCauses = new BackupCauses(state, nowMillis);
        this.piledReplicas = new PiledReplicas(state, nowMillis);
        this.slowStops = new SlowStops(state, nowMillis);
    }

    /**
     * Explains the whole cluster. Within one urgency, cluster-wide problems come first, then nodes, stacks that
     * are skipped, rolling back or partly rolled back, and services, each by name.
     */
    public List<Explanation> all() {
        List<Finding> findings = new ArrayList<>(findClusterWide());
        QuotaCauses.ofCluster(state).ifPresent(cause -> findings.add(Finding.ofCluster(cause)));
        ClusterBackupCauses.of(state).ifPresent(cause -> findings.add(Finding.ofCluster(cause)));
        findings.addAll(ReceiverCauses.find(state, nowMillis));
        ContainedFailureCauses.ofNamedObjects(state, managers).forEach(cause -> findings.add(Finding.ofCluster(cause)));
        new SmallNetworks(state).find().forEach(cause -> findings.add(Finding.ofCluster(cause)));
        nodeCauses.sharedHostnames().forEach(cause -> findings.add(Finding.ofCluster(cause)));
        DeployCertificateCauses.of(state, nowMillis).ifPresent(cause -> findings.add(Finding.ofCluster(cause)));
        state.nodes().stream().sorted(Comparator.comparing(Node::getName)).map(this::find).forEach(findings::addAll);
        state.objects(NamedObject.KindCase.STACK)
                .forEach(stack -> findings.addAll(ContainedFailureCauses.ofStack(stack, managers)));
        state.objects(NamedObject.KindCase.STACK).stream()
                .filter(stack -> stack.getStack().getRollout()
                        .getState() == RolloutState.ROLLOUT_STATE_ROLLBACK_STARTED
                        || !StackStates.keptServices(stack.getStack().getRollout()).isEmpty())
                .sorted(Comparator.comparing(NamedObject::getName))
                .flatMap(this::findDeployment).forEach(findings::add);
        state.objects(NamedObject.KindCase.STACK).stream().sorted(Comparator.comparing(NamedObject::getName))
                .flatMap(this::findManualChanges).forEach(findings::add);
        state.services().stream().sorted(Comparator.comparing(Service::getName))
                .flatMap(service -> find(service).stream())
                .filter(finding -> !isLostTask(finding))
                .forEach(findings::add);
        return render(findings);
    }

    /** Explains the problems that can affect any service, such as a missing leader or a broken network. */
    public List<Explanation> ofCluster() {
        return render(findClusterWide());
    }

    public List<Explanation> of(Service service) {
        return render(find(service));
    }

    /** Also notes changes by hand, for a user who asks about this service. A list of services would only be cluttered. */
    public List<Explanation> inDetail(Service service) {
        List<Finding> findings = new ArrayList<>(find(service));
        StackLabel.stackOf(service.getLabelsList()).flatMap(name -> state.objectNamed(NamedObject.KindCase.STACK, name))
                .flatMap(stack -> ManualChangeCauses.of(state, stack, service))
                .ifPresent(cause -> findings.add(Finding.of(service, cause)));
        return render(findings);
    }

    /**
     * Explains a stack: its latest deployment, then its services.
     *
     * @param stack empty if only Docker's client deployed it
     */
    public List<Explanation> ofStack(Optional<NamedObject> stack, List<Service> members) {
        List<Finding> findings = new ArrayList<>();
        if (stack.isPresent()) {
            findings.addAll(ContainedFailureCauses.ofStack(stack.get(), managers));
            findDeployment(stack.get()).forEach(findings::add);
            findManualChanges(stack.get()).forEach(findings::add);
        }
        members.forEach(member -> findings.addAll(find(member)));
        return render(findings);
    }

    private Stream<Finding> findDeployment(NamedObject stack) {
        return DeploymentCauses.of(state, stack).stream()
                .map(cause -> new Finding(Subject.STACK, stack.getId(), stack.getName(), cause));
    }

    private Stream<Finding> findManualChanges(NamedObject stack) {
        return ManualChangeCauses.of(state, stack).stream()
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
        if (findings.stream().allMatch(finding -> finding.cause().problem() == ProblemKind.DISK_FILLING
                || finding.cause().problem() == ProblemKind.HEAP_TOO_SMALL)
                && node.hasDescription()) {
            NodeUnavailability.of(node).map(reason -> nodeCauses.unavailable(node, reason))
                    .ifPresent(cause -> findings.add(Finding.of(node, cause)));
        }
        for (Service service : state.services()) {
            nodeCauses.avoidedBy(service)
                    .stream()
                    .filter(avoided -> avoided.id().equals(node.getId()))
                    .forEach(findings::add);
            endpointCauses(service).stream().filter(cause -> cause.affects(node))
                    .forEach(cause -> findings.add(Finding.of(service, cause)));
        }
        if (node.getAvailability() == Node.Availability.DRAIN) {
            findings.addAll(findSlowStops(node));
        }
        SoleCopyCauses.of(state, node).forEach(cause -> findings.add(Finding.of(node, cause)));
        state.tasksOnNode(node.getId())
                .stream()
                .filter(TaskStates::isDesired)
                .flatMap(task -> find(slotOf(task)).stream())
                .filter(finding -> !isLostTask(finding))
                .forEach(findings::add);
        return render(findings);
    }

    /** Includes stops on other nodes, because they use the disruption budget that the node's tasks wait for. */
    private List<Finding> findSlowStops(Node node) {
        return state.tasksOnNode(node.getId()).stream().filter(TaskStates::occupiesNode).map(Task::getServiceId)
                .distinct().flatMap(id -> findSlowStop(id).stream()).toList();
    }

    private Optional<Finding> findSlowStop(String serviceId) {
        return state.service(serviceId)
                .flatMap(service -> slowStops.of(service).map(cause -> Finding.of(service, cause)));
    }

    /** Explains the slot that the task belongs to, because an older task of the slot is only history. */
    public List<Explanation> of(Task task) {
        Slot slot = slotOf(task);
        List<Finding> findings = new ArrayList<>(find(slot).stream().toList());
        if (!slot.hasNoStoppingTasks(state)) {
            findSlowStop(task.getServiceId()).ifPresent(findings::add);
        }
        return render(findings);
    }

    private List<Explanation> render(List<Finding> findings) {
        // Each service of a split volume finds the same note.
        Set<String> splits = new HashSet<>();
        return findings.stream()
                .filter(finding -> finding.cause().problem() != ProblemKind.VOLUME_SPLIT
                        || splits.add(finding.cause().summary()))
                .map(finding -> isCauseOfFinishedRollback(finding) ? finding.asNote() : finding)
                .sorted(Comparator.comparing(Finding::urgency)).map(finding -> finding.render(state)).toList();
    }

    private boolean isCauseOfFinishedRollback(Finding finding) {
        Optional<Service> job = state.service(state.task(finding.id()).map(Task::getServiceId).orElse(finding.id()));
        Optional<Timestamp> since = finding.cause().since();
        return job.isPresent() && since.isPresent() && FailedDeployment.rollbackCausedBy(state, job.get(), since.get())
                .filter(rollback -> DeploymentCauses.hasRecovered(state, rollback)).isPresent();
    }

    private List<Finding> findClusterWide() {
        List<Cause> causes = new ArrayList<>(ManagerCauses.ofCluster(state, managers));
        causes.addAll(ContainedFailureCauses.ofPlanners(managers));
        causes.addAll(new NetworkCauses(state, nowMillis).find());
        return causes.stream().map(Finding::ofCluster).toList();
    }

    private List<Finding> find(Node node) {
        return nodeCauses.of(node).stream().map(cause -> Finding.of(node, cause)).toList();
    }

    private List<Finding> find(Service service) {
        if (service.hasOneOff()) {
            return List.of(); // Its client is told of its problems.
        }
        List<Finding> findings = new ArrayList<>(ContainedFailureCauses.ofService(service, managers));
        BlockedStops blockedStops = new BlockedStops(state, nowMillis);
        Optional<Cause> budget = service.getRemoved() ? Optional.empty() : blockedStops.usedUpBudget(service);
        budget.ifPresent(cause -> findings.add(Finding.of(service, cause)));
        // The advice for a stuck update, another image, would not help.
        Optional<Cause> serviceCause = serviceCauses.of(service)
                .filter(cause -> budget.isEmpty() || cause.problem() != ProblemKind.UPDATE_STUCK);
        serviceCause.ifPresent(cause -> findings.add(Finding.of(service, cause)));
        if (service.getRemoved()) {
            return List.copyOf(findings);
        }
        Optional<Cause> imageCause = ImageCauses.of(state, service);
        imageCause.ifPresent(cause -> findings.add(Finding.of(service, cause)));
        List<Finding> slotFindings = mergeSimilar(Slot.existingOf(state, service.getId())
                .stream()
                .flatMap(slot -> find(slot).stream())
                .filter(finding -> imageCause.filter(cause -> cause.covers(finding.cause())).isEmpty())
                .filter(finding -> serviceCause.filter(cause -> cause.covers(finding.cause())).isEmpty()));
        // An update fails while a task cannot reach its data, and neither a rollback nor another update would help.
        boolean lacksData =
                slotFindings.stream().anyMatch(finding -> finding.cause().problem() == ProblemKind.DATA_ELSEWHERE
                        || finding.cause().problem() == ProblemKind.WRITER_LOST);
        findings.addAll(lacksData ? 0 : findings.size(), slotFindings);
        // A crash loop and a failed update already report these failures.
        if (serviceCause.filter(cause -> cause.urgency() != Urgency.URGENCY_NOTE).isEmpty()
                && slotFindings.stream().allMatch(finding -> finding.cause().failedTask().isEmpty())) {
            new RecurringFailureCauses(state, nowMillis).of(service)
                    .ifPresent(cause -> findings.add(Finding.of(service, cause)));
        }
        blockedStops.missingPrimary(service).ifPresent(cause -> findings.add(Finding.of(service, cause)));
        new MoveCauses(state).of(service).forEach(cause -> findings.add(Finding.of(service, cause)));
        endpointCauses(service).forEach(cause -> findings.add(Finding.of(service, cause)));
        backupCauses.of(service).forEach(cause -> findings.add(Finding.of(service, cause)));
        FailingDomains.of(state, service, nowMillis).ifPresent(cause -> findings.add(Finding.of(service, cause)));
        if (findings.isEmpty()) {
            findings.addAll(nodeCauses.avoidedBy(service));
        }
        dataCauses.splitVolumes(service).forEach(cause -> findings.add(Finding.of(service, cause)));
        new WriterCauses(state).sharing(service).forEach(cause -> findings.add(Finding.of(service, cause)));
        ImageVolumeCauses.of(state, service).forEach(cause -> findings.add(Finding.of(service, cause)));
        dataCauses.excludedCopy(service, nowMillis).ifPresent(cause -> findings.add(Finding.of(service, cause)));
        new BindCauses(state).leftBehind(service, nowMillis)
                .ifPresent(cause -> findings.add(Finding.of(service, cause)));
        findSlowStop(service.getId()).ifPresent(findings::add);
        piledReplicas.of(service).ifPresent(cause -> findings.add(Finding.of(service, cause)));
        HealthCheckCauses.redirectedProbe(state, service).ifPresent(cause -> findings.add(Finding.of(service, cause)));
        OutdatedFiles.of(state, service).ifPresent(cause -> findings.add(Finding.of(service, cause)));
        return List.copyOf(findings);
    }

    private List<Cause> endpointCauses(Service service) {
        List<Cause> causes = new ArrayList<>(ClosedPorts.causes(state, service));
        if (!service.getRemoved()) {
            causes.addAll(domainCauses.of(service));
        }
        return causes;
    }

    /** True if a task waits for a node that is down. The node is already reported, together with such tasks. */
    private static boolean isLostTask(Finding finding) {
        return finding.subject() == Subject.TASK && finding.cause().problem() == ProblemKind.NODE_DOWN;
    }

    private Optional<Finding> find(Slot slot) {
        if (state.service(slot.id().serviceId()).filter(Service::hasOneOff).isPresent()) {
            return Optional.empty();
        }
        return slotCauses.of(slot).map(cause -> {
            Task task = slot.tasks().getLast();
            return new Finding(Subject.TASK, task.getId(), SlotName.of(state, task), cause,
                    cause.urgencyIn(slot), List.of());
        });
    }

    private Slot slotOf(Task task) {
        return Slot.of(state, new SlotId(task.getServiceId(), task.getSlot()));
    }

    /**
     * Merges findings of the same problem, which hundreds of slots may share. The first slot is reported, with the
     * names of the others.
     */
    private static List<Finding> mergeSimilar(Stream<Finding> findings) {
        Map<String, List<Finding>> byProblem = findings.collect(Collectors.groupingBy(
                finding -> finding.cause().problem() + finding.cause().error(), LinkedHashMap::new,
                Collectors.toList()));
        return byProblem.values().stream().map(similar -> {
            Finding first = similar.getFirst();
            return new Finding(first.subject(), first.id(), first.name(), first.cause(),
                    similar.stream().map(Finding::urgency).min(Comparator.naturalOrder()).orElseThrow(),
                    similar.stream().skip(1).map(Finding::name).toList());
        }).toList();
    }
}
