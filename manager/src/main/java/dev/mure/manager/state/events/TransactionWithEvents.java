package dev.mure.manager.state.events;

import dev.mure.manager.state.limits.EntryLimit;
import dev.mure.manager.state.store.Applier;
import dev.mure.manager.state.store.ApplyResult;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TransactionResult;
import dev.mure.v1.Event;
import dev.mure.v1.Transaction;
import java.util.List;

/**
 * A transaction as it is written to the log, including the events that it causes. Members store these events and never
 * derive any themselves, because different versions might derive different events.
 *
 * @param applied the result of applying the transaction to the state that it was decided on
 */
public record TransactionWithEvents(Transaction transaction, ApplyResult applied) {

    /** The term and feature level of a batch, and the length of its transaction. */
    private static final int BATCH_HEADER_BYTES = 32;

    /**
     * Derives the events of a decided transaction and adds them to it.
     *
     * @param author the requesting user; empty if there is none
     */
    public static TransactionWithEvents of(ClusterState before, Transaction decided, String author) {
        ApplyResult applied = Applier.applyAhead(before, decided);
        if (applied.results().getFirst() instanceof TransactionResult.Rejected) {
            return new TransactionWithEvents(decided, applied);
        }
        List<Event> events = new EventDeriver(before, applied.state(), author).derive(applied.delta());
        if (events.isEmpty()) {
            return new TransactionWithEvents(decided, applied);
        }
        Transaction withEvents = withEventsThatFit(decided, events);
        return new TransactionWithEvents(withEvents, Applier.applyAhead(before, withEvents));
    }

    /** Only the very largest transactions leave little room, and no event is worth giving up its change for. */
    private static Transaction withEventsThatFit(Transaction decided, List<Event> events) {
        Transaction.Builder transaction = decided.toBuilder();
        int room = EntryLimit.BATCH_BYTES - BATCH_HEADER_BYTES - decided.getSerializedSize();
        for (Event event : events) {
            if (EntryLimit.sizeOf(event) <= room) {
                room -= EntryLimit.sizeOf(event);
                transaction.addEvents(event);
            }
        }
        return transaction.build();
    }
}
