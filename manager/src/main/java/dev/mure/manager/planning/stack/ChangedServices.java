package dev.mure.manager.planning.stack;

import dev.mure.docker.StackLabel;
import dev.mure.manager.planning.service.StackStates;
import dev.mure.manager.state.spec.FileReference;
import dev.mure.manager.state.spec.StoredSpec;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.ChangedService;
import dev.mure.v1.DeployedSettings;
import dev.mure.v1.NamedObject;
import dev.mure.v1.Revision;
import dev.mure.v1.Service;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.StackRollout;
import dev.mure.v1.StackStep;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Finds the services of a stack that were changed or removed by hand since its last deployment. */
public final class ChangedServices {

    private ChangedServices() {}

    /** Returns them by name; none while a deployment or rollback is changing them itself. */
    public static List<ChangedService> of(ClusterState state, NamedObject stack) {
        StackRollout rollout = stack.getStack().getRollout();
        if (StackStates.isInProgress(rollout) || stack.getStack().getRemoved()) {
            return List.of();
        }
        List<ChangedService> changed = new ArrayList<>();
        boolean hasServices = false;
        for (StackStep step : rollout.getStepsList()) {
            if (step.getDeployed().getFingerprintsCount() == 0 || step.getProgress() != StackStep.Progress.DONE) {
                continue;
            }
            Optional<Service> service = state.serviceByName(step.getServiceName())
                    .filter(found -> StackLabel.belongsTo(found.getLabelsList(), stack.getName()));
            hasServices |= service.isPresent();
            List<String> settings = service.map(found -> settings(state, stack.getName(), found, step.getDeployed()))
                    .orElse(List.of());
            if (service.isEmpty() || !settings.isEmpty()) {
                changed.add(ChangedService.newBuilder().setName(step.getServiceName()).addAllSettings(settings)
                        .setRemoved(service.isEmpty()).build());
            }
        }
        changed.sort(Comparator.comparing(ChangedService::getName));
        return hasServices ? changed : List.of();
    }

    /** Returns, for example, {@code service shop_web was changed by hand: limit-memory}. */
    public static String describe(ChangedService service) {
        return "service " + service.getName() + (service.getRemoved()
                ? " was removed by hand"
                : " was changed by hand: " + String.join(", ", service.getSettingsList()));
    }

    /**
     * Returns the paths of the changed settings, except for the replicas and the container. Labels, domains and most of
     * the others change without a new revision.
     */
    public static List<String> pathsOutsideContainer(ClusterState state, Service service, DeployedSettings deployed) {
        if (deployed.getFingerprintsCount() == 0) {
            return List.of();
        }
        return ManualChanges.changed(deployed, currentSpec(state, service), () -> earlierSpecs(state, service)).stream()
                .filter(path -> !path.startsWith("task.container.") && !ManualChanges.isContent(path)
                        && !path.equals(ManualChanges.REPLICAS))
                .toList();
    }

    /** True if a container setting was changed by hand, or if the tag has moved, which the record cannot show. */
    static boolean hasOtherContainer(ClusterState state, Service service, DeployedSettings deployed) {
        return deployed.getFingerprintsCount() > 0 && (state.currentRevision(service).orElseThrow().getTagMoved()
                || ManualChanges.changed(deployed, currentSpec(state, service), () -> earlierSpecs(state, service))
                        .stream().anyMatch(path -> path.startsWith("task.container.")));
    }

    private static ServiceSpec currentSpec(ClusterState state, Service service) {
        return StoredSpec.of(service)
                .setTask(state.currentRevision(service).orElseGet(Revision::getDefaultInstance).getTask()).build();
    }

    private static List<String> settings(ClusterState state, String stack, Service service,
            DeployedSettings deployed) {
        ServiceSpec spec = currentSpec(state, service);
        return ManualChanges.changed(deployed, spec, () -> earlierSpecs(state, service)).stream()
                .filter(path -> !ManualChanges.isContent(path) || FileReference.in(spec.getTask())
                        .filter(file -> file.toString().equals(path)).flatMap(file -> file.in(state).stream())
                        .anyMatch(version -> wasUpdated(version, stack)))
                .map(ManualChanges::describe).distinct().toList();
    }

    private static Stream<ServiceSpec> earlierSpecs(ClusterState state, Service service) {
        return Stream.concat(Stream.of(service.getPrevious().getSpec()), state.revisionsOf(service.getId()).stream()
                .map(revision -> ServiceSpec.newBuilder().setTask(revision.getTask()).build()));
    }

    /** The files do not have the content of an external secret or config, so a change of it is no deviation. */
    private static boolean wasUpdated(NamedObject version, String stack) {
        return StackLabel.belongsTo(version.getLabelsList(), stack)
                && (version.hasSecret() ? version.getSecret() : version.getConfig()).getUpdateCount() > 0;
    }
}
