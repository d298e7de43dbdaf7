package dev.mure.manager.api.common;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import dev.mure.manager.operations.RequestChecks;
import dev.mure.manager.replication.leader.Decision;
import dev.mure.manager.replication.leader.DecisionResult;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.spec.SpecValidation;
import dev.mure.trust.Certificates;
import dev.mure.v1.RequestId;
import dev.mure.v1.RequestRecord;
import io.grpc.MethodDescriptor;
import java.util.Objects;
import java.util.Optional;

/**
 * Makes a request safe to retry. A request id that was already decided gets the original response, and an id whose
 * record may have been pruned is rejected. An id that is reused for a different request is also rejected, because the
 * client would mistake the first response for the second. Records are keyed by method and id, so the same id on two
 * methods identifies two requests.
 */
public final class IdempotentRequest<R extends Message> implements Decision<R> {

    private static final int MAX_ID_LENGTH = 64;

    private final String method;
    private final RequestId id;
    private final ByteString digest;
    private final MethodDescriptor.Marshaller<R> responseMarshaller;
    private final Decision<R> decision;
    private final String author;

    /**
     * Wraps the decision for a request.
     *
     * @param request a message with a {@link RequestId} in its {@code request} field
     */
    public <Q extends Message> IdempotentRequest(MethodDescriptor<Q, R> method, Q request, Decision<R> decision) {
        this.method = methodName(method);
        this.id = idOf(request);
        // Computed here and not in decide, which runs on the single leader thread.
        this.digest = id.getId().isEmpty() ? ByteString.EMPTY : digestOf(request);
        this.responseMarshaller = method.getResponseMarshaller();
        this.decision = decision;
        this.author = Caller.current().equals(Caller.NOBODY) ? "" : Caller.current().describe();
    }

    /** True if a request with this id was already decided and its response is still recorded. */
    public static <Q extends Message> boolean isRecorded(ClusterState pending, MethodDescriptor<Q, ?> method,
            Q request) {
        RequestId id = idOf(request);
        return !id.getId().isEmpty() && pending.request(recordKey(methodName(method), id)).isPresent();
    }

    @Override
    public DecisionResult<R> decide(ClusterState pending, long nowMillis) throws RejectedException {
        if (id.getId().isEmpty()) {
            DecisionResult<R> result = decision.decide(pending, nowMillis);
            return new DecisionResult<>(result.mutations(), result.request(), result.response(), author);
        }
        RequestChecks.require(id.getId().length() <= MAX_ID_LENGTH,
                "request id: " + SpecValidation.quote(id.getId()) + " is longer than " + MAX_ID_LENGTH + " characters");
        Optional<RequestRecord> recorded = pending.request(recordKey(method, id));
        if (recorded.isPresent()) {
            requireSameRequest(recorded.get());
            return DecisionResult.unchanged(recordedResponse(recorded.get()));
        }
        if (id.getFirstIndex() != 0 && Long.compareUnsigned(id.getFirstIndex(), pending.requestHorizon()) < 0) {
            throw new RejectedException(RejectedException.Kind.OUTCOME_UNKNOWN,
                    "outcome unknown: this request was first tried at index "
                            + Long.toUnsignedString(id.getFirstIndex())
                            + " and responses that old are not retained: check whether it took effect before sending"
                            + " it as a new request");
        }
        DecisionResult<R> result = decision.decide(pending, nowMillis);
        RequestRecord record = RequestRecord.newBuilder()
                .setId(recordKey(method, id))
                .setResponse(result.response().toByteString())
                .setRequestDigest(digest)
                .build();
        return new DecisionResult<>(result.mutations(), Optional.of(record), result.response(), author);
    }

    private void requireSameRequest(RequestRecord recorded) throws RejectedException {
        RequestChecks.require(recorded.getRequestDigest().isEmpty() || recorded.getRequestDigest().equals(digest),
                "request id: " + SpecValidation.quote(id.getId()) + " was used for another " + method
                        + " request: nothing was done; use a unique id for each request");
    }

    private R recordedResponse(RequestRecord record) {
        return responseMarshaller.parse(record.getResponse().newInput());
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
