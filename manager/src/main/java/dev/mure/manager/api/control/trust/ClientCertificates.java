package dev.mure.manager.api.control.trust;

import com.google.protobuf.ByteString;
import dev.mure.manager.api.common.Caller;
import dev.mure.manager.api.common.Statuses;
import dev.mure.manager.api.enrolment.CertificateTime;
import dev.mure.manager.api.forwarding.LeaderForwarding;
import dev.mure.manager.planning.access.DeployCertificates;
import dev.mure.manager.replication.leader.Decisions;
import dev.mure.manager.replication.leader.NotLeadingException;
import dev.mure.manager.replication.leader.OutcomeUnknownException;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.trust.Certificates;
import dev.mure.trust.OperatorKey;
import dev.mure.v1.ClientCertificate;
import dev.mure.v1.Cluster;
import dev.mure.v1.IssueClientCertificateRequest;
import dev.mure.v1.IssueClientCertificateResponse;
import dev.mure.v1.RenewClientCertificateRequest;
import dev.mure.v1.RenewClientCertificateResponse;
import java.security.PublicKey;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.time.InstantSource;
import java.util.random.RandomGenerator;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Issues operators' client certificates and checks their revocation. The holder of each certificate is recorded in the
 * state and logged.
 *
 * @param random the source of serial numbers
 * @param wallTime the clock by which certificates are dated
 */
public record ClientCertificates(RandomGenerator random, InstantSource wallTime) {

    private static final Logger log = LoggerFactory.getLogger(ClientCertificates.class);

    IssueClientCertificateResponse issue(IssueClientCertificateRequest request, Decisions decisions)
            throws RejectedException, NotLeadingException, OutcomeUnknownException, InterruptedException {
        PublicKey key = parseKey(request.getPublicKey());
        Instant now = CertificateTime.now(wallTime);
        IssueClientCertificate.Granted granted = decisions.commit(
                new IssueClientCertificate(request, digest(key), Caller.current(), now), LeaderForwarding.timeLeft());
        return IssueClientCertificateResponse.newBuilder()
                .setCertificate(sign(key, granted, now))
                .setRootCertificate(granted.authority().signingRoot())
                .addAllWarnings(granted.warnings())
                .setIndex(granted.index())
                .build();
    }

    RenewClientCertificateResponse renew(RenewClientCertificateRequest request, Decisions decisions)
            throws RejectedException, NotLeadingException, OutcomeUnknownException, InterruptedException {
        PublicKey key = parseKey(request.getPublicKey());
        Instant now = CertificateTime.now(wallTime);
        IssueClientCertificate.Granted granted = decisions.commit(
                new RenewClientCertificate(digest(key), Caller.current(), now), LeaderForwarding.timeLeft());
        return RenewClientCertificateResponse.newBuilder()
                .setCertificate(sign(key, granted, now))
                .setIndex(granted.index())
                .build();
    }

    private ByteString sign(PublicKey key, IssueClientCertificate.Granted granted, Instant now)
            throws RejectedException {
        X509Certificate certificate =
                granted.authority().signingCa().issue(key, granted.holder(), granted.validity(), random, now);
        log.info("Issued client certificate {} ({}) to {}, valid until {}, requested by {}",
                DeployCertificates.id(digest(key)),
                granted.holder().role().unit(), granted.holder().name(), certificate.getNotAfter().toInstant(),
                Caller.current().describe());
        return ByteString.copyFrom(Certificates.encoded(certificate));
    }

    private static PublicKey parseKey(ByteString der) throws RejectedException {
        try {
            return OperatorKey.parse(der.toByteArray());
        } catch (IllegalArgumentException e) {
            throw new RejectedException(RejectedException.Kind.INVALID, Statuses.message(e));
        }
    }

    private static ByteString digest(PublicKey key) {
        return ByteString.copyFrom(Certificates.sha256(key.getEncoded()));
    }

    /** True if the certificate with this key digest is revoked in this state. */
    public static boolean isRevoked(ClusterState state, ByteString digest) {
        return state.cluster()
                .map(Cluster::getClientCertificatesList)
                .stream()
                .flatMap(issued -> issued.stream())
                .filter(ClientCertificate::getRevoked)
                .anyMatch(issued -> issued.getKeyDigest().equals(digest));
    }
}
