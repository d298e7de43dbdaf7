package dev.mure.manager.operations.access;

import dev.mure.manager.planning.stop.DisruptionBudget;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.spec.SpecValidation;
import dev.mure.v1.Mount;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.TaskSpec;
import dev.mure.v1.UpdateConfig;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Limits how many tasks of a service a deployer may run at once. Whatever an admin has deployed may stay or shrink,
 * even if it exceeds these limits.
 */
record TaskCounts(ClusterState state, int limit, ServiceSpec before, ServiceSpec after) {

    private static final Pattern PER_TASK_NAME = Pattern.compile("\\{\\{[^}]*\\.Task\\.(?:Slot|ID|Name)\\b");

    void check() throws RejectedException {
        checkLimit(replicasField(), replicas(before), replicas(after));
        checkLimit("replicated_job.max_concurrent", concurrency(before), concurrency(after));
        if (peak(after) > Math.max(limit, peak(before))) {
            long extra = peak(after) - replicas(after);
            throw DeployPolicy.denied("", List.of("replicated.replicas"), replicas(after) + ", plus " + extra
                    + (extra == 1 ? " extra task" : " extra tasks")
                    + " during an update or rollback, exceeds this certificate's limit of " + limit
                    + ": lower the replicas or the parallelism, or an admin must deploy this once");
        }
        for (Mount mount : writtenMounts(after.getTask()).toList()) {
            checkOverlap(mount);
        }
    }

    private String replicasField() {
        return after.hasReplicatedJob() ? "replicated_job.total_completions" : "replicated.replicas";
    }

    private void checkLimit(String field, long current, long requested) throws RejectedException {
        if (requested > Math.max(limit, current)) {
            throw DeployPolicy.denied("", List.of(field), requested + " exceeds this certificate's limit of " + limit
                    + ": an admin must deploy this once");
        }
    }

    private void checkOverlap(Mount mount) throws RejectedException {
        if (startsFirst(after.getUpdate()) && !startsFirst(before.getUpdate())) {
            throw overlap("update.order", mount);
        }
        if (startsFirst(after.getRollback()) && !startsFirst(before.getRollback())) {
            throw overlap("rollback.order", mount);
        }
        if (concurrency(after) <= concurrency(before)) {
            return;
        }
        boolean sharedBySlots = concurrency(after) > 1 && !PER_TASK_NAME.matcher(mount.getSource()).find();
        if (sharedBySlots || isWrittenByAnotherService(mount)) {
            throw overlap(after.hasReplicatedJob() ? "replicated_job.max_concurrent" : "replicated.replicas", mount);
        }
    }

    private static RejectedException overlap(String field, Mount mount) {
        return DeployPolicy
                .denied("", List.of(field),
                        "more tasks would write to " + SpecValidation.quoteIfNeeded(mount.getSource())
                                + " at once: an admin must deploy this once");
    }

    private boolean isWrittenByAnotherService(Mount mount) {
        return state.services().stream()
                .filter(service -> !service.getRemoved() && !service.getName().equals(before.getName()))
                .flatMap(service -> state.currentRevision(service).stream())
                .flatMap(revision -> writtenMounts(revision.getTask()))
                .anyMatch(other -> other.getSource().equals(mount.getSource()));
    }

    /** Returns the named volumes and host directories that a task may write to. */
    private static Stream<Mount> writtenMounts(TaskSpec task) {
        return task.getContainer().getMountsList().stream()
                .filter(mount -> !mount.getReadOnly() && !mount.getSource().isEmpty());
    }

    /** The order AUTO and share stages never overlap tasks that have data. */
    private static boolean startsFirst(UpdateConfig policy) {
        return policy.getOrder() == UpdateConfig.Order.START_FIRST;
    }

    /** Returns 0 for a global service, whose size a deployer cannot change. */
    private static long replicas(ServiceSpec spec) {
        return Integer.toUnsignedLong(spec.hasReplicatedJob()
                ? spec.getReplicatedJob().getTotalCompletions()
                : spec.getReplicated().getReplicas());
    }

    private static long concurrency(ServiceSpec spec) {
        return spec.hasReplicatedJob()
                ? Math.min(replicas(spec), Integer.toUnsignedLong(spec.getReplicatedJob().getMaxConcurrent()))
                : replicas(spec);
    }

    private static long peak(ServiceSpec spec) {
        int slots = spec.getReplicated().getReplicas();
        return (long) slots + Math.max(surge(spec.getUpdate(), slots), surge(spec.getRollback(), slots));
    }

    /** Share stages retain one old task, whatever the order. */
    private static int surge(UpdateConfig policy, int slots) {
        int lanes = policy.getOrder() == UpdateConfig.Order.STOP_FIRST
                ? 0
                : DisruptionBudget.lanes(policy.getParallelism(), slots);
        return Math.min(slots, lanes + (policy.getSharesCount() > 0 ? 1 : 0));
    }
}
