package dev.mure.client;

import com.google.common.base.Throwables;
import dev.mure.v1.AnswerForgotten;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.protobuf.StatusProto;
import java.security.cert.CertificateException;

/** What the failure of one try means. */
final class Failures {

    private Failures() {}

    /** Whether another manager, or the same a little later, may do better. */
    static boolean mayPass(StatusRuntimeException failure) {
        return switch (failure.getStatus().getCode()) {
            case UNAVAILABLE, DEADLINE_EXCEEDED, CANCELLED -> true;
            case UNKNOWN -> !isForgotten(failure);
            default -> false;
        };
    }

    private static boolean isForgotten(StatusRuntimeException failure) {
        return StatusProto.fromStatusAndTrailers(failure.getStatus(), failure.getTrailers()).getDetailsList().stream()
                .anyMatch(detail -> detail.is(AnswerForgotten.class));
    }

    /** Whether who answered is not known by the client's root. */
    static boolean isStranger(StatusRuntimeException failure) {
        return Throwables.getCausalChain(failure).stream().anyMatch(CertificateException.class::isInstance);
    }

    /** In one line, with what gRPC leaves to the cause. */
    static String reason(StatusRuntimeException failure) {
        String reason = failure.getCause() == null ? null : Throwables.getRootCause(failure).getMessage();
        if (reason == null) {
            reason = failure.getStatus().getDescription();
        }
        return reason == null ? failure.getStatus().getCode().name() : reason.replace('\n', ' ');
    }

    static StatusRuntimeException silent(Exception cause) {
        return Status.DEADLINE_EXCEEDED.withDescription("no answer in time").withCause(cause).asRuntimeException();
    }

    static StatusRuntimeException closed() {
        return Status.CANCELLED.withDescription("the client is closed").asRuntimeException();
    }

    /** The thread stays interrupted. */
    static StatusRuntimeException interrupted() {
        Thread.currentThread().interrupt();
        return Status.CANCELLED.withDescription("interrupted").asRuntimeException();
    }
}
