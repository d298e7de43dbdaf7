package dev.mure.manager.operations.object;

import dev.mure.manager.operations.NextState;
import dev.mure.manager.operations.ObjectLookup;
import dev.mure.manager.operations.RequestChecks;
import dev.mure.manager.planning.schedule.CronSchedule;
import dev.mure.manager.planning.storage.backups.BackupNodes;
import dev.mure.manager.planning.storage.backups.BackupPreconditions;
import dev.mure.manager.planning.storage.backups.BackupRecords;
import dev.mure.manager.planning.storage.backups.BackupSecrets;
import dev.mure.manager.replication.leader.Decision;
import dev.mure.manager.replication.leader.DecisionResult;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.spec.BackupPolicies;
import dev.mure.spec.BackupSetting;
import dev.mure.spec.InvalidSpecException;
import dev.mure.v1.BackupDestination;
import dev.mure.v1.BackupPolicy;
import dev.mure.v1.Mutation;
import dev.mure.v1.NamedObject;
import dev.mure.v1.SetBackupPolicyResponse;
import dev.mure.v1.VolumeBackups;
import java.util.List;
import java.util.Optional;

/**
 * Replaces or ends a volume's backup policy. Its snapshots stay.
 *
 * @param stack the stack whose deployment sets the policy; empty for a command
 */
public record SetBackupPolicy(String volume, Optional<BackupPolicy> policy, String stack)
        implements
            Decision<SetBackupPolicyResponse> {

    @Override
    public DecisionResult<SetBackupPolicyResponse> decide(ClusterState pending, long nowMillis)
            throws RejectedException {
        if (policy.isPresent()) {
            check(pending, policy.get());
        } else if (BackupRecords.find(pending, volume).isEmpty()) {
            VolumeViews.find(pending, volume);
            return DecisionResult.unchanged(SetBackupPolicyResponse.newBuilder().setIndex(pending.index()).build());
        }
        NamedObject current = BackupRecords.findOrCreate(pending, volume);
        String owner = BackupRecords.stack(current);
        if (!stack.isEmpty() && !owner.isEmpty() && !owner.equals(stack)) {
            throw new RejectedException(RejectedException.Kind.ALREADY_EXISTS,
                    "stack " + owner + " defines its backups: remove them from one of the two");
        }
        NamedObject next = BackupRecords.withPolicy(current,
                policy.map(given -> BackupPolicies.complete(withEarlierRetention(given, current.getVolumeBackups()))),
                stack.isEmpty() ? owner : stack);
        SetBackupPolicyResponse.Builder response = SetBackupPolicyResponse.newBuilder();
        if (stack.isEmpty() && !owner.isEmpty()) {
            response.addWarnings("stack " + owner + " defines the backups of volume " + volume
                    + ": its next deployment undoes this change");
        }
        if (policy.isPresent()) {
            requirePossible(pending, current, next.getVolumeBackups().getPolicy());
            if (!policy.get().hasSchedule() && !current.getVolumeBackups().hasPolicy()) {
                response.addWarnings("volume " + volume + " has no " + BackupSetting.SCHEDULE.key()
                        + ": only 'mure volume backup " + volume + "' backs it up");
            } else if (stack.isEmpty() && BackupRecords.users(pending, volume).isEmpty()) {
                response.addWarnings("no service uses volume " + volume + ": scheduled backups begin once one does");
            }
            BackupPreconditions.predict(pending, volume, next.getVolumeBackups())
                    .forEach(problem -> response
                            .addWarnings("backups of volume " + volume + " cannot run yet: " + problem));
        }
        List<Mutation> mutations = next.equals(current) ? List.of() : List.of(put(next));
        return new DecisionResult<>(mutations, Optional.empty(),
                response.setIndex(NextState.index(pending, mutations)).build());
    }

    /** A policy that cannot work already may change, because it must not block its stack's next deployment. */
    private void requirePossible(ClusterState state, NamedObject current, BackupPolicy next) throws RejectedException {
        Optional<String> problem = BackupPreconditions.findPermanent(state, volume, next);
        if (problem.isPresent() && BackupRecords.policy(current)
                .flatMap(before -> BackupPreconditions.findPermanent(state, volume, before)).isEmpty()) {
            throw new RejectedException(RejectedException.Kind.FAILED_PRECONDITION,
                    (stack.isEmpty() ? "volume " + volume + " " : "") + "cannot be backed up: " + problem.get());
        }
    }

    /** The default retention would prune what an ended policy has kept. A stack's files say all that they mean. */
    private BackupPolicy withEarlierRetention(BackupPolicy given, VolumeBackups backups) {
        return stack.isEmpty() && !given.hasKeep() && backups.getEndedPolicy().hasKeep()
                ? given.toBuilder().setKeep(backups.getEndedPolicy().getKeep()).build()
                : given;
    }

    private void check(ClusterState state, BackupPolicy next) throws RejectedException {
        RequestChecks.requireValid(() -> BackupPolicies.checkVolumeName(volume));
        RequestChecks.requireValid(() -> BackupPolicies.check(next));
        try {
            if (next.hasSchedule()) {
                CronSchedule.check(next.getSchedule());
            }
        } catch (InvalidSpecException e) {
            throw new RejectedException(RejectedException.Kind.INVALID, "backup-" + e.getMessage());
        }
        for (BackupDestination destination : next.getDestinationsList()) {
            Optional<String> problem = BackupSecrets.findProblem(state, destination);
            RequestChecks.require(problem.isEmpty(), BackupSetting.TO.key() + ": " + problem.orElse(""));
        }
        // A node that was removed since must not block other changes, such as a stack's next deployment.
        String node = next.getNode();
        boolean keepsNode =
                BackupRecords.findOrCreate(state, volume).getVolumeBackups().getPolicy().getNode().equals(node);
        RequestChecks.require(node.isEmpty() || keepsNode || BackupNodes.named(state, node).isPresent(),
                BackupSetting.NODE.key() + ": no such node: " + ObjectLookup.formatReference(node));
    }

    static Mutation put(NamedObject record) {
        return Mutation.newBuilder().setPutObject(record).build();
    }
}
