package dev.mure.manager.planning.storage.backups;

import com.google.protobuf.Timestamp;
import com.google.protobuf.util.Timestamps;
import dev.mure.manager.planning.Changes;
import dev.mure.manager.planning.Plan;
import dev.mure.manager.planning.Planner;
import dev.mure.manager.planning.TimerKey;
import dev.mure.manager.planning.schedule.CronSchedule;
import dev.mure.manager.planning.schedule.DueTimes;
import dev.mure.manager.planning.schedule.ScheduledRuns;
import dev.mure.manager.planning.storage.location.VolumeMoves;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.IdSource;
import dev.mure.manager.state.store.StateTime;
import dev.mure.spec.InvalidSpecException;
import dev.mure.spec.ScheduleText;
import dev.mure.v1.BackupDestination;
import dev.mure.v1.BackupLocation;
import dev.mure.v1.BackupProblem;
import dev.mure.v1.Cluster;
import dev.mure.v1.NamedObject;
import dev.mure.v1.NamedObject.KindCase;
import dev.mure.v1.ScheduleStatus;
import dev.mure.v1.ScheduledRun;
import dev.mure.v1.VolumeBackups;
import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/**
 * Starts the backups of volumes when they are due, retries them, and records their problems. Due times follow the rules
 * of scheduled jobs.
 */
public final class BackupPlanner implements Planner {

    private static final Duration OVERDUE_AFTER = Duration.ofMinutes(15);
    /** Nothing signals a step of the wall clock, so the planner looks at every full minute. */
    private static final long MAX_SLEEP_MILLIS = 60_000;

    private final IdSource ids;

    /** @param ids must be unpredictable, because passwords are taken from it */
    public BackupPlanner(IdSource ids) {
        this.ids = ids;
    }

    @Override
    public Plan plan(ClusterState state, Changes changed, long nowMillis) {
        if (!state.hasNamedObjects(KindCase.VOLUME_BACKUPS)
                || !isAffected(state, changed)) {
            return Plan.EMPTY;
        }
        Map<String, BackupAttempts> drafts = new LinkedHashMap<>();
        for (NamedObject record : BackupRecords.all(state)) {
            drafts.put(record.getName(),
                    new BackupAttempts(state, record.getName(), record.getVolumeBackups().toBuilder(), nowMillis));
        }
        drafts.values().forEach(this::reconcile);
        startAttempts(state, drafts);
        Plan.Builder plan = new Plan.Builder();
        for (NamedObject record : BackupRecords.all(state)) {
            BackupAttempts draft = Objects.requireNonNull(drafts.get(record.getName()));
            recordOutcome(draft);
            VolumeBackups.Builder backups = draft.backups();
            if (!backups.hasPolicy() && backups.getLocationsCount() == 0) {
                plan.removeObject(record.getId());
                continue;
            }
            if (!backups.build().equals(record.getVolumeBackups())) {
                plan.put(record.toBuilder().setVolumeBackups(backups).build());
            }
            scheduleWakeUp(state, record.getId(), backups, nowMillis, plan);
        }
        return plan.build();
    }

    /** Tasks matter only to a run that may be waiting for one to start. */
    private static boolean isAffected(ClusterState state, Changes changed) {
        return !changed.objects().isEmpty() || !changed.nodes().isEmpty() || !changed.services().isEmpty()
                || BackupRecords.all(state).stream()
                        .anyMatch(record -> record.getVolumeBackups().getRun().getReplacesLost());
    }

    private void reconcile(BackupAttempts attempts) {
        ClusterState state = attempts.state();
        VolumeBackups.Builder backups = attempts.backups();
        Timestamp now = StateTime.wallTime(state, attempts.nowMillis());
        if (backups.getPassword().isEmpty()) {
            backups.setPassword(ids.next());
        }
        boolean inUse = !BackupRecords.users(state, attempts.volume()).isEmpty();
        // A restored state may be that of a rehearsal, beside which the original cluster goes on.
        String epoch = "-" + state.cluster().map(Cluster::getEpoch).orElse(0L);
        if (!backups.getSeries().endsWith(epoch) || (inUse && hasStartedOver(state, attempts.volume(), backups))) {
            backups.setSeries(ids.next() + epoch).clearStartedEmpty();
        }
        boolean active = backups.hasPolicy() && inUse;
        if (active && backups.getPolicy().hasSchedule()) {
            advanceSchedule(backups, Instant.ofEpochSecond(now.getSeconds()));
        } else {
            backups.setStatus(ScheduledRuns.withoutNextDue(backups.getStatus()));
        }
        boolean nodeRemoved = backups.getLocationsList().stream().anyMatch(location -> location.hasNewest()
                && !location.getNodeId().isEmpty() && !isRetained(state, backups, location));
        forgetUnreadable(state, backups);
        LostBackups lost = attempts.lostBackups();
        if (active) {
            lost.replace(nodeRemoved);
        }
        new BackupMoves(state, attempts.volume(), backups, attempts.nowMillis()).advance(ids);
        if (ScheduledRuns.isRunning(backups.getStatus())) {
            advanceRun(attempts, lost);
        }
    }

    /** Follows the reconciliation of all records, because volumes that are due at the same time start together. */
    private void startAttempts(ClusterState state, Map<String, BackupAttempts> drafts) {
        if (drafts.values().stream().noneMatch(BackupPlanner::needsAttempt)) {
            return;
        }
        BackupGroups groups = BackupGroups.of(state);
        for (BackupAttempts draft : drafts.values()) {
            if (needsAttempt(draft)) {
                new GroupAttempts(draft, groups.members(draft.volume()).stream()
                        .map(volume -> Objects.requireNonNull(drafts.get(volume))).toList()).start(ids);
            }
        }
    }

    private static boolean needsAttempt(BackupAttempts draft) {
        return ScheduledRuns.isRunning(draft.backups().getStatus()) && !draft.isInProgress()
                && draft.nowMillis() >= draft.backups().getRun().getRetryClockMillis() && draft.findWait().isEmpty();
    }

    private static void recordOutcome(BackupAttempts attempts) {
        ClusterState state = attempts.state();
        VolumeBackups.Builder backups = attempts.backups();
        BackupGroups.updateCompleteMoment(state, backups);
        if ((!backups.hasPolicy() && !backups.hasRun()) || state.node(backups.getNodeId()).isEmpty()) {
            backups.clearNodeId();
        }
        BackupChecks checks = new BackupChecks(state, backups, attempts.nowMillis());
        checks.checkNodes();
        Optional<BackupProblem> problem = checks.findProblem();
        if (problem.isEmpty() && backups.hasPolicy() && !BackupRecords.users(state, attempts.volume()).isEmpty()) {
            problem = findProblem(backups, StateTime.wallTime(state, attempts.nowMillis()))
                    .or(() -> attempts.lostBackups().findProblem(OVERDUE_AFTER));
        }
        backups.clearProblem();
        problem.ifPresent(backups::setProblem);
    }

    /** Data has a generation from its first snapshot on, so data without one is not what the series has saved. */
    private static boolean hasStartedOver(ClusterState state, String volume, VolumeBackups.Builder backups) {
        return backups.getLocationsList().stream()
                .anyMatch(location -> location.getNewest().getSeries().equals(backups.getSeries()))
                && BackupRecords.currentHolders(state, volume).stream().allMatch(holder -> holder.getGeneration() == 0);
    }

    private static void advanceSchedule(VolumeBackups.Builder backups, Instant now) {
        if (DueTimes.needsAdvance(backups.getStatus(), now)) {
            try {
                CronSchedule schedule = CronSchedule.parse(backups.getPolicy().getSchedule());
                backups.setStatus(new DueTimes(schedule, now).advance(backups.getStatus()));
            } catch (InvalidSpecException e) {
                // This leader's Java runtime lacks the time zone. The backup becomes overdue.
            }
        }
    }

    private static void advanceRun(BackupAttempts attempts, LostBackups lost) {
        VolumeBackups.Builder backups = attempts.backups();
        if (backups.getRun().getDeadlineClockMillis() == 0) {
            attempts.setDeadline();
        }
        if (!backups.hasPolicy() && !backups.getRun().getWithoutPolicy()) {
            attempts.end(ScheduledRun.State.INTERRUPTED, "the volume's backups were turned off");
        } else if (attempts.nowMillis() >= backups.getRun().getDeadlineClockMillis()) {
            attempts.end(ScheduledRun.State.FAILED,
                    "it did not finish within " + BackupAttempts.RUN_TIMEOUT.toHours() + " hours"
                            + waitReason(backups));
        } else if (VolumeMoves.suspendsBackups(attempts.state(), attempts.volume())) {
            attempts.withdraw(BackupAttempts.SUSPENDED);
        } else if (attempts.isInProgress()) {
            attempts.checkNodes();
        } else if (backups.getRun().getReplacesLost() && !BackupMoves.isAnyMoving(backups)
                && lost.wouldUseDrainedNode()) {
            attempts.end(ScheduledRun.State.INTERRUPTED, "only a drained node could take it");
        } else {
            attempts.findWait().ifPresent(attempts::withdraw);
        }
    }

    private static void forgetUnreadable(ClusterState state, VolumeBackups.Builder backups) {
        List<BackupLocation> retained =
                backups.getLocationsList().stream().filter(location -> isRetained(state, backups, location)).toList();
        backups.clearLocations().addAllLocations(retained);
    }

    /** A repository is forgotten once it cannot be read again: with its node, or with its secrets. */
    private static boolean isRetained(ClusterState state, VolumeBackups.Builder backups, BackupLocation location) {
        if (!location.getNodeId().isEmpty()) {
            return state.node(location.getNodeId()).isPresent();
        }
        BackupDestination bucket = location.getDestination();
        boolean used = location.hasNewest() || location.hasDamage() || location.getRepositoryNumber() > 0;
        return Stream.of(backups.getPolicy(), backups.getRun().getPolicy())
                .flatMap(policy -> policy.getDestinationsList().stream())
                .anyMatch(destination -> destination.getS3().equals(bucket.getS3()))
                || (used && Stream.of(bucket.getCredentialsSecret(), bucket.getPasswordSecret())
                        .allMatch(secret -> state.objectNamed(KindCase.SECRET, secret).isPresent()));
    }

    private static Optional<BackupProblem> findProblem(VolumeBackups.Builder backups, Timestamp now) {
        ScheduleStatus status = backups.getStatus();
        if (status.hasNextDue() && now.getSeconds() >= status.getNextDue().getSeconds() + OVERDUE_AFTER.toSeconds()) {
            String due = new ScheduleText(backups.getPolicy().getSchedule()).timeInZone(status.getNextDue());
            return Optional.of(BackupProblem.newBuilder().setOverdue(true).setSince(status.getNextDue())
                    .setMessage("it was due at " + due
                            + (backups.hasRun() ? ", but the previous one has not finished" + waitReason(backups) : ""))
                    .build());
        }
        boolean failedBefore = backups.hasProblem() && !backups.getProblem().getOverdue();
        return ScheduledRuns.lastResult(status).filter(run -> run.getState() == ScheduledRun.State.FAILED)
                .map(run -> BackupProblem.newBuilder().setMessage(run.getError())
                        .setSince(failedBefore ? backups.getProblem().getSince() : run.getEndedAt()).build());
    }

    private static String waitReason(VolumeBackups.Builder backups) {
        String message = backups.getRun().getMessage();
        return message.isEmpty() ? "" : ": " + message;
    }

    private static void scheduleWakeUp(ClusterState state, String id, VolumeBackups.Builder backups, long nowMillis,
            Plan.Builder plan) {
        if (backups.getStatus().hasNextDue() || backups.hasRun() || BackupMoves.isAnyMoving(backups)) {
            long wallMillis = Timestamps.toMillis(StateTime.wallTime(state, nowMillis));
            long nextMinute = nowMillis + MAX_SLEEP_MILLIS - Math.floorMod(wallMillis, MAX_SLEEP_MILLIS);
            LongStream retries = LongStream.concat(LongStream.of(backups.getRun().getRetryClockMillis()),
                    backups.getLocationsList().stream()
                            .mapToLong(location -> location.getMove().getRetryClockMillis()));
            plan.wakeAt(TimerKey.object(id), retries.filter(retry -> retry > nowMillis).reduce(nextMinute, Math::min));
        }
    }
}
