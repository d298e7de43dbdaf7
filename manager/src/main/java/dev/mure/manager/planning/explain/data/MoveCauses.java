package dev.mure.manager.planning.explain.data;

import dev.mure.manager.planning.explain.cluster.UnavailableNodes;
import dev.mure.manager.planning.explain.model.Advice;
import dev.mure.manager.planning.explain.model.Cause;
import dev.mure.manager.planning.explain.model.ProblemKind;
import dev.mure.manager.planning.storage.backups.BackupGroups;
import dev.mure.manager.planning.storage.backups.BackupRecords;
import dev.mure.manager.planning.storage.location.LocalVolumes;
import dev.mure.manager.planning.storage.location.MoveUsers;
import dev.mure.manager.planning.storage.location.VolumeMoves;
import dev.mure.manager.planning.storage.location.VolumeRecords;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.node.ShellQuoting;
import dev.mure.v1.ErrorReason;
import dev.mure.v1.ErrorReason.Code;
import dev.mure.v1.NamedObject;
import dev.mure.v1.Service;
import dev.mure.v1.Task;
import dev.mure.v1.Urgency;
import dev.mure.v1.VolumeMove;
import dev.mure.v1.VolumeRestore;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Finds and describes the problems that moves and restores of volumes cause. */
public record MoveCauses(ClusterState state) {

    /** Returns the service's moves that are failing, or were cancelled against the user's will. */
    public List<Cause> of(Service service) {
        List<Cause> causes = new ArrayList<>();
        for (NamedObject object : VolumeMoves.all(state)) {
            VolumeMove move = object.getVolumeMove();
            boolean cancelled = move.getPhase() == VolumeMove.Phase.CANCELLED && !move.getCancelledByUser()
                    && state.node(move.getTargetNodeId()).isPresent()
                    && VolumeMoves.latest(state, move.getVolumes(0)).equals(Optional.of(object));
            // Behind the fence, the slots that wait report the move.
            boolean failing = VolumeMoves.isActive(move) && !VolumeMoves.isFenced(move) && !move.getMessage().isEmpty();
            if ((cancelled || failing) && MoveUsers.followers(state, move).stream()
                    .anyMatch(task -> task.getServiceId().equals(service.getId()))) {
                causes.add(moving(move));
            }
        }
        return causes;
    }

    /** A task waits for a move or restore of its volume, or that operation is failing or was cancelled. */
    public Cause moving(VolumeMove move) {
        ProblemKind problem =
                move.getPhase() == VolumeMove.Phase.CANCELLED ? ProblemKind.MOVE_CANCELLED : ProblemKind.VOLUME_MOVING;
        return new Cause(problem, urgency(move), summary(move), () -> advice(move))
                .setSince(move.getStartedAt())
                .setOrigins(() -> UnavailableNodes.downOrigins(state,
                        Stream.of(move.getSourceNodeId(), move.getTargetNodeId())));
    }

    private String summary(VolumeMove move) {
        return VolumeMoves.isActive(move)
                ? VolumeMoves.describe(state, move) + ": " + VolumeMoves.activity(state, move)
                : "the " + (move.hasRestore() ? "restore" : "move") + " of volume "
                        + String.join(", ", move.getVolumesList())
                        + " to " + VolumeMoves.nodeName(state, move.getTargetNodeId()) + " was cancelled: "
                        + move.getMessage();
    }

    /** After the switch, a move that does not advance keeps its tasks stopped. */
    private static Urgency urgency(VolumeMove move) {
        if (!VolumeMoves.isActive(move)) {
            return Urgency.URGENCY_WAITS;
        }
        return move.getPhase() == VolumeMove.Phase.SWITCHED && !move.getMessage().isEmpty()
                ? Urgency.URGENCY_BROKEN
                : Urgency.URGENCY_NOTE;
    }

    private static String restoreCommand(VolumeMove move, String target) {
        List<String> words = new ArrayList<>(List.of("mure", "volume", "restore"));
        List<String> volumes = new ArrayList<>();
        for (VolumeRestore restore : VolumeMoves.restores(move)) {
            words.addAll(List.of("--snapshot", restore.getSnapshotId()));
            volumes.add(restore.getVolume());
        }
        if (!volumes.contains(move.getVolumes(0))) {
            words.addAll(List.of("--as", move.getVolumes(0)));
        }
        words.addAll(List.of("--node", target));
        words.addAll(volumes);
        return words.stream().map(ShellQuoting::quote).collect(Collectors.joining(" "));
    }

    private Advice advice(VolumeMove move) {
        String volume = move.getVolumes(0);
        String target = VolumeMoves.nodeName(state, move.getTargetNodeId());
        if (!VolumeMoves.isActive(move)) {
            return new Advice("fix the cause, then try again", move.hasRestore()
                    ? restoreCommand(move, target)
                    : moveCommand(volume, move.getSourceNodeId(), move.getTargetNodeId(), move.getUseOutdated()));
        }
        if (move.getPhase() != VolumeMove.Phase.SWITCHED) {
            return new Advice("wait; 'mure volume cancel " + volume + "' cancels it", "");
        }
        if (move.getMessage().isEmpty()) {
            return new Advice("wait", "");
        }
        String fix = "fix that on " + target + ", and it continues by itself";
        return VolumeRecords.newestOutdatedNodeId(state, volume)
                .map(node -> new Advice(fix + "; or return to the old copy", moveCommand(volume, "", node, true)))
                .orElseGet(() -> new Advice(fix + "; or restore a backup elsewhere",
                        "mure volume restore --node NODE " + BackupGroups.restoreArguments(state, volume)));
    }

    /** Advises on a task whose agent found another marker beside the data than expected. */
    public Advice adviseOnRefusal(Task failed) {
        ErrorReason reason = failed.getStatus().getErrorReason();
        String volume = ShellQuoting.quote(reason.getSubject());
        String restore = "mure volume restore " + BackupGroups.restoreArguments(state, reason.getSubject());
        if (reason.getCode() == Code.VOLUME_MARKER_UNREADABLE) {
            return new Advice("correct that on the node; a restore replaces a corrupt marker, and keeps the data",
                    restore);
        }
        if (reason.getCode() == Code.VOLUME_OUTDATED) {
            // Releasing alone would start it empty, although the data exists.
            return new Advice("the cluster's state is older than the move of this volume: constrain the service to the"
                    + " node that has the data with 'mure service update -d --constraint-add node.hostname==NODE "
                    + state.service(failed.getServiceId()).map(Service::getName).orElse("SERVICE")
                    + "', then let it start there", "mure volume release " + volume);
        }
        if (BackupRecords.newestOutside(state, reason.getSubject(), "").isPresent()) {
            return new Advice("restore the newest backup", restore);
        }
        return new Advice(
                "restore a backup with '" + restore
                        + "', or give up the data and start with what is there",
                "mure volume release " + volume);
    }

    /** Advises on a task that fits only on nodes that have an outdated copy of its volume. */
    public Advice adviseOnOutdated(Task task) {
        String volume = LocalVolumes.of(state, task).stream()
                .filter(name -> VolumeRecords.newestOutdatedNodeId(state, name).isPresent())
                .findFirst().orElse("VOLUME");
        Optional<String> onlyCopy = VolumeRecords.newestOutdatedNodeId(state, volume)
                .filter(_ -> BackupRecords.currentHolders(state, volume).isEmpty());
        if (onlyCopy.isPresent()) {
            return new Advice("no node has the current data: return to the outdated copy, or delete it with"
                    + " 'mure volume rm --outdated " + volume + "' to start empty",
                    moveCommand(volume, "", onlyCopy.get(), true));
        }
        return new Advice(
                "make another node available, or delete the outdated copies so that it starts there empty",
                "mure volume rm --outdated " + volume);
    }

    String moveCommand(String volume, String sourceId, String targetId, boolean useOutdated) {
        boolean needsSource = !sourceId.isEmpty() && state.objectNamed(NamedObject.KindCase.VOLUME, volume).stream()
                .flatMap(record -> record.getVolume().getHoldersList().stream()).filter(holder -> !holder.getOutdated())
                .count() > 1;
        return "mure volume move " + (useOutdated ? "--use-outdated " : "")
                + (needsSource ? "--from " + ShellQuoting.quote(VolumeMoves.nodeName(state, sourceId)) + ' ' : "")
                + volume + ' ' + ShellQuoting.quote(VolumeMoves.nodeName(state, targetId));
    }
}
