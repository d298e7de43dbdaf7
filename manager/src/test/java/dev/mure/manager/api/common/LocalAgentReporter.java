package dev.mure.manager.api.common;

import dev.mure.manager.api.peer.AgentReport;
import dev.mure.manager.replication.leader.Decisions;
import dev.mure.manager.replication.leader.NotLeadingException;
import dev.mure.manager.replication.leader.OutcomeUnknownException;
import dev.mure.manager.replication.leader.RejectedException;
import io.grpc.Status;

/** Creates an {@link AgentReporter} that commits reports locally, for tests of the code that sends them. */
public final class LocalAgentReporter {

    private LocalAgentReporter() {}

    public static AgentReporter to(Decisions decisions) {
        return (request, timeout) -> {
            try {
                return decisions.commit(new AgentReport(request), timeout);
            } catch (RejectedException | NotLeadingException | OutcomeUnknownException e) {
                throw Status.UNAVAILABLE.withDescription(e.getMessage()).asException();
            }
        };
    }
}
