package dev.mure.manager.doors.control.stack;

import dev.mure.manager.doors.control.Lookup;
import dev.mure.manager.planning.IdSource;
import dev.mure.manager.replication.leader.Decided;
import dev.mure.manager.replication.leader.Decision;
import dev.mure.manager.replication.leader.Refusal;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.NamedObject;
import dev.mure.v1.RollBackStackResponse;
import dev.mure.v1.RolloutState;
import dev.mure.v1.Stack;
import dev.mure.v1.StackRollout;
import java.util.Optional;

/** Takes the last deployment of a stack back that was not taken back yet. */
record RollBackStack(String name, IdSource ids, String author) implements Decision<RollBackStackResponse> {

    @Override
    public Decided<RollBackStackResponse> decide(ClusterState pending, long nowMillis) throws Refusal {
        NamedObject object = Stacks.find(pending, name);
        Stack stack = object.getStack();
        StackRollout target = target(stack)
                .orElseThrow(() -> new Refusal(Refusal.Kind.FAILED_PRECONDITION, "stack " + Lookup.plain(name)
                        + " has no deployment that could be taken back"));
        Series series = new Series(pending, nowMillis);
        StackRollout.Builder rollout = target.toBuilder().setAuthor(author).clearFailure().clearFailedService();
        new TurnBack(series, ids).begin(rollout, "manually requested rollback");
        Stack.Builder next = stack.toBuilder().setRollout(rollout);
        if (!target.equals(stack.getRollout())) {
            next.clearPrevious();
        }
        series.put(object.toBuilder().setStack(next).build());
        return new Decided<>(series.mutations(), Optional.empty(),
                RollBackStackResponse.newBuilder().setIndex(pending.index() + 1).build());
    }

    /** One that goes back already, or was taken back, is none: then it is the one before. */
    static Optional<StackRollout> target(Stack stack) {
        return Optional.of(stack.getRollout())
                .filter(rollout -> rollout.getState() == RolloutState.ROLLOUT_STATE_UPDATING
                        || rollout.getState() == RolloutState.ROLLOUT_STATE_COMPLETED
                        || rollout.getState() == RolloutState.ROLLOUT_STATE_ROLLBACK_PAUSED)
                .or(() -> Optional.of(stack)
                        .filter(known -> known.hasPrevious()
                                && known.getRollout().getState() == RolloutState.ROLLOUT_STATE_ROLLBACK_COMPLETED)
                        .map(Stack::getPrevious))
                .filter(rollout -> rollout.getStepsList().stream().anyMatch(step -> step.getBegunClockMillis() > 0));
    }
}
