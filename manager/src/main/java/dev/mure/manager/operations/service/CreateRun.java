package dev.mure.manager.operations.service;

import dev.mure.manager.operations.NextState;
import dev.mure.manager.operations.ObjectLookup;
import dev.mure.manager.operations.RequestChecks;
import dev.mure.manager.planning.service.ImportPhases;
import dev.mure.manager.planning.start.NewTask;
import dev.mure.manager.planning.storage.location.MoveFence;
import dev.mure.manager.planning.storage.location.RunData;
import dev.mure.manager.planning.storage.location.ServiceFence;
import dev.mure.manager.planning.storage.location.VolumeMoves;
import dev.mure.manager.planning.task.SlotId;
import dev.mure.manager.replication.leader.Decision;
import dev.mure.manager.replication.leader.DecisionResult;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.ContainerSpec;
import dev.mure.v1.CreateRunRequest;
import dev.mure.v1.CreateRunResponse;
import dev.mure.v1.EndpointSpec;
import dev.mure.v1.HealthConfig;
import dev.mure.v1.Job;
import dev.mure.v1.Mutation;
import dev.mure.v1.NetworkAttachment;
import dev.mure.v1.OneOff;
import dev.mure.v1.ReplicatedMode;
import dev.mure.v1.RestartPolicy;
import dev.mure.v1.Revision;
import dev.mure.v1.RunOptions;
import dev.mure.v1.Service;
import dev.mure.v1.Task;
import dev.mure.v1.TaskSpec;
import dev.mure.v1.VolumeMove;
import java.util.List;
import java.util.Optional;

/** Creates the job and the task of a {@code mure run}, from the current revision of a service. */
public record CreateRun(String id, String taskId, CreateRunRequest request) implements Decision<CreateRunResponse> {
    /** Leaves room for the suffix in a name of 63 characters. */
    private static final int MAX_PREFIX_LENGTH = 50;
    private static final int SUFFIX_LENGTH = 8;

    @Override
    public DecisionResult<CreateRunResponse> decide(ClusterState pending, long nowMillis) throws RejectedException {
        RunOptions options = request.getRun();
        RequestChecks.require(!(options.getShareVolumes() && options.getNoVolumes()),
                "share_volumes: conflicts with no_volumes: specify only one");
        Service origin = ObjectLookup.service(pending, request.getService());
        requireNotOneOff(origin);
        if (ImportPhases.isInProgress(origin)) {
            throw refusal("service " + origin.getName()
                    + " is being imported from Docker Swarm: let 'mure import' finish, or run it again");
        }
        Revision current = ObjectLookup.revision(pending, origin, origin.getRevision());
        TaskSpec spec = withoutTraffic(current.getTask());
        RunData.Location location = RunData.locate(pending, origin, spec);
        Service.Builder job = Service.newBuilder().setId(id).setName(nameFor(origin)).setRevision(1)
                .setReplicated(ReplicatedMode.newBuilder().setReplicas(1))
                .setJob(Job.newBuilder().setMaxConcurrent(1))
                .setEndpoint(EndpointSpec.newBuilder().setMode(EndpointSpec.Mode.DNSRR))
                .setOneOff(OneOff.newBuilder().setServiceId(origin.getId()).setServiceName(origin.getName())
                        .addAllServiceLabels(origin.getLabelsList()).setSlot(location.slot())
                        .setSharesData(options.getShareVolumes()).setCreatedClockMillis(nowMillis));
        if (pending.serviceByName(job.getName()).isPresent()) {
            throw refusal("service " + job.getName() + " already exists: try again");
        }
        Revision.Builder revision = Revision.newBuilder().setServiceId(id).setNumber(1).setTask(spec)
                .setImageDigest(current.getImageDigest()).setHostnameIsNodeName(current.getHostnameIsNodeName());
        if (current.hasImageDetails()) {
            revision.setImageDetails(current.getImageDetails());
        }
        Task task = NewTask.gated(() -> taskId, new SlotId(id, 1), 1, Optional.empty())
                .setOnlyNodeId(location.nodeId()).build();
        List<Mutation> mutations = List.of(Mutation.newBuilder().setPutRevision(revision).build(),
                Mutation.newBuilder().setPutService(job).build(), Mutation.newBuilder().setCreateTask(task).build());
        ClusterState next = NextState.of(pending, mutations, nowMillis);
        // The task would be pinned to a node that is about to lose the data.
        Optional<VolumeMove> move = new MoveFence(next).awaitedBy(task);
        if (move.isPresent()) {
            throw refusal(VolumeMoves.describe(pending, move.get()) + ": try again when that has ended");
        }
        if (!options.getShareVolumes()) {
            requireUnusedData(next, location.nodeId());
        }
        return new DecisionResult<>(mutations, Optional.empty(),
                CreateRunResponse.newBuilder().setId(id).setIndex(pending.index() + 1).build());
    }

    /** Rejects the job of a one-off task, which can only be inspected and removed. */
    static void requireNotOneOff(Service service) throws RejectedException {
        if (service.hasOneOff()) {
            throw refusal(service.getName() + " was started by 'mure run', and can only be removed: use service "
                    + service.getOneOff().getServiceName());
        }
    }

    private String nameFor(Service origin) {
        String name = origin.getName();
        return name.substring(0, Math.min(name.length(), MAX_PREFIX_LENGTH)) + "-run-"
                + id.substring(Math.max(0, id.length() - SUFFIX_LENGTH));
    }

    /**
     * Proxies find containers by their labels, and a host name may be the name by which the command looks for the
     * service. Reservations of CPU and memory are dropped, because the service may have reserved most of its node.
     * Stop hooks, the primary command and the unhealthy action are for a member of the service, which the task is not.
     */
    private TaskSpec withoutTraffic(TaskSpec original) {
        TaskSpec.Builder spec =
                original.toBuilder().clearPorts().clearPreStop().clearPrimaryCommand().clearUnhealthyAction();
        spec.getNetworksBuilderList().forEach(NetworkAttachment.Builder::clearAliases);
        spec.getRestartBuilder().setCondition(RestartPolicy.Condition.NONE);
        spec.getResourcesBuilder().getReservationsBuilder().clearNanoCpus().clearMemoryBytes();
        ContainerSpec.Builder container = spec.getContainerBuilder().clearLabels().clearHostname().clearTty()
                .setHealth(HealthConfig.newBuilder().addTest("NONE"));
        if (request.getRun().getNoVolumes()) {
            container.clearMounts().addAllMounts(original.getContainer().getMountsList().stream()
                    .filter(mount -> !RunData.isWritable(mount)).toList());
        }
        return spec.build();
    }

    /** A task that is stopping is no reason to refuse: the start gate waits for it. */
    private void requireUnusedData(ClusterState next, String nodeId) throws RejectedException {
        Task placed = next.task(taskId).orElseThrow().toBuilder().setNodeId(nodeId).build();
        Optional<ServiceFence.Blocker> user = RunData.otherUser(next, placed);
        if (user.isPresent() && TaskStates.isDesired(user.get().task())) {
            throw refusal(user.get().describe(next)
                    + ": run without writable mounts (--no-volumes), or share them (--share-volumes)");
        }
    }

    private static RejectedException refusal(String message) {
        return new RejectedException(RejectedException.Kind.FAILED_PRECONDITION, message);
    }
}
