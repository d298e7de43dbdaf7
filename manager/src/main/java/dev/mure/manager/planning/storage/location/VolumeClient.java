package dev.mure.manager.planning.storage.location;

import dev.mure.features.VolumeNames;
import dev.mure.manager.state.spec.BindSources;
import dev.mure.manager.state.spec.ExpandedSpec;
import dev.mure.manager.state.spec.StoredSpec;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.spec.ShareVolumes;
import dev.mure.spec.VolumeElsewhereLabel;
import dev.mure.spec.placement.Constraints;
import dev.mure.v1.Mount;
import dev.mure.v1.MountClass;
import dev.mure.v1.NamedObject;
import dev.mure.v1.Node;
import dev.mure.v1.Revision;
import dev.mure.v1.RolloutState;
import dev.mure.v1.Service;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.ServiceVersion;
import dev.mure.v1.StackRollout;
import dev.mure.v1.StackStep;
import dev.mure.v1.Task;
import dev.mure.v1.TaskSpec;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.IntStream;

/**
 * A service that mounts local volumes: as it is, or as a request or a waiting step of a deployment will make it.
 */
public record VolumeClient(Service service, Revision revision) {

    private static final int MAX_QUERIED_SLOTS = 1_000;

    /** Returns the service as the spec will make it. The spec need not be valid. */
    public static VolumeClient of(ClusterState state, ServiceSpec spec) {
        return of(state, ServiceVersion.newBuilder().setSpec(spec).build());
    }

    /** Also takes the details of the image from the version. */
    public static VolumeClient of(ClusterState state, ServiceVersion version) {
        ServiceSpec spec = VolumeElsewhereLabel.apply(version.getSpec());
        Service.Builder service = state.serviceByName(spec.getName()).map(Service::toBuilder)
                .orElseGet(() -> Service.newBuilder().setId("new/" + spec.getName()).setName(spec.getName()));
        StoredSpec.copyInto(service, spec);
        if (!service.hasGlobal() && !spec.getReplicated().hasReplicas()) {
            service.getReplicatedBuilder().setReplicas(Math.max(1, spec.getReplicatedJob().getTotalCompletions()));
        }
        Revision.Builder revision = Revision.newBuilder().setTask(spec.getTask());
        if (version.hasImageDetails()) {
            revision.setImageDetails(version.getImageDetails());
        }
        for (Mount.Builder mount : revision.getTaskBuilder().getContainerBuilder().getMountsBuilderList()) {
            if (mount.getType() == Mount.Type.TYPE_UNSPECIFIED) {
                mount.setType(Mount.Type.VOLUME);
            }
        }
        return new VolumeClient(service.build(), revision.build());
    }

    /** Returns a service that a request has just changed, without the classes that the planners have yet to correct. */
    public static VolumeClient changed(ClusterState state, Service service) {
        return new VolumeClient(service,
                state.currentRevision(service).orElseThrow().toBuilder().clearMountClasses().build());
    }

    /** Returns the services that follow their local volumes, as they will be after the deployments under way. */
    public static List<VolumeClient> all(ClusterState state) {
        Map<String, VolumeClient> byName = new TreeMap<>();
        for (Service service : state.services()) {
            if (!service.getRemoved() && !service.hasOneOff()) {
                state.currentRevision(service)
                        .ifPresent(revision -> byName.put(service.getName(), new VolumeClient(service, revision)));
            }
        }
        for (NamedObject stack : state.objects(NamedObject.KindCase.STACK)) {
            StackRollout rollout = stack.getStack().getRollout();
            for (StackStep step : rollout.getStepsList()) {
                if (rollout.getState() == RolloutState.ROLLOUT_STATE_UPDATING && step.hasNext()) {
                    byName.put(step.getServiceName(), of(state, step.getNext()));
                }
            }
        }
        return byName.values().stream()
                .filter(client -> client.followsItsData() && !LocalVolumes.in(client.task()).isEmpty()).toList();
    }

    public String name() {
        return service.getName();
    }

    public TaskSpec task() {
        return revision.getTask();
    }

    public int replicas() {
        return service.getReplicated().getReplicas();
    }

    /** Bounds the queries for data that is named after its slot. {@code mure run} needs a slot even without replicas. */
    private int queriedSlots() {
        return Math.clamp(replicas(), 1, MAX_QUERIED_SLOTS);
    }

    /** Returns the local volumes of all slots, with their names expanded. */
    public List<Mount> localMounts(ClusterState state) {
        return IntStream.rangeClosed(1, queriedSlots()).mapToObj(slot -> firstMountedBy(state, slot))
                .takeWhile(mounts -> !mounts.isEmpty()).flatMap(List::stream).toList();
    }

    /** Returns the writable volumes and bind mounts of all slots, with the sources that can be expanded before placement. */
    public List<Mount> writableMounts(ClusterState state) {
        return dataMounts(state).stream().filter(RunData::isWritable).toList();
    }

    /** As {@link #writableMounts}, but also returns the volumes that are only read. */
    public List<Mount> dataMounts(ClusterState state) {
        List<String> paths = BindSources.writable(task());
        return task().getContainer().getMountsList().stream()
                .filter(mount -> mount.getType() == Mount.Type.VOLUME
                        || (RunData.isWritable(mount) && paths.contains(BindSources.normalize(mount.getSource()))))
                .flatMap(mount -> expand(state, mount).stream()).toList();
    }

    /**
     * Returns the mount with its source expanded: once, or for each slot if the source is named after that. Returns none
     * if it has no source, or one that depends on the node or the task.
     */
    public List<Mount> expand(ClusterState state, Mount mount) {
        String source = BindSources.normalize(mount.getSource());
        int slots = LocalVolumes.isPerSlot(source) ? queriedSlots() : 1;
        return source.isEmpty() || LocalVolumes.isPerNodeOrTask(source)
                ? List.of()
                : IntStream.rangeClosed(1, slots)
                        .mapToObj(slot -> Task.newBuilder().setServiceId(service.getId()).setSlot(slot).build())
                        .map(task -> mount.toBuilder().setSource(ExpandedSpec.expand(state, service, task, source))
                                .build())
                        .toList();
    }

    public List<MountClass> mountClasses(ClusterState state) {
        return MountClasses.of(state, service, revision);
    }

    public boolean isScratch(ClusterState state, Mount mount) {
        return MountClasses.isScratch(state, service, revision, mount);
    }

    public boolean isExclusive(ClusterState state, Mount mount) {
        return MountClasses.isExclusive(state, service, revision, mount);
    }

    public boolean isSharedByChoice(Mount mount) {
        return MountClassifier.choiceFor(ShareVolumes.of(service), mount).orElse(false);
    }

    public boolean asksForSeparateCopies() {
        return ReplicaVolumes.asksForSeparateCopies(service, task());
    }

    /** True for a service that has tasks, and is no job. */
    public boolean keepsRunning() {
        return !service.hasJob() && (service.hasGlobal() || replicas() > 0);
    }

    public boolean followsItsData() {
        return !service.hasGlobal() && !task().getPlacement().getVolumesElsewhere();
    }

    public boolean mayRunOn(Node node) {
        return Constraints.areMet(task().getPlacement(), node);
    }

    /**
     * Returns the local volumes that no lower slot of the service mounts, with their names expanded: all of them for the
     * first slot, and for the others those that are named after the slot.
     */
    public List<Mount> firstMountedBy(ClusterState state, int slot) {
        List<String> local = LocalVolumes.in(task());
        Task task = Task.newBuilder().setServiceId(service.getId()).setSlot(slot).build();
        List<Mount> mounts = new ArrayList<>();
        for (Mount mount : LocalVolumes.namedMounts(task()).toList()) {
            if (local.contains(mount.getSource()) && (slot == 1 || LocalVolumes.isPerSlot(mount.getSource()))) {
                String name = ExpandedSpec.expand(state, service, task, mount.getSource());
                if (!VolumeNames.requiresPlugin(name)) {
                    mounts.add(mount.toBuilder().setSource(name).build());
                }
            }
        }
        return mounts;
    }
}
