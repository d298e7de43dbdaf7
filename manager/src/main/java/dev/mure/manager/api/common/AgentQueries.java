package dev.mure.manager.api.common;

import dev.mure.v1.AgentQuery;
import dev.mure.v1.AgentResponse;
import io.grpc.Status;
import io.grpc.StatusException;
import java.time.Duration;
import java.util.Objects;

/** Queries agents for information that only their nodes have. */
public interface AgentQueries {

    /**
     * Sends a query to one agent and waits for the response.
     *
     * @param query the query; this method sets its id and timeout
     * @throws StatusException UNAVAILABLE or DEADLINE_EXCEEDED, or FAILED_PRECONDITION if the agent is too old; another
     *     agent may be able to respond
     */
    AgentResponse query(String nodeId, AgentQuery query, Duration timeout)
            throws StatusException, InterruptedException;

    /** Like {@link #query}, but returns a failure as a value. */
    default AgentResult tryQuery(String nodeId, AgentQuery query, Duration timeout) throws InterruptedException {
        try {
            return new AgentResult(nodeId, Status.OK, query(nodeId, query, timeout));
        } catch (StatusException e) {
            return new AgentResult(nodeId, e.getStatus(), AgentResponse.getDefaultInstance());
        }
    }

    /** Returns the failure of a query that was not sent. After any other failure, the agent may have acted on it. */
    static Status noSession(String nodeId) {
        return Status.UNAVAILABLE.withDescription("the agent of node " + nodeId + " has no session");
    }

    /** Also recognizes the failure when it comes from another manager. */
    static boolean isNoSession(Status status, String nodeId) {
        return Objects.equals(status.getDescription(), noSession(nodeId).getDescription());
    }
}
