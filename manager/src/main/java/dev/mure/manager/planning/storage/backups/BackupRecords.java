package dev.mure.manager.planning.storage.backups;

import dev.mure.docker.StackLabel;
import dev.mure.manager.planning.node.HeldNodes;
import dev.mure.manager.planning.schedule.ScheduledRuns;
import dev.mure.manager.planning.storage.location.LocalVolumes;
import dev.mure.manager.planning.storage.location.VolumeMoves;
import dev.mure.manager.planning.storage.location.VolumeRecords;
import dev.mure.manager.planning.task.Slot;
import dev.mure.manager.planning.task.SlotId;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.spec.BackupPolicies;
import dev.mure.v1.BackupLocation;
import dev.mure.v1.BackupPolicy;
import dev.mure.v1.BackupRetention;
import dev.mure.v1.NamedObject;
import dev.mure.v1.NamedObject.KindCase;
import dev.mure.v1.Service;
import dev.mure.v1.SlotKey;
import dev.mure.v1.VolumeBackups;
import dev.mure.v1.VolumeBackupsOrBuilder;
import dev.mure.v1.VolumeHolder;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/** Reads and updates the record of a volume's backups. */
public final class BackupRecords {

    private BackupRecords() {}

    public static Optional<NamedObject> find(ClusterState state, String volume) {
        return state.objectNamed(KindCase.VOLUME_BACKUPS, volume);
    }

    public static List<NamedObject> all(ClusterState state) {
        return state.hasNamedObjects(KindCase.VOLUME_BACKUPS) ? state.objects(KindCase.VOLUME_BACKUPS) : List.of();
    }

    /** Returns the volume's record, or an empty one that is not stored yet. The planner adds the password. */
    public static NamedObject findOrCreate(ClusterState state, String volume) {
        return find(state, volume).orElseGet(() -> NamedObject.newBuilder().setId("backups/" + volume).setName(volume)
                .setVolumeBackups(VolumeBackups.getDefaultInstance()).build());
    }

    /**
     * Replaces or ends the policy. A backup in progress continues under the old policy, or is interrupted if the
     * policy ends.
     *
     * @param stack the stack that defines the policy; empty if a command does
     */
    public static NamedObject withPolicy(NamedObject record, Optional<BackupPolicy> policy, String stack) {
        NamedObject.Builder next = record.toBuilder().clearLabels();
        VolumeBackups.Builder backups = next.getVolumeBackupsBuilder();
        if (policy.isEmpty() || !policy.get().getSchedule().equals(backups.getPolicy().getSchedule())) {
            backups.setStatus(ScheduledRuns.withoutNextDue(backups.getStatus()));
        }
        if (policy.filter(BackupPolicies::hasS3).isPresent() && !BackupPolicies.hasS3(backups.getPolicy())
                && backups.getLocationsList().stream()
                        .noneMatch(location -> location.getNodeId().isEmpty() && location.getRun() > 0)) {
            backups.setReadsBackInS3(true);
        }
        if (policy.isPresent()) {
            backups.clearEndedPolicy().setPolicy(policy.get());
        } else if (backups.hasPolicy()) {
            backups.setEndedPolicy(backups.getPolicy()).clearPolicy();
        }
        if (policy.isPresent() && !stack.isEmpty()) {
            next.addAllLabels(StackLabel.withStack(List.of(), stack));
        }
        return next.build();
    }

    public static Optional<BackupPolicy> policy(NamedObject record) {
        return Optional.of(record.getVolumeBackups()).filter(VolumeBackups::hasPolicy).map(VolumeBackups::getPolicy);
    }

    /** Returns the policy that a run follows. After the policy has ended, it keeps all snapshots. */
    static BackupPolicy runPolicy(VolumeBackupsOrBuilder backups) {
        return backups.hasPolicy()
                ? backups.getPolicy()
                : backups.getEndedPolicy().toBuilder().setKeep(BackupRetention.getDefaultInstance()).build();
    }

    /** Returns the stack that defines the policy; empty if there is none. */
    public static String stack(NamedObject record) {
        return StackLabel.stackOf(record.getLabelsList()).orElse("");
    }

    /**
     * Returns the holders of the volume's current data: those with slots, or else those on which data was left behind.
     */
    public static List<VolumeHolder> currentHolders(ClusterState state, String volume) {
        List<VolumeHolder> holders = state.objectNamed(KindCase.VOLUME, volume).stream()
                .flatMap(record -> record.getVolume().getHoldersList().stream())
                .filter(holder -> !holder.getOutdated() && !holder.getDeleting())
                .toList();
        List<VolumeHolder> used = holders.stream().filter(holder -> !users(state, volume, holder).isEmpty()).toList();
        if (!used.isEmpty()) {
            return used;
        }
        List<VolumeHolder> claimed =
                holders.stream().filter(holder -> VolumeRecords.users(holder).findAny().isPresent()).toList();
        return claimed.isEmpty() ? holders : claimed;
    }

    /** Returns the node with the volume's current data; empty unless there is exactly one. */
    public static String holderId(ClusterState state, String volume) {
        List<VolumeHolder> holders = currentHolders(state, volume);
        return holders.size() == 1 ? holders.getFirst().getNodeId() : "";
    }

    /** Returns the services that have used the volume and still mount it, or that mount it as shared storage. */
    public static List<Service> users(ClusterState state, String volume) {
        List<VolumeHolder> holders = currentHolders(state, volume);
        return holders.isEmpty()
                ? sharedUsers(state, volume)
                : holders.stream().flatMap(holder -> users(state, volume, holder).stream()).distinct().toList();
    }

    /** Shared storage has no holders, so its backups would otherwise wait for a user forever. */
    static List<Service> sharedUsers(ClusterState state, String volume) {
        return state.services().stream()
                .filter(service -> !service.getRemoved() && state.currentRevision(service).stream()
                        .flatMap(revision -> LocalVolumes.namedMounts(revision.getTask()))
                        .anyMatch(mount -> mount.getSource().equals(volume) && !LocalVolumes.isLocal(mount)))
                .toList();
    }

    private static List<Service> users(ClusterState state, String volume, VolumeHolder holder) {
        List<Service> users = new ArrayList<>();
        for (SlotKey slot : VolumeRecords.users(holder).toList()) {
            state.service(slot.getServiceId())
                    .filter(service -> !service.getRemoved() && mounts(state, service, slot.getSlot(), volume))
                    .ifPresent(users::add);
        }
        return users;
    }

    /** Only a task has the expansion of a templated name. */
    private static boolean mounts(ClusterState state, Service service, int slot, String volume) {
        return state.currentRevision(service).filter(revision -> LocalVolumes.uses(revision.getTask(), volume))
                .isPresent()
                || Slot.of(state, new SlotId(service.getId(), slot)).lastDesired()
                        .filter(task -> LocalVolumes.of(state, task).contains(volume)).isPresent();
    }

    /** Returns the location of the newest snapshot that does not depend on the node. */
    public static Optional<BackupLocation> newestOutside(ClusterState state, String volume, String nodeId) {
        return newest(findOrCreate(state, volume).getVolumeBackups().getLocationsList().stream()
                .filter(location -> location.getNodeId().isEmpty() || !location.getNodeId().equals(nodeId))
                .sorted(Comparator.comparing(location -> findOutage(state, location).isPresent())).toList());
    }

    /** Returns, for example, {@code n2 is down} if the location cannot be relied on now. */
    public static Optional<String> findOutage(ClusterState state, BackupLocation location) {
        if (location.hasDamage()) {
            return Optional.of("its repository is damaged");
        }
        return state.node(location.getNodeId()).filter(node -> !HeldNodes.isReadyAndNotHeld(node))
                .flatMap(VolumeMoves::findTransferProblem);
    }

    /** Returns the first location with a snapshot of the latest run. Unlike times, runs do not depend on a clock. */
    public static Optional<BackupLocation> newest(List<BackupLocation> locations) {
        return locations.stream().filter(location -> location.hasNewest() && !isDeleting(location))
                .reduce((first, second) -> second.getRun() > first.getRun() ? second : first);
    }

    public static boolean isDeleting(BackupLocation location) {
        return !location.getDeleteOrderId().isEmpty();
    }

    /** Adds the node's name, for a message or a response. */
    public static BackupLocation withNodeName(ClusterState state, BackupLocation location) {
        return location.toBuilder().setNodeName(VolumeMoves.nodeName(state, location.getNodeId())).build();
    }

    /** Returns the volumes whose policy needs the secret. */
    public static List<String> volumesUsingSecret(ClusterState state, String secret) {
        return all(state).stream()
                .filter(record -> record.getVolumeBackups().getPolicy().getDestinationsList().stream()
                        .anyMatch(destination -> destination.getCredentialsSecret().equalsIgnoreCase(secret)
                                || destination.getPasswordSecret().equalsIgnoreCase(secret)))
                .map(NamedObject::getName)
                .toList();
    }
}
