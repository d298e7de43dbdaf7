package dev.mure.manager.api.control.stack;

import dev.mure.docker.StackLabel;
import dev.mure.manager.api.common.DefaultNetwork;
import dev.mure.manager.api.common.RequestChecks;
import dev.mure.manager.api.control.ObjectLookup;
import dev.mure.manager.api.control.service.RequestLogin;
import dev.mure.manager.api.control.service.ResolvedImage;
import dev.mure.manager.api.control.service.RemoveService;
import dev.mure.manager.api.control.service.ServiceViews;
import dev.mure.manager.api.control.service.UpdateDifferences;
import dev.mure.manager.planning.IdSource;
import dev.mure.manager.planning.stack.ResourceHandovers;
import dev.mure.manager.planning.stack.JobRuns;
import dev.mure.manager.planning.stack.ManualChanges;
import dev.mure.manager.planning.stack.OmittedServices;
import dev.mure.manager.planning.stack.StackOrder;
import dev.mure.manager.planning.stack.StackRollbackPlan;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.spec.FileReference;
import dev.mure.manager.state.spec.TaskNetworks;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.node.registry.ImageName;
import dev.mure.spec.StackValidation;
import dev.mure.v1.DeployStackRequest;
import dev.mure.v1.DeployStackResponse;
import dev.mure.v1.DeployedSettings;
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

/**
 * Plans the step for each service of a stack by applying all of them to a copy of the state. The steps run later, but
 * every rejection has to surface now.
 */
final class StackPlanBuilder {

    private final TransactionBuilder series;
    private final TransactionBuilder trial;
    private final IdSource ids;
    private final Map<String, ResolvedImage> images;
    private final FileConsumers files;
    private final DeployStackResponse.Builder answer;
    private final Set<String> warnings = new LinkedHashSet<>();

    /**
     * Creates a builder for one deployment.
     *
     * @param images the resolved images, by service name
     * @param response receives the planned change of each service
     */
    StackPlanBuilder(TransactionBuilder series, IdSource ids, Map<String, ResolvedImage> images, FileConsumers files,
            DeployStackResponse.Builder answer) {
        this.series = series;
        this.trial = series.branch();
        this.ids = ids;
        this.images = images;
        this.files = files;
        this.answer = answer;
    }

    /**
     * Builds the steps.
     *
     * @param deployed the records of earlier deployments, by service name
     * @param unfinished the rollout that this one replaces; the services that it has touched still have to become
     *     healthy or be rolled back
     */
    List<StackStep> of(DeployStackRequest request, Map<String, DeployedSettings> deployed, StackRollout unfinished)
            throws RejectedException {
        Set<String> inactive = Set.copyOf(request.getInactiveServicesList());
        String stack = request.getStack().getName();
        requireRoom(request.getStack(), unfinished);
        Map<String, StackStep.Builder> steps = new LinkedHashMap<>();
        Function<String, StackStep.Builder> step =
                name -> steps.computeIfAbsent(name, StackStep.newBuilder()::setServiceName);
        for (StackService service : request.getStack().getServicesList()) {
            step.apply(service.getSpec().getName())
                    .setNext(wanted(stack, service))
                    .addAllDependsOn(new TreeSet<>(service.getDependsOnList()));
        }
        for (Service service : StackMembers.services(series.state(), stack)) {
            if (!steps.containsKey(service.getName())) {
                step.apply(service.getName()).setGoes(!inactive.contains(service.getName())
                        && (request.getPrune() || isFailedJob(service, deployed)));
            }
        }
        steps.forEach((name, one) -> Optional.ofNullable(deployed.get(name)).ifPresent(one::setDeployed));
        Set<String> named = steps.values().stream().filter(StackStep.Builder::hasNext)
                .map(StackStep.Builder::getServiceName).collect(Collectors.toSet());
        unfinished.getStepsList().stream().filter(StackStep::getTouched)
                .forEach(earlier -> carryOver(earlier, step.apply(earlier.getServiceName()), named));
        List<StackStep> own = steps.values().stream().map(StackStep.Builder::build)
                .filter(one -> series.state().serviceByName(one.getServiceName())
                        .map(service -> StackLabel.names(service.getLabelsList(), stack)).orElse(true))
                .toList();
        checkOmitted(OmittedServices.conflicts(series.state(), own, inactive));
        for (Service user : files.outdated()) {
            StackStep.Builder known = steps.get(user.getName());
            if (known != null && (known.hasNext() || known.getGoes())) {
                continue;
            }
            if (user.hasJob()) {
                updateJob(user);
            } else {
                step.apply(user.getName()).setFilesOnly(true);
            }
        }

        List<StackStep> tried = new ArrayList<>();
        for (StackStep untried : ordered(steps.values().stream().map(StackStep.Builder::build).toList())) {
            try {
                tried.add(untried.getFilesOnly() ? triedFiles(untried) : tried(stack, untried, inactive));
            } catch (RejectedException refusal) {
                throw refusal.about("service " + ObjectLookup.plain(untried.getServiceName()));
            }
        }
        answer.addAllWarnings(warnings);
        return tried;
    }

    /** A rollback keeps a failed job for its log, but only until the next deployment. */
    private boolean isFailedJob(Service service, Map<String, DeployedSettings> deployed) {
        return JobRuns.isAbandoned(series.state(), service,
                deployed.getOrDefault(service.getName(), DeployedSettings.getDefaultInstance()))
                && !JobRuns.isRunning(series.state(), service);
    }

    private void checkOmitted(List<OmittedServices.Conflict> conflicts) throws RejectedException {
        for (OmittedServices.Conflict conflict : conflicts) {
            String line = "service " + ObjectLookup.plain(conflict.service()) + ": " + conflict.message();
            RequestChecks.require(!conflict.refused(), line);
            warnings.add(line);
        }
    }

    /** Updates a job that is not in the stack's files. It needs no step, because nothing is started. */
    private void updateJob(Service job) throws RejectedException {
        if (files.updateJob(series, job)) {
            answer.addChangesBuilder().setKind("service").setName(job.getName()).setEffect(Effect.CHANGED)
                    .setReason(uses(job) + "; the job is not run again");
            return;
        }
        files.outdatedFiles(job).forEach(file -> warnings.add("job " + job.getName() + " keeps the old content of "
                + file + ", since a manager is older or away: 'mure " + FileReference.word(file.kind()) + " update "
                + file.name() + " FILE' runs it with the new content"));
    }

    private String uses(Service user) {
        return "it uses "
                + files.outdatedFiles(user).stream().map(FileReference::toString).collect(Collectors.joining(", "));
    }

    private StackStep triedFiles(StackStep untried) throws RejectedException {
        ClusterState before = trial.state();
        Optional<Service> user = before.serviceByName(untried.getServiceName())
                .filter(service -> !files.outdatedFiles(service).isEmpty());
        if (user.isEmpty()) {
            return untried;
        }
        new StepApplier(trial, ids).updateFiles(untried.toBuilder(), files, false);
        answer.addChangesBuilder().setKind("service").setName(untried.getServiceName()).setEffect(Effect.CHANGED)
                .setReason(uses(user.get()))
                .addAllDifferences(UpdateDifferences.of(before, user.get(),
                        files.updated(new ServiceViews(before).spec(user.get())), List.of()));
        return untried.toBuilder().setProgress(Progress.WAITING).build();
    }

    private void requireRoom(StackSpec stack, StackRollout unfinished) throws RejectedException {
        long wanted = stack.getServicesList().stream().mapToLong(StackService::getSerializedSize).sum();
        long earlier = unfinished.getStepsList().stream().mapToLong(step -> step.getBefore().getSerializedSize()).sum();
        long present = StackMembers.services(series.state(), stack.getName()).stream()
                .map(new ServiceViews(series.state())::spec).mapToLong(ServiceSpec::getSerializedSize).sum();
        // Discount stored specs, which have their defaults filled in: a stack that was accepted once must be accepted
        // again.
        long bytes = Math.max(wanted, Math.max(earlier, present) * 2 / 3);
        RequestChecks.requireValid(() -> StackValidation.checkSize(stack.getName(), bytes));
    }

    private ServiceVersion wanted(String stack, StackService service) {
        ServiceSpec spec = service.getSpec().toBuilder()
                .clearLabels()
                .addAllLabels(StackLabel.with(service.getSpec().getLabelsList(), stack))
                .build();
        // A temporary problem on the nodes must not detach a service from its network.
        boolean attached = series.state().serviceByName(spec.getName())
                .filter(known -> !TaskNetworks.of(series.state(), known).isEmpty()).isPresent();
        DefaultNetwork missing = DefaultNetwork.of(spec).ifMissingOn(attached ? List.of() : series.state().nodes());
        warnings.addAll(missing.warning());
        ServiceVersion.Builder version = ServiceVersion.newBuilder().setSpec(missing.without(spec));
        if (service.hasRegistryLogin()) {
            version.setRegistryLogin(service.getRegistryLogin());
        }
        return version.build();
    }

    /**
     * Carries a touched step of the unfinished rollout over into this one.
     *
     * @param definedServices the services in the stack's files
     */
    private void carryOver(StackStep earlier, StackStep.Builder step, Set<String> named) {
        boolean filesOnly = StackRollbackPlan.changedOnlyFiles(earlier);
        if (filesOnly && (step.hasNext() || step.getGoes())) {
            // The new step records the whole spec; a rollback then corrects the versions of its secrets.
            return;
        }
        step.setTouched(true).setFilesOnly(filesOnly).setClockMillis(series.nowMillis());
        if (earlier.hasBefore()) {
            step.setBefore(earlier.getBefore());
        }
        Optional<Service> service = series.state().serviceByName(step.getServiceName());
        if (service.isPresent() && (step.hasNext() || step.getFilesOnly())) {
            step.setProgress(Progress.UNDER_WAY).setRevision(service.get().getRevision());
        }
        if (step.hasNext() && !earlier.hasBefore()) {
            earlier.getTakesOverFromList().stream().filter(giver -> !named.contains(giver))
                    .forEach(step::addTakesOverFrom);
        }
    }

    private List<StackStep> ordered(List<StackStep> steps) throws RejectedException {
        StackOrder order = StackOrder.of(ResourceHandovers.noted(series.state(), steps));
        RequestChecks.require(order.circle().isEmpty(), "ports: these services would wait for each other, since one"
                + " gets a port that another has now: " + String.join(", ", order.circle())
                + ": deploy once without that port");
        return order.steps();
    }

    private StackStep tried(String stack, StackStep untried, Set<String> inactive) throws RejectedException {
        StackStep.Builder step = untried.toBuilder();
        Optional<Service> present = trial.state().serviceByName(step.getServiceName());
        if (!step.hasNext() && present.isEmpty()) {
            return untried;
        }
        StackChange.Builder change = answer.addChangesBuilder().setKind("service").setName(step.getServiceName());
        if (step.getGoes()) {
            trial.add(new RemoveService(present.orElseThrow().getId()));
            change.setEffect(Effect.REMOVED);
        } else if (!step.hasNext()) {
            change.setEffect(Effect.LEFT)
                    .setReason(inactive.contains(step.getServiceName()) ? "its profile is not active" : "");
            return untried;
        } else if (present.isEmpty()) {
            lookedUp(step);
            warn(step, new StepApplier(trial, ids).create(step.getNext()).getWarningsList());
            if (step.hasDeployed()) {
                warn(step, List.of("was removed by hand, and the deployment creates it again"));
            }
            step.getNextBuilder().setDeployed(ManualChanges.record(
                    new ServiceViews(trial.state())
                            .spec(trial.state().serviceByName(step.getServiceName()).orElseThrow()),
                    step.getNext().getSpec().getReplicated().hasReplicas()));
            change.setEffect(Effect.CREATED);
        } else if (updates(stack, step, present.get(), change)) {
            change.setEffect(Effect.CHANGED);
        } else {
            return step.setDeployed(step.getNext().getDeployed()).clearNext().build();
        }
        return step.setProgress(Progress.WAITING).build();
    }

    private boolean updates(String stack, StackStep.Builder step, Service present, StackChange.Builder change)
            throws RejectedException {
        if (!StackLabel.names(present.getLabelsList(), stack)) {
            throw new RejectedException(RejectedException.Kind.ALREADY_EXISTS, "exists and belongs to "
                    + StackMembers.owner(present.getLabelsList()) + ": use another name, or remove it");
        }
        ClusterState before = trial.state();
        TaskSpec task = step.getNext().getSpec().getTask();
        if (!lookedUp(step)) {
            before.currentRevision(present)
                    .filter(now -> ImageName.same(now.getTask().getContainer().getImage(),
                            task.getContainer().getImage()))
                    .ifPresent(now -> keepImage(now, step.getNextBuilder()));
        }
        boolean changes = new ServiceUpdateDryRun(trial, ids, present, lines -> warn(step, lines)).run(step, change);

        // New registry credentials do not change the service, and are not rolled back.
        RequestLogin login = StepApplier.login(step.getNext());
        login.requireFor(task);
        series.add(login.kept(present.getId()));
        step.getNextBuilder().clearRegistryLogin();
        return changes;
    }

    private static void keepImage(Revision current, ServiceVersion.Builder next) {
        next.setImageDigest(current.getImageDigest());
        if (current.hasImageDetails()) {
            next.setImageDetails(current.getImageDetails());
        }
    }

    /** Copies the resolved digest and details into the step; returns false if the image was not resolved. */
    private boolean lookedUp(StackStep.Builder step) {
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
        lines.forEach(line -> warnings.add("service " + step.getServiceName() + ": " + line));
    }
}
