package dev.mure.manager.replication.leader;

import dev.mure.features.FeatureLevel;
import dev.mure.features.NewFields;
import dev.mure.node.Deadline;
import dev.mure.v1.Mutation;
import dev.mure.v1.Transaction;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Admits a new feature to the log only if every manager supports it, because an older manager would have to stop. The
 * first transaction that uses the feature raises the cluster's feature level, which locks out older managers from then
 * on. A decision that is too new is retried below that level, so that it can do without an optional feature.
 */
public final class FeatureLevelGate implements Decisions {

    private final Decisions decisions;
    private final ManagerLevel.Query levelQuery;

    public FeatureLevelGate(Decisions decisions, ManagerLevel.Query levelQuery) {
        this.decisions = decisions;
        this.levelQuery = levelQuery;
    }

    /** The outcome of one attempt to commit a decision. */
    private sealed interface Attempt<R> {

        record Committed<R>(R response) implements Attempt<R> {}

        /** Nothing changed, because the cluster's feature level is too low for the decision. */
        record TooNew<R>(NewFields fields) implements Attempt<R> {}
    }

    @Override
    public boolean isLeader() {
        return decisions.isLeader();
    }

    @Override
    public <R> R commit(Decision<R> decision, Duration timeout)
            throws RejectedException, NotLeadingException, OutcomeUnknownException, InterruptedException {
        Deadline deadline = Deadline.after(timeout);
        int supportedLevel = FeatureLevel.MINIMUM;
        int ceiling = FeatureLevel.CURRENT;
        Optional<RejectedException> rejection = Optional.empty();
        while (true) {
            Attempt<R> attempt;
            try {
                attempt = decisions.commit(gated(supportedLevel, ceiling, decision), deadline.remaining());
            } catch (RejectedException e) {
                throw rejection.orElse(e); // Below the ceiling, only the gate's rejection names the managers.
            }
            switch (attempt) {
                case Attempt.Committed<R>(R response) -> {
                    return response;
                }
                case Attempt.TooNew<R>(NewFields fields) -> {
                    if (rejection.isPresent() && fields.level() > ceiling) {
                        throw rejection.get();
                    }
                    rejection = checkManagerSupport(fields);
                    if (rejection.isPresent()) {
                        ceiling = fields.level() - 1;
                    } else {
                        supportedLevel = fields.level();
                    }
                }
            }
        }
    }

    private Optional<RejectedException> checkManagerSupport(NewFields fields) throws InterruptedException {
        return ManagerLevel.blockingReason(fields.level(), levelQuery.queryAll())
                .map(reason -> new RejectedException(RejectedException.Kind.FAILED_PRECONDITION,
                        fields.summary() + ": " + reason));
    }

    /**
     * Wraps a decision so that it takes effect only if it needs no higher feature level than the cluster has or may be
     * raised to.
     *
     * @param supportedLevel the level that all managers are known to support; the cluster's level may rise up to it
     */
    private static <R> Decision<Attempt<R>> gated(int supportedLevel, int ceiling, Decision<R> decision) {
        return (pending, now) -> {
            DecisionResult<R> result = decision.decide(pending.withLevelCeiling(ceiling), now);
            NewFields fields = NewFields.of(Transaction.newBuilder().addAllMutations(result.mutations()).build());
            if (fields.level() > Math.max(supportedLevel, pending.featureLevel())) {
                return DecisionResult.unchanged(new Attempt.TooNew<>(fields));
            }
            List<Mutation> mutations = new ArrayList<>(result.mutations());
            if (fields.level() > Math.max(FeatureLevel.MINIMUM, pending.featureLevel())) {
                mutations.add(Mutation.newBuilder().setRaiseFeatureLevel(fields.level()).build());
            }
            return new DecisionResult<>(mutations, result.request(), result.noOp(),
                    new Attempt.Committed<>(result.response()), result.author());
        };
    }
}
