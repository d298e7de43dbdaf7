package dev.mure.manager.replication.leader;

import dev.mure.v1.Mutation;
import dev.mure.v1.RequestRecord;
import java.util.List;
import java.util.Optional;

/**
 * The result of evaluating a request.
 *
 * @param mutations the changes, applied atomically as the next transaction; empty if nothing changes
 * @param request the client's request id with the response to return on a retry; its clock and index are filled in
 *     later. Stored only if there are mutations
 * @param response returned to the caller after the commit. If it includes the state index, that is
 *     {@code pending.index() + 1} if there are mutations, otherwise {@code pending.index()}
 * @param author the requesting user, for the resulting events; empty if no user made the request
 * @param <R> the response type
 */
public record DecisionResult<R>(List<Mutation> mutations, Optional<RequestRecord> request, R response, String author) {
    public DecisionResult {
        mutations = List.copyOf(mutations);
    }

    public DecisionResult(List<Mutation> mutations, Optional<RequestRecord> request, R response) {
        this(mutations, request, response, "");
    }

    /** Returns a result without mutations. */
    public static <R> DecisionResult<R> unchanged(R response) {
        return new DecisionResult<>(List.of(), Optional.empty(), response);
    }
}
