package dev.mure.manager.api.grpc;

import dev.mure.manager.api.common.Statuses;
import dev.mure.manager.replication.encryption.UnlockKey;
import dev.mure.manager.replication.encryption.WrongUnlockKeyException;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.v1.ControlGrpc;
import dev.mure.v1.UnlockManagerRequest;
import dev.mure.v1.UnlockManagerResponse;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.ServerInterceptors;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.grpc.StatusException;
import io.grpc.stub.StreamObserver;
import java.io.IOException;

/** The Control API of a locked manager: accepts the unlock call and rejects all others. */
public final class LockedControl extends ControlGrpc.ControlImplBase {

    /** Uses Docker's wording. */
    public static final String LOCKED_MESSAGE =
            "Swarm is encrypted and needs to be unlocked before it can be used. Please use"
                    + " \"mure swarm unlock\" to unlock it.";

    /** The resource that the unlock key opens. */
    public interface Lock {

        /**
         * Unlocks the resource.
         *
         * @throws WrongUnlockKeyException if the key does not match
         * @throws IOException if the locked data cannot be read
         */
        void unlock(UnlockKey key) throws WrongUnlockKeyException, IOException;
    }

    private final Lock lock;

    private LockedControl(Lock lock) {
        this.lock = lock;
    }

    /** Returns the service definition. */
    public static ServerServiceDefinition of(Lock lock) {
        return ServerInterceptors.intercept(new LockedControl(lock), new UnlockOnlyInterceptor());
    }

    @Override
    public void unlockManager(UnlockManagerRequest request, StreamObserver<UnlockManagerResponse> out) {
        try {
            lock.unlock(UnlockKey.parse(request.getUnlockKey()));
        } catch (IllegalArgumentException | WrongUnlockKeyException e) {
            out.onError(Statuses.of(new RejectedException(RejectedException.Kind.INVALID, Statuses.message(e))));
            return;
        } catch (IOException e) {
            out.onError(Statuses
                    .of(new RejectedException(RejectedException.Kind.FAILED_PRECONDITION, Statuses.message(e))));
            return;
        }
        out.onNext(UnlockManagerResponse.getDefaultInstance());
        out.onCompleted();
    }

    private static final class UnlockOnlyInterceptor implements ServerInterceptor {

        @Override
        public <Q, R> ServerCall.Listener<Q> interceptCall(ServerCall<Q, R> call, Metadata headers,
                ServerCallHandler<Q, R> next) {
            if (call.getMethodDescriptor().getFullMethodName()
                    .equals(ControlGrpc.getUnlockManagerMethod().getFullMethodName())) {
                return next.startCall(call, headers);
            }
            StatusException locked = Statuses.locked(LOCKED_MESSAGE);
            Metadata trailers = locked.getTrailers();
            call.close(Status.fromThrowable(locked), trailers == null ? new Metadata() : trailers);
            return new ServerCall.Listener<>() {};
        }
    }
}
