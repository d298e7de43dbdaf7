package dev.mure.manager.planning.storage.backups;

import dev.mure.manager.planning.storage.location.VolumeMoves;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.IdSource;
import dev.mure.spec.BackupPolicies;
import dev.mure.v1.BackupLocation;
import dev.mure.v1.BackupMove;
import dev.mure.v1.NamedObject;
import dev.mure.v1.Node;
import dev.mure.v1.VolumeBackups;
import dev.mure.v1.VolumeBackupsOrBuilder;
import dev.mure.v1.VolumeResult;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * Moves a volume's repositories off drained nodes, one at a time, in a draft of its record. No backup runs meanwhile, so
 * the copy is exact. The original is deleted only after the record names the copy.
 */
public record BackupMoves(ClusterState state, String volume, VolumeBackups.Builder backups, long nowMillis) {
    private static final int MAX_RETRIES = 9;
    private static final int MAX_TARGETS = 3;
    private static final Duration RETRY_DELAY = Duration.ofSeconds(10);
    private static final Duration TIMEOUT = Duration.ofHours(12);

    public static boolean isAnyMoving(VolumeBackupsOrBuilder backups) {
        return backups.getLocationsList().stream().anyMatch(BackupLocation::hasMove);
    }

    static String orderId(BackupMove move) {
        return move.getOperationId() + "-" + move.getRetries();
    }

    /** Returns why the volume's repositories cannot leave the node now. */
    public static Optional<String> findProblem(ClusterState state, Node source) {
        Optional<String> problem = VolumeMoves.findTransferProblem(source);
        if (problem.isPresent() || !targets(state, source).isEmpty()) {
            return problem;
        }
        return Optional.of("there is no node to move to" + state.nodes().stream().filter(node -> !node.equals(source))
                .flatMap(node -> findTargetProblem(node).stream()).sorted().limit(3).map(reason -> "; " + reason)
                .collect(Collectors.joining()));
    }

    private static List<Node> targets(ClusterState state, Node source) {
        return state.nodes().stream().filter(node -> !node.equals(source) && findTargetProblem(node).isEmpty())
                .toList();
    }

    private static Optional<String> findTargetProblem(Node node) {
        if (node.getLeaving() || node.getAvailability() == Node.Availability.DRAIN) {
            return Optional.of(node.getName() + (node.getLeaving() ? " has left" : " is drained"));
        }
        return BackupNodes.findResticProblem(node);
    }

    /** Requests the moves of the node's repositories, unless they are impossible. A move in progress continues. */
    public void request(Node source) {
        for (BackupLocation.Builder location : backups.getLocationsBuilderList()) {
            if (location.getNodeId().equals(source.getId()) && !location.hasMove() && isWorthMoving(location)
                    && findProblem(state, source).isEmpty()) {
                location.clearMoveError().setMove(BackupMove.getDefaultInstance());
            }
        }
    }

    /** An attempt in progress may be about to save the repository's first snapshot. */
    private boolean isWorthMoving(BackupLocation.Builder location) {
        return BackupPolicies.hasSnapshots(location.build()) || (isBackingUp()
                && backups.getNodeId().equals(location.getNodeId()) && !BackupRecords.isDeleting(location.build()));
    }

    private boolean isBackingUp() {
        return !backups.getRun().getOperationId().isEmpty();
    }

    void advance(IdSource ids) {
        List<BackupLocation.Builder> moving = new ArrayList<>();
        for (BackupLocation.Builder location : backups.getLocationsBuilderList()) {
            if (location.hasMove() && isWorthMoving(location) && state.node(location.getNodeId())
                    .filter(node -> node.getAvailability() == Node.Availability.DRAIN).isPresent()) {
                moving.add(location);
            } else {
                location.clearMove();
            }
        }
        if (isBackingUp()) {
            return;
        }
        // The newest goes last, because a node's last repository takes the next backup.
        moving.sort(Comparator.comparing((BackupLocation.Builder location) -> !hasStarted(location))
                .thenComparingLong(BackupLocation.Builder::getRun));
        for (BackupLocation.Builder location : moving) {
            Node source = state.node(location.getNodeId()).orElseThrow();
            if (hasStarted(location)) {
                supervise(location.getMoveBuilder(), source);
            }
            if (!hasStarted(location)) {
                start(location, source, ids);
            }
            if (location.hasMove()) {
                return;
            }
        }
    }

    private static boolean hasStarted(BackupLocation.Builder location) {
        return !location.getMove().getOperationId().isEmpty();
    }

    /** Chooses the next target, or ends the move if there is none. */
    private void start(BackupLocation.Builder location, Node source, IdSource ids) {
        BackupMove.Builder move = location.getMoveBuilder();
        Optional<Node> target = nextTarget(source, move.getFailedNodeIdsList());
        Optional<String> problem = findProblem(state, source);
        if (problem.isPresent() || target.isEmpty() || move.getFailedNodeIdsCount() >= MAX_TARGETS) {
            location.setMoveError(problem.orElse(move.getError())).clearMove();
        } else {
            move.setOperationId(ids.next()).setTargetNodeId(target.get().getId())
                    .setDeadlineClockMillis(nowMillis + TIMEOUT.toMillis());
        }
    }

    private Optional<Node> nextTarget(Node source, List<String> failedNodeIds) {
        Optional<Node> named = BackupNodes.named(state, backups.getPolicy().getNode());
        return targets(state, source).stream().filter(node -> !failedNodeIds.contains(node.getId()))
                .min(Comparator.comparing((Node node) -> !named.equals(Optional.of(node))).thenComparing(
                        BackupNodes.preference(state, volume, backups, BackupRecords.holderId(state, volume))));
    }

    /** Returns a warning, by volume, if moving the node's backups leaves or has left none outside the volume's node. */
    public static Map<String, String> findJoiningTheirVolumes(ClusterState state, Node source) {
        Map<String, String> warnings = new TreeMap<>();
        for (NamedObject record : BackupRecords.all(state)) {
            String volume = record.getName();
            String holderId = BackupRecords.holderId(state, volume);
            if (new BackupMoves(state, volume, record.getVolumeBackups().toBuilder(), 0).allEndOn(holderId, source)) {
                warnings.put(volume,
                        "without " + source.getName() + ", the backups of volume " + volume + " are all on "
                                + VolumeMoves.nodeName(state, holderId)
                                + ", the volume's own node, and would be lost with it");
            }
        }
        return warnings;
    }

    private boolean allEndOn(String holderId, Node source) {
        boolean fromSource = false;
        for (BackupLocation location : backups.getLocationsList()) {
            if (BackupPolicies.hasSnapshots(location)) {
                boolean leaves = location.getNodeId().equals(source.getId());
                Optional<String> endsOn = leaves
                        ? nextTarget(source, location.getMove().getFailedNodeIdsList()).map(Node::getId)
                        : Optional.of(location.getNodeId());
                if (holderId.isEmpty() || !endsOn.equals(Optional.of(holderId))) {
                    return false;
                }
                fromSource |= leaves || location.getMovedFromNodeId().equals(source.getId());
            }
        }
        return fromSource;
    }

    private void supervise(BackupMove.Builder move, Node source) {
        Optional<Node> target = state.node(move.getTargetNodeId())
                .filter(node -> !node.getLeaving() && node.getAvailability() != Node.Availability.DRAIN);
        if (target.isEmpty()) {
            fail(move, "the target was drained or removed", false);
        } else if (nowMillis >= move.getDeadlineClockMillis()) {
            fail(move, "the copy did not finish within " + TIMEOUT.toHours() + " hours", false);
        } else if (nowMillis >= move.getRetryClockMillis()) {
            if (move.getRetryClockMillis() > 0) {
                move.setRetries(move.getRetries() + 1).clearRetryClockMillis();
            }
            VolumeMoves.findTransferProblem(source).or(() -> VolumeMoves.findTransferProblem(target.get()))
                    .ifPresent(problem -> fail(move, problem, true));
        }
    }

    /** The failed order stands until its retry, so that the target retains what it has copied. */
    private void fail(BackupMove.Builder move, String error, boolean retryable) {
        move.setError(BackupAttempts.shorten(error));
        if (retryable && move.getRetries() < MAX_RETRIES) {
            move.setRetryClockMillis(nowMillis + RETRY_DELAY.toMillis());
        } else {
            move.addFailedNodeIds(move.getTargetNodeId()).clearTargetNodeId().clearOperationId().clearRetries()
                    .clearRetryClockMillis().clearDeadlineClockMillis();
        }
    }

    /** Records the result of the target's order. */
    void finish(BackupLocation.Builder location, VolumeResult result) {
        BackupMove move = location.getMove();
        if (!result.getError().isEmpty()) {
            fail(location.getMoveBuilder(),
                    "on " + VolumeMoves.nodeName(state, move.getTargetNodeId()) + ", " + result.getError(),
                    result.getRetryable());
            return;
        }
        BackupLocation.Builder original = BackupLocations
                .key(location.getDestination(), location.getNodeId(), location.getRepositoryNumber()).toBuilder();
        if (BackupChecks.isVerifying(location)) {
            BackupChecks.endVerification(location, "the repository was moved to another node");
        }
        if (backups.getNodeId().equals(location.getNodeId())) {
            backups.setNodeId(move.getTargetNodeId());
        }
        location.clearMove().setMovedFromNodeId(location.getNodeId()).setNodeId(move.getTargetNodeId())
                .setRepositoryNumber(result.getRepositoryNumber());
        if (location.hasNewest()) {
            location.getNewestBuilder().setRepositoryNumber(result.getRepositoryNumber());
        }
        backups.addLocations(original.setDeleteOrderId(move.getOperationId() + "-delete"));
    }
}
