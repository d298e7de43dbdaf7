package dev.mure.manager.planning.explain;

import com.google.protobuf.util.Timestamps;
import dev.mure.manager.planning.RolloutStates;
import dev.mure.manager.planning.StateTime;
import dev.mure.manager.planning.judging.TrafficWatches;
import dev.mure.manager.planning.schedule.ScheduledRuns;
import dev.mure.manager.planning.scheduler.ClusterCapacity;
import dev.mure.manager.planning.traffic.HeldStops;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.spec.placement.Constraints;
import dev.mure.spec.placement.Platforms;
import dev.mure.spec.placement.RequiredDevices;
import dev.mure.v1.Node;
import dev.mure.v1.PauseCause;
import dev.mure.v1.Revision;
import dev.mure.v1.Rollout;
import dev.mure.v1.RolloutState;
import dev.mure.v1.Service;
import dev.mure.v1.Task;
import java.util.List;
import java.util.Optional;

/** Finds the problems of a service as a whole. */
final class ServiceCauses {

    /** Time allowed for stopping a task, in addition to its stop grace period. */
    private static final long STOP_MARGIN_MILLIS = 10_000;

    private final ClusterState state;
    private final long nowMillis;

    ServiceCauses(ClusterState state, long nowMillis) {
        this.state = state;
        this.nowMillis = nowMillis;
    }

    Optional<Cause> of(Service service) {
        if (service.getRemoved()) {
            return pendingRemoval(service);
        }
        Optional<Cause> unfinishedImport = ImportCauses.of(state, service, nowMillis);
        if (unfinishedImport.isPresent()) {
            return unfinishedImport;
        }
        Optional<Task> blocking = ScheduledRuns.blockingTask(state, service);
        if (blocking.isPresent()) {
            return Optional.of(new Cause.RunBlocked(blocking.get()));
        }
        Optional<Cause> slowRun = RunCauses.of(state, service, nowMillis);
        if (slowRun.isPresent()) {
            return slowRun;
        }
        String noNodesReason =
                state.taskCountOfService(service.getId()) == 0 ? new TaskProblem(state).noNodesReason(service) : "";
        return noNodesReason.isEmpty()
                ? state.rollout(service.getId()).flatMap(rollout -> stoppedRollout(service, rollout))
                : Optional.of(new Cause.NoEligibleNodes(classifyNoNodes(service), service, noNodesReason));
    }

    private ProblemKind classifyNoNodes(Service service) {
        List<Node> nodes = ClusterCapacity.candidates(state);
        Revision revision = state.currentRevision(service).orElseGet(Revision::getDefaultInstance);
        List<Node> matching =
                nodes.stream().filter(Constraints.of(revision.getTask().getPlacement())::isMetBy).toList();
        if (matching.isEmpty()) {
            return nodes.isEmpty() ? ProblemKind.NO_NODES : ProblemKind.CONSTRAINT_NOT_MET;
        }
        List<Node> compatible = matching.stream().filter(Platforms.of(revision)::isMetBy).toList();
        if (compatible.isEmpty()) {
            return ProblemKind.PLATFORM_NOT_MET;
        }
        return compatible.stream().anyMatch(RequiredDevices.of(revision)::isMetBy)
                ? ProblemKind.NODES_NOT_IN_USE
                : ProblemKind.DEVICE_MISSING;
    }

    private Optional<Cause> pendingRemoval(Service service) {
        long elapsed = Timestamps.toMillis(StateTime.wallTime(state, nowMillis))
                - Timestamps.toMillis(service.getMeta().getUpdatedAt());
        List<Task> overdue = state.tasksOfService(service.getId())
                .stream()
                .filter(task -> !TaskStates.isTerminal(task)
                        && elapsed >= STOP_MARGIN_MILLIS + HeldStops.maxStopDelayMillis(service)
                                + graceMillis(task))
                .toList();
        return overdue.isEmpty() ? Optional.empty() : Optional.of(new Cause.RemovalPending(service, overdue));
    }

    private long graceMillis(Task task) {
        return state.revision(task.getServiceId(), task.getRevision())
                .map(revision -> StateTime.millis(revision.getTask().getContainer().getStopGracePeriod()))
                .orElse(0L);
    }

    private Optional<Cause> stoppedRollout(Service service, Rollout rollout) {
        boolean rolledBack = rollout.getState() == RolloutState.ROLLOUT_STATE_ROLLBACK_COMPLETED
                || rollout.getState() == RolloutState.ROLLOUT_STATE_ROLLBACK_STARTED;
        if (rolledBack && rollout.hasFailure() && !rollout.getAcknowledged()) {
            return Optional.of(new Cause.RolloutStopped(ProblemKind.ROLLED_BACK, service, rollout));
        }
        if (TrafficWatches.hasLateVerdict(service, rollout)) {
            return Optional.of(new Cause.RolloutStopped(ProblemKind.UPDATE_JUDGED_BAD, service, rollout));
        }
        return RolloutStates.isPaused(rollout)
                ? Optional.of(new Cause.RolloutStopped(classifyPause(rollout.getPauseCause()), service, rollout))
                : Optional.empty();
    }

    private static ProblemKind classifyPause(PauseCause cause) {
        return switch (cause) {
            case PAUSE_CAUSE_FAILURE -> ProblemKind.UPDATE_FAILED;
            case PAUSE_CAUSE_NO_PROGRESS -> ProblemKind.UPDATE_STUCK;
            case PAUSE_CAUSE_CANARY -> ProblemKind.CANARY_WAITS;
            case PAUSE_CAUSE_STAGE -> ProblemKind.STAGE_WAITS;
            case PAUSE_CAUSE_REQUEST, PAUSE_CAUSE_STEP, PAUSE_CAUSE_UNSPECIFIED, UNRECOGNIZED ->
                    ProblemKind.UPDATE_PAUSED;
        };
    }
}
