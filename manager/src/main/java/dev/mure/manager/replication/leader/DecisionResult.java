package dev.mure.manager.replication.leader;

import dev.mure.v1.Mutation;
import dev.mure.v1.RequestRecord;
import java.util.List;
import java.util.Optional;

/**
 * What follows from a request.
 *
 * @param mutations the changes, applied together as the next transaction; none if nothing changes
 * @param request the client's request id with the answer to repeat; its clock and index are filled in. Kept only together with
 *        mutations
 * @param answer for the caller, after the commit. Where it names the state index, that is {@code pending.index() + 1} if there are
 *        mutations, else {@code pending.index()}
 * @param author who asked for it, for the events that it causes; empty if no user did
 * @param <R> the answer's type
 */
public record DecisionResult<R>(List<Mutation> mutations, Optional<RequestRecord> request, R answer, String author) {
    public DecisionResult {
        mutations = List.copyOf(mutations);
    }

    public DecisionResult(List<Mutation> mutations, Optional<RequestRecord> request, R answer) {
        this(mutations, request, answer, "");
    }

    /** Nothing has to change for this answer. */
    public static <R> DecisionResult<R> unchanged(R answer) {
        return new DecisionResult<>(List.of(), Optional.empty(), answer);
    }
}
