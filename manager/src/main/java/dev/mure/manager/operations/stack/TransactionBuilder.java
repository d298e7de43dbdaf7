package dev.mure.manager.operations.stack;

import dev.mure.features.NewFields;
import dev.mure.manager.operations.NextState;
import dev.mure.manager.replication.leader.Decision;
import dev.mure.manager.replication.leader.DecisionResult;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.Mutation;
import dev.mure.v1.NamedObject;
import dev.mure.v1.Transaction;
import java.util.ArrayList;
import java.util.List;

/** Combines decisions into one transaction. Each decision sees the state that results from the earlier ones. */
final class TransactionBuilder {

    private final long nowMillis;
    private final List<Mutation> mutations = new ArrayList<>();
    private ClusterState state;
    private long bytes;

    TransactionBuilder(ClusterState state, long nowMillis) {
        this.state = state;
        this.nowMillis = nowMillis;
    }

    /** Returns an independent builder that starts from the current state, for a dry run. */
    TransactionBuilder branch() {
        return new TransactionBuilder(state, nowMillis);
    }

    /**
     * Adds a decision; adds nothing if it is rejected. That includes one that is too new for some manager, so that its
     * step fails instead of blocking the whole transaction.
     */
    <R> DecisionResult<R> add(Decision<R> decision) throws RejectedException {
        DecisionResult<R> result = decision.decide(state, nowMillis);
        NewFields fields = NewFields.of(Transaction.newBuilder().addAllMutations(result.mutations()).build());
        if (!state.canUseLevel(fields.level())) {
            throw new RejectedException(RejectedException.Kind.FAILED_PRECONDITION, fields.summary()
                    + ": the first use of a feature needs every manager: upgrade or start the others");
        }
        add(result.mutations());
        return result;
    }

    void put(NamedObject object) {
        add(List.of(Mutation.newBuilder().setPutObject(object.toBuilder().clearMeta()).build()));
    }

    void removeObject(String id) {
        add(List.of(Mutation.newBuilder().setRemoveObject(id).build()));
    }

    void add(List<Mutation> additional) {
        state = NextState.of(state, additional, nowMillis);
        mutations.addAll(additional);
        bytes += additional.stream().mapToLong(Mutation::getSerializedSize).sum();
    }

    long bytes() {
        return bytes;
    }

    ClusterState state() {
        return state;
    }

    long nowMillis() {
        return nowMillis;
    }

    List<Mutation> mutations() {
        return List.copyOf(mutations);
    }
}
