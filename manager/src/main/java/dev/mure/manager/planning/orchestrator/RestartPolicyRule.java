package dev.mure.manager.planning.orchestrator;

import dev.mure.manager.planning.service.CurrentSpec;
import dev.mure.manager.planning.start.NewTask;
import dev.mure.manager.planning.task.EffectiveTaskState;
import dev.mure.manager.planning.task.SlotId;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.IdSource;
import dev.mure.manager.state.store.StateTime;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.node.ExponentialBackoff;
import dev.mure.v1.Restart;
import dev.mure.v1.RestartPolicy;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Decides whether the restart policy replaces a task, and builds the replacement.
 *
 * <p>The delay doubles with each consecutive restart, up to a cap. A task that ran for as long as the cap resets the
 * backoff.
 *
 * <p>Two rules differ from SwarmKit. First, a lost node or a busy or unreachable registry is not the task's failure, so
 * the replacement is neither delayed nor counted as an attempt. Second, a dirty task is replaced with its own revision.
 * Only a rollout moves a slot to another revision, so crashes of old tasks cannot advance a paused or rate-limited
 * update.
 */
final class RestartPolicyRule {

    private static final long DEFAULT_MAX_DELAY_MILLIS = 5 * 60_000;

    /** The base of the backoff if the policy has no delay. Applies from the second consecutive restart. */
    private static final long MIN_DELAY_MILLIS = 100;

    private final ClusterState state;
    private final IdSource ids;

    RestartPolicyRule(ClusterState state, IdSource ids) {
        this.state = state;
        this.ids = ids;
    }

    /**
     * Builds the replacement for a slot's terminated or lost tasks; empty if the policy does not restart them. If one
     * of the tasks was already a replacement for the first, its failures count.
     *
     * @param tasks the tasks to replace, oldest first
     */
    Optional<Task> replacementOf(List<Task> tasks, SlotId slot) {
        long revision = revisionFor(tasks.getFirst());
        Optional<Task> successor = tasks.stream()
                .skip(1)
                .filter(task -> TaskStates.isTerminal(task) && task.getRevision() == revision)
                .reduce((older, newer) -> newer)
                .filter(_ -> !TaskStates.isTerminal(tasks.getFirst()));
        return successor.map(Stream::of).orElseGet(tasks::stream).flatMap(task -> replacementOf(task, slot).stream())
                .findFirst();
    }

    private Optional<Task> replacementOf(Task task, SlotId slot) {
        RestartPolicy policy = EffectiveTaskState.restartPolicy(state, task);
        if (!allowsRestart(policy, task)) {
            return Optional.empty();
        }
        long revision = revisionFor(task);
        Task.Builder replacement = NewTask.gated(ids, slot, revision, Optional.of(task));
        nextRestart(policy, task, revision).ifPresent(replacement::setRestart);
        return Optional.of(replacement.build());
    }

    private long revisionFor(Task task) {
        return state.service(task.getServiceId())
                .map(service -> new CurrentSpec(state, service))
                .filter(current -> current.isUpToDate(task))
                .map(CurrentSpec::revision)
                .orElse(task.getRevision());
    }

    private static boolean allowsRestart(RestartPolicy policy, Task task) {
        return switch (policy.getCondition()) {
            // A task that was not even prepared has not had its one run.
            case NONE -> task.getStatus().getState() == TaskState.TASK_STATE_REJECTED
                    && EffectiveTaskState.failedOnDisk(task);
            case ON_FAILURE ->
                    task.getStatus().getState() != TaskState.TASK_STATE_COMPLETE && hasAttemptsLeft(policy, task);
            case ANY, CONDITION_UNSPECIFIED, UNRECOGNIZED -> hasAttemptsLeft(policy, task);
        };
    }

    private static boolean hasAttemptsLeft(RestartPolicy policy, Task task) {
        if (policy.getMaxAttempts() == 0 || isBlameless(task) || EffectiveTaskState.wasRefusedByNode(task)) {
            return true;
        }
        int used = hasWindow(policy) ? restartsInWindow(policy, task).size() : task.getRestart().getAttempts();
        return used < policy.getMaxAttempts();
    }

    /**
     * Builds the replacement's restart counters. They carry over between tasks of one revision and are reset for
     * another revision.
     */
    private static Optional<Restart> nextRestart(RestartPolicy policy, Task task, long revision) {
        Optional<Restart> previous =
                Optional.of(task)
                        .filter(old -> old.hasRestart() && old.getRevision() == revision)
                        .map(Task::getRestart);
        if (isBlameless(task)) {
            return previous.map(restart -> restart.toBuilder().clearNotBeforeClockMillis().build());
        }
        int consecutiveRestarts = ranStably(policy, task) ? 1 : previous.map(Restart::getInARow).orElse(0) + 1;
        Restart.Builder next = Restart.newBuilder()
                .setNotBeforeClockMillis(endMillis(task) + delayMillis(policy, consecutiveRestarts))
                .setInARow(consecutiveRestarts);
        int attempts = previous.map(Restart::getAttempts).orElse(0);
        if (EffectiveTaskState.wasRefusedByNode(task)) {
            // It backs off, but keeps its attempts for when the data or the disk is back.
            previous.ifPresent(restart -> next.addAllRecentClockMillis(restart.getRecentClockMillisList()));
            return Optional.of(next.setAttempts(attempts).build());
        }
        next.setAttempts(attempts + 1);
        if (hasWindow(policy) && policy.getMaxAttempts() > 0) {
            previous.ifPresent(restart -> next.addAllRecentClockMillis(restartsInWindow(policy, task)));
            next.addRecentClockMillis(endMillis(task));
        }
        return Optional.of(next.build());
    }

    private static boolean isBlameless(Task task) {
        return !TaskStates.isTerminal(task) || EffectiveTaskState.timedOutOnRegistry(task);
    }

    private static boolean ranStably(RestartPolicy policy, Task task) {
        long runningSince = task.getStatus().getRunningClockMillis();
        return runningSince > 0 && endMillis(task) - runningSince >= maxDelayMillis(policy);
    }

    /**
     * Returns the delay before the n-th consecutive restart. If the policy has no delay, the first restart is
     * immediate.
     */
    static long delayMillis(RestartPolicy policy, int consecutiveRestarts) {
        long delay = StateTime.millis(policy.getDelay());
        if (delay == 0) {
            return consecutiveRestarts < 2
                    ? 0
                    : backoff(MIN_DELAY_MILLIS, consecutiveRestarts - 2, maxDelayMillis(policy));
        }
        return backoff(delay, consecutiveRestarts - 1, maxDelayMillis(policy));
    }

    private static long backoff(long delayMillis, int doublings, long maxMillis) {
        return new ExponentialBackoff(Duration.ofMillis(delayMillis), Duration.ofMillis(maxMillis)).delay(doublings)
                .toMillis();
    }

    private static long maxDelayMillis(RestartPolicy policy) {
        long max = policy.hasMaxDelay() ? StateTime.millis(policy.getMaxDelay()) : DEFAULT_MAX_DELAY_MILLIS;
        return Math.max(max, StateTime.millis(policy.getDelay()));
    }

    /**
     * Returns the times of the restarts that count toward the policy's window, oldest first. The time that the backoff
     * adds to the policy's own delay is excluded from the window; otherwise a crash loop would slow down until it never
     * reached the maximum number of attempts.
     */
    private static List<Long> restartsInWindow(RestartPolicy policy, Task task) {
        List<Long> restarts = task.getRestart().getRecentClockMillisList();
        long windowStart = endMillis(task) - StateTime.millis(policy.getWindow());
        int first = restarts.size();
        for (int consecutiveRestarts = task.getRestart().getInARow(); first > 0; consecutiveRestarts--) {
            windowStart -= consecutiveRestarts > 0
                    ? delayMillis(policy, consecutiveRestarts) - StateTime.millis(policy.getDelay())
                    : 0;
            if (restarts.get(first - 1) <= windowStart) {
                break;
            }
            first--;
        }
        return restarts.subList(first, restarts.size());
    }

    private static boolean hasWindow(RestartPolicy policy) {
        return StateTime.millis(policy.getWindow()) > 0;
    }

    private static long endMillis(Task task) {
        return task.getStatus().getClockMillis();
    }
}
