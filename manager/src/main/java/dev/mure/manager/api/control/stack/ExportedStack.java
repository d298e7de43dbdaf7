package dev.mure.manager.api.control.stack;

import dev.mure.client.outcome.CurrentRollout;
import dev.mure.manager.operations.service.PinnedNetworks;
import dev.mure.manager.operations.service.ServiceViews;
import dev.mure.manager.operations.stack.StackMembers;
import dev.mure.manager.operations.stack.StackObjects;
import dev.mure.manager.planning.images.PushedImages;
import dev.mure.manager.planning.service.RolloutStates;
import dev.mure.manager.planning.service.StackStates;
import dev.mure.manager.planning.stack.ChangedServices;
import dev.mure.manager.planning.stack.JobRuns;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.spec.FileReference;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.spec.SpecDefaults;
import dev.mure.v1.ContainerSpec;
import dev.mure.v1.DeployedSettings;
import dev.mure.v1.ExportStackResponse;
import dev.mure.v1.NamedObject;
import dev.mure.v1.Service;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.Stack;
import dev.mure.v1.StackSpec;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Exports the running state of a stack with names instead of ids, so that it can be deployed to another cluster. The
 * content of secrets never leaves the managers.
 */
public record ExportedStack(ClusterState state, String name) {

    public ExportStackResponse export() throws RejectedException {
        List<Service> services = StackMembers.services(state, name);
        if (services.isEmpty()) {
            throw StackMembers.notFound(name);
        }
        Stack stored =
                StackMembers.findRecord(state, name).map(NamedObject::getStack).orElse(Stack.getDefaultInstance());
        ExportStackResponse.Builder response = ExportStackResponse.newBuilder();
        if (StackStates.isInProgress(stored.getRollout())) {
            response.addWarnings("stack " + name + " is being changed: this is the current state of its services");
        }
        StackMembers.findRecord(state, name).stream().flatMap(object -> ChangedServices.of(state, object).stream())
                .map(ChangedServices::describe).forEach(response::addWarnings);
        StackSpec.Builder stack = response.getStackBuilder().setName(name);
        StackMembers.objects(state, name).forEach(object -> add(stack, object));
        StackMembers.backups(state, name).forEach(record -> stack.addVolumesBuilder().setName(record.getName())
                .setBackupPolicy(record.getVolumeBackups().getPolicy()));
        Set<String> names = services.stream().map(Service::getName).collect(Collectors.toSet());
        Map<String, List<String>> dependencies = StackStates.dependencies(stored);
        Map<String, DeployedSettings> deployed = StackStates.deployed(stored);
        for (Service service : services) {
            ServiceSpec spec = new ServiceViews(state).spec(service);
            ServiceSpec.Builder exported = withoutIds(spec).toBuilder();
            // Always with the digest, because the tag may move between the export and its deployment.
            state.currentRevision(service).map(PushedImages::exactReference)
                    .ifPresent(exported.getTaskBuilder().getContainerBuilder()::setImage);
            // Omit the default, because deploying an export that specifies it would reset the replica count.
            if (spec.getReplicated().getReplicas() == 1
                    && !deployed.getOrDefault(service.getName(), DeployedSettings.getDefaultInstance())
                            .getNamesReplicas()) {
                exported.getReplicatedBuilder().clearReplicas();
            }
            stack.addServicesBuilder().setSpec(exported).addAllDependsOn(
                    dependencies.getOrDefault(service.getName(), List.of()).stream().filter(names::contains).toList());
            FileReference.in(spec.getTask()).flatMap(file -> file.in(state).stream()).filter(NamedObject::getSuperseded)
                    .forEach(file -> response.addWarnings("service " + service.getName() + " has another version of "
                            + StackObjects.kindName(file.getKindCase()) + " " + file.getName()
                            + " than the current one; deploying this file gives it the current one"));
            if (JobRuns.isOutstanding(state, service,
                    deployed.getOrDefault(service.getName(), DeployedSettings.getDefaultInstance()))) {
                response.addWarnings(
                        "job " + service.getName() + " has not completed; deploying this file runs it again");
            }
            state.rollout(service.getId())
                    .filter(rollout -> RolloutStates.isPaused(rollout)
                            && !CurrentRollout.isIntentional(rollout.getPauseCause()))
                    .ifPresent(_ -> response.addWarnings("service " + service.getName()
                            + " has a paused update; deploying this file resumes it"));
        }
        return response.build();
    }

    private static void add(StackSpec.Builder stack, NamedObject object) {
        if (object.hasNetwork()) {
            stack.addNetworksBuilder().setName(object.getName()).addAllLabels(object.getLabelsList())
                    .setNetwork(object.getNetwork().toBuilder().clearLayout());
        } else if (object.hasConfig()) {
            stack.addConfigsBuilder().setName(object.getName()).addAllLabels(object.getLabelsList())
                    .setData(object.getConfig().getData()).setTemplateDriver(object.getConfig().getTemplateDriver());
        }
    }

    private ServiceSpec withoutIds(ServiceSpec spec) {
        ServiceSpec.Builder named = PinnedNetworks.withNames(state, spec).toBuilder();
        ContainerSpec.Builder container = named.getTaskBuilder().clearForceUpdate().getContainerBuilder();
        container.clearPushedImage();
        container.getSecretsBuilderList().forEach(secret -> secret.clearSecretId().clearTemplateDriver());
        container.getConfigsBuilderList().forEach(config -> config.clearConfigId().clearTemplateDriver());
        return SpecDefaults.complete(named.build());
    }
}
