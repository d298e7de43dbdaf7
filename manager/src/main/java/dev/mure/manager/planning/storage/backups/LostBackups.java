package dev.mure.manager.planning.storage.backups;

import com.google.protobuf.Timestamp;
import dev.mure.manager.planning.schedule.ScheduledRuns;
import dev.mure.manager.planning.storage.location.LocalVolumes;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.BackupProblem;
import dev.mure.v1.Node;
import dev.mure.v1.ScheduledRun;
import dev.mure.v1.VolumeBackups;
import java.time.Duration;
import java.util.Optional;

/** Detects that a volume's last backup no longer protects it, and replaces that backup, in a draft of its record. */
record LostBackups(ClusterState state, String volume, VolumeBackups.Builder backups, Timestamp now) {
    private static final Duration MAX_START_WAIT = Duration.ofMinutes(5);

    /**
     * True unless the last finished run has a snapshot in a bucket, on another node that has not left, or on a single
     * server.
     */
    private boolean isLost() {
        String holderId = BackupRecords.holderId(state, volume);
        Optional<ScheduledRun> last = ScheduledRuns.lastResult(backups.getStatus());
        return last.isPresent() && state.node(holderId).isPresent() && backups.getLocationsList().stream()
                .noneMatch(location -> location.getRun() == last.get().getNumber()
                        && (!location.getNodeId().equals(holderId) || BackupNodes.isSingleServer(state, holderId))
                        && state.node(location.getNodeId()).filter(Node::getLeaving).isEmpty());
    }

    /**
     * Starts a run if the last backup is lost and another is possible. After a failed run, and without a schedule, only
     * the moment of a loss starts one, so that a failing backup does not pause the tasks again and again.
     *
     * @param nodeRemoved true if snapshots have just been lost with their node
     */
    void replace(boolean nodeRemoved) {
        boolean expected = backups.getPolicy().hasSchedule() && ScheduledRuns.lastResult(backups.getStatus())
                .filter(run -> run.getState() == ScheduledRun.State.SUCCEEDED).isPresent();
        if ((nodeRemoved || (expected && !wasInterrupted())) && !ScheduledRuns.isRunning(backups.getStatus())
                && isLost() && !hasStartedOver() && !wouldUseDrainedNode()
                && BackupPreconditions.predict(state, volume, backups.build()).isEmpty()) {
            backups.setStatus(ScheduledRuns.force(backups.getStatus(), now)).getRunBuilder().setReplacesLost(true);
        }
    }

    /** A run that a user has cancelled must not start again. */
    private boolean wasInterrupted() {
        return backups.getStatus().getRunsList().getLast().getState() == ScheduledRun.State.INTERRUPTED;
    }

    /** A snapshot of a volume that has just started empty would become the one that a restore chooses. */
    private boolean hasStartedOver() {
        return BackupRecords.currentHolders(state, volume).getFirst().getGeneration() == 0;
    }

    /** True if the backup would go to a machine that may be about to be deleted. */
    boolean wouldUseDrainedNode() {
        return backups.getPolicy().getDestinationsList().stream().anyMatch(to -> to.getS3().isEmpty())
                && BackupNodes.choose(state, volume, backups.build(), BackupRecords.holderId(state, volume))
                        .filter(node -> node.getAvailability() == Node.Availability.DRAIN).isPresent();
    }

    /** True while a task starts after a move or restore, because the {@code before} command needs it. */
    boolean awaitsTask() {
        String holderId = BackupRecords.holderId(state, volume);
        return isReplacingForLessThan(MAX_START_WAIT) && !holderId.isEmpty() && state.tasksOnNode(holderId).stream()
                .anyMatch(task -> TaskStates.isLive(task) && !TaskStates.isRunning(task)
                        && LocalVolumes.of(state, task).contains(volume));
    }

    private boolean isReplacingForLessThan(Duration limit) {
        return backups.getRun().getReplacesLost()
                && now.getSeconds() < backups.getStatus().getRunsList().getLast().getStartedAt().getSeconds()
                        + limit.toSeconds();
    }

    /** Reports the loss of a scheduled backup, unless its replacement is under way and not yet overdue. */
    Optional<BackupProblem> findProblem(Duration overdueAfter) {
        if (!backups.getPolicy().hasSchedule() || !isLost() || isReplacingForLessThan(overdueAfter)) {
            return Optional.empty();
        }
        return Optional.of(BackupProblem.newBuilder().setOverdue(true).setLost(true)
                .setMessage("the last one is gone, or is on the volume's own node")
                .setSince(backups.getProblem().getLost() ? backups.getProblem().getSince() : now).build());
    }
}
