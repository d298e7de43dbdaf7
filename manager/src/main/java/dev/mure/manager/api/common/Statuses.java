package dev.mure.manager.api.common;

import com.google.common.collect.Lists;
import com.google.protobuf.Any;
import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import dev.mure.manager.replication.leader.NotLeadingException;
import dev.mure.manager.replication.leader.OutcomeUnknownException;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.v1.AnswerForgotten;
import dev.mure.v1.Denial;
import dev.mure.v1.ManagerLocked;
import dev.mure.v1.NothingChanged;
import dev.mure.v1.OutcomeUnknown;
import dev.mure.v1.QuorumLost;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.StatusException;
import io.grpc.StatusRuntimeException;
import io.grpc.protobuf.ProtoUtils;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.TimeoutException;

/** The single place that maps outcomes to gRPC statuses, each with a one-line description. */
public final class Statuses {

    /** The trailer that marks a response from a manager that did nothing because it is not the leader. */
    static final Metadata.Key<String> NOT_LEADING =
            Metadata.Key.of("mure-not-leading", Metadata.ASCII_STRING_MARSHALLER);

    /**
     * The trailer that names the type of each detail message of an error. The HTTP server forwards them as error
     * details.
     */
    private static final Metadata.Key<String> DETAIL_TYPE =
            Metadata.Key.of("mure-error-detail", Metadata.ASCII_STRING_MARSHALLER);

    /** The standard trailer for gRPC error details. */
    static final Metadata.Key<com.google.rpc.Status> STATUS_DETAILS = Metadata.Key.of("grpc-status-details-bin",
            ProtoUtils.metadataMarshaller(com.google.rpc.Status.getDefaultInstance()));

    private Statuses() {}

    public static StatusRuntimeException of(RejectedException rejection) {
        Status status = codeOf(rejection.kind()).toStatus().withDescription(rejection.getMessage());
        if (rejection.denial().isPresent()) {
            return status.asRuntimeException(denied(status, rejection.denial().get()));
        }
        return status.asRuntimeException(rejection.kind() == RejectedException.Kind.OUTCOME_UNKNOWN
                ? details(status, AnswerForgotten.getDefaultInstance())
                : nothingChanged(status));
    }

    static Status.Code codeOf(RejectedException.Kind kind) {
        return switch (kind) {
            case INVALID -> Status.Code.INVALID_ARGUMENT;
            case NOT_FOUND -> Status.Code.NOT_FOUND;
            case ALREADY_EXISTS -> Status.Code.ALREADY_EXISTS;
            case FAILED_PRECONDITION -> Status.Code.FAILED_PRECONDITION;
            case DENIED -> Status.Code.PERMISSION_DENIED;
            case CONFLICT -> Status.Code.ABORTED;
            case OUTCOME_UNKNOWN -> Status.Code.UNKNOWN;
            case INTERNAL -> Status.Code.INTERNAL;
        };
    }

    /** The inverse of {@link #codeOf}. A code that only a later release stores is a failed precondition. */
    static RejectedException.Kind kindOf(Status.Code code) {
        for (RejectedException.Kind kind : RejectedException.Kind.values()) {
            if (codeOf(kind) == code) {
                return kind;
            }
        }
        return RejectedException.Kind.FAILED_PRECONDITION;
    }

    /** Returns the trailers that guarantee that the call that ends with this status had no effect. */
    public static Metadata nothingChanged(Status status) {
        return details(status, NothingChanged.getDefaultInstance());
    }

    public static Metadata denied(Status status, Denial denial) {
        return details(status, denial, NothingChanged.getDefaultInstance());
    }

    /** Returns the serialized detail of the given type; empty if the error has none. */
    public static ByteString detailValue(Metadata trailers, String type) {
        return Optional.ofNullable(trailers.get(STATUS_DETAILS)).stream()
                .flatMap(status -> status.getDetailsList().stream())
                .filter(detail -> detail.getTypeUrl().endsWith('/' + type)).map(Any::getValue).findFirst()
                .orElse(ByteString.EMPTY);
    }

    /** Returns trailers with error details, both in the standard gRPC encoding and by type name. */
    private static Metadata details(Status status, Message... details) {
        Metadata trailers = new Metadata();
        com.google.rpc.Status.Builder encoded = com.google.rpc.Status.newBuilder()
                .setCode(status.getCode().value())
                .setMessage(Objects.requireNonNullElse(status.getDescription(), ""));
        for (Message detail : details) {
            encoded.addDetails(Any.pack(detail));
            trailers.put(DETAIL_TYPE, detail.getDescriptorForType().getFullName());
        }
        trailers.put(STATUS_DETAILS, encoded.build());
        return trailers;
    }

    /** Returns the full names of an error's details. */
    public static List<String> detailTypes(Metadata trailers) {
        Iterable<String> types = trailers.getAll(DETAIL_TYPE);
        return types == null ? List.of() : Lists.newArrayList(types);
    }

    /** Returns the trailers of an error; empty if it has none. */
    public static Metadata trailers(Throwable error) {
        return Objects.requireNonNullElseGet(Status.trailersFromThrowable(error), Metadata::new);
    }

    public static StatusRuntimeException of(NotLeadingException e) {
        return notLeading("no leader here: " + e.getMessage() + "; try again");
    }

    /** Returns an error that guarantees that the request had no effect and can be retried on another manager. */
    public static StatusRuntimeException notLeading(String message) {
        Status status = Status.UNAVAILABLE.withDescription(message);
        Metadata trailers = nothingChanged(status);
        trailers.put(NOT_LEADING, "1");
        return status.asRuntimeException(trailers);
    }

    /** Returns the status for any request from a removed node. Retrying on another manager is pointless. */
    public static Status removed(String nodeId) {
        return Status.PERMISSION_DENIED.withDescription(removedMessage(nodeId));
    }

    public static String removedMessage(String nodeId) {
        return "node " + nodeId + " was removed from this cluster: to rejoin it needs an empty data directory";
    }

    /** Returns the error for a lost quorum: the request had no effect, and an immediate retry is pointless. */
    public static StatusException quorumLost(String message) {
        Status status = Status.UNAVAILABLE.withDescription(message);
        Metadata trailers = details(status, QuorumLost.getDefaultInstance(), NothingChanged.getDefaultInstance());
        trailers.put(NOT_LEADING, "1");
        return status.asException(trailers);
    }

    /**
     * Returns the error for a locked manager: an immediate retry here is pointless, but another manager may respond.
     */
    public static StatusException locked(String message) {
        Status status = Status.UNAVAILABLE.withDescription(message);
        return status
                .asException(details(status, ManagerLocked.getDefaultInstance(), NothingChanged.getDefaultInstance()));
    }

    public static StatusRuntimeException of(OutcomeUnknownException e) {
        Status status = Status.UNKNOWN
                .withDescription("outcome unknown: " + e.getMessage()
                        + "; retry with the same request id, or check whether it took effect");
        return status.asRuntimeException(details(status, OutcomeUnknown.getDefaultInstance()));
    }

    public static StatusRuntimeException of(TimeoutException e) {
        return Status.UNAVAILABLE.withDescription("timed out: " + e.getMessage() + "; try again")
                .asRuntimeException();
    }

    public static StatusRuntimeException interrupted() {
        Thread.currentThread().interrupt();
        return Status.UNAVAILABLE.withDescription("this manager is stopping; try another").asRuntimeException();
    }

    /** True if the response reports that the request had no effect because the manager is not the leader. */
    public static boolean isNotLeading(Status status, Metadata trailers) {
        return status.getCode() == Status.Code.UNAVAILABLE && trailers.containsKey(NOT_LEADING);
    }

    /** Returns a human-readable one-line message for any error. */
    public static String message(Throwable e) {
        Status status = Status.fromThrowable(e);
        String text = e instanceof StatusException || e instanceof StatusRuntimeException
                ? status.getDescription()
                : e.getMessage();
        return text == null ? status.getCode().name() : text;
    }
}
