package dev.mure.manager.planning.rollout;

import dev.mure.manager.planning.StartPermit;
import dev.mure.manager.planning.start.StartGate;
import dev.mure.v1.TaskState;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Decides whether an update may start the new task of a start-first slot alongside the old one. An instance serves one
 * step of a rollout.
 */
public final class SurgeGate {

    /** The rules that can hold a new task back, in the order in which they are asked. The {@link StartGate} follows. */
    public enum Rule implements SwapWait {
        /** The rollout is paused. */
        PAUSE,
        /** As many slots as there are lanes already run two tasks. */
        LIMIT,
        /** The slot would run a third task. */
        EXTRA_TASK
    }

    private final RoundContext round;
    private final StartGate startGate;
    private long surgesLeft;

    SurgeGate(RoundContext round, StartGate startGate) {
        this.round = round;
        this.startGate = startGate;
        this.surgesLeft =
                round.policy().lanes() - round.transitions().stream().filter(SlotTransition::runsAlongside).count();
    }

    /** Returns the permit to start the slot's new task, if that is gated and nothing refuses. */
    Optional<StartPermit> permit(SlotTransition transition) {
        return transition.successor()
                .filter(task -> task.getDesired().getState() == TaskState.TASK_STATE_READY
                        && refusal(transition).isEmpty())
                .flatMap(startGate::permitAlongside);
    }

    Optional<Rule> refusal(SlotTransition transition) {
        return Stream.of(Rule.values()).filter(rule -> switch (rule) {
            case PAUSE -> !round.progress().isAdvancing();
            case LIMIT -> surgesLeft <= 0;
            case EXTRA_TASK -> !transition.canStartAlongside();
        }).findFirst();
    }

    void countSurge() {
        surgesLeft--;
    }
}
