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
    private volatile boolean refusing;
    private volatile boolean losing;
    private final List<List<Mutation>> transactions = new ArrayList<>();

    public ImmediateDecisions(FakeState state) {
        this.state = state;
    }

    public void leading(boolean leading) {
        this.leading = leading;
    }

    /** If true, still claims leadership but rejects every commit with {@link NotLeadingException}. */
    public void refusing(boolean refusing) {
        this.refusing = refusing;
    }

    /** If true, applies each decision and then throws {@link OutcomeUnknownException}. */
    public void losing(boolean losing) {
        this.losing = losing;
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
        if (!leading || refusing) {
            throw new NotLeadingException("told so by the test");
        }
        DecisionResult<R> decided = decision.decide(state.current(), state.nowMillis());
        if (!decided.mutations().isEmpty()) {
            transactions.add(decided.mutations());
            state.apply(decided.mutations(), decided.request(), decided.author());
        }
        if (losing) {
            throw new OutcomeUnknownException("told so by the test");
        }
        return decided.response();
    }
}
