package dev.mure.manager.planning.storage.backups;

import com.google.protobuf.util.Durations;
import dev.mure.manager.planning.schedule.ScheduledRuns;
import dev.mure.manager.state.store.IdSource;
import dev.mure.manager.state.store.StateTime;
import dev.mure.v1.BackupGroup;
import dev.mure.v1.BackupPolicy;
import dev.mure.v1.BackupRetention;
import dev.mure.v1.BackupRun;
import dev.mure.v1.ScheduleStatus;
import dev.mure.v1.ScheduledRun;
import dev.mure.v1.VolumeBackups;
import java.util.List;
import java.util.Optional;

/**
 * Starts the attempts of a group's volumes together, in the drafts of their records.
 *
 * @param first the member whose run needs an attempt now
 * @param members all volumes of the group, by name
 */
record GroupAttempts(BackupAttempts first, List<BackupAttempts> members) {

    /** Starts an attempt for each volume, or records which one the group waits for. */
    void start(IdSource ids) {
        if (members.size() == 1) {
            first.backups().getRunBuilder().clearGroup();
            first.start(ids);
            return;
        }
        for (BackupAttempts member : members) {
            Optional<String> wait =
                    member.isInProgress() ? Optional.of("its backup is in progress") : member.findWait();
            if (wait.isPresent()) {
                first.withdraw("it shares its pause with volume " + member.volume() + " (" + wait.get() + ")");
                return;
            }
        }
        members.stream().filter(member -> !ScheduledRuns.isRunning(member.backups().getStatus())).forEach(this::join);
        BackupGroup group = group(ids.next());
        List<BackupPolicy> policies =
                members.stream().map(member -> BackupRecords.runPolicy(member.backups())).toList();
        for (int i = 0; i < members.size(); i++) {
            BackupAttempts member = members.get(i);
            String operationId = group.getId() + "-" + i;
            // Every destination needs the new moment.
            member.backups().getRunBuilder().clearRetried().clearEarlierErrors().setGroup(group);
            member.start(() -> operationId);
            if (member.isInProgress()) {
                policies.forEach(policy -> widen(member.backups().getRunBuilder().getPolicyBuilder(), policy));
            }
        }
    }

    /** Starts a run of the same kind. It inherits the failed attempts, or the members would retry each other forever. */
    private void join(BackupAttempts member) {
        VolumeBackups.Builder backups = member.backups();
        BackupRun run = first.backups().getRun();
        ScheduleStatus.Builder status = ScheduledRuns
                .force(backups.getStatus(), StateTime.wallTime(member.state(), member.nowMillis())).toBuilder();
        if (lastRun(first).hasDue()) {
            status.getRunsBuilder(status.getRunsCount() - 1).setDue(lastRun(first).getDue());
        }
        backups.setStatus(status).clearRun().getRunBuilder().setJoined(true).setReplacesLost(run.getReplacesLost())
                .setFailedAttempts(run.getFailedAttempts());
        member.setDeadline();
    }

    /** A retry counts for the same schedules as the attempt that it replaces. */
    private BackupGroup group(String id) {
        List<String> volumes = members.stream().map(BackupAttempts::volume).toList();
        BackupGroup previous = first.backups().getRun().getGroup();
        List<String> joined = previous.getVolumesList().equals(volumes)
                ? previous.getJoinedVolumesList()
                : members.stream().filter(member -> member.backups().getRun().getJoined() && lastRun(member).hasDue())
                        .map(BackupAttempts::volume).toList();
        return BackupGroup.newBuilder().setId(id).addAllVolumes(volumes).addAllJoinedVolumes(joined).build();
    }

    private static ScheduledRun lastRun(BackupAttempts member) {
        return member.backups().getStatus().getRunsList().getLast();
    }

    /** The longest limit applies to the pause, and each volume keeps the snapshots that another needs. */
    private static void widen(BackupPolicy.Builder policy, BackupPolicy other) {
        if (Durations.compare(other.getMaxPause(), policy.getMaxPause()) > 0) {
            policy.setMaxPause(other.getMaxPause());
        }
        BackupRetention own = policy.getKeep();
        // An empty retention keeps all.
        if (!own.equals(BackupRetention.getDefaultInstance())) {
            policy.getKeepBuilder()
                    .setLast(Math.max(own.getLast(), other.getKeep().getLast()))
                    .setHourly(Math.max(own.getHourly(), other.getKeep().getHourly()))
                    .setDaily(Math.max(own.getDaily(), other.getKeep().getDaily()))
                    .setWeekly(Math.max(own.getWeekly(), other.getKeep().getWeekly()))
                    .setMonthly(Math.max(own.getMonthly(), other.getKeep().getMonthly()));
        }
    }
}
