package dev.mure.manager.replication.leader;

import dev.mure.manager.state.limits.EntryLimit;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.Mutation;
import dev.mure.v1.Revision;
import dev.mure.v1.Service;
import dev.mure.v1.TaskState;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Divides mutations into transactions that fit into log entries. The leader may lose its term between two of them.
 *
 * <p>A plan can be cut anywhere. A decision is one transaction, unless its bookkeeping makes it too large: a rollback
 * or a new restart policy rewrites all revisions of a service, and a stack's removal names its tasks. Those mutations
 * may follow the decision, because planners repeat them if they are lost.
 *
 * @param first the mutations that take effect together with the record of the request
 * @param following the others, to be committed like a plan before the caller gets its response
 */
public record TransactionParts(List<Mutation> first, List<Mutation> following) {

    private static final int MAX_MUTATIONS_PER_PART = 1_000;

    private record RevisionId(String serviceId, long number) {}

    /** Cuts a plan into parts of the preferred size. A larger mutation is a part of its own. */
    static List<List<Mutation>> ofPlan(List<Mutation> mutations) {
        List<List<Mutation>> parts = new ArrayList<>();
        int from = 0;
        while (from < mutations.size()) {
            int to = from + 1;
            long bytes = EntryLimit.sizeOf(mutations.get(from));
            while (to < mutations.size() && to - from < MAX_MUTATIONS_PER_PART) {
                bytes += EntryLimit.sizeOf(mutations.get(to));
                if (bytes > EntryLimit.PREFERRED_BYTES) {
                    break;
                }
                to++;
            }
            parts.add(mutations.subList(from, to));
            from = to;
        }
        return parts;
    }

    /**
     * Divides the result of a decision.
     *
     * @param state the state that it was decided on
     * @throws RejectedException if the mutations that must take effect together do not fit into an entry
     */
    public static TransactionParts ofDecision(ClusterState state, DecisionResult<?> result) throws RejectedException {
        long room = (long) EntryLimit.CHANGE_BYTES - result.request().map(EntryLimit::sizeOf).orElse(0)
                - result.noOp().map(EntryLimit::sizeOf).orElse(0);
        if (EntryLimit.sizeOf(result.mutations()) <= room) {
            return new TransactionParts(result.mutations(), List.of());
        }
        List<Mutation> first = new ArrayList<>();
        List<Mutation> bookkeeping = new ArrayList<>();
        Set<String> removedServices = new HashSet<>();
        for (Mutation mutation : withoutOverwrittenRevisions(result.mutations())) {
            if (mutation.getPutService().getRemoved()) {
                removedServices.add(mutation.getPutService().getId());
            }
            (isBookkeeping(state, mutation, removedServices) ? bookkeeping : first).add(mutation);
        }
        room -= EntryLimit.sizeOf(first);
        if (room < 0) {
            throw tooLarge(EntryLimit.CHANGE_BYTES - room);
        }
        bookkeeping.sort(mostImportantFirst(state));
        List<Mutation> following = new ArrayList<>();
        for (Mutation mutation : bookkeeping) {
            if (EntryLimit.sizeOf(mutation) > EntryLimit.CHANGE_BYTES) {
                throw tooLarge(EntryLimit.sizeOf(mutation));
            }
            room -= EntryLimit.sizeOf(mutation);
            (room >= 0 ? first : following).add(mutation);
        }
        return new TransactionParts(first, following);
    }

    /** Several steps of one decision may each write the same revision. */
    private static List<Mutation> withoutOverwrittenRevisions(List<Mutation> mutations) {
        List<Mutation> remaining = new ArrayList<>();
        Map<RevisionId, Integer> positions = new HashMap<>();
        for (Mutation mutation : mutations) {
            Revision revision = mutation.getPutRevision();
            Integer earlier = mutation.hasPutRevision()
                    ? positions.putIfAbsent(new RevisionId(revision.getServiceId(), revision.getNumber()),
                            remaining.size())
                    : null;
            if (earlier == null) {
                remaining.add(mutation);
            } else {
                remaining.set(earlier, mutation);
            }
        }
        return remaining;
    }

    private static boolean isBookkeeping(ClusterState state, Mutation mutation, Set<String> removedServices) {
        if (mutation.hasPutRevision()) {
            Revision revision = mutation.getPutRevision();
            return state.revision(revision.getServiceId(), revision.getNumber()).isPresent();
        }
        return mutation.getSetDesiredState().getState() == TaskState.TASK_STATE_REMOVE
                && state.task(mutation.getSetDesiredState().getTaskId())
                        .filter(task -> removedServices.contains(task.getServiceId())).isPresent();
    }

    /** The current revision has the service's policies, and the newest one its records. */
    private static Comparator<Mutation> mostImportantFirst(ClusterState state) {
        Comparator<Revision> ascending = Comparator.comparing((Revision revision) -> state
                .service(revision.getServiceId()).map(Service::getRevision).orElse(-1L) == revision.getNumber())
                .thenComparingLong(Revision::getNumber);
        return Comparator.comparing(Mutation::getPutRevision, ascending.reversed());
    }

    private static RejectedException tooLarge(long bytes) {
        return new RejectedException(RejectedException.Kind.INVALID, "the request changes " + bytes
                + " bytes at once, and at most " + EntryLimit.CHANGE_BYTES
                + " are allowed: change or remove the largest of its services one at a time");
    }
}
