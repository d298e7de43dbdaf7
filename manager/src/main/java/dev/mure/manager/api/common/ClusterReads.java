package dev.mure.manager.api.common;

import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.Consistency;
import io.grpc.Status;
import io.grpc.StatusException;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;

/** Provides the state from which reads are served. */
public interface ClusterReads {

    /**
     * Returns a state that reflects every write that was acknowledged before this call.
     *
     * @throws StatusException UNAVAILABLE if no leader confirmed the read in time
     */
    ClusterState linearizable(Duration timeout) throws StatusException, InterruptedException;

    /** Returns the state that this manager has applied, which may be stale. */
    ClusterState stale();

    /** Returns the current state clock. */
    long nowMillis();

    /**
     * Returns the wall-clock time since which this manager has had no known leader, which indicates how old
     * {@link #stale} may be; empty while a leader is known.
     */
    Optional<Instant> leaderlessSince();

    /** Returns the state at the requested consistency. */
    default ClusterState read(Consistency consistency, Duration timeout) throws StatusException, InterruptedException {
        return switch (consistency) {
            case CONSISTENCY_LINEARIZABLE -> linearizable(timeout);
            case CONSISTENCY_STALE -> stale();
            case UNRECOGNIZED -> throw Status.INVALID_ARGUMENT
                    .withDescription("consistency: unknown value: use LINEARIZABLE or STALE")
                    .asException();
        };
    }
}
