package dev.mure.manager.api.control;

import dev.mure.client.outcome.ProblemRule;
import dev.mure.manager.api.common.AgentQueries;
import dev.mure.manager.api.common.ClusterReads;
import dev.mure.manager.api.common.Freshness;
import dev.mure.manager.api.forwarding.LeaderForwarding;
import dev.mure.manager.planning.explain.Explanations;
import dev.mure.manager.planning.explain.data.DataCauses;
import dev.mure.manager.planning.storage.location.VolumeSurvey;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.ControlGrpc;
import dev.mure.v1.ExplainRequest;
import dev.mure.v1.ExplainResponse;
import dev.mure.v1.Explanation;
import io.grpc.Status;
import io.grpc.StatusException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.LongSupplier;

/**
 * Handles Explain, which reports why the cluster has not converged. It is called when something is wrong, so it also
 * works without a leader.
 */
public final class ExplainCalls implements ControlMethods.MethodGroup {

    /** A longer list would no longer be helpful. */
    private static final int MAX_EXPLANATIONS = 50;
    /** Long enough for an election to finish. */
    private static final Duration LEADER_WAIT_TIMEOUT = Duration.ofSeconds(3);

    private final ClusterReads reads;
    private final LongSupplier stateClock;
    private final ManagerObserver observer;
    private final VolumeQuery volumes;

    /**
     * Creates the handler.
     *
     * @param stateClock supplies the state clock in milliseconds
     */
    public ExplainCalls(ClusterReads reads, LongSupplier stateClock, ManagerObserver observer, AgentQueries agents) {
        this.reads = reads;
        this.stateClock = stateClock;
        this.observer = observer;
        this.volumes = new VolumeQuery(agents, reads::stale);
    }

    @Override
    public void addTo(ControlMethods methods) {
        methods.unary(ControlGrpc.getExplainMethod(), request -> {
            Optional<ClusterState> current = tryLinearizableRead();
            ClusterState state = current.orElseGet(reads::stale);
            List<Explanation> found = explain(request, state, VolumeSurvey.NONE);
            // Measuring reads whole directory trees, and needs agents that have sessions.
            if (current.isPresent() && !request.getSkipMeasuring()
                    && found.stream().anyMatch(DataCauses::needsSurvey)) {
                found = explain(request, state, volumes.run(DataCauses.volumesToSurvey(state)));
            }
            return (current.isPresent() ? Freshness.LINEARIZABLE : Freshness.stale(reads.leaderlessSince()))
                    .stamp(ExplainResponse.newBuilder()
                            .addAllExplanations(truncate(found))
                            .setLeftOut(Math.max(0, found.size() - MAX_EXPLANATIONS))
                            .build(), state, stateClock.getAsLong());
        });
    }

    /** Omits problems last, so that a check sees them behind any number of other findings. */
    private static List<Explanation> truncate(List<Explanation> found) {
        return found.size() <= MAX_EXPLANATIONS
                ? found
                : found.stream().sorted(Comparator.comparing(ProblemRule::isProblem).reversed()).limit(MAX_EXPLANATIONS)
                        .toList();
    }

    /** Returns the result of a linearizable read; empty if no leader confirms it soon. */
    private Optional<ClusterState> tryLinearizableRead() throws StatusException, InterruptedException {
        Duration timeout = LeaderForwarding.timeLeft().dividedBy(2);
        try {
            return Optional
                    .of(reads.linearizable(timeout.compareTo(LEADER_WAIT_TIMEOUT) < 0 ? timeout : LEADER_WAIT_TIMEOUT));
        } catch (StatusException e) {
            if (e.getStatus().getCode() != Status.Code.UNAVAILABLE) {
                throw e;
            }
            return Optional.empty();
        }
    }

    private List<Explanation> explain(ExplainRequest request, ClusterState state, VolumeSurvey survey)
            throws RejectedException {
        Explanations explanations = new Explanations(state, stateClock.getAsLong(), observer.observe(state), survey);
        if (request.getSubjectsCount() == 0) {
            return explanations.all();
        }
        List<Explanation> found = new ArrayList<>(explanations.ofCluster());
        for (String subject : request.getSubjectsList()) {
            found.addAll(SubjectLookup.find(state, subject).explain(explanations));
        }
        return found.stream().distinct().sorted(Comparator.comparing(Explanation::getUrgency)).toList();
    }
}
