package dev.mure.manager.planning.explain;

import dev.mure.manager.planning.RolloutStates;
import dev.mure.manager.planning.Slot;
import dev.mure.manager.planning.EffectiveTaskState;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.Urgency;

/** Rates how urgently a problem needs an operator's attention. */
final class Urgencies {

    private Urgencies() {}

    static Urgency of(Cause cause) {
        return switch (cause) {
            case Cause.ClosedNode _ ->
                    cause.trouble() == ProblemKind.NODES_NOT_IN_USE ? Urgency.URGENCY_NOTE : Urgency.URGENCY_BROKEN;
            case Cause.Draining(var _, var tasks) -> tasks.stream()
                    .flatMap(task -> task.behind().stream())
                    .allMatch(behind -> of(behind) == Urgency.URGENCY_NOTE)
                            ? Urgency.URGENCY_NOTE
                            : Urgency.URGENCY_WAITS;
            case Cause.Stopped(ProblemKind trouble, var _, var rollout) -> switch (trouble) {
                case UPDATE_FAILED, UPDATE_STUCK -> Urgency.URGENCY_BROKEN;
                default -> RolloutStates.underWay(rollout) ? Urgency.URGENCY_NOTE : Urgency.URGENCY_WAITS;
            };
            case Cause.Deployment(ProblemKind trouble, var _, var _) -> switch (trouble) {
                case DEPLOYMENT_ROLLBACK_FAILED -> Urgency.URGENCY_BROKEN;
                case DEPLOYMENT_ROLLED_BACK -> Urgency.URGENCY_WAITS;
                default -> Urgency.URGENCY_NOTE;
            };
            case Cause.Remains _ -> Urgency.URGENCY_WAITS;
            case Cause.AvoidedNode _,Cause.Slow _,Cause.DataInUse _ -> Urgency.URGENCY_NOTE;
            case Cause.Leaderless _,Cause.RootOutOfTime _,Cause.SilentManager _,Cause.Detour _ ->
                    Urgency.URGENCY_BROKEN;
            case Cause.OutdatedNetwork _,Cause.ClosedPort _,Cause.Nowhere _ -> Urgency.URGENCY_BROKEN;
            case Cause.Unplaced _,Cause.DataAway _,Cause.NodeAway _,Cause.Failed _,Cause.GivenUp _ ->
                    Urgency.URGENCY_BROKEN;
        };
    }

    /**
     * Rates a slot's problem. The urgency is lower if a new task merely waits while the old task serves, or if a global
     * service lacks only one of its nodes, because nothing is broken yet.
     */
    static Urgency of(ClusterState state, Slot slot, Cause cause) {
        return switch (cause) {
            case Cause.Unplaced _,Cause.DataAway _ when serves(state, slot) -> Urgency.URGENCY_WAITS;
            case Cause.Failed failed when failed.task().getStatus().getRegistryTrouble() && serves(state, slot) ->
                    Urgency.URGENCY_NOTE;
            case Cause.NodeAway(var task) when !task.getOnlyNodeId().isEmpty()
                    && state.tasksOfService(task.getServiceId()).stream().anyMatch(one -> EffectiveTaskState.runs(state, one)) ->
                    Urgency.URGENCY_NOTE;
            default -> of(cause);
        };
    }

    private static boolean serves(ClusterState state, Slot slot) {
        return slot.wanted().stream().anyMatch(task -> EffectiveTaskState.runs(state, task));
    }
}
