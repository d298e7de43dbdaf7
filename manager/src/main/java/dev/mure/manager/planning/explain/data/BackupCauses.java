package dev.mure.manager.planning.explain.data;

import dev.mure.manager.planning.explain.cluster.UnavailableNodes;
import dev.mure.manager.planning.explain.model.Advice;
import dev.mure.manager.planning.explain.model.Cause;
import dev.mure.manager.planning.explain.model.ProblemKeys;
import dev.mure.manager.planning.explain.model.ProblemKind;
import dev.mure.manager.planning.storage.backups.BackupNodes;
import dev.mure.manager.planning.storage.backups.BackupRecords;
import dev.mure.manager.planning.storage.location.DataLocator;
import dev.mure.manager.planning.storage.location.VolumeMoves;
import dev.mure.manager.planning.storage.location.VolumeRecords;
import dev.mure.manager.state.spec.NodeReference;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.StateTime;
import dev.mure.node.ShellQuoting;
import dev.mure.node.template.GoDuration;
import dev.mure.spec.BackupPolicies;
import dev.mure.v1.BackupLocation;
import dev.mure.v1.BackupProblem;
import dev.mure.v1.NamedObject;
import dev.mure.v1.NamedObject.KindCase;
import dev.mure.v1.Node;
import dev.mure.v1.NodeState;
import dev.mure.v1.Service;
import dev.mure.v1.Task;
import dev.mure.v1.Urgency;
import dev.mure.v1.VolumeBackups;
import dev.mure.v1.VolumeHolder;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** Finds the problems of backups, and offers the backups of volumes whose node is lost. */
public record BackupCauses(ClusterState state, long nowMillis) {

    /** Returns the problems with the backups of the volumes that the service uses. */
    public List<Cause> of(Service service) {
        List<Cause> causes = new ArrayList<>();
        for (NamedObject record : BackupRecords.all(state)) {
            VolumeBackups backups = record.getVolumeBackups();
            if (backups.hasProblem()) {
                if (BackupRecords.users(state, record.getName()).contains(service)) {
                    causes.add(backups.getProblem().getDamaged()
                            ? damaged(record.getName(), backups.getProblem())
                            : notBackedUp(record.getName(), backups.getProblem()));
                }
            } else if (staysOnSingleServer(record) && BackupRecords.users(state, record.getName()).contains(service)) {
                causes.add(onSingleServer(record.getName()));
            }
        }
        return causes;
    }

    private boolean staysOnSingleServer(NamedObject record) {
        return BackupRecords.policy(record).filter(policy -> !BackupPolicies.hasS3(policy)).isPresent()
                && BackupNodes.isSingleServer(state, BackupRecords.holderId(state, record.getName()));
    }

    private static Cause onSingleServer(String volume) {
        return new Cause(ProblemKind.BACKUPS_BESIDE_VOLUME, Urgency.URGENCY_NOTE,
                "no other machine has the backups of volume " + volume + ", so they would be lost with it",
                () -> new Advice("add a node, or add S3 to its backup-to", "mure help backups"))
                .setKey(ProblemKeys.backup(volume));
    }

    private Cause damaged(String volume, BackupProblem backup) {
        return new Cause(ProblemKind.BACKUP_DAMAGED, Urgency.URGENCY_BROKEN,
                "backups of volume " + volume + " have lost data: " + backup.getMessage(),
                () -> new Advice(
                        "check the disk or the bucket's lifecycle rules, then back it up into a new repository",
                        "mure volume backup " + volume))
                .addDetails(() -> details(List.of(volume)))
                .setSince(backup.getSince())
                .setKey(ProblemKeys.backup(volume));
    }

    /** The last backup of a volume has failed, or the next one is overdue. */
    private Cause notBackedUp(String volume, BackupProblem backup) {
        ProblemKind problem = backup.getOverdue() ? ProblemKind.BACKUP_OVERDUE : ProblemKind.BACKUP_FAILED;
        String summary = "the backup of volume " + volume + (backup.getOverdue() ? " is overdue: " : " failed: ")
                + backup.getMessage();
        return new Cause(problem, Urgency.URGENCY_BROKEN, summary, () -> advice(volume, backup))
                .addDetails(() -> details(List.of(volume)))
                .setSince(backup.getSince())
                .setOrigins(() -> UnavailableNodes.downOrigins(state, backupNodeIds(volume)))
                // A service may have several volumes, and may share them.
                .setKey(ProblemKeys.backup(volume));
    }

    /** Returns the ids of the volume's node and of its backup node. */
    private Stream<String> backupNodeIds(String volume) {
        return Stream.concat(BackupRecords.currentHolders(state, volume).stream().map(VolumeHolder::getNodeId),
                BackupRecords.find(state, volume).map(record -> record.getVolumeBackups().getNodeId()).stream());
    }

    private static Advice advice(String volume, BackupProblem backup) {
        if (backup.getLost()) {
            return new Advice("back it up now", "mure volume backup " + volume);
        }
        return backup.getOverdue()
                ? new Advice("check its runs; if they take this long, choose a less frequent schedule",
                        "mure volume inspect " + volume)
                : new Advice("fix the cause, then back it up", "mure volume backup " + volume);
    }

    /** Adds the backups of the node's volumes to a cause, if the node is down. */
    public Cause offerBackupsOf(Node node, Cause cause) {
        return offerBackups(cause, Optional.of(node),
                () -> VolumeRecords.onNode(state, node.getId()).stream().map(NamedObject::getName).toList());
    }

    /** Adds the backups of the task's volumes to a cause, if their node was removed. */
    public Cause offerBackupsOf(Task task, Cause cause) {
        return offerBackups(cause, Optional.empty(), () -> new DataLocator(state).bindingVolumes(task).keySet());
    }

    private Cause offerBackups(Cause cause, Optional<Node> node, Supplier<Collection<String>> volumes) {
        if (!state.hasNamedObjects(KindCase.VOLUME_BACKUPS)) {
            return cause;
        }
        Supplier<List<String>> stranded =
                () -> volumes.get().stream().filter(volume -> isStranded(volume, node)).toList();
        return cause.addDetails(() -> details(stranded.get()))
                .setRestoreAdvice(() -> adviseRestore(stranded.get(), node));
    }

    /** Returns a line about the newest backup of each volume that the problem puts at risk. */
    private List<String> details(List<String> volumes) {
        List<String> lines = new ArrayList<>();
        for (String volume : volumes) {
            Optional<BackupLocation> newest = newest(volume);
            if (newest.isPresent()) {
                long age = nowMillis - StateTime.clockMillis(state, newest.get().getNewest().getTime());
                lines.add("the newest backup of volume " + volume + " is "
                        + GoDuration.formatRemaining(Math.max(0, age))
                        + " old (" + BackupPolicies.describe(BackupRecords.withNodeName(state, newest.get()))
                        + BackupRecords.findOutage(state, newest.get()).map(outage -> "; " + outage).orElse("") + ")");
            } else if (BackupRecords.find(state, volume).isPresent()) {
                lines.add("volume " + volume + " has no backup"
                        + (BackupRecords.newestOutside(state, volume, "").isPresent() ? " outside its own node" : ""));
            }
        }
        return lines;
    }

    /** Returns the commands that restore the volumes of a lost node, if any of them has a backup. */
    private Optional<Advice> adviseRestore(List<String> stranded, Optional<Node> down) {
        List<String> volumes = stranded.stream()
                .filter(volume -> newest(volume).isPresent() && VolumeMoves.active(state, volume).isEmpty()).toList();
        if (volumes.isEmpty()) {
            return Optional.empty();
        }
        String restore = "mure volume restore " + String.join(" ", volumes);
        if (down.isEmpty()) {
            return Optional.of(new Advice("restore the newest backup", restore));
        }
        String name = NodeReference.of(state, down.get());
        return Optional.of(new Advice("on " + name + ", restart the agent; if the machine is gone for"
                + " good, 'mure node rm " + ShellQuoting.quote(name) + " && " + restore + "'",
                "systemctl restart mure-agent"));
    }

    /** True if the volume is in use, and its only data is on the node, which is down or (if empty) removed. */
    private boolean isStranded(String volume, Optional<Node> node) {
        List<VolumeHolder> holders = BackupRecords.currentHolders(state, volume);
        return holders.size() == 1 && state.node(holders.getFirst().getNodeId()).equals(node)
                && node.map(holder -> holder.getState() == NodeState.NODE_STATE_DOWN).orElse(true)
                && !BackupRecords.users(state, volume).isEmpty();
    }

    /** After a move, backups may be on the volume's own node. They are lost with it. */
    private Optional<BackupLocation> newest(String volume) {
        return BackupRecords.newestOutside(state, volume, BackupRecords.holderId(state, volume));
    }
}
