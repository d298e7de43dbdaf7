package dev.mure.manager.operations;

import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.spec.InvalidSpecException;
import dev.mure.spec.ReleaseMessage;
import java.util.Optional;

/** Validation helpers that reject invalid requests. */
public final class RequestChecks {

    /** Validates a spec or a part of one. */
    @FunctionalInterface
    public interface SpecCheck {
        void run() throws InvalidSpecException;
    }

    private RequestChecks() {}

    public static void require(boolean condition, String message) throws RejectedException {
        if (!condition) {
            throw new RejectedException(RejectedException.Kind.INVALID, message);
        }
    }

    public static void requireValidMessage(String message) throws RejectedException {
        Optional<String> problem = ReleaseMessage.findProblem(message);
        require(problem.isEmpty(), problem.orElse(""));
    }

    public static void requireValid(SpecCheck check) throws RejectedException {
        try {
            check.run();
        } catch (InvalidSpecException e) {
            throw new RejectedException(RejectedException.Kind.INVALID, String.valueOf(e.getMessage()));
        }
    }
}
