package dev.mure.manager.planning.rollout;

import dev.mure.manager.planning.judging.Dependencies;
import dev.mure.manager.planning.task.EffectiveTaskState;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.StateTime;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.node.ExponentialBackoff;
import dev.mure.v1.ErrorReason;
import dev.mure.v1.FailureKind;
import dev.mure.v1.Node;
import dev.mure.v1.RolloutFailure;
import dev.mure.v1.Service;
import dev.mure.v1.SlotProgress;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import java.time.Duration;

/**
 * Defines the failure of a new task: any termination on its own while the rollout runs. The loss of the task's node
 * does not count. Unlike in SwarmKit, exit code 0 is not a failure if the restart policy does not restart after it,
 * because the task is then expected to exit; and infrastructure failures count only if they recur.
 */
public final class FailureRule {

    /** The number of infrastructure failures that are tolerated per slot. Further ones count like any other failure. */
    private static final int MAX_INFRASTRUCTURE_FAILURES = 3;
    private static final ExponentialBackoff INFRASTRUCTURE_BACKOFF =
            new ExponentialBackoff(Duration.ofSeconds(1), Duration.ofSeconds(4));

    private final ClusterState state;

    public FailureRule(ClusterState state) {
        this.state = state;
    }

    /** True if a task that terminated while it was still desired counts as failed. */
    public boolean isFailure(Task task) {
        return switch (task.getStatus().getState()) {
            case TASK_STATE_ORPHANED -> false;
            case TASK_STATE_COMPLETE -> !EffectiveTaskState.hasSucceeded(state, task);
            default -> task.getStatus().getState() != TaskState.UNRECOGNIZED;
        };
    }

    /**
     * Returns true if the failure is attributed to the node or a registry and does not count, and records it in the
     * slot, once per task.
     *
     * @param oldTaskServing true if an old task is still serving; registry failures are then tolerated until the
     *     rollout's progress deadline, as a volume without its data and a dead disk always are
     */
    static boolean tolerate(Task failed, SlotProgress.Builder slot, boolean oldTaskServing) {
        if (failed.getStatus().getFailure() != FailureKind.FAILURE_KIND_INFRASTRUCTURE) {
            return false;
        }
        if ((oldTaskServing && EffectiveTaskState.timedOutOnRegistry(failed))
                || EffectiveTaskState.wasRefusedByNode(failed)) {
            slot.setInfrastructureFailures(Math.max(1, slot.getInfrastructureFailures()))
                    .setLastInfrastructureTaskId(failed.getId());
            return true;
        }
        if (!slot.getLastInfrastructureTaskId().equals(failed.getId())) {
            if (slot.getInfrastructureFailures() == MAX_INFRASTRUCTURE_FAILURES) {
                return false;
            }
            slot.setInfrastructureFailures(slot.getInfrastructureFailures() + 1)
                    .setLastInfrastructureTaskId(failed.getId());
        }
        return true;
    }

    /**
     * Returns true if a program failed while a dependency had no healthy task, and records that in the slot like a
     * tolerated failure. The slot's start deadline bounds the retries.
     */
    boolean excuse(Task failed, Service service, SlotProgress.Builder slot) {
        if (failed.getStatus().getFailure() != FailureKind.FAILURE_KIND_APPLICATION
                || !slot.getFailedTaskId().isEmpty()) {
            return false;
        }
        if (!slot.getLastInfrastructureTaskId().equals(failed.getId())
                && !Dependencies.wasDownAtFailure(state, service, failed)) {
            return false;
        }
        slot.setInfrastructureFailures(Math.max(1, slot.getInfrastructureFailures()))
                .setLastInfrastructureTaskId(failed.getId());
        return true;
    }

    /**
     * Returns the retry time for a slot whose new task failed while the old task serves: after the restart delay, but
     * never immediately.
     */
    long retryAt(Task failed) {
        long delay = StateTime.millis(EffectiveTaskState.restartPolicy(state, failed).getDelay());
        return failed.getStatus().getClockMillis() + Math.max(1, delay);
    }

    /** Returns the time at which a slot is retried on another node, with a short exponential backoff. */
    static long retryElsewhereAt(Task failed, SlotProgress.Builder slot) {
        return failed.getStatus().getClockMillis()
                + INFRASTRUCTURE_BACKOFF.delay(slot.getInfrastructureFailures() - 1).toMillis();
    }

    /** Builds the failure report that is shown to the user. */
    public RolloutFailure report(Task failed, String error) {
        RolloutFailure.Builder report = RolloutFailure.newBuilder()
                .setTaskId(failed.getId())
                .setSlot(failed.getSlot())
                .setNodeId(failed.getNodeId())
                .setNodeName(state.node(failed.getNodeId()).map(Node::getName).orElse(""))
                .setExitCode(failed.getStatus().getContainer().getExitCode())
                .setError(error)
                .setKind(failed.getStatus().getFailure())
                .addAllLastOutput(failed.getStatus().getLastOutputList());
        if (failed.getStatus().hasErrorReason()) {
            report.setErrorReason(failed.getStatus().getErrorReason());
        } else if (TaskStates.isKeptUnhealthy(failed)) {
            report.setKind(FailureKind.FAILURE_KIND_APPLICATION)
                    .setErrorReason(ErrorReason.newBuilder().setCode(ErrorReason.Code.UNHEALTHY));
        }
        return report.build();
    }
}
