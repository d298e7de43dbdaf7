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
    private final ManagerLevel.Survey managers;

    public FeatureLevelGate(Decisions decisions, ManagerLevel.Survey managers) {
        this.decisions = decisions;
        this.managers = managers;
    }

    /** The outcome of one attempt to commit a decision. */
    private sealed interface Try<R> {

        record Committed<R>(R answer) implements Try<R> {}

        /** Nothing changed, because the cluster's feature level is too low for the decision. */
        record TooNew<R>(NewFields fields) implements Try<R> {}
    }

    @Override
    public boolean leading() {
        return decisions.leading();
    }

    @Override
    public <R> R commit(Decision<R> decision, Duration timeout)
            throws RejectedException, NotLeadingException, OutcomeUnknownException, InterruptedException {
        Deadline end = Deadline.in(timeout);
        int known = FeatureLevel.FIRST;
        int ceiling = FeatureLevel.OWN;
        Optional<RejectedException> refusal = Optional.empty();
        while (true) {
            Duration left = end.left();
            switch (decisions.commit(upTo(known, ceiling, decision), left)) {
                case Try.Committed<R>(R answer) -> {
                    return answer;
                }
                case Try.TooNew<R>(NewFields fields) -> {
                    if (refusal.isPresent() && fields.level() > ceiling) {
                        throw refusal.get();
                    }
                    refusal = unlessKnownByAll(fields);
                    if (refusal.isPresent()) {
                        ceiling = fields.level() - 1;
                    } else {
                        known = fields.level();
                    }
                }
            }
        }
    }

    private Optional<RejectedException> unlessKnownByAll(NewFields fields) {
        return ManagerLevel.obstacle(fields.level(), managers.ask())
                .map(obstacle -> new RejectedException(RejectedException.Kind.FAILED_PRECONDITION, fields.summary() + ": " + obstacle));
    }

    /**
     * Wraps a decision so that it takes effect only if it needs no higher feature level than the cluster has or may be
     * raised to.
     *
     * @param supportedLevel the level that all managers are known to support; the cluster's level may rise up to it
     */
    private static <R> Decision<Try<R>> upTo(int known, int ceiling, Decision<R> decision) {
        return (pending, now) -> {
            DecisionResult<R> decided = decision.decide(pending.withLevelCeiling(ceiling), now);
            NewFields fields = NewFields.in(Transaction.newBuilder().addAllMutations(decided.mutations()).build());
            if (fields.level() > Math.max(known, pending.featureLevel())) {
                return DecisionResult.unchanged(new Try.TooNew<>(fields));
            }
            List<Mutation> mutations = new ArrayList<>(decided.mutations());
            if (fields.level() > pending.featureLevel()) {
                mutations.add(Mutation.newBuilder().setRaiseFeatureLevel(fields.level()).build());
            }
            return new DecisionResult<>(mutations, decided.request(), new Try.Committed<>(decided.answer()), decided.author());
        };
    }
}
