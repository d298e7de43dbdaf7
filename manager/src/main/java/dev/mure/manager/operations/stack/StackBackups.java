package dev.mure.manager.operations.stack;

import dev.mure.docker.StackLabel;
import dev.mure.manager.operations.ObjectLookup;
import dev.mure.manager.operations.RequestChecks;
import dev.mure.manager.operations.object.SetBackupPolicy;
import dev.mure.manager.planning.storage.backups.BackupRecords;
import dev.mure.manager.planning.storage.location.LocalVolumes;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.spec.BackupPolicies;
import dev.mure.spec.placement.Constraints;
import dev.mure.v1.BackupPolicy;
import dev.mure.v1.DeployStackResponse;
import dev.mure.v1.NamedObject;
import dev.mure.v1.Node;
import dev.mure.v1.ReplacedBackupPolicy;
import dev.mure.v1.Service;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.StackChange;
import dev.mure.v1.StackChange.Effect;
import dev.mure.v1.StackRollout;
import dev.mure.v1.StackRolloutOrBuilder;
import dev.mure.v1.StackService;
import dev.mure.v1.StackSpec;
import dev.mure.v1.StackVolume;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/** Applies the backup policies of a stack's volumes. They take effect at the start of a deployment or rollback. */
record StackBackups(TransactionBuilder transaction) {

    private static final String KIND = "backup policy";

    /**
     * Sets the stack's policies, and ends those that it no longer has.
     *
     * @param rollout receives the policies that a rollback has to restore
     */
    void deploy(StackSpec stack, boolean prune, StackRollout.Builder rollout, DeployStackResponse.Builder response)
            throws RejectedException {
        Map<String, Optional<BackupPolicy>> desired = new TreeMap<>();
        for (StackVolume volume : stack.getVolumesList()) {
            RequestChecks.require(desired.put(volume.getName(), Optional.of(volume.getBackupPolicy())) == null,
                    "volume " + ObjectLookup.formatReference(volume.getName()) + ": has two backup policies");
        }
        for (NamedObject record : StackMembers.backups(transaction.state(), stack.getName())) {
            if (prune || !hasOnlyUnlistedUsers(stack, record.getName())) {
                desired.putIfAbsent(record.getName(), Optional.empty());
            }
        }
        for (Map.Entry<String, Optional<BackupPolicy>> entry : desired.entrySet()) {
            String volume = entry.getKey();
            NamedObject record = BackupRecords.findOrCreate(transaction.state(), volume);
            try {
                if (entry.getValue().isPresent() && BackupRecords.policy(record).isEmpty()) {
                    requireOneCopy(stack, volume);
                }
                response.addAllWarnings(transaction.add(new SetBackupPolicy(volume, entry.getValue(), stack.getName()))
                        .response().getWarningsList());
            } catch (RejectedException rejection) {
                throw rejection.withPrefix("volume " + ObjectLookup.formatReference(volume));
            }
            Optional<BackupPolicy> before = BackupRecords.policy(record);
            Optional<BackupPolicy> after = entry.getValue().map(BackupPolicies::complete);
            StackChange.Builder change = response.addChangesBuilder().setKind(KIND).setName(volume);
            if (before.equals(after)) {
                continue;
            }
            remember(record, rollout);
            if (after.isEmpty()) {
                change.setEffect(Effect.REMOVED).setReason("no further backups are taken; existing ones stay");
            } else {
                change.setEffect(before.isEmpty() ? Effect.CREATED : Effect.CHANGED).addAllDifferences(
                        BackupPolicies.differences(before.orElseGet(BackupPolicy::getDefaultInstance), after.get()));
            }
        }
    }

    /** The policies are set before the services, so only the files show that a new volume will have several copies. */
    private void requireOneCopy(StackSpec stack, String volume) throws RejectedException {
        for (StackService service : stack.getServicesList()) {
            ServiceSpec spec = service.getSpec();
            if (spec.hasGlobal() && LocalVolumes.uses(spec.getTask(), volume)) {
                Constraints constraints = Constraints.of(spec.getTask().getPlacement());
                if (transaction.state().nodes().stream().filter(node -> !node.getLeaving()
                        && node.getAvailability() == Node.Availability.ACTIVE && constraints.isMetBy(node))
                        .count() > 1) {
                    throw new RejectedException(RejectedException.Kind.FAILED_PRECONDITION,
                            "cannot be backed up: global"
                                    + " service " + spec.getName()
                                    + " has its own copy on each node, and a backup has one"
                                    + " source: constrain the service to one node, or remove the volume's backup keys");
                }
            }
        }
    }

    /** Files that omit a service say nothing about its volumes, and the service keeps running. */
    private boolean hasOnlyUnlistedUsers(StackSpec stack, String volume) {
        List<Service> users = BackupRecords.users(transaction.state(), volume).stream()
                .filter(user -> StackLabel.belongsTo(user.getLabelsList(), stack.getName())).toList();
        return !users.isEmpty() && users.stream().noneMatch(user -> stack.getServicesList().stream()
                .anyMatch(listed -> listed.getSpec().getName().equals(user.getName())));
    }

    /** An entry from an unfinished deployment that this one replaces takes precedence. */
    private static void remember(NamedObject record, StackRollout.Builder rollout) {
        if (rollout.getReplacedBackupPoliciesList().stream()
                .noneMatch(replaced -> replaced.getVolume().equals(record.getName()))) {
            ReplacedBackupPolicy.Builder replaced = rollout.addReplacedBackupPoliciesBuilder()
                    .setVolume(record.getName()).setStack(BackupRecords.stack(record));
            BackupRecords.policy(record).ifPresent(replaced::setPolicy);
        }
    }

    void rollBack(StackRolloutOrBuilder rollout) {
        for (ReplacedBackupPolicy replaced : rollout.getReplacedBackupPoliciesList()) {
            transaction.put(BackupRecords.withPolicy(
                    BackupRecords.findOrCreate(transaction.state(), replaced.getVolume()),
                    replaced.hasPolicy() ? Optional.of(replaced.getPolicy()) : Optional.empty(), replaced.getStack()));
        }
    }

    /** Ends the policies of a removed stack. The snapshots stay. */
    void end(String stack) {
        for (NamedObject record : StackMembers.backups(transaction.state(), stack)) {
            transaction.put(BackupRecords.withPolicy(record, Optional.empty(), ""));
        }
    }
}
