package dev.mure.manager.operations.stack;

import dev.mure.manager.planning.service.StackStates;
import dev.mure.manager.planning.stack.JobRuns;
import dev.mure.manager.planning.stack.steps.JobWaits;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.Service;
import dev.mure.v1.StackRollout;
import dev.mure.v1.StackStep;
import java.util.List;
import java.util.Optional;

/**
 * Builds warnings about jobs that a deployment or rollback is waiting for, has left running, or keeps after a failure.
 */
public final class JobWarnings {

    private JobWarnings() {}

    /** Returns the warnings, one line each. They contain no times, so that a client can deduplicate them. */
    public static List<String> of(ClusterState state, StackRollout rollout, long nowMillis) {
        return rollout.getStepsList().stream()
                .flatMap(step -> state.serviceByName(step.getServiceName()).filter(Service::hasJob)
                        .flatMap(job -> of(state, rollout, step, job, nowMillis)).stream())
                .toList();
    }

    private static Optional<String> of(ClusterState state, StackRollout rollout, StackStep step, Service job,
            long nowMillis) {
        boolean rollingBack = StackStates.isRollback(rollout);
        if (!JobRuns.isRunning(state, job)) {
            return Optional.of("job " + job.getName() + " did not complete, and stays until the next deployment:"
                    + " 'mure service logs " + job.getName() + "' shows its full log")
                    .filter(_ -> rollingBack && JobRuns.isAbandoned(state, job, step.getDeployed()));
        }
        if (JobWaits.isOverdue(step, nowMillis)) {
            return Optional.of(overdueMessage(job.getName()))
                    .filter(line -> rollingBack && !rollout.getMessage().contains(line));
        }
        return Optional
                .of("job " + job.getName() + " is still running, and the " + (rollingBack ? "rollback" : "deployment")
                        + " waits for it: " + stopCommand(job.getName()))
                .filter(_ -> step.getWaitDeadlineClockMillis() > 0 && StackStates.isInProgress(rollout));
    }

    static String overdueMessage(String job) {
        return "job " + job + " did not finish within the progress deadline and keeps running: " + stopCommand(job);
    }

    private static String stopCommand(String job) {
        return "'mure service rm " + job + "' stops it";
    }
}
