package dev.mure.manager.certificates;

import com.google.protobuf.ByteString;
import dev.mure.features.ProtoTime;
import dev.mure.manager.operations.NextState;
import dev.mure.manager.planning.certificates.CertificateObjects;
import dev.mure.manager.planning.certificates.CertificateProgress;
import dev.mure.manager.planning.certificates.CertificateSource;
import dev.mure.manager.replication.leader.Decision;
import dev.mure.manager.replication.leader.DecisionResult;
import dev.mure.manager.replication.leader.Decisions;
import dev.mure.manager.replication.leader.NotLeadingException;
import dev.mure.manager.replication.leader.OutcomeUnknownException;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.trust.ServerCredentials;
import dev.mure.v1.DomainCertificate;
import dev.mure.v1.Mutation;
import dev.mure.v1.ServerCertificate;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/** Commits the results of certificate steps. Thread-safe. */
final class CertificateStore {

    private static final Duration COMMIT_TIMEOUT = Duration.ofSeconds(10);

    /** Thrown when a step has to stop, because its result is not committed or is no longer wanted. */
    static final class StepAbortedException extends Exception {

        private static final long serialVersionUID = 1L;

        StepAbortedException(Exception cause) {
            super(cause.getMessage(), cause);
        }
    }

    private final Decisions decisions;
    private final InstantSource clock;
    private volatile boolean closed;

    CertificateStore(Decisions decisions, InstantSource clock) {
        this.decisions = decisions;
        this.clock = clock;
    }

    Instant now() {
        return clock.instant();
    }

    /** Returns a state with all earlier decisions, once it is committed. */
    ClusterState read() throws StepAbortedException, InterruptedException {
        return commit((pending, _) -> DecisionResult.unchanged(pending));
    }

    /** Commits the mutations that result from the pending state, and returns the state after them. */
    ClusterState apply(Function<ClusterState, List<Mutation>> change)
            throws StepAbortedException, InterruptedException {
        return commit((pending, nowMillis) -> {
            List<Mutation> mutations = change.apply(pending);
            return new DecisionResult<>(mutations, Optional.empty(), NextState.of(pending, mutations, nowMillis));
        });
    }

    /** Changes a name's record as it is in the pending state, so that a concurrent request of a user is not lost. */
    ClusterState update(String name, Function<CertificateProgress, DomainCertificate> change)
            throws StepAbortedException, InterruptedException {
        Instant now = now();
        return apply(pending -> CertificateObjects.putIfChanged(pending, name,
                change.apply(new CertificateProgress(CertificateObjects.record(pending, name), now))));
    }

    <R> R commit(Decision<R> decision) throws StepAbortedException, InterruptedException {
        // Libraries may swallow an interrupt, and the step must not write into a later term of this manager.
        if (closed) {
            throw new InterruptedException("the term has ended");
        }
        try {
            return decisions.commit(decision, COMMIT_TIMEOUT);
        } catch (RejectedException | NotLeadingException | OutcomeUnknownException e) {
            throw new StepAbortedException(e);
        }
    }

    void close() {
        closed = true;
    }

    /** Returns the stored form of a certificate with its key. */
    static ServerCertificate.Builder toStored(CertificateSource source, ServerCredentials credentials) {
        X509Certificate leaf = credentials.chain().getFirst();
        return ServerCertificate.newBuilder().setSource(source.id())
                .setPem(ByteString.copyFrom(credentials.toPem()))
                .setNotBefore(ProtoTime.toTimestamp(leaf.getNotBefore().toInstant()))
                .setNotAfter(ProtoTime.toTimestamp(leaf.getNotAfter().toInstant()));
    }
}
