package dev.mure.cli.testing;

import dev.mure.client.outcome.OutcomeRule;
import dev.mure.v1.ServiceProgress;
import dev.mure.v1.UpdateGoal;
import dev.mure.v1.UpdateOutcome;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Adds the outcome to the progress of a service, as a manager does for a watch with a goal. */
public final class ManagerWatch {
    private UpdateGoal goal;
    private @Nullable ServiceProgress latest;
    private long startClockMillis;
    private long startNanos;

    public ManagerWatch(UpdateGoal goal) {
        this.goal = goal;
    }

    /** Returns the messages for states that are one second apart. */
    public static List<ServiceProgress> messages(UpdateGoal goal, ServiceProgress... states) {
        ManagerWatch watch = new ManagerWatch(goal);
        List<ServiceProgress> messages = new ArrayList<>();
        for (ServiceProgress state : states) {
            messages.add(watch.onChange(state, TimeUnit.SECONDS.toNanos(messages.size())));
        }
        return messages;
    }

    /** Returns the message for a new state. A state that has an outcome keeps it. */
    public ServiceProgress onChange(ServiceProgress state, long nowNanos) {
        if (latest == null) {
            startClockMillis = state.getClockMillis();
            startNanos = nowNanos;
        }
        latest = state;
        if (state.getService().hasOutcome()) {
            return state;
        }
        long clockMillis = startClockMillis + TimeUnit.NANOSECONDS.toMillis(nowNanos - startNanos);
        UpdateOutcome.Builder outcome = OutcomeRule.decide(goal, state, clockMillis).toBuilder();
        goal = outcome.getGoal();
        if (outcome.getDueClockMillis() != 0) {
            // Sample states do not advance their clocks.
            outcome.setDueClockMillis(outcome.getDueClockMillis() - clockMillis + state.getClockMillis());
        }
        return state.toBuilder().setService(state.getService().toBuilder().setOutcome(outcome)).build();
    }

    /** Returns the last message, if the time alone has decided the outcome. */
    public Optional<ServiceProgress> onTimePassed(long nowNanos) {
        return Optional.ofNullable(latest).map(state -> onChange(state, nowNanos))
                .filter(message -> OutcomeRule.isFinal(message.getService().getOutcome()));
    }
}
