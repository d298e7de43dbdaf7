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

/** The one place where outcomes become gRPC statuses, each with one line of text. */
public final class Statuses {

    /** Trailer of an answer from a manager that did nothing because it does not lead. */
    static final Metadata.Key<String> NOT_LEADING =
            Metadata.Key.of("mure-not-leading", Metadata.ASCII_STRING_MARSHALLER);

    /** Trailer that names the (empty) message which says more of an error; the HTTP door passes it on as a detail. */
    public static final Metadata.Key<String> DETAIL =
            Metadata.Key.of("mure-error-detail", Metadata.ASCII_STRING_MARSHALLER);

    /** Where gRPC clients look for details. */
    static final Metadata.Key<com.google.rpc.Status> DETAILS = Metadata.Key.of("grpc-status-details-bin",
            ProtoUtils.metadataMarshaller(com.google.rpc.Status.getDefaultInstance()));

    private Statuses() {}

    public static StatusRuntimeException of(RejectedException refusal) {
        Status status = switch (refusal.kind()) {
            case INVALID -> Status.INVALID_ARGUMENT;
            case NOT_FOUND -> Status.NOT_FOUND;
            case ALREADY_EXISTS -> Status.ALREADY_EXISTS;
            case FAILED_PRECONDITION -> Status.FAILED_PRECONDITION;
            case CONFLICT -> Status.ABORTED;
            case OUTCOME_UNKNOWN -> Status.UNKNOWN;
            case MISTAKE -> Status.INTERNAL;
        };
        Status described = status.withDescription(refusal.getMessage());
        return refusal.kind() == RejectedException.Kind.OUTCOME_UNKNOWN
                ? described.asRuntimeException(
                        detailed(described, AnswerForgotten.getDefaultInstance(), new Metadata()))
                : described.asRuntimeException();
    }

    /** Adds the message that says more of an error: in gRPC's own way, and by name. */
    private static Metadata detailed(Status status, Message detail, Metadata trailers) {
        trailers.put(DETAILS, com.google.rpc.Status.newBuilder()
                .setCode(status.getCode().value())
                .setMessage(Objects.requireNonNullElse(status.getDescription(), ""))
                .addDetails(Any.pack(detail))
                .build());
        trailers.put(DETAIL, detail.getDescriptorForType().getFullName());
        return trailers;
    }

    /** What else an error says. */
    public static Metadata trailers(Throwable error) {
        return Objects.requireNonNullElseGet(Status.trailersFromThrowable(error), Metadata::new);
    }

    public static StatusRuntimeException of(NotLeadingException e) {
        return Status.UNAVAILABLE.withDescription("no leader here: " + e.getMessage() + "; try again")
                .asRuntimeException(notTaken());
    }

    /** What says, with UNAVAILABLE, that certainly nothing was done and another manager may do it. */
    public static Metadata notTaken() {
        Metadata trailers = new Metadata();
        trailers.put(NOT_LEADING, "1");
        return trailers;
    }

    /** A removed node is refused whatever it asks, and need not ask anybody else. */
    public static Status removed(String nodeId) {
        return Status.PERMISSION_DENIED.withDescription(removedLine(nodeId));
    }

    public static String removedLine(String nodeId) {
        return "node " + nodeId + " was removed from this cluster: to come back it needs an empty data directory";
    }

    /** No leader is possible: nothing was done, and asking again soon does not help. */
    public static StatusException quorumLost(String line) {
        Status status = Status.UNAVAILABLE.withDescription(line);
        return status.asException(detailed(status, QuorumLost.getDefaultInstance(), notTaken()));
    }

    /** Nothing can be done here, and asking again soon does not help; another manager may answer. */
    public static StatusException locked(String line) {
        Status status = Status.UNAVAILABLE.withDescription(line);
        return status.asException(detailed(status, ManagerLocked.getDefaultInstance(), new Metadata()));
    }

    public static StatusRuntimeException of(OutcomeUnknownException e) {
        Status status = Status.UNKNOWN
                .withDescription("outcome unknown: " + e.getMessage() + "; repeat with the same request id, or look");
        return status.asRuntimeException(detailed(status, OutcomeUnknown.getDefaultInstance(), new Metadata()));
    }

    public static StatusRuntimeException of(TimeoutException e) {
        return Status.UNAVAILABLE.withDescription("not answered in time: " + e.getMessage() + "; try again")
                .asRuntimeException();
    }

    public static StatusRuntimeException interrupted() {
        Thread.currentThread().interrupt();
        return Status.UNAVAILABLE.withDescription("this manager is stopping; try another").asRuntimeException();
    }

    /** Whether the answer says that nothing was done for want of leadership. */
    public static boolean saysNotLeading(Status status, Metadata trailers) {
        return status.getCode() == Status.Code.UNAVAILABLE && trailers.containsKey(NOT_LEADING);
    }

    /** The line for a person, whatever went wrong. */
    public static String line(Throwable e) {
        Status status = Status.fromThrowable(e);
        String text = e instanceof StatusException || e instanceof StatusRuntimeException
                ? status.getDescription()
                : e.getMessage();
        return text == null ? status.getCode().name() : text;
    }
}
