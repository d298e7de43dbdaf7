package dev.mure.manager.api.common;

import dev.mure.manager.replication.leader.NotLeadingException;
import dev.mure.manager.replication.leader.OutcomeUnknownException;
import dev.mure.manager.replication.leader.RejectedException;
import io.grpc.StatusException;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.StreamObserver;
import java.util.concurrent.TimeoutException;

/** Computes the response to a unary call. May block. */
@FunctionalInterface
public interface UnaryHandler<R> {

    R handle()
            throws RejectedException, NotLeadingException, OutcomeUnknownException, TimeoutException, StatusException,
            InterruptedException;

    /** Runs the handler, and sends its response or the status for its exception. */
    static <R> void respond(StreamObserver<R> out, UnaryHandler<R> handler) {
        R response;
        try {
            response = handler.handle();
        } catch (RejectedException e) {
            out.onError(Statuses.of(e));
            return;
        } catch (NotLeadingException e) {
            out.onError(Statuses.of(e));
            return;
        } catch (OutcomeUnknownException e) {
            out.onError(Statuses.of(e));
            return;
        } catch (TimeoutException e) {
            out.onError(Statuses.of(e));
            return;
        } catch (StatusException | StatusRuntimeException e) {
            out.onError(e);
            return;
        } catch (InterruptedException e) {
            out.onError(Statuses.of(new OutcomeUnknownException("this manager is stopping")));
            Thread.currentThread().interrupt();
            return;
        }
        out.onNext(response);
        out.onCompleted();
    }
}
