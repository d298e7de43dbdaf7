package dev.mure.manager.api.common;

import com.google.protobuf.Any;
import com.google.protobuf.Message;
import dev.mure.manager.replication.leader.NotLeadingException;
import dev.mure.manager.replication.leader.OutcomeUnknownException;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.v1.AnswerForgotten;
import dev.mure.v1.ManagerLocked;
import dev.mure.v1.OutcomeUnknown;
import dev.mure.v1.QuorumLost;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.StatusException;
import io.grpc.StatusRuntimeException;
import io.grpc.protobuf.ProtoUtils;
import java.util.Objects;
import java.util.concurrent.TimeoutException;

/** The single place that maps outcomes to gRPC statuses, each with a one-line description. */
public final class Statuses {

    /** The trailer that marks a response from a manager that did nothing because it is not the leader. */
    static final Metadata.Key<String> NOT_LEADING =
            Metadata.Key.of("mure-not-leading", Metadata.ASCII_STRING_MARSHALLER);

    /**
     * The trailer that names the type of an error's (empty) detail message. The HTTP server forwards it as an error
     * detail.
     */
    public static final Metadata.Key<String> DETAIL_TYPE =
            Metadata.Key.of("mure-error-detail", Metadata.ASCII_STRING_MARSHALLER);

    /** The standard trailer for gRPC error details. */
    static final Metadata.Key<com.google.rpc.Status> STATUS_DETAILS = Metadata.Key.of("grpc-status-details-bin",
            ProtoUtils.metadataMarshaller(com.google.rpc.Status.getDefaultInstance()));

    private Statuses() {}

    public static StatusRuntimeException of(RejectedException rejection) {
        Status status = switch (rejection.kind()) {
            case INVALID -> Status.INVALID_ARGUMENT;
            case NOT_FOUND -> Status.NOT_FOUND;
            case ALREADY_EXISTS -> Status.ALREADY_EXISTS;
            case FAILED_PRECONDITION -> Status.FAILED_PRECONDITION;
            case CONFLICT -> Status.ABORTED;
            case OUTCOME_UNKNOWN -> Status.UNKNOWN;
            case INTERNAL -> Status.INTERNAL;
        };
        Status described = status.withDescription(rejection.getMessage());
        return rejection.kind() == RejectedException.Kind.OUTCOME_UNKNOWN
                ? described.asRuntimeException(
                        withDetail(described, AnswerForgotten.getDefaultInstance(), new Metadata()))
                : described.asRuntimeException();
    }

    /** Adds an error detail to the trailers, both in the standard gRPC encoding and by type name. */
    private static Metadata withDetail(Status status, Message detail, Metadata trailers) {
        trailers.put(STATUS_DETAILS, com.google.rpc.Status.newBuilder()
                .setCode(status.getCode().value())
                .setMessage(Objects.requireNonNullElse(status.getDescription(), ""))
                .addDetails(Any.pack(detail))
                .build());
        trailers.put(DETAIL_TYPE, detail.getDescriptorForType().getFullName());
        return trailers;
    }

    /** Returns the trailers of an error; empty if it has none. */
    public static Metadata trailers(Throwable error) {
        return Objects.requireNonNullElseGet(Status.trailersFromThrowable(error), Metadata::new);
    }

    public static StatusRuntimeException of(NotLeadingException e) {
        return Status.UNAVAILABLE.withDescription("no leader here: " + e.getMessage() + "; try again")
                .asRuntimeException(notLeadingTrailers());
    }

    /**
     * Returns the trailers that, with UNAVAILABLE, guarantee that the request had no effect and can be retried on
     * another manager.
     */
    public static Metadata notLeadingTrailers() {
        Metadata trailers = new Metadata();
        trailers.put(NOT_LEADING, "1");
        return trailers;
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
        return status.asException(withDetail(status, QuorumLost.getDefaultInstance(), notLeadingTrailers()));
    }

    /**
     * Returns the error for a locked manager: an immediate retry here is pointless, but another manager may respond.
     */
    public static StatusException locked(String message) {
        Status status = Status.UNAVAILABLE.withDescription(message);
        return status.asException(withDetail(status, ManagerLocked.getDefaultInstance(), new Metadata()));
    }

    public static StatusRuntimeException of(OutcomeUnknownException e) {
        Status status = Status.UNKNOWN
                .withDescription("outcome unknown: " + e.getMessage()
                        + "; retry with the same request id, or check whether it took effect");
        return status.asRuntimeException(withDetail(status, OutcomeUnknown.getDefaultInstance(), new Metadata()));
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
