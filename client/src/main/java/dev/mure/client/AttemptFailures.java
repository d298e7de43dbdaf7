package dev.mure.client;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.stream.Collectors;

/** The latest failure of each manager during one call, for the error that is thrown when the call gives up. */
final class AttemptFailures {

    private final Map<ManagerTransport, StatusRuntimeException> byManager = new LinkedHashMap<>();

    boolean isEmpty() {
        return byManager.isEmpty();
    }

    /** @param cutShort true if the call's deadline ended the attempt; an earlier failure is then more informative */
    void record(ManagerTransport manager, StatusRuntimeException failure, boolean cutShort) {
        if (!cutShort || !byManager.containsKey(manager)) {
            byManager.put(manager, failure);
        }
    }

    long countUntrustedServers() {
        return byManager.values().stream().filter(Failures::isUntrustedServer).count();
    }

    /** Appends the failure of each manager to the description of a status. */
    StatusRuntimeException summarize(Status status, StatusRuntimeException last) {
        return status.withCause(last).withDescription(status.getDescription() + byManager.entrySet().stream()
                .map(failure -> failure.getKey() + ": " + Failures.reason(failure.getValue()))
                .collect(Collectors.joining("; ", " (", ")"))).asRuntimeException();
    }
}
