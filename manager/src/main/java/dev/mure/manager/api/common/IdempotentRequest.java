package dev.mure.manager.api.common;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import dev.mure.manager.operations.RequestChecks;
import dev.mure.manager.replication.leader.Decision;
import dev.mure.manager.replication.leader.DecisionResult;
import dev.mure.manager.replication.leader.Decisions;
import dev.mure.manager.replication.leader.NotLeadingException;
import dev.mure.manager.replication.leader.OutcomeUnknownException;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.spec.SpecValidation;
import dev.mure.trust.Certificates;
import dev.mure.v1.NoOpRecord;
import dev.mure.v1.RequestId;
import dev.mure.v1.RequestRecord;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;

/**
 * Gives all attempts of a request one outcome: a change, a success without one, or a rejection. An id whose record may
 * have been pruned is rejected. So is an id that made a change and is reused for a different request, because the
 * client would mistake the first response for the second. Records are keyed by method and id, so the same id on two
 * methods identifies two requests.
 */
public final class IdempotentRequest<R extends Message> {

    private static final int MAX_ID_LENGTH = 64;

    /** Returns the response, or throws the rejection. Runs after the commit, outside the leader thread. */
    @FunctionalInterface
    private interface Outcome<R> {
        R get() throws RejectedException;
    }

    private final String method;
    private final RequestId id;
    private final String key;
    private final ByteString digest;
    private final MethodDescriptor.Marshaller<R> responseMarshaller;
    private final String author;

    /**
     * Identifies a request of the current caller.
     *
     * @param request a message with a {@link RequestId} in its {@code request} field
     */
    public <Q extends Message> IdempotentRequest(MethodDescriptor<Q, R> method, Q request) {
        this.method = methodName(method);
        this.id = idOf(request);
        this.key = recordKey(this.method, id);
        // Computed here and not in decide, which runs on the single leader thread.
        this.digest = id.getId().isEmpty() ? ByteString.EMPTY : digestOf(request);
        this.responseMarshaller = method.getResponseMarshaller();
        this.author = Caller.current().equals(Caller.NOBODY) ? "" : Caller.current().describe();
    }

    /** True if a request with this id has made its change, and the response is still recorded. */
    public static <Q extends Message> boolean isApplied(ClusterState pending, MethodDescriptor<Q, ?> method,
            Q request) {
        RequestId id = idOf(request);
        return !id.getId().isEmpty() && pending.request(recordKey(methodName(method), id)).isPresent();
    }

    /** True if a record determines the outcome, so that {@link #commit} would not evaluate its decision. */
    public boolean isDecided(ClusterState pending) {
        return !id.getId().isEmpty() && (pending.noOp(key, digest).isPresent() || pending.request(key).isPresent());
    }

    /** Commits the decision, unless an earlier attempt has an outcome. See {@link Decisions#commit}. */
    public R commit(Decisions decisions, Decision<R> decision, Duration timeout)
            throws RejectedException, NotLeadingException, OutcomeUnknownException, InterruptedException {
        RequestChecks.require(id.getId().length() <= MAX_ID_LENGTH,
                "request id: " + SpecValidation.quote(id.getId()) + " is longer than " + MAX_ID_LENGTH + " characters");
        Outcome<R> outcome = decisions.commit((pending, now) -> decide(decision, pending, now), timeout);
        return outcome.get();
    }

    private DecisionResult<Outcome<R>> decide(Decision<R> decision, ClusterState pending, long nowMillis)
            throws RejectedException {
        if (id.getId().isEmpty()) {
            DecisionResult<R> result = decision.decide(pending, nowMillis);
            return new DecisionResult<>(result.mutations(), Optional.empty(), Optional.empty(), result::response,
                    author);
        }
        // Looked up first, because a different request may have made a change with this id since.
        Optional<NoOpRecord> noOp = pending.noOp(key, digest);
        if (noOp.isPresent()) {
            return DecisionResult.unchanged(() -> replay(noOp.get()));
        }
        Optional<RequestRecord> applied = pending.request(key);
        if (applied.isPresent()) {
            requireSameRequest(applied.get());
            return DecisionResult.unchanged(() -> parse(applied.get().getResponse()));
        }
        requireWithinHorizon(pending);
        return decideAndRecord(decision, pending, nowMillis);
    }

    private DecisionResult<Outcome<R>> decideAndRecord(Decision<R> decision, ClusterState pending, long nowMillis)
            throws RejectedException {
        DecisionResult<R> result;
        try {
            result = decision.decide(pending, nowMillis);
        } catch (RejectedException rejection) {
            if (!rejection.isFinal()) {
                throw rejection;
            }
            return recordNoOp(pending, NoOpRecord.newBuilder().setRejection(NoOpRecord.Rejection.newBuilder()
                    .setCode(Statuses.codeOf(rejection.kind()).value())
                    .setMessage(Statuses.message(rejection))));
        }
        ByteString response = result.response().toByteString();
        if (result.mutations().isEmpty()) {
            return recordNoOp(pending, NoOpRecord.newBuilder().setResponse(response));
        }
        RequestRecord record =
                RequestRecord.newBuilder().setId(key).setResponse(response).setRequestDigest(digest).build();
        return new DecisionResult<>(result.mutations(), Optional.of(record), Optional.empty(), result::response,
                author);
    }

    private DecisionResult<Outcome<R>> recordNoOp(ClusterState pending, NoOpRecord.Builder outcome) {
        NoOpRecord record = outcome.setId(key).setRequestDigest(digest).setSource(method + ':' + author).build();
        Optional<NoOpRecord> stored = pending.cluster().map(_ -> record);
        return new DecisionResult<>(List.of(), Optional.empty(), stored, () -> replay(record), author);
    }

    private R replay(NoOpRecord record) throws RejectedException {
        if (record.hasRejection()) {
            Status.Code code = Status.fromCodeValue(record.getRejection().getCode()).getCode();
            throw new RejectedException(Statuses.kindOf(code), record.getRejection().getMessage());
        }
        return parse(record.getResponse());
    }

    private void requireSameRequest(RequestRecord recorded) throws RejectedException {
        RequestChecks.require(recorded.getRequestDigest().isEmpty() || recorded.getRequestDigest().equals(digest),
                "request id: " + SpecValidation.quote(id.getId()) + " was used for another " + method
                        + " request: nothing was done; use a unique id for each request");
    }

    private void requireWithinHorizon(ClusterState pending) throws RejectedException {
        if (id.getFirstIndex() != 0 && Long.compareUnsigned(id.getFirstIndex(), pending.requestHorizon()) < 0) {
            throw new RejectedException(RejectedException.Kind.OUTCOME_UNKNOWN,
                    "outcome unknown: this request was first tried at index "
                            + Long.toUnsignedString(id.getFirstIndex())
                            + " and responses that old are not retained: check whether it took effect before sending"
                            + " it as a new request");
        }
    }

    private R parse(ByteString response) {
        return responseMarshaller.parse(response.newInput());
    }

    private static String methodName(MethodDescriptor<?, ?> method) {
        return Objects.requireNonNull(method.getBareMethodName());
    }

    private static String recordKey(String method, RequestId id) {
        return method + ':' + id.getId();
    }

    private static RequestId idOf(Message request) {
        return (RequestId) request.getField(idField(request));
    }

    private static ByteString digestOf(Message request) {
        return ByteString
                .copyFrom(Certificates.sha256(request.toBuilder().clearField(idField(request)).build().toByteArray()));
    }

    private static FieldDescriptor idField(Message request) {
        return request.getDescriptorForType().findFieldByName("request");
    }
}
