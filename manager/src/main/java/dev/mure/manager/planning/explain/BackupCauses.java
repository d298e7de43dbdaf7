package dev.mure.manager.planning.explain;

import dev.mure.manager.planning.StateTime;
import dev.mure.manager.planning.storage.BackupRecords;
import dev.mure.manager.planning.storage.DataLocator;
import dev.mure.manager.planning.storage.VolumeMoves;
import dev.mure.manager.planning.storage.VolumeRecords;
import dev.mure.manager.state.spec.NodeReference;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.node.ShellQuoting;
import dev.mure.node.template.GoDuration;
import dev.mure.spec.BackupPolicies;
import dev.mure.v1.BackupLocation;
import dev.mure.v1.NamedObject;
import dev.mure.v1.NamedObject.KindCase;
import dev.mure.v1.Node;
import dev.mure.v1.NodeState;
import dev.mure.v1.Service;
import dev.mure.v1.Task;
import dev.mure.v1.VolumeHolder;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/** Finds the problems of backups, and offers the backups of volumes whose node is lost. */
record BackupCauses(ClusterState state, long nowMillis) {

    /** Returns the problems with the backups of the volumes that the service uses. */
    List<Cause> of(Service service) {
        List<Cause> causes = new ArrayList<>();
        for (NamedObject record : BackupRecords.all(state)) {
            if (record.getVolumeBackups().hasProblem()
                    && BackupRecords.users(state, record.getName()).contains(service)) {
                causes.add(new Cause.NotBackedUp(record.getName(), record.getVolumeBackups().getProblem()));
            }
        }
        return causes;
    }

    static String summary(Cause.NotBackedUp cause) {
        return "the backup of volume " + cause.volume() + (cause.backup().getOverdue() ? " is overdue: " : " failed: ")
                + cause.backup().getMessage();
    }

    static Remediation.Advice advice(Cause.NotBackedUp cause) {
        if (cause.backup().getLost()) {
            return new Remediation.Advice("back it up now", "mure volume backup " + cause.volume());
        }
        return cause.backup().getOverdue()
                ? new Remediation.Advice("check its runs; if they take this long, choose a less frequent schedule",
                        "mure volume inspect " + cause.volume())
                : new Remediation.Advice("fix the cause, then back it up", "mure volume backup " + cause.volume());
    }

    /** Returns a line about the newest backup of each volume that the problem puts at risk. */
    List<String> details(Cause cause) {
        List<String> volumes =
                cause instanceof Cause.NotBackedUp failed ? List.of(failed.volume()) : strandedVolumes(cause);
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
    Optional<Remediation.Advice> adviseRestore(Cause cause) {
        List<String> volumes = strandedVolumes(cause).stream()
                .filter(volume -> newest(volume).isPresent() && VolumeMoves.active(state, volume).isEmpty()).toList();
        if (volumes.isEmpty()) {
            return Optional.empty();
        }
        String restore = volumes.stream().map(volume -> "mure volume restore " + volume)
                .collect(Collectors.joining(" && "));
        Optional<Node> down = nodeOf(cause);
        if (down.isEmpty()) {
            return Optional.of(new Remediation.Advice("restore the newest backup", restore));
        }
        String name = NodeReference.of(state, down.get());
        return Optional.of(new Remediation.Advice("on " + name + ", start the agent again; if the machine is gone for"
                + " good, 'mure node rm " + ShellQuoting.quote(name) + " && " + restore + "'",
                "systemctl start mure-agent"));
    }

    /** Returns the volumes in use whose only data is on the problem's node, if that is down or removed. */
    private List<String> strandedVolumes(Cause cause) {
        if (!state.hasNamedObjects(KindCase.VOLUME_BACKUPS)) {
            return List.of();
        }
        Optional<Node> node = nodeOf(cause);
        Collection<String> volumes;
        if (node.isPresent()) {
            volumes = VolumeRecords.onNode(state, node.get().getId()).stream().map(NamedObject::getName).toList();
        } else if (cause instanceof Cause.DataUnavailable(Task task, var _)) {
            volumes = new DataLocator(state).bindingVolumes(task).keySet();
        } else {
            return List.of();
        }
        return volumes.stream().filter(volume -> isStranded(volume, node)).toList();
    }

    private boolean isStranded(String volume, Optional<Node> node) {
        List<VolumeHolder> holders = BackupRecords.currentHolders(state, volume);
        return holders.size() == 1 && state.node(holders.getFirst().getNodeId()).equals(node)
                && node.map(holder -> holder.getState() == NodeState.NODE_STATE_DOWN).orElse(true)
                && !BackupRecords.users(state, volume).isEmpty();
    }

    private Optional<Node> nodeOf(Cause cause) {
        return switch (cause) {
            case Cause.UnavailableNode(Node node, var _) -> Optional.of(node);
            case Cause.DataUnavailable(var _, Optional<Node> holder) -> holder;
            case Cause.NodeDown(Task task) -> state.node(task.getNodeId());
            default -> Optional.empty();
        };
    }

    /** After a move, backups may be on the volume's own node. They are lost with it. */
    private Optional<BackupLocation> newest(String volume) {
        return BackupRecords.newestOutside(state, volume, BackupRecords.holderId(state, volume));
    }
}
