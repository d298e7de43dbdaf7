package dev.mure.manager.api.common;

import dev.mure.manager.replication.leader.Decision;
import dev.mure.manager.replication.leader.DecisionResult;
import dev.mure.manager.replication.leader.Decisions;
import dev.mure.manager.replication.leader.NotLeadingException;
import dev.mure.manager.replication.leader.OutcomeUnknownException;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.v1.Mutation;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * A fake leader without a log, which applies each decision immediately. Tests can make it lose leadership or report an
 * unknown outcome.
 */
public final class ImmediateDecisions implements Decisions {

    private final FakeState state;
    private volatile boolean leading = true;
    private volatile boolean rejectCommits;
    private volatile boolean loseOutcomes;
    private final List<List<Mutation>> transactions = new ArrayList<>();

    public ImmediateDecisions(FakeState state) {
        this.state = state;
    }

    public void leading(boolean leading) {
        this.leading = leading;
    }

    /** If true, still claims leadership but rejects every commit with {@link NotLeadingException}. */
    public void rejectCommits(boolean rejectCommits) {
        this.rejectCommits = rejectCommits;
    }

    /** If true, applies each decision and then throws {@link OutcomeUnknownException}. */
    public void loseOutcomes(boolean loseOutcomes) {
        this.loseOutcomes = loseOutcomes;
    }

    /** Returns the mutations of each transaction committed so far. */
    public synchronized List<List<Mutation>> transactions() {
        return List.copyOf(transactions);
    }

    @Override
    public boolean isLeader() {
        return leading;
    }

    @Override
    public synchronized <R> R commit(Decision<R> decision, Duration timeout)
            throws RejectedException, NotLeadingException, OutcomeUnknownException {
        if (!leading || rejectCommits) {
            throw new NotLeadingException("told so by the test");
        }
        DecisionResult<R> result = decision.decide(state.current(), state.nowMillis());
        if (!result.mutations().isEmpty()) {
            transactions.add(result.mutations());
        }
        result.transaction().ifPresent(transaction -> state.apply(transaction, result.author()));
        if (loseOutcomes) {
            throw new OutcomeUnknownException("told so by the test");
        }
        return result.response();
    }
}
