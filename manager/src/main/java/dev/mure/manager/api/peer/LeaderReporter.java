package dev.mure.manager.api.peer;

import dev.mure.manager.api.common.AgentReporter;
import dev.mure.manager.api.common.Statuses;
import dev.mure.manager.api.forwarding.LeaderClient;
import dev.mure.manager.replication.leader.Decisions;
import dev.mure.manager.replication.leader.NotLeadingException;
import dev.mure.manager.replication.leader.OutcomeUnknownException;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.replication.leader.RouteAcks;
import dev.mure.v1.PeerGrpc;
import dev.mure.v1.ReportRequest;
import dev.mure.v1.ReportResponse;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.StatusException;
import java.time.Duration;

/** Sends reports to this manager's own leader loop while it is the leader, otherwise to the leader over gRPC. */
public final class LeaderReporter implements AgentReporter {

    private final Decisions decisions;
    private final LeaderClient leader;
    private final RouteAcks routeAcks;

    /**
     * @param routeAcks the leader's record of the routes that nodes have acknowledged
     */
    public LeaderReporter(Decisions decisions, LeaderClient leader, RouteAcks routeAcks) {
        this.decisions = decisions;
        this.leader = leader;
        this.routeAcks = routeAcks;
    }

    @Override
    public ReportResponse report(ReportRequest request, Duration timeout) throws StatusException, InterruptedException {
        if (!decisions.isLeader()) {
            return sendToLeader(request, timeout);
        }
        try {
            return commit(request, timeout);
        } catch (RejectedException e) {
            throw Statuses.of(e).getStatus().asException();
        } catch (NotLeadingException e) {
            throw Statuses.of(e).getStatus().asException();
        } catch (OutcomeUnknownException e) {
            throw Statuses.of(e).getStatus().asException();
        }
    }

    /** Commits a report of this or another manager through the local leader loop. */
    ReportResponse commit(ReportRequest request, Duration timeout)
            throws RejectedException, NotLeadingException, OutcomeUnknownException, InterruptedException {
        routeAcks.record(request);
        return decisions.commit(new AgentReport(request), timeout);
    }

    private ReportResponse sendToLeader(ReportRequest request, Duration timeout)
            throws StatusException, InterruptedException {
        return switch (leader.call(PeerGrpc.getReportMethod(), request, timeout)) {
            case LeaderClient.Outcome.Succeeded<ReportResponse>(ReportResponse response) -> response;
            case LeaderClient.Outcome.Failed<ReportResponse>(Status status, Metadata trailers) ->
                    throw status.asException(trailers);
            case LeaderClient.Outcome.NotApplied<ReportResponse>(String reason) ->
                    throw Status.UNAVAILABLE.withDescription("no leader: " + reason).asException();
        };
    }
}
