package dev.mure.manager.doors.control.stack;

import dev.mure.docker.StackLabel;
import dev.mure.manager.doors.api.DefaultNetwork;
import dev.mure.manager.doors.api.RequestChecks;
import dev.mure.manager.doors.control.Lookup;
import dev.mure.manager.doors.control.service.GivenLogin;
import dev.mure.manager.doors.control.service.LookedUpImage;
import dev.mure.manager.doors.control.service.RemoveService;
import dev.mure.manager.doors.control.service.ServiceViews;
import dev.mure.manager.doors.control.service.UpdateDifferences;
import dev.mure.manager.planning.IdSource;
import dev.mure.manager.planning.stack.Handovers;
import dev.mure.manager.planning.stack.StackOrder;
import dev.mure.manager.replication.leader.Decided;
import dev.mure.manager.replication.leader.Refusal;
import dev.mure.manager.state.spec.TaskNetworks;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.node.registry.ImageName;
import dev.mure.spec.StackValidation;
import dev.mure.v1.DeployStackRequest;
import dev.mure.v1.DeployStackResponse;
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
import dev.mure.v1.UpdateServiceResponse;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;

/** Finds out what is to become of each service of a stack, by doing it all to a copy of the state: their turns come later, but no refusal must. */
final class StackSteps {

    private final Series series;
    private final Series trial;
    private final IdSource ids;
    private final Map<String, LookedUpImage> images;
    private final DeployStackResponse.Builder answer;
    private final Set<String> warnings = new LinkedHashSet<>();

    /**
     * For one deployment.
     *
     * @param images what was looked up, by service
     * @param answer gets what is to become of each
     */
    StackSteps(Series series, IdSource ids, Map<String, LookedUpImage> images, DeployStackResponse.Builder answer) {
        this.series = series;
        this.trial = series.branch();
        this.ids = ids;
        this.images = images;
        this.answer = answer;
    }

    /** @param unfinished the rollout whose place this one takes: what that has touched still has to get good, or to go back */
    List<StackStep> of(DeployStackRequest request, StackRollout unfinished) throws Refusal {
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
        for (Service service : Stacks.services(series.state(), stack)) {
            if (!steps.containsKey(service.getName())) {
                step.apply(service.getName()).setGoes(request.getPrune());
            }
        }
        unfinished.getStepsList().stream().filter(StackStep::getTouched)
                .forEach(earlier -> carryOver(earlier, step.apply(earlier.getServiceName())));

        List<StackStep> tried = new ArrayList<>();
        for (StackStep untried : ordered(steps.values().stream().map(StackStep.Builder::build).toList())) {
            try {
                tried.add(tried(stack, untried));
            } catch (Refusal refusal) {
                throw refusal.about("service " + Lookup.plain(untried.getServiceName()));
            }
        }
        answer.addAllWarnings(warnings);
        return tried;
    }

    private void requireRoom(StackSpec stack, StackRollout unfinished) throws Refusal {
        long wanted = stack.getServicesList().stream().mapToLong(StackService::getSerializedSize).sum();
        long earlier = unfinished.getStepsList().stream().mapToLong(step -> step.getBefore().getSerializedSize()).sum();
        long present = Stacks.services(series.state(), stack.getName()).stream()
                .map(new ServiceViews(series.state())::spec).mapToLong(ServiceSpec::getSerializedSize).sum();
        // Stored specs have their defaults filled in: what was taken once is to be taken again.
        long bytes = Math.max(wanted, Math.max(earlier, present) * 2 / 3);
        RequestChecks.requireValid(() -> StackValidation.checkSize(stack.getName(), bytes));
    }

    private ServiceVersion wanted(String stack, StackService service) {
        ServiceSpec spec = service.getSpec().toBuilder()
                .clearLabels()
                .addAllLabels(StackLabel.with(service.getSpec().getLabelsList(), stack))
                .build();
        // Nodes that have trouble for a moment take no service out of its network.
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

    private void carryOver(StackStep earlier, StackStep.Builder step) {
        step.setTouched(true).setClockMillis(series.nowMillis());
        if (earlier.hasBefore()) {
            step.setBefore(earlier.getBefore());
        }
        Optional<Service> service = series.state().serviceByName(step.getServiceName());
        if (service.isPresent() && step.hasNext()) {
            step.setProgress(Progress.UNDER_WAY).setRevision(service.get().getRevision());
        }
    }

    private List<StackStep> ordered(List<StackStep> steps) throws Refusal {
        StackOrder order = StackOrder.of(Handovers.noted(series.state(), steps));
        RequestChecks.require(order.circle().isEmpty(), "ports: these services would wait for each other, since one"
                + " gets a port that another has now: " + String.join(", ", order.circle())
                + ": deploy once without that port");
        return order.steps();
    }

    private StackStep tried(String stack, StackStep untried) throws Refusal {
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
            change.setEffect(Effect.LEFT);
            return untried;
        } else if (present.isEmpty()) {
            lookedUp(step);
            warn(step, new ServiceTurn(trial, ids).create(step.getNext()).getWarningsList());
            change.setEffect(Effect.CREATED);
        } else if (updates(stack, step, present.get(), change)) {
            change.setEffect(Effect.CHANGED);
        } else {
            return step.clearNext().build();
        }
        return step.setProgress(Progress.WAITING).build();
    }

    private boolean updates(String stack, StackStep.Builder step, Service present, StackChange.Builder change)
            throws Refusal {
        if (!StackLabel.names(present.getLabelsList(), stack)) {
            throw new Refusal(Refusal.Kind.ALREADY_EXISTS, "exists and belongs to "
                    + Stacks.owner(present.getLabelsList()) + ": use another name, or remove it");
        }
        ClusterState before = trial.state();
        TaskSpec task = step.getNext().getSpec().getTask();
        if (!lookedUp(step)) {
            before.currentRevision(present)
                    .filter(now -> ImageName.same(now.getTask().getContainer().getImage(),
                            task.getContainer().getImage()))
                    .ifPresent(now -> step.getNextBuilder().setImageDigest(now.getImageDigest()));
        }
        Decided<UpdateServiceResponse> updated = new ServiceTurn(trial, ids).update(present, step.getNext());
        warn(step, updated.answer().getWarningsList());

        // A fresh login is no change of the service, and nothing to be taken back.
        GivenLogin login = ServiceTurn.login(step.getNext());
        login.requireFor(task);
        series.add(login.kept(present.getId()));
        step.getNextBuilder().clearRegistryLogin();

        if (updated.answer().getEffect() == UpdateServiceResponse.Effect.RESUMED) {
            change.addDifferences("its paused update is resumed");
        }
        change.addAllDifferences(UpdateDifferences.of(before, present,
                new ServiceViews(trial.state()).spec(trial.state().service(present.getId()).orElseThrow()),
                updated.mutations()));
        return updated.answer().getEffect() != UpdateServiceResponse.Effect.UNCHANGED;
    }

    /** Gives the step what its tag means now, and says whether that is known. */
    private boolean lookedUp(StackStep.Builder step) {
        LookedUpImage image = images.get(step.getServiceName());
        if (image == null) {
            return false;
        }
        warn(step, image.warnings());
        image.digest().ifPresent(step.getNextBuilder()::setImageDigest);
        return true;
    }

    private void warn(StackStep.Builder step, List<String> lines) {
        lines.forEach(line -> warnings.add("service " + step.getServiceName() + ": " + line));
    }
}
