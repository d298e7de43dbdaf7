package dev.mure.manager.api.common;

import dev.mure.v1.AgentAnswer;
import dev.mure.v1.AgentQuestion;
import io.grpc.StatusException;
import java.time.Duration;

/** Asks agents what only their nodes know. */
public interface AgentQueries {

    /**
     * Asks one and waits for its answer.
     *
     * @param question its id and patience are set here
     * @throws StatusException UNAVAILABLE or DEADLINE_EXCEEDED: another agent may answer
     */
    AgentAnswer ask(String nodeId, AgentQuestion question, Duration timeout)
            throws StatusException, InterruptedException;
}
