package dev.mure.manager.operations.stack;

import dev.mure.docker.StackLabel;
import dev.mure.manager.operations.ObjectLookup;
import dev.mure.manager.operations.RequestChecks;
import dev.mure.manager.operations.domain.DomainChecks;
import dev.mure.manager.operations.domain.DomainSecrets;
import dev.mure.manager.operations.domain.ProtectionWarnings;
import dev.mure.manager.operations.service.AnonymousVolumes;
import dev.mure.manager.operations.service.HostAccessCheck;
import dev.mure.manager.operations.service.RemoveService;
import dev.mure.manager.operations.service.RequestLogin;
import dev.mure.manager.operations.service.ResolvedImage;
import dev.mure.manager.operations.service.ServiceViews;
import dev.mure.manager.operations.service.UpdateDifferences;
import dev.mure.manager.planning.images.PushedImages;
import dev.mure.manager.planning.images.Releases;
import dev.mure.manager.planning.rollback.ReleaseHistory;
import dev.mure.manager.planning.rollback.StackRollbackPlan;
import dev.mure.manager.planning.service.StackStates;
import dev.mure.manager.planning.stack.JobRuns;
import dev.mure.manager.planning.stack.ManualChanges;
import dev.mure.manager.planning.stack.OmittedServices;
import dev.mure.manager.planning.stack.ResourceHandovers;
import dev.mure.manager.planning.stack.StackOrder;
import dev.mure.manager.planning.stack.steps.StopsBeforeJobs;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.spec.FileReference;
import dev.mure.manager.state.spec.HostAccessPolicy;
import dev.mure.manager.state.spec.TaskNetworks;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.IdSource;
import dev.mure.node.registry.ImageName;
import dev.mure.spec.ServiceMessage;
import dev.mure.spec.StackValidation;
import dev.mure.spec.host.HostAccess;
import dev.mure.v1.ContainerSpec;
import dev.mure.v1.DeployStackRequest;
import dev.mure.v1.DeployStackResponse;
import dev.mure.v1.DeployedSettings;
import dev.mure.v1.Label;
import dev.mure.v1.Mutation;
import dev.mure.v1.NamedObject;
import dev.mure.v1.Revision;
import dev.mure.v1.Service;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.ServiceVersion;
import dev.mure.v1.StackChange;
import dev.mure.v1.StackChange.Effect;
import dev.mure.v1.StackRollout;
import dev.mure.v1.StackService;
import dev.mure.v1.StackSpec;
import dev.mure.v1.StackStep;
import dev.mure.v1.StackStep.Progress;
import dev.mure.v1.TaskSpec;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Plans the step for each service of a stack by applying all of them to a copy of the state. The steps run later, but
 * every rejection has to surface now.
 */
final class StackPlanBuilder {

    private final TransactionBuilder transaction;
    private final TransactionBuilder dryRun;
    private final IdSource ids;
    private final Map<String, ResolvedImage> images;
    private final FileConsumers consumers;
    private final DeployStackResponse.Builder response;
    private final Set<String> warnings = new LinkedHashSet<>();

    /**
     * Creates a builder for one deployment.
     *
     * @param images the resolved images, by service name
     * @param response receives the planned change of each service
     */
    StackPlanBuilder(TransactionBuilder transaction, IdSource ids, Map<String, ResolvedImage> images,
            FileConsumers consumers,
            DeployStackResponse.Builder response) {
        this.transaction = transaction;
        this.dryRun = transaction.branch();
        this.ids = ids;
        this.images = images;
        this.consumers = consumers;
        this.response = response;
    }

    /**
     * Builds the steps.
     *
     * @param deployed the records of earlier deployments, by service name
     * @param unfinished the rollout that this one replaces; the services that it has touched still have to become
     *     healthy or be rolled back
     */
    List<StackStep> build(DeployStackRequest request, Map<String, DeployedSettings> deployed, StackRollout unfinished)
            throws RejectedException {
        Set<String> inactive = Set.copyOf(request.getInactiveServicesList());
        String stack = request.getStack().getName();
        RequestChecks.requireValidMessage(request.getMessage());
        requireWithinSizeLimit(request.getStack(), unfinished);
        Map<String, StackStep.Builder> steps = new LinkedHashMap<>();
        Function<String, StackStep.Builder> step =
                name -> steps.computeIfAbsent(name, StackStep.newBuilder()::setServiceName);
        for (StackService service : request.getStack().getServicesList()) {
            step.apply(service.getSpec().getName())
                    .setNext(desiredVersion(stack, service).setMessage(request.getMessage()))
                    .addAllDependsOn(new TreeSet<>(service.getDependsOnList()));
        }
        for (Service service : StackMembers.services(transaction.state(), stack)) {
            if (!steps.containsKey(service.getName())) {
                boolean omitted = !inactive.contains(service.getName());
                step.apply(service.getName()).setOmitted(omitted)
                        .setGoes(omitted && (request.getPrune() || isFailedJob(service, deployed)));
            }
        }
        steps.forEach((name, candidate) -> Optional.ofNullable(deployed.get(name)).ifPresent(candidate::setDeployed));
        Set<String> definedServices = steps.values().stream().filter(StackStep.Builder::hasNext)
                .map(StackStep.Builder::getServiceName).collect(Collectors.toSet());
        unfinished.getStepsList().stream().filter(earlier -> earlier.getTouched() && !isOvertaken(earlier, unfinished))
                .forEach(earlier -> carryOver(earlier, step.apply(earlier.getServiceName()), definedServices));
        steps.values().forEach(this::markUnfinishedJob);
        List<StackStep> ownSteps = steps.values().stream().map(StackStep.Builder::build)
                .filter(candidate -> transaction.state().serviceByName(candidate.getServiceName())
                        .map(service -> StackLabel.belongsTo(service.getLabelsList(), stack)).orElse(true))
                .toList();
        checkOmitted(OmittedServices.conflicts(transaction.state(), ownSteps, inactive));
        for (Service consumer : consumers.outdatedServices()) {
            StackStep.Builder existing = steps.get(consumer.getName());
            if (existing != null && (existing.hasNext() || existing.getGoes())) {
                continue;
            }
            if (consumer.hasJob()) {
                updateJob(consumer);
            } else {
                step.apply(consumer.getName()).setFilesOnly(true);
            }
        }

        List<StackStep> planned = new ArrayList<>();
        UpdateDifferences differences = new UpdateDifferences(request.getShowValues());
        for (StackStep draft : ordered(steps.values().stream().map(StackStep.Builder::build).toList())) {
            try {
                planned.add(draft.getFilesOnly()
                        ? planFilesOnlyStep(draft)
                        : planStep(stack, draft, inactive, differences));
                RawVariables.requireKept(transaction.state(), draft, request.getEnvFileLinesList());
            } catch (RejectedException rejection) {
                throw rejection
                        .withPrefix(ServiceMessage.subject(ObjectLookup.formatReference(draft.getServiceName())));
            }
        }
        checkStops(planned);
        checkDomains(stack);
        warnings.addAll(ProtectionWarnings.of(transaction.state(), dryRun.mutations()));
        response.addAllWarnings(warnings);
        return planned;
    }

    /**
     * Marks the unfinished jobs that no rollback has seen: one of the files that has failed in a run by hand, and one
     * that a superseded deployment leaves behind.
     */
    private void markUnfinishedJob(StackStep.Builder step) {
        ClusterState state = transaction.state();
        state.serviceByName(step.getServiceName()).filter(job -> job.hasJob() && step.hasDeployed())
                .filter(job -> step.hasNext()
                        ? JobRuns.isOutstanding(state, job, step.getDeployed())
                        : StackRollbackPlan.isUnfinishedJob(state, step.build()))
                .ifPresent(job -> step.getDeployedBuilder().setUnfinishedRevision(job.getRevision()));
    }

    /** True if a rollback has restored the step's service, and a user has given it another release since. */
    private boolean isOvertaken(StackStep step, StackRollout unfinished) {
        ClusterState state = transaction.state();
        Optional<Service> service = state.serviceByName(step.getServiceName()).filter(found -> !found.hasJob());
        boolean started = step.getProgress() == Progress.UNDER_WAY || step.getProgress() == Progress.DONE;
        return StackStates.isRollback(unfinished) && started && service.isPresent()
                && state.revision(service.get().getId(), step.getRevision())
                        .filter(restored -> !new ReleaseHistory(state, service.get()).isCurrent(restored)).isPresent();
    }

    private void checkStops(List<StackStep> steps) throws RejectedException {
        StopsBeforeJobs stops = new StopsBeforeJobs(transaction.state(), steps);
        for (StackStep step : steps) {
            RequestChecks.require(!stops.goesFirst(step) || step.getTakesOverFromCount() == 0,
                    ServiceMessage.about(step.getServiceName(),
                            "must stop before its jobs run, so it cannot wait for a port,"
                                    + " domain or volume of " + String.join(", ", step.getTakesOverFromList())
                                    + ": deploy 'replicas: 0' first, and then the rest"));
        }
    }

    /** Checks the result of all steps, because a domain and its secret may change in the same deployment. */
    private void checkDomains(String stack) throws RejectedException {
        ClusterState deployed = dryRun.state();
        for (Service service : StackMembers.services(deployed, stack)) {
            DomainChecks.checkDeployed(deployed, service);
        }
        for (String id : consumers.currentIds()) {
            Optional<NamedObject> secret = deployed.object(id).filter(NamedObject::hasSecret);
            if (secret.isPresent()) {
                DomainSecrets.checkUsers(deployed, secret.get().getName());
            }
        }
    }

    /** A rollback keeps a failed job for its log, but only until the next deployment. */
    private boolean isFailedJob(Service service, Map<String, DeployedSettings> deployed) {
        return JobRuns.isAbandoned(transaction.state(), service,
                deployed.getOrDefault(service.getName(), DeployedSettings.getDefaultInstance()))
                && !JobRuns.isRunning(transaction.state(), service);
    }

    private void checkOmitted(List<OmittedServices.Conflict> conflicts) throws RejectedException {
        for (OmittedServices.Conflict conflict : conflicts) {
            String line = ServiceMessage.about(ObjectLookup.formatReference(conflict.service()), conflict.message());
            RequestChecks.require(!conflict.fatal(), line);
            warnings.add(line);
        }
    }

    /** Updates a job that is not in the stack's files. It needs no step, because nothing is started. */
    private void updateJob(Service job) throws RejectedException {
        consumers.updateJob(transaction, job);
        response.addChangesBuilder().setKind("service").setName(job.getName()).setEffect(Effect.CHANGED)
                .setReason(usageReason(job) + "; the job is not run again");
    }

    private String usageReason(Service consumer) {
        return "it uses "
                + consumers.outdatedFiles(consumer).stream().map(FileReference::toString)
                        .collect(Collectors.joining(", "));
    }

    private StackStep planFilesOnlyStep(StackStep draft) throws RejectedException {
        ClusterState before = dryRun.state();
        Optional<Service> consumer = before.serviceByName(draft.getServiceName())
                .filter(service -> !consumers.outdatedFiles(service).isEmpty());
        if (consumer.isEmpty()) {
            return draft;
        }
        new StepApplier(dryRun, ids, StackRollout.newBuilder()).updateSecretsAndConfigs(draft.toBuilder(),
                consumers);
        StackChange.Builder change = response.addChangesBuilder();
        StackDryRun.describeSlots(dryRun.state(), dryRun.state().service(consumer.get().getId()).orElseThrow(), change);
        change.setKind("service").setName(draft.getServiceName()).setEffect(Effect.CHANGED)
                .setReason(usageReason(consumer.get()))
                .addAllDifferences(UpdateDifferences.WITHOUT_VALUES.asLines(before, consumer.get(),
                        consumers.withCurrentVersions(new ServiceViews(before).spec(consumer.get())), List.of()));
        return draft.toBuilder().setProgress(Progress.WAITING).build();
    }

    private void requireWithinSizeLimit(StackSpec stack, StackRollout unfinished) throws RejectedException {
        long requested = stack.getServicesList().stream().mapToLong(StackService::getSerializedSize).sum();
        long earlier = unfinished.getStepsList().stream().mapToLong(step -> step.getBefore().getSerializedSize()).sum();
        long current = StackMembers.services(transaction.state(), stack.getName()).stream()
                .map(new ServiceViews(transaction.state())::spec).mapToLong(ServiceSpec::getSerializedSize).sum();
        // Discount stored specs, which have their defaults filled in: a stack that was accepted once must be accepted
        // again.
        long bytes = Math.max(requested, Math.max(earlier, current) * 2 / 3);
        RequestChecks.requireValid(() -> StackValidation.checkSize(stack.getName(), bytes));
    }

    private ServiceVersion.Builder desiredVersion(String stack, StackService service) throws RejectedException {
        try {
            HostAccessCheck.requireApplicable(transaction.state(), service.getSpec());
        } catch (RejectedException rejection) {
            throw rejection
                    .withPrefix(ServiceMessage.subject(ObjectLookup.formatReference(service.getSpec().getName())));
        }
        // Restricted now, so that the step does what the plan showed even if host access is enabled before it runs.
        HostAccessPolicy.warning(transaction.state(), service.getSpec())
                .ifPresent(warning -> warnings.add(ServiceMessage.about(service.getSpec().getName(), warning)));
        ServiceSpec spec = HostAccessPolicy.restrict(transaction.state(), service.getSpec()).toBuilder()
                .clearLabels()
                .addAllLabels(StackLabel.withStack(service.getSpec().getLabelsList(), stack))
                .build();
        DefaultNetwork unsupported = unsupportedNetwork(transaction.state(), spec);
        warnings.addAll(unsupported.warning());
        ServiceVersion.Builder version = ServiceVersion.newBuilder().setSpec(unsupported.removeFrom(spec));
        if (service.hasRegistryLogin()) {
            version.setRegistryLogin(service.getRegistryLogin());
        }
        return version;
    }

    /** Returns the default network, if the service has to run without it. */
    static DefaultNetwork unsupportedNetwork(ClusterState state, ServiceSpec spec) {
        // A temporary problem on the nodes must not detach a service from its network.
        boolean attached = state.serviceByName(spec.getName())
                .filter(existing -> !TaskNetworks.of(state, existing).isEmpty()).isPresent();
        return DefaultNetwork.of(spec).ifUnsupportedOn(attached ? List.of() : state.nodes());
    }

    /**
     * Carries a touched step of the unfinished rollout over into this one.
     *
     * @param definedServices the services in the stack's files
     */
    private void carryOver(StackStep earlier, StackStep.Builder step, Set<String> definedServices) {
        boolean filesOnly = StackRollbackPlan.changedOnlyFiles(earlier);
        if (filesOnly && (step.hasNext() || step.getGoes())) {
            // The new step records the whole spec; a rollback then corrects the versions of its secrets.
            return;
        }
        step.setTouched(true).setFilesOnly(filesOnly).setClockMillis(transaction.nowMillis());
        if (earlier.hasBefore()) {
            step.setBefore(earlier.getBefore());
        }
        Optional<Service> service = transaction.state().serviceByName(step.getServiceName());
        if (service.isPresent() && (step.hasNext() || step.getFilesOnly())) {
            step.setProgress(Progress.UNDER_WAY).setRevision(service.get().getRevision());
        }
        if (step.hasNext() && !earlier.hasBefore()) {
            earlier.getTakesOverFromList().stream().filter(predecessor -> !definedServices.contains(predecessor))
                    .forEach(step::addTakesOverFrom);
        }
    }

    private List<StackStep> ordered(List<StackStep> steps) throws RejectedException {
        StackOrder order = StackOrder.of(ResourceHandovers.annotate(transaction.state(), steps));
        RequestChecks.require(order.cycle().isEmpty(), "ports: these services would wait for each other, since one"
                + " gets a port or domain that another has now: " + String.join(", ", order.cycle())
                + ": deploy once without it");
        return order.steps();
    }

    private StackStep planStep(String stack, StackStep draft, Set<String> inactive, UpdateDifferences differences)
            throws RejectedException {
        StackStep.Builder step = draft.toBuilder();
        ClusterState before = dryRun.state();
        int earlierMutations = dryRun.mutations().size();
        Optional<Service> current = before.serviceByName(step.getServiceName());
        if (!step.hasNext() && current.isEmpty()) {
            return draft;
        }
        StackChange.Builder change = response.addChangesBuilder().setKind("service").setName(step.getServiceName());
        if (step.getGoes()) {
            dryRun.add(new RemoveService(current.orElseThrow().getId()));
            change.setEffect(Effect.REMOVED);
        } else if (!step.hasNext()) {
            change.setEffect(Effect.LEFT)
                    .setReason(inactive.contains(step.getServiceName()) ? "its profile is not active" : "");
            return draft;
        } else if (current.isEmpty()) {
            applyResolvedImage(step);
            warn(step, new ServiceChanges(dryRun).create(ids.next(), step.getNext()).getWarningsList());
            if (step.hasDeployed()) {
                warn(step, List.of("was removed by hand, and the deployment creates it again"));
            }
            step.getNextBuilder().setDeployed(ManualChanges.record(
                    new ServiceViews(dryRun.state())
                            .spec(dryRun.state().serviceByName(step.getServiceName()).orElseThrow()),
                    step.getNext().getSpec().getReplicated().hasReplicas()));
            StackDryRun.describeCreation(dryRun.state(),
                    dryRun.state().serviceByName(step.getServiceName()).orElseThrow(), change);
            HostAccess.settings(step.getNext().getSpec().getTask())
                    .forEach(setting -> change.addDifferences("host access: " + setting));
        } else if (planUpdate(stack, step, current.get(), change, differences)) {
            change.setEffect(Effect.CHANGED);
        } else {
            change.clearReplacedSlots(); // They belong to a rollout that goes on with or without the deployment.
            return step.setDeployed(step.getNext().getDeployed()).clearNext().build();
        }
        AnonymousVolumes.requireNoNewLoss(before, dryRun.state(), step.getServiceName());
        // A later step may take a protected path over, so only the result of all steps counts.
        List<Mutation> all = dryRun.mutations();
        for (String line : ProtectionWarnings.of(before, all.subList(earlierMutations, all.size()))) {
            warnings.remove(ServiceMessage.about(step.getServiceName(), line));
        }
        Releases.change(before, dryRun.state(), step.getServiceName()).ifPresent(change::setRelease);
        return step.setProgress(Progress.WAITING).build();
    }

    private boolean planUpdate(String stack, StackStep.Builder step, Service current, StackChange.Builder change,
            UpdateDifferences differences)
            throws RejectedException {
        if (!StackLabel.belongsTo(current.getLabelsList(), stack)) {
            throw new RejectedException(RejectedException.Kind.ALREADY_EXISTS, "exists and belongs to "
                    + StackMembers.describeOwner(current.getLabelsList()) + ": use another name, or remove it");
        }
        ClusterState before = dryRun.state();
        TaskSpec task = step.getNext().getSpec().getTask();
        Optional<Revision> running = before.currentRevision(current)
                .filter(revision -> PushedImages.isExactReference(task.getContainer().getImage(), revision));
        if (running.isPresent()) {
            keepReference(current, running.get(), step.getNextBuilder());
        } else if (!applyResolvedImage(step)) {
            before.currentRevision(current)
                    .filter(revision -> ImageName.isSameImage(revision.getTask().getContainer().getImage(),
                            task.getContainer().getImage()))
                    .ifPresent(revision -> keepImage(revision, step.getNextBuilder()));
        }
        boolean hasChanges =
                new ServiceUpdateDryRun(dryRun, current, differences, lines -> warn(step, lines)).run(step, change);

        // New registry credentials do not change the service, and are not rolled back.
        RequestLogin login = ServiceChanges.login(step.getNext());
        login.validateFor(task);
        transaction.add(login.storeMutations(current.getId()));
        step.getNextBuilder().clearRegistryLogin();
        return hasChanges;
    }

    /** Adding the digest that a service runs already is no change, so that an export replaces no task. */
    private static void keepReference(Service service, Revision current, ServiceVersion.Builder next) {
        ContainerSpec container = current.getTask().getContainer();
        ServiceSpec.Builder spec = next.getSpecBuilder();
        spec.getTaskBuilder().getContainerBuilder().setImage(container.getImage())
                .setPushedImage(container.getPushedImage());
        List<Label> labels = Stream.concat(
                spec.getLabelsList().stream().filter(label -> !label.getKey().equals(StackLabel.IMAGE_KEY)),
                service.getLabelsList().stream().filter(label -> label.getKey().equals(StackLabel.IMAGE_KEY))).toList();
        spec.clearLabels().addAllLabels(labels);
        keepImage(current, next);
    }

    private static void keepImage(Revision current, ServiceVersion.Builder next) {
        next.setImageDigest(current.getImageDigest());
        if (current.hasImageDetails()) {
            next.setImageDetails(current.getImageDetails());
        }
    }

    /** Copies the resolved digest and details into the step; returns false if the image was not resolved. */
    private boolean applyResolvedImage(StackStep.Builder step) {
        ResolvedImage image = images.get(step.getServiceName());
        if (image == null) {
            return false;
        }
        warn(step, image.warnings());
        image.digest().ifPresent(step.getNextBuilder()::setImageDigest);
        image.details().ifPresent(step.getNextBuilder()::setImageDetails);
        return true;
    }

    private void warn(StackStep.Builder step, List<String> lines) {
        lines.forEach(line -> warnings.add(ServiceMessage.about(step.getServiceName(), line)));
    }
}
