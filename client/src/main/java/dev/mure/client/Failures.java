package dev.mure.client;

import com.google.common.base.Throwables;
import com.google.protobuf.ByteString;
import dev.mure.client.transport.Code;
import dev.mure.client.transport.FailureKind;
import dev.mure.client.transport.RpcException;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.protobuf.StatusProto;
import java.security.cert.CertificateException;
import java.util.Base64;
import java.util.Locale;

/** Creates and classifies gRPC failures, and converts between them and the errors of the shared transport. */
final class Failures {

    private Failures() {}

    static FailureKind kind(StatusRuntimeException failure) {
        Status status = failure.getStatus();
        // gRPC and Connect spell this one code differently.
        Code code = status.getCode() == Status.Code.CANCELLED
                ? Code.CANCELED
                : Code.of(status.getCode().name().toLowerCase(Locale.ROOT));
        return FailureKind.of(code, StatusProto.fromStatusAndTrailers(status, failure.getTrailers()).getDetailsList()
                .stream().map(detail -> detail.getTypeUrl().substring(detail.getTypeUrl().lastIndexOf('/') + 1))
                .toList());
    }

    /** Converts a Connect error, including its details. */
    static StatusRuntimeException toStatus(RpcException error) {
        Status.Code code =
                error.code() == Code.CANCELED ? Status.Code.CANCELLED : Status.Code.valueOf(error.code().name());
        com.google.rpc.Status.Builder status =
                com.google.rpc.Status.newBuilder().setCode(code.value()).setMessage(error.getMessage());
        for (RpcException.Detail detail : error.details()) {
            status.addDetailsBuilder()
                    .setTypeUrl("type.googleapis.com/" + detail.type())
                    .setValue(ByteString.copyFrom(Base64.getDecoder().decode(detail.value())));
        }
        return StatusProto.toStatusRuntimeException(status.build());
    }

    /** True if the server's certificate was not issued by the client's CA. */
    static boolean isUntrustedServer(StatusRuntimeException failure) {
        return Throwables.getCausalChain(failure).stream().anyMatch(CertificateException.class::isInstance);
    }

    /** Returns a one-line reason. Prefers the root cause, because gRPC's description omits it. */
    static String reason(StatusRuntimeException failure) {
        Throwable cause = failure.getCause();
        boolean timedOut = failure.getStatus().getCode() == Status.Code.DEADLINE_EXCEEDED;
        String reason = cause == null || timedOut ? null : Throwables.getRootCause(cause).getMessage();
        if (reason == null) {
            reason = failure.getStatus().getDescription();
        }
        return reason == null ? failure.getStatus().getCode().name() : reason.replace('\n', ' ');
    }

    static StatusRuntimeException timedOut(Exception cause) {
        return Status.DEADLINE_EXCEEDED.withDescription("timed out").withCause(cause).asRuntimeException();
    }

    static StatusRuntimeException closed() {
        return Status.CANCELLED.withDescription("the client is closed").asRuntimeException();
    }

    /** Also restores the thread's interrupt flag. */
    static StatusRuntimeException interrupted() {
        Thread.currentThread().interrupt();
        return Status.CANCELLED.withDescription("interrupted").asRuntimeException();
    }
}
