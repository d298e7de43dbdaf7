package dev.mure.manager.planning.storage;

import com.google.protobuf.Timestamp;
import dev.mure.manager.planning.HeldNodes;
import dev.mure.manager.planning.IdSource;
import dev.mure.manager.planning.StateTime;
import dev.mure.manager.planning.schedule.ScheduledRuns;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.spec.BackupPolicies;
import dev.mure.v1.BackupDestination;
import dev.mure.v1.BackupLocation;
import dev.mure.v1.BackupPolicy;
import dev.mure.v1.BackupRun;
import dev.mure.v1.Node;
import dev.mure.v1.ScheduledRun;
import dev.mure.v1.SnapshotResult;
import dev.mure.v1.VolumeBackups;
import dev.mure.v1.VolumeHolder;
import dev.mure.v1.VolumeResult;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Starts and ends the attempts of one volume's backup run, in a draft of its record. */
record BackupAttempts(ClusterState state, String volume, VolumeBackups.Builder backups, long nowMillis) {

    private static final int MAX_ATTEMPTS = 3;
    private static final Duration RETRY_DELAY = Duration.ofSeconds(20);
    private static final Duration MAX_CLOCK_SKEW = Duration.ofMinutes(15);
    private static final int MAX_ERROR_LENGTH = 600;

    boolean isInProgress() {
        return !backups.getRun().getOperationId().isEmpty();
    }

    /** Starts an attempt, or records why none can start. */
    void start(IdSource ids) {
        List<VolumeHolder> holders = BackupRecords.currentHolders(state, volume);
        Optional<String> unsuitable = BackupPreconditions.ofData(state, volume);
        if (unsuitable.isPresent()) {
            end(ScheduledRun.State.FAILED, unsuitable.get());
            return;
        }
        Node holder = state.node(holders.getFirst().getNodeId()).orElseThrow();
        Optional<String> unreadable = BackupNodes.findTransferProblem(holder);
        if (unreadable.isPresent()) {
            fail(unreadable.get(), !HeldNodes.isReadyAndNotHeld(holder));
            return;
        }
        Optional<Node> node = BackupNodes.choose(state, volume, backups.build(), holder.getId());
        BackupPolicy.Builder possible = backups.getPolicy().toBuilder().clearDestinations();
        List<String> errors = new ArrayList<>();
        for (BackupDestination destination : backups.getPolicy().getDestinationsList()) {
            Optional<String> problem = BackupPreconditions.ofDestination(state, backups.getPolicy(), destination,
                    holder.getId(), node);
            problem.ifPresentOrElse(errors::add, () -> possible.addDestinations(destination));
        }
        String skipped = String.join("; ", errors.stream().distinct().toList());
        if (possible.getDestinationsCount() == 0) {
            fail(skipped, node.filter(found -> !found.equals(holder)).isEmpty()
                    && !state.nodes().stream().allMatch(HeldNodes::isReadyAndNotHeld));
            return;
        }
        backups.setNodeId(node.orElseThrow().getId());
        // Recorded before the repository exists, so that its password is never forgotten.
        possible.getDestinationsList().forEach(destination -> BackupRecords.location(backups, destination));
        backups.getRunBuilder().setOperationId(ids.next()).setSourceNodeId(holder.getId()).setPolicy(possible)
                .setSkipped(skipped).clearMessage();
    }

    /** Fails the attempt if one of its nodes is lost, or the data is no longer there. */
    void checkNodes() {
        String source = backups.getRun().getSourceNodeId();
        for (String id : List.of(source, backups.getNodeId())) {
            Optional<String> problem = state.node(id).map(BackupNodes::findTransferProblem)
                    .orElse(Optional.of("a node was removed during the backup"));
            if (problem.isPresent()) {
                fail(problem.get(), true);
                return;
            }
        }
        if (BackupRecords.currentHolders(state, volume).stream().noneMatch(data -> data.getNodeId().equals(source))) {
            fail("the volume is no longer on " + VolumeMoves.nodeName(state, source), true);
        }
    }

    /** Records the result of the attempt's order. */
    void finish(VolumeResult result) {
        BackupRun run = backups.getRun();
        List<String> errors = new ArrayList<>();
        for (int i = 0; i < run.getPolicy().getDestinationsCount(); i++) {
            BackupDestination destination = run.getPolicy().getDestinations(i);
            BackupLocation.Builder location = BackupRecords.location(backups, destination);
            if (i >= result.getSnapshotsCount()) {
                location.setError(shorten(result.getError()));
                errors.add(result.getError().isEmpty() ? "the agent saved no snapshot" : result.getError());
                continue;
            }
            SnapshotResult saved = result.getSnapshots(i);
            location.setError(shorten(saved.getError()));
            if (saved.hasSnapshot()) {
                location.setNewest(saved.getSnapshot()).setDestination(destination)
                        .setRun(backups.getStatus().getRunsList().getLast().getNumber());
                findClockProblem(saved.getSnapshot().getTime()).ifPresent(errors::add);
            }
            if (!saved.getError().isEmpty()) {
                String place = BackupPolicies.describe(BackupRecords.withNodeName(state, location.build()));
                errors.add((saved.getError().contains(place) ? "" : place + ": ") + saved.getError());
            }
        }
        if (!run.getSkipped().isEmpty()) {
            errors.add(run.getSkipped());
        }
        backups.setPause(result.getPause());
        if (errors.isEmpty()) {
            end(ScheduledRun.State.SUCCEEDED, "");
        } else {
            // Another attempt would pause the tasks again, and displace an older snapshot where this one was saved.
            fail(String.join("; ", errors.stream().distinct().toList()), result.getRetryable() && !hasSnapshot(result));
        }
    }

    /** A snapshot has the time of the source's clock. */
    private Optional<String> findClockProblem(Timestamp time) {
        long earliest = backups.getStatus().getRunsList().getLast().getStartedAt().getSeconds();
        long latest = StateTime.wallTime(state, nowMillis).getSeconds();
        if (Math.abs(time.getSeconds()
                - Math.clamp(time.getSeconds(), Math.min(earliest, latest), latest)) <= MAX_CLOCK_SKEW.toSeconds()) {
            return Optional.empty();
        }
        return Optional.of(VolumeMoves.nodeName(state, backups.getRun().getSourceNodeId()) + " dated the snapshot "
                + Instant.ofEpochSecond(time.getSeconds())
                + ": correct its clock or the leader's, because the retention and restores go by that date");
    }

    static boolean hasSnapshot(VolumeResult result) {
        return result.getSnapshotsList().stream().anyMatch(SnapshotResult::hasSnapshot);
    }

    /** Withdraws the attempt, if there is one. The run continues with another. */
    void withdraw(String reason) {
        backups.getRunBuilder().clearOperationId().clearSourceNodeId().clearPolicy().clearSkipped()
                .setMessage(shorten(reason));
    }

    private void fail(String error, boolean retryable) {
        int failed = backups.getRun().getFailedAttempts() + 1;
        if (retryable && failed < MAX_ATTEMPTS) {
            withdraw(error);
            backups.getRunBuilder().setFailedAttempts(failed)
                    .setRetryClockMillis(nowMillis + failed * RETRY_DELAY.toMillis());
        } else {
            end(ScheduledRun.State.FAILED, error);
        }
    }

    void end(ScheduledRun.State result, String error) {
        backups.clearRun().setStatus(
                ScheduledRuns.end(backups.getStatus(), result, shorten(error), StateTime.wallTime(state, nowMillis)));
    }

    static String shorten(String error) {
        String line = error.lines().findFirst().orElse("");
        return line.length() > MAX_ERROR_LENGTH ? line.substring(0, MAX_ERROR_LENGTH) + "…" : line;
    }
}
