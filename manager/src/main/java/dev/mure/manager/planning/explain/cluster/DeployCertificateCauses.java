package dev.mure.manager.planning.explain.cluster;

import dev.mure.manager.planning.access.DeployCertificates;
import dev.mure.manager.planning.explain.model.Advice;
import dev.mure.manager.planning.explain.model.Cause;
import dev.mure.manager.planning.explain.model.ProblemKind;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.StateTime;
import dev.mure.v1.ClientCertificate;
import dev.mure.v1.Urgency;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/** Finds and describes deploy certificates that are about to expire. */
public final class DeployCertificateCauses {

    private DeployCertificateCauses() {}

    public static Optional<Cause> of(ClusterState state, long nowMillis) {
        if (DeployCertificates.all(state).isEmpty()) {
            return Optional.empty();
        }
        Instant now = Instant.ofEpochSecond(StateTime.wallTime(state, nowMillis).getSeconds());
        List<ClientCertificate> expiring = DeployCertificates.expiring(state, now);
        if (expiring.isEmpty()) {
            return Optional.empty();
        }
        ClientCertificate earliest = expiring.getFirst();
        return Optional.of(new Cause(ProblemKind.DEPLOY_CERTIFICATE_EXPIRING, Urgency.URGENCY_WAITS,
                describe(earliest, now), () -> advice(earliest))
                .addDetails(() -> expiring.stream().skip(1).map(other -> describe(other, now)).toList()));
    }

    private static String describe(ClientCertificate certificate, Instant now) {
        Instant expiry = DeployCertificates.expiry(certificate);
        return "the deploy certificate " + certificate.getName() + " of stack "
                + certificate.getDeployScope().getStack()
                + (now.isAfter(expiry) ? " expired at " : " expires at ") + expiry;
    }

    private static Advice advice(ClientCertificate certificate) {
        String id = DeployCertificates.id(certificate.getKeyDigest());
        return new Advice("give its holder a new one; if it is no longer needed, use --revoke " + id,
                "mure swarm client-certificate --role deploy --stack " + certificate.getDeployScope().getStack()
                        + " --max-replicas " + certificate.getDeployScope().getMaxReplicas()
                        + (certificate.hasRenewableFor() ? " --renewable" : "") + " -o FILE " + certificate.getName());
    }
}
