package dev.mure.manager.planning.explain;

import dev.mure.manager.planning.EffectiveTaskState;
import dev.mure.manager.planning.RolloutStates;
import dev.mure.manager.planning.Slot;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.Urgency;

/** Rates how urgently a problem needs an operator's attention. */
final class Urgencies {

    private Urgencies() {}

    static Urgency of(Cause cause) {
        return switch (cause) {
            case Cause.UnavailableNode _ ->
                    cause.problem() == ProblemKind.NODES_NOT_IN_USE ? Urgency.URGENCY_NOTE : Urgency.URGENCY_BROKEN;
            case Cause.Draining(var _, var tasks) -> tasks.stream()
                    .flatMap(task -> task.blockedBy().stream())
                    .allMatch(blockedBy -> of(blockedBy) == Urgency.URGENCY_NOTE)
                            ? Urgency.URGENCY_NOTE
                            : Urgency.URGENCY_WAITS;
            case Cause.RolloutStopped(ProblemKind problem, var _, var rollout) -> switch (problem) {
                case UPDATE_FAILED, UPDATE_STUCK, UPDATE_JUDGED_BAD -> Urgency.URGENCY_BROKEN;
                default -> RolloutStates.isInProgress(rollout) ? Urgency.URGENCY_NOTE : Urgency.URGENCY_WAITS;
            };
            case Cause.Deployment(ProblemKind problem, var _, var _) -> switch (problem) {
                case DEPLOYMENT_ROLLBACK_FAILED -> Urgency.URGENCY_BROKEN;
                case DEPLOYMENT_ROLLED_BACK -> Urgency.URGENCY_WAITS;
                default -> Urgency.URGENCY_NOTE;
            };
            case Cause.ImageUnreachable image ->
                    image.affectsOnlyRollback() ? Urgency.URGENCY_NOTE : Urgency.URGENCY_BROKEN;
            case Cause.UnfinishedImport unfinished -> ImportCauses.urgency(unfinished);
            case Cause.Uncertified domain -> DomainCauses.urgency(domain);
            // A task that is still starting gets no requests, and its rollout has a deadline.
            case Cause.NotListening(var _, var task, var _) ->
                    TaskStates.isRunning(task) ? Urgency.URGENCY_BROKEN : Urgency.URGENCY_NOTE;
            case Cause.ClonedNode _,Cause.StalledManager _ -> Urgency.URGENCY_BROKEN;
            case Cause.DeployCertificatesExpiring _ -> Urgency.URGENCY_WAITS;
            case Cause.HistoryLost _ -> Urgency.URGENCY_BROKEN;
            case Cause.ClosedDomainPort _,Cause.FailingDomain _ -> Urgency.URGENCY_BROKEN;
            case Cause.RunTimedOut _ -> Urgency.URGENCY_BROKEN;
            case Cause.NotBackedUp _ -> Urgency.URGENCY_BROKEN;
            case Cause.Moving(var move) -> MoveCauses.urgency(move);
            case Cause.RunOverdue _ -> Urgency.URGENCY_WAITS;
            case Cause.RemovalPending _,Cause.DomainsUnsupported _ -> Urgency.URGENCY_WAITS;
            case Cause.AvoidedNode _,Cause.SlowStart _,Cause.DataInUse _ -> Urgency.URGENCY_NOTE;
            case Cause.FailingReceiver _ -> Urgency.URGENCY_WAITS;
            case Cause.ProbeRedirected _ -> Urgency.URGENCY_NOTE;
            case Cause.Leaderless _,Cause.RootNotValid _,Cause.UnreachableManager _,Cause.ConflictingRoute _ ->
                    Urgency.URGENCY_BROKEN;
            case Cause.OutdatedNetwork _,Cause.ClosedPort _,Cause.NoEligibleNodes _,Cause.RunBlocked _ ->
                    Urgency.URGENCY_BROKEN;
            case Cause.Unschedulable _,Cause.DataUnavailable _,Cause.NodeDown _,Cause.Failed _,Cause.NotRestarted _ ->
                    Urgency.URGENCY_BROKEN;
        };
    }

    /**
     * Rates a slot's problem. The urgency is lower if a new task merely waits while the old task serves, or if a global
     * service lacks only one of its nodes, because nothing is broken yet.
     */
    static Urgency of(ClusterState state, Slot slot, Cause cause) {
        return switch (cause) {
            case Cause.Unschedulable _,Cause.DataUnavailable _ when isServing(state, slot) -> Urgency.URGENCY_WAITS;
            case Cause.Failed failed when failed.task().getStatus().getRegistryTrouble() && isServing(state, slot) ->
                    Urgency.URGENCY_NOTE;
            case Cause.NodeDown(var task) when !task.getOnlyNodeId().isEmpty()
                    && state.tasksOfService(task.getServiceId()).stream()
                            .anyMatch(other -> EffectiveTaskState.isRunning(state, other)) ->
                    Urgency.URGENCY_NOTE;
            default -> of(cause);
        };
    }

    private static boolean isServing(ClusterState state, Slot slot) {
        return slot.desiredTasks().stream().anyMatch(task -> EffectiveTaskState.isRunning(state, task));
    }
}
