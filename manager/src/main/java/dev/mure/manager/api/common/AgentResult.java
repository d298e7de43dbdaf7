package dev.mure.manager.api.common;

import dev.mure.v1.AgentResponse;
import io.grpc.Status;

/**
 * The outcome of a query to one agent.
 *
 * @param status OK if the agent responded, even with an error
 * @param response empty unless the agent responded
 */
public record AgentResult(String nodeId, Status status, AgentResponse response) {

    public boolean hasResponse() {
        return status.isOk();
    }

    /** True if the query was not sent, because the agent is too old. A retry is of no use. */
    public boolean isAgentTooOld() {
        return status.getCode() == Status.Code.FAILED_PRECONDITION;
    }
}
