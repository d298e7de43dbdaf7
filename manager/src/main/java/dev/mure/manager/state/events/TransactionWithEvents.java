package dev.mure.manager.state.events;

import dev.mure.manager.state.store.ApplyResult;
import dev.mure.manager.state.store.Applier;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TransactionResult;
import dev.mure.v1.Event;
import dev.mure.v1.Transaction;
import java.util.List;

/**
 * A transaction as it goes into the log, with the events that it causes. Members keep those and find none by themselves: they may be of builds
 * that would find others.
 *
 * @param applied what becomes of the state that it was decided on
 */
public record TransactionWithEvents(Transaction transaction, ApplyResult applied) {

    /**
     * Adds the events to one that was decided.
     *
     * @param author who asked for it; empty if nobody did
     */
    public static TransactionWithEvents of(ClusterState before, Transaction decided, String author) {
        ApplyResult applied = Applier.applyAhead(before, decided);
        if (applied.results().getFirst() instanceof TransactionResult.Rejected) {
            return new TransactionWithEvents(decided, applied);
        }
        List<Event> events = new EventDeriver(before, applied.state(), author).in(applied.delta());
        if (events.isEmpty() || !applied.state().managersWithoutEvents().isEmpty()) {
            return new TransactionWithEvents(decided, applied);
        }
        Transaction whole = decided.toBuilder().addAllEvents(events).build();
        return new TransactionWithEvents(whole, Applier.applyAhead(before, whole));
    }
}
