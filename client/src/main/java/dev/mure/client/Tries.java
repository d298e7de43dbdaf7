package dev.mure.client;

import io.grpc.Deadline;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import java.util.stream.Collectors;

/** The search for a manager that answers: whose turn it is, for how long, and when it is in vain. */
final class Tries {

    /** Doubles with each silence: the manager may hang, or a registry be slow that it has to ask. */
    private static final long FIRST_SILENCE_MILLIS = 4_000;
    private static final long LONGEST_SILENCE_MILLIS = 32_000;
    private static final long FIRST_PAUSE_MILLIS = 20;
    private static final long LONGEST_PAUSE_MILLIS = 500;

    private final Managers managers;
    private final Deadline deadline;
    private final boolean repeats;
    private final Map<Manager, StatusRuntimeException> failures = new LinkedHashMap<>();

    Tries(Managers managers, Deadline deadline, boolean repeats) {
        this.managers = managers;
        this.deadline = deadline;
        this.repeats = repeats;
    }

    /** Whether an earlier one has failed. */
    boolean isRepetition() {
        return !failures.isEmpty();
    }

    /**
     * Gives one manager after the other its turn.
     *
     * @param inVain what is thrown when the time is over, with what each manager did wrong
     */
    <T> T untilAnswered(Manager first, Status inVain, BiFunction<Manager, Deadline, T> attempt) {
        managers.pause(0);
        if (!repeats) {
            return attempt.apply(first, deadline);
        }
        long silence = managers.count() == 1 ? LONGEST_SILENCE_MILLIS : FIRST_SILENCE_MILLIS;
        long pause = FIRST_PAUSE_MILLIS;
        for (Manager manager = first;; manager = managers.after(manager)) {
            try {
                return attempt.apply(manager, deadline.minimum(Deadline.after(silence, TimeUnit.MILLISECONDS)));
            } catch (StatusRuntimeException e) {
                note(manager, e);
                if (e.getStatus().getCode() == Status.Code.DEADLINE_EXCEEDED) {
                    silence = Math.min(2 * silence, LONGEST_SILENCE_MILLIS);
                }
                if (managers.after(manager).equals(first)) {
                    managers.pause(Math.min(pause, deadline.timeRemaining(TimeUnit.MILLISECONDS) + 1));
                    pause = Math.min(2 * pause, LONGEST_PAUSE_MILLIS);
                } else {
                    managers.pause(0);
                }
                if (deadline.isExpired()) {
                    throw withReasons(inVain, e);
                }
            }
        }
    }

    /** Keeps a failure that may pass, throws another. */
    private void note(Manager manager, StatusRuntimeException failure) {
        if (!Failures.mayPass(failure)) {
            throw failure;
        }
        if (managers.preferred().equals(manager)) {
            // Callers whose deadlines are short would else never get past one that hangs.
            managers.prefer(managers.after(manager));
        }
        // That the last try was cut short tells less than the one before.
        if (!deadline.isExpired() || !failures.containsKey(manager)) {
            failures.put(manager, failure);
        }
        if (failures.values().stream().filter(Failures::isStranger).count() == managers.count()) {
            throw withReasons(Status.UNAUTHENTICATED.withDescription("the client certificate is of another cluster, or"
                    + " of a root that was replaced: have another made with 'mure swarm client-certificate'"), failure);
        }
    }

    private StatusRuntimeException withReasons(Status status, StatusRuntimeException last) {
        return status.withCause(last).withDescription(status.getDescription() + failures.entrySet().stream()
                .map(failure -> failure.getKey() + ": " + Failures.reason(failure.getValue()))
                .collect(Collectors.joining("; ", " (", ")"))).asRuntimeException();
    }
}
