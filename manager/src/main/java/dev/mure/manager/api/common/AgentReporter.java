package dev.mure.manager.api.common;

import dev.mure.v1.ReportRequest;
import dev.mure.v1.ReportResponse;
import io.grpc.StatusException;
import java.time.Duration;

/** Reports the sessions and statuses of this manager's agents to the leader. */
public interface AgentReporter {

    /**
     * Sends a report, and returns after it is committed. Idempotent.
     *
     * @throws StatusException UNAVAILABLE, UNKNOWN and DEADLINE_EXCEEDED are retryable; any other code is permanent
     */
    ReportResponse report(ReportRequest request, Duration timeout) throws StatusException, InterruptedException;
}
