package dev.mure.manager.api.control.trust;

import com.google.protobuf.Duration;
import com.google.protobuf.util.Durations;
import dev.mure.features.ProtoTime;
import dev.mure.manager.api.enrolment.ClusterAuthority;
import dev.mure.manager.operations.NextState;
import dev.mure.manager.operations.RequestChecks;
import dev.mure.manager.replication.leader.Decision;
import dev.mure.manager.replication.leader.DecisionResult;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.trust.CertificateAuthority;
import dev.mure.v1.Cluster;
import dev.mure.v1.Mutation;
import dev.mure.v1.SetCertificateLifetimeResponse;
import java.util.List;
import java.util.Optional;

/** Sets the validity period of node certificates issued from now on. */
record SetCertificateLifetime(Duration lifetime) implements Decision<SetCertificateLifetimeResponse> {

    private static final Duration MIN_LIFETIME = Durations.fromHours(1);
    /** Removed nodes and revoked keys are retained for one day longer than this. */
    private static final Duration MAX_LIFETIME = ProtoTime.toProto(CertificateAuthority.NODE_LIFETIME);

    @Override
    public DecisionResult<SetCertificateLifetimeResponse> decide(ClusterState pending, long nowMillis)
            throws RejectedException {
        RequestChecks.require(Durations.isValid(lifetime) && Durations.compare(lifetime, MIN_LIFETIME) >= 0
                && Durations.compare(lifetime, MAX_LIFETIME) <= 0,
                "certificate lifetime: must be from "
                        + Durations.toHours(MIN_LIFETIME) + "h to " + Durations.toHours(MAX_LIFETIME) + "h (90 days)");
        Cluster cluster = ClusterAuthority.of(pending).cluster();
        List<Mutation> mutations = cluster.hasCertificateLifetime() && cluster.getCertificateLifetime().equals(lifetime)
                ? List.of()
                : List.of(Mutation.newBuilder()
                        .setPutCluster(cluster.toBuilder().setCertificateLifetime(lifetime))
                        .build());
        return new DecisionResult<>(mutations, Optional.empty(),
                SetCertificateLifetimeResponse.newBuilder().setIndex(NextState.index(pending, mutations)).build());
    }
}
