package dev.mure.manager.planning.storage.backups;

import com.google.protobuf.Timestamp;
import dev.mure.docker.text.ByteSize;
import dev.mure.manager.planning.node.HeldNodes;
import dev.mure.manager.planning.schedule.ScheduledRuns;
import dev.mure.manager.planning.storage.location.VolumeMoves;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.IdSource;
import dev.mure.manager.state.store.StateTime;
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
import dev.mure.v1.VolumeSnapshot;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Starts and ends the attempts of one volume's backup run, in a draft of its record. */
record BackupAttempts(ClusterState state, String volume, VolumeBackups.Builder backups, long nowMillis) {

    /** Long enough for the first copy of a large volume. Such a run is reported as overdue much earlier. */
    static final Duration RUN_TIMEOUT = Duration.ofHours(12);
    static final String SUSPENDED = "the volume is being moved or restored";

    private static final int MAX_ATTEMPTS = 3;
    private static final Duration RETRY_DELAY = Duration.ofSeconds(20);
    private static final Duration MAX_CLOCK_SKEW = Duration.ofMinutes(15);
    private static final int MAX_ERROR_LENGTH = 600;

    boolean isInProgress() {
        return !backups.getRun().getOperationId().isEmpty();
    }

    /** Begins the time of a new run. */
    void setDeadline() {
        backups.clearWarnings().getRunBuilder().setDeadlineClockMillis(nowMillis + RUN_TIMEOUT.toMillis());
    }

    LostBackups lostBackups() {
        return new LostBackups(state, volume, backups, StateTime.wallTime(state, nowMillis));
    }

    /** Returns why an attempt must not start yet. */
    Optional<String> findWait() {
        if (VolumeMoves.suspendsBackups(state, volume)) {
            return Optional.of(SUSPENDED);
        }
        if (BackupMoves.isAnyMoving(backups)) {
            return Optional.of("its backups are being moved");
        }
        return lostBackups().awaitsTask() ? Optional.of("a task is starting on the volume") : Optional.empty();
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
        Optional<String> unreadable = VolumeMoves.findTransferProblem(holder);
        if (unreadable.isPresent()) {
            fail(unreadable.get(), !HeldNodes.isReadyAndNotHeld(holder));
            return;
        }
        Optional<Node> node = BackupNodes.choose(state, volume, backups.build(), holder.getId());
        BackupPolicy policy = BackupRecords.runPolicy(backups);
        BackupPolicy.Builder possible = policy.toBuilder().clearDestinations();
        List<BackupDestination> retried = backups.getRun().getRetriedList();
        List<String> errors = new ArrayList<>();
        for (BackupDestination destination : retried.isEmpty() ? policy.getDestinationsList() : retried) {
            Optional<String> problem =
                    BackupPreconditions.ofDestination(state, backups.build(), destination, holder.getId(), node);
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
        for (BackupDestination destination : possible.getDestinationsList()) {
            BackupLocations.findOrAdd(backups, BackupLocations.next(backups, destination, backups.getNodeId()));
        }
        if (holders.getFirst().getGeneration() == 0) {
            backups.setStartedEmpty(true);
        }
        backups.getRunBuilder().setOperationId(ids.next()).setSourceNodeId(holder.getId()).setPolicy(possible)
                .setSkipped(skipped).clearMessage();
    }

    /** Fails the attempt if one of its nodes is lost, or the data is no longer there. */
    void checkNodes() {
        String source = backups.getRun().getSourceNodeId();
        for (String id : List.of(source, backups.getNodeId())) {
            Optional<String> problem = state.node(id).map(VolumeMoves::findTransferProblem)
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
        if (result.getSnapshotsCount() < run.getPolicy().getDestinationsCount()) {
            String error = result.getError().isEmpty() ? "the agent saved no snapshot" : result.getError();
            for (BackupDestination destination : run.getPolicy().getDestinationsList()) {
                BackupLocations.findOrAdd(backups, BackupLocations.next(backups, destination, backups.getNodeId()))
                        .setError(shorten(error));
            }
            fail(join(List.of(error), List.of(run.getSkipped())), result.getRetryable());
            return;
        }
        backups.setPause(result.getPause());
        result.getWarningsList().forEach(this::warn);
        List<String> lasting = new ArrayList<>(List.of(result.getError()));
        List<String> temporary = new ArrayList<>();
        List<BackupDestination> retried = new ArrayList<>();
        for (int i = 0; i < run.getPolicy().getDestinationsCount(); i++) {
            BackupDestination destination = run.getPolicy().getDestinations(i);
            SnapshotResult saved = result.getSnapshots(i);
            if (saved.hasSnapshot()) {
                findClockProblem(saved.getSnapshot().getTime()).ifPresent(lasting::add);
            }
            (saved.getRetryable() ? temporary : lasting).add(record(destination, saved));
            if (saved.getRetryable()) {
                retried.add(destination);
            }
        }
        lasting.add(run.getSkipped());
        String earlier = join(run.getEarlierErrorsList(), lasting);
        if (missedPause(run, result)) {
            fail("it has missed the pause in which the task's other volumes were copied", true);
        } else if (retried.isEmpty()) {
            end(earlier.isEmpty() ? ScheduledRun.State.SUCCEEDED : ScheduledRun.State.FAILED, earlier);
        } else {
            // Where this snapshot was saved, another would only displace an older one.
            backups.getRunBuilder().clearRetried().addAllRetried(retried).clearEarlierErrors()
                    .addEarlierErrors(shorten(earlier));
            fail(join(temporary, List.of()), true);
        }
    }

    private boolean missedPause(BackupRun run, VolumeResult result) {
        return BackupGroups.ofAttempt(run).filter(group -> result.getSnapshotsList().stream()
                .anyMatch(saved -> saved.hasSnapshot() && BackupGroups.missedPause(state, group, saved.getSnapshot())))
                .isPresent();
    }

    /** Records the result of one destination, and returns its error; empty if it has none. */
    private String record(BackupDestination destination, SnapshotResult saved) {
        BackupChecks checks = new BackupChecks(state, backups, nowMillis);
        BackupLocation.Builder location = BackupLocations
                .findOrAdd(backups, BackupLocations.key(destination, backups.getNodeId(), saved.getRepositoryNumber()))
                .setError(shorten(saved.getError()));
        if (saved.getDamaged()) {
            checks.recordDamage(location, saved.getError());
        } else if (saved.hasSnapshot()) {
            location.setNewest(saved.getSnapshot()).setDestination(destination)
                    .setRun(backups.getStatus().getRunsList().getLast().getNumber());
        }
        if (saved.getChecked()) {
            checks.recordChecked(location);
            if (!saved.getSnapshot().getBeforeFailed()) {
                checks.recordSoundBackup(destination);
            }
        }
        if (saved.hasShrunkFrom()) {
            recordShrinkage(saved.getShrunkFrom(), saved.getSnapshot());
        }
        String place = BackupPolicies.describe(BackupRecords.withNodeName(state, location.build()));
        return (saved.getError().isEmpty() || saved.getError().contains(place) ? "" : place + ": ") + saved.getError();
    }

    /** Each destination reports the same shrinkage. */
    private void recordShrinkage(VolumeSnapshot before, VolumeSnapshot after) {
        if (!backups.getShrinkage().getBefore().getTime().equals(before.getTime())) {
            String message = "volume " + volume + " shrank from " + ByteSize.format(before.getSizeBytes()) + " to "
                    + ByteSize.format(after.getSizeBytes()) + "; snapshot " + BackupPolicies.shortId(before.getId())
                    + ", from before that, is kept for 30 days";
            backups.getShrinkageBuilder().setBefore(before).setMessage(message);
            warn(message);
        }
    }

    private void warn(String warning) {
        if (!backups.getWarningsList().contains(shorten(warning))) {
            backups.addWarnings(shorten(warning));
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
            end(ScheduledRun.State.FAILED, join(backups.getRun().getEarlierErrorsList(), List.of(error)));
        }
    }

    private static String join(List<String> first, List<String> second) {
        return Stream.concat(first.stream(), second.stream()).filter(error -> !error.isEmpty()).distinct()
                .collect(Collectors.joining("; "));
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
