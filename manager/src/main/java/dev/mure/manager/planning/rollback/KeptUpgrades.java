package dev.mure.manager.planning.rollback;

import dev.mure.manager.planning.judging.ServingRecords;
import dev.mure.manager.planning.judging.Verdicts;
import dev.mure.manager.planning.service.StackStates;
import dev.mure.manager.planning.stack.ManualChanges;
import dev.mure.manager.planning.stack.ResourceHandovers;
import dev.mure.manager.planning.storage.backups.BackupRecords;
import dev.mure.manager.planning.storage.location.DataUpgrades;
import dev.mure.manager.planning.task.Slot;
import dev.mure.manager.state.spec.FileReference;
import dev.mure.manager.state.spec.ServiceDomain;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.node.registry.ImageName;
import dev.mure.v1.FailureKind;
import dev.mure.v1.Mount;
import dev.mure.v1.NamedObject;
import dev.mure.v1.PauseCause;
import dev.mure.v1.Revision;
import dev.mure.v1.Rollout;
import dev.mure.v1.Service;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.ServiceVersion;
import dev.mure.v1.StackRollout;
import dev.mure.v1.StackStep;
import dev.mure.v1.TaskSpec;
import dev.mure.v1.UpdateConfig;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * Exempts from a stack's rollback other people's software that has upgraded well on its data, because the earlier image
 * may not be able to read that data.
 *
 * @param deployment the deployment to roll back, whose steps have their targets in {@code before}
 */
public record KeptUpgrades(ClusterState state, StackRollout deployment) {
    /** Returns the deployment without the changes that stay. Nothing stays of a deployment that has succeeded. */
    public StackRollout apply() {
        if (StackStates.isRollback(deployment) || (!isAutomatic() && !StackStates.isInProgress(deployment))) {
            return deployment;
        }
        Map<String, String> warnings = new TreeMap<>();
        for (StackStep step : upgrades()) {
            warnings.put(step.getServiceName(), "service " + step.getServiceName() + " stays on " + image(step)
                    + ", because its earlier image may not read the upgraded data in " + describeData(step)
                    + describeLostEndpoints(step));
            addNeeds(step, warnings);
        }
        if (warnings.isEmpty()) {
            return deployment;
        }
        Set<String> kept = warnings.keySet();
        StackRollout.Builder rollback = deployment.toBuilder();
        for (StackStep.Builder step : rollback.getStepsBuilderList()) {
            String warning = warnings.get(step.getServiceName());
            if (warning != null) {
                step.setKept(true).clearTouched().clearBefore().addRollbackWarnings(warning);
            } else if (step.getBefore().hasSpec()) {
                yieldPorts(step, kept);
            }
        }
        return rollback.clearReplacedFileIds()
                .addAllReplacedFileIds(
                        deployment.getReplacedFileIdsList().stream().filter(id -> !isUsedOnlyBy(kept, id)).toList())
                .clearReplacedBackupPolicies()
                .addAllReplacedBackupPolicies(deployment.getReplacedBackupPoliciesList().stream()
                        .filter(policy -> BackupRecords.users(state, policy.getVolume()).stream()
                                .noneMatch(user -> kept.contains(user.getName())))
                        .toList())
                .build();
    }

    /** Returns a warning for each upgrade of other people's software on its data that the rollback reverts. */
    public List<String> downgradeWarnings() {
        return deployment.getStepsList().stream().filter(this::revertsUpgrade)
                .map(step -> "service " + step.getServiceName() + " returns to an earlier image ("
                        + step.getBefore().getSpec().getTask().getContainer().getImage()
                        + "), which may not read the data that " + image(step) + " has written")
                .toList();
    }

    private boolean isAutomatic() {
        return !deployment.getFailedService().isEmpty();
    }

    private List<StackStep> upgrades() {
        List<StackStep> upgrades = new ArrayList<>();
        List<String> revertedImages = new ArrayList<>();
        for (StackStep step : deployment.getStepsList()) {
            // A user who stops a deployment may mean the very service that is still updating.
            if (revertsUpgrade(step) && mayStay(step)
                    && (isAutomatic() || step.getProgress() == StackStep.Progress.DONE)) {
                upgrades.add(step);
            } else if (!step.getFilesOnly()) {
                deployedTask(step).ifPresent(task -> revertedImages.add(task.getContainer().getImage()));
            }
        }
        // Services that share an image must not end up on different versions of it.
        upgrades.removeIf(step -> revertedImages.stream().anyMatch(other -> ImageName.isSameImage(other, image(step))));
        return upgrades;
    }

    private boolean revertsUpgrade(StackStep step) {
        ServiceVersion before = step.getBefore();
        Revision earlier = Revision.newBuilder().setTask(before.getSpec().getTask())
                .setImageDigest(before.getImageDigest()).build();
        return step.getTouched() && before.hasSpec() && currentTask(step).getContainer().getPushedImage().isEmpty()
                && service(step).filter(service -> DataUpgrades.isRevertedBy(state, service, earlier)).isPresent();
    }

    private boolean mayStay(StackStep step) {
        Service service = service(step).orElseThrow();
        return service.getUpdate().getFailureAction() != UpdateConfig.FailureAction.ROLLBACK
                && !DataUpgrades.mixesImages(state, service) && !hasFailed(service);
    }

    /** The deployment names only its first failure, and does not watch a service whose step is done. */
    private boolean hasFailed(Service service) {
        Rollout update = state.rollout(service.getId())
                .filter(rollout -> rollout.getToRevision() == service.getRevision())
                .orElseGet(Rollout::getDefaultInstance);
        return service.getName().equals(deployment.getFailedService())
                || update.getPauseCause() == PauseCause.PAUSE_CAUSE_FAILURE
                || update.getPauseCause() == PauseCause.PAUSE_CAUSE_NO_PROGRESS
                || Verdicts.isFailing(update.getVerdict())
                || ServingRecords.currentFailure(state, service).isPresent()
                || Slot.existingOf(state, service.getId()).stream().anyMatch(slot -> hasCrashed(service, slot));
    }

    private static boolean hasCrashed(Service service, Slot slot) {
        return slot.tasks().stream().noneMatch(TaskStates::isRunning)
                && slot.tasks().stream().anyMatch(task -> task.getRevision() == service.getRevision()
                        && task.getStatus().getFailure() == FailureKind.FAILURE_KIND_APPLICATION);
    }

    private String describeData(StackStep step) {
        Service service = service(step).orElseThrow();
        return DataUpgrades.dataMounts(state, service, state.currentRevision(service).orElseThrow()).stream()
                .map(mount -> (mount.getType() == Mount.Type.VOLUME ? "volume " : "") + mount.getSource()).distinct()
                .collect(Collectors.joining(", ", "", " (add :ro to a mount that it only reads)"));
    }

    /** Nothing may serve these after the rollback, for example if they have passed to a new proxy. */
    private String describeLostEndpoints(StackStep step) {
        List<String> lost = endpoints(step.getBefore().getSpec());
        lost.removeAll(endpoints(ResourceHandovers.currentSpec(state, step.getServiceName())));
        return lost.isEmpty() ? "" : "; it does not get back " + String.join(", ", lost);
    }

    private static List<String> endpoints(ServiceSpec spec) {
        List<String> endpoints = new ArrayList<>(ResourceHandovers.domains(spec));
        ResourceHandovers.ports(spec).forEach(port -> endpoints.add("port " + port.number()));
        return endpoints;
    }

    /** Adds the new services on which a service depends, and the removed ones whose port or volume it has now. */
    private void addNeeds(StackStep kept, Map<String, String> warnings) {
        for (StackStep other : deployment.getStepsList()) {
            String name = other.getServiceName();
            if (!other.getTouched() || warnings.containsKey(name)) {
                continue;
            }
            if (!other.hasBefore() && kept.getDependsOnList().contains(name)) {
                warnings.put(name, "service " + name + " stays, because " + kept.getServiceName() + " depends on it");
                addNeeds(other, warnings);
            } else if (other.getGoes() && kept.getTakesOverFromList().contains(name)) {
                warnings.put(name, "service " + name + " stays removed, because " + kept.getServiceName()
                        + " has its port or volume");
            }
        }
    }

    /** Removes from a step's target the ports that have passed to a service that stays, and would fail the step. */
    private void yieldPorts(StackStep.Builder step, Set<String> kept) {
        for (StackStep heir : deployment.getStepsList()) {
            if (kept.contains(heir.getServiceName()) && heir.getTakesOverFromList().contains(step.getServiceName())) {
                ManualChanges.replaceSpec(step.getBeforeBuilder(), ResourceHandovers.withoutPortsOf(
                        ResourceHandovers.currentSpec(state, heir.getServiceName()), step.getBefore().getSpec()));
                step.addRollbackWarnings("service " + step.getServiceName() + " does not get back the ports that "
                        + heir.getServiceName() + " has now");
            }
        }
    }

    /** True if the secret or config has users, and all of them stay. Its new content then remains the current one. */
    private boolean isUsedOnlyBy(Set<String> kept, String fileId) {
        NamedObject file = state.object(fileId).orElseGet(NamedObject::getDefaultInstance);
        List<String> users = new ArrayList<>();
        for (Service service : state.services()) {
            if (!service.getRemoved() && uses(ResourceHandovers.currentSpec(state, service.getName()), file)) {
                users.add(service.getName());
            }
        }
        for (StackStep step : deployment.getStepsList()) {
            if (!kept.contains(step.getServiceName()) && uses(step.getBefore().getSpec(), file)) {
                return false;
            }
        }
        return !users.isEmpty() && kept.containsAll(users);
    }

    private static boolean uses(ServiceSpec spec, NamedObject file) {
        return FileReference.in(spec.getTask()).anyMatch(used -> used.refersTo(file.getKindCase(), file.getName()))
                || (file.hasSecret() && spec.getEndpoint().getDomainsList().stream()
                        .anyMatch(domain -> ServiceDomain.usesSecret(domain, file.getName())));
    }

    /** Returns the task spec that the step has given its service, or was about to. */
    private Optional<TaskSpec> deployedTask(StackStep step) {
        if (step.hasNext()) {
            return Optional.of(step.getNext().getSpec().getTask());
        }
        return service(step).filter(_ -> step.getTouched())
                .flatMap(service -> state.revision(service.getId(), step.getRevision())
                        .or(() -> state.currentRevision(service)))
                .map(Revision::getTask);
    }

    private String image(StackStep step) {
        return currentTask(step).getContainer().getImage();
    }

    private TaskSpec currentTask(StackStep step) {
        return ResourceHandovers.currentSpec(state, step.getServiceName()).getTask();
    }

    private Optional<Service> service(StackStep step) {
        return state.serviceByName(step.getServiceName());
    }
}
