package dev.mure.manager.doors.control.stack;

import dev.mure.manager.doors.control.object.RemoveNetwork;
import dev.mure.manager.planning.IdSource;
import dev.mure.manager.planning.StateTime;
import dev.mure.manager.planning.stack.Standing;
import dev.mure.manager.replication.leader.Decided;
import dev.mure.manager.replication.leader.Decision;
import dev.mure.manager.replication.leader.Refusal;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.NamedObject;
import dev.mure.v1.RolloutState;
import dev.mure.v1.Stack;
import dev.mure.v1.StackRollout;
import dev.mure.v1.StackStep;
import java.util.Optional;

/**
 * What is next for a stack: the services whose turn has come, the way back if one has failed, the end. Decided anew whenever something may have
 * changed, and empty if nothing is to be done.
 */
record StackProgress(String id, IdSource ids) implements Decision<Boolean> {

    @Override
    public Decided<Boolean> decide(ClusterState pending, long nowMillis) {
        Optional<NamedObject> object = pending.object(id).filter(NamedObject::hasStack);
        if (object.isEmpty()) {
            return Decided.unchanged(false);
        }
        Series series = new Series(pending, nowMillis);
        Stack stack = object.get().getStack();
        if (stack.getRemoved()) {
            new Remains(series, object.get().getName()).clear(id);
        } else {
            StackRollout next = new Step(series, stack.getRollout()).next();
            if (!next.equals(stack.getRollout())) {
                series.put(object.get().toBuilder().setStack(stack.toBuilder().setRollout(next)).build());
            }
        }
        return new Decided<>(series.mutations(), Optional.empty(), !series.mutations().isEmpty(),
                stack.getRollout().getAuthor());
    }

    /** Whether it may have something to do now. */
    static boolean isUnderWay(NamedObject object) {
        return object.getStack().getRemoved() || switch (object.getStack().getRollout().getState()) {
            case ROLLOUT_STATE_UPDATING, ROLLOUT_STATE_ROLLBACK_STARTED -> true;
            default -> false;
        };
    }

    static boolean goesBack(StackRollout rollout) {
        return switch (rollout.getState()) {
            case ROLLOUT_STATE_ROLLBACK_STARTED, ROLLOUT_STATE_ROLLBACK_PAUSED, ROLLOUT_STATE_ROLLBACK_COMPLETED ->
                    true;
            default -> false;
        };
    }

    /** One look at a rollout. */
    private final class Step {

        private final Series series;
        private final StackRollout.Builder rollout;
        private final long now;

        Step(Series series, StackRollout before) {
            this.series = series;
            this.rollout = before.toBuilder();
            this.now = Math.max(1, series.nowMillis());
        }

        StackRollout next() {
            switch (rollout.getState()) {
                case ROLLOUT_STATE_UPDATING -> forward();
                case ROLLOUT_STATE_ROLLBACK_STARTED -> back();
                default -> {
                }
            }
            return rollout.build();
        }

        private void forward() {
            boolean done = true;
            for (StackStep.Builder step : rollout.getStepsBuilderList()) {
                Optional<Standing> standing = standing(step, false);
                if (standing.filter(found -> found.kind() == Standing.Kind.FAILED).isPresent()) {
                    turnBack(step.getServiceName(), standing.get());
                    return;
                }
                if (step.hasNext() && step.getBegunClockMillis() == 0 && isFree(step)) {
                    if (!takes(step)) {
                        return;
                    }
                    done = false;
                }
                done &= step.getBegunClockMillis() == 0
                        ? !step.hasNext()
                        : standing.filter(found -> found.kind() != Standing.Kind.GOOD).isEmpty();
            }
            if (done) {
                complete();
            }
        }

        private boolean takes(StackStep.Builder step) {
            try {
                new ServiceTurn(series, ids).takes(step.build());
                step.setBegunClockMillis(now);
                return true;
            } catch (Refusal refusal) {
                turnBack(step.getServiceName(), new Standing(Standing.Kind.FAILED,
                        step.getServiceName() + ": " + refusal.getMessage(), Optional.empty()));
                return false;
            }
        }

        /** What is gone was removed by somebody, and nobody waits for it. */
        private Optional<Standing> standing(StackStep.Builder step, boolean back) {
            return step.getBegunClockMillis() == 0
                    ? Optional.empty()
                    : series.state().serviceByName(step.getServiceName()).map(service -> Standing.of(series.state(),
                            service, back, step.getBegunClockMillis(), now));
        }

        private boolean isFree(StackStep.Builder step) {
            return rollout.getStepsBuilderList()
                    .stream()
                    .filter(other -> step.getDependsOnList().contains(other.getServiceName()))
                    .allMatch(other -> other.getBegunClockMillis() == 0
                            ? !other.hasNext()
                            : standing(other, false).filter(found -> !found.up()).isEmpty());
        }

        private void complete() {
            for (StackStep.Builder step : rollout.getStepsBuilderList()) {
                if (step.getGoes() && !takes(step)) {
                    return;
                }
                step.clearNext().clearRegistryLogin();
            }
            end(RolloutState.ROLLOUT_STATE_COMPLETED);
        }

        private void end(RolloutState state) {
            rollout.setState(state).setEndedAt(StateTime.wallTime(series.state(), series.nowMillis()));
        }

        private void turnBack(String service, Standing failed) {
            rollout.setFailedService(service);
            failed.failure().ifPresent(rollout::setFailure);
            new TurnBack(series, ids).begin(rollout, failed.words());
        }

        private void back() {
            for (StackStep.Builder step : rollout.getStepsBuilderList()) {
                Optional<Standing> standing = standing(step, true);
                if (standing.filter(found -> found.kind() == Standing.Kind.FAILED).isPresent()) {
                    rollout.setMessage(rollout.getMessage() + "; on the way back: " + standing.get().words());
                    end(RolloutState.ROLLOUT_STATE_ROLLBACK_PAUSED);
                    return;
                }
                if (standing.filter(found -> found.kind() != Standing.Kind.GOOD).isPresent()) {
                    return;
                }
            }
            if (clearNewObjects()) {
                end(RolloutState.ROLLOUT_STATE_ROLLBACK_COMPLETED);
            }
        }

        /** Networks go when the last task has left them; what somebody else uses by now stays. */
        private boolean clearNewObjects() {
            for (String object : rollout.getNewObjectIdsList()) {
                Optional<NamedObject> there = series.state().object(object);
                if (there.isPresent() && RemoveNetwork.waitsForStops(series.state(), object)) {
                    return false;
                }
                there.ifPresent(found -> Remains.remove(series, found));
            }
            return true;
        }
    }
}
