package dev.mure.trust;

import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.Optional;

/**
 * The identity in the subject of a certificate issued by the cluster's CA: a node, or a person or program that operates
 * the cluster.
 */
public sealed interface PeerIdentity permits NodeIdentity, OperatorIdentity {

    /** Returns the id of the cluster whose CA signed the certificate. */
    String clusterId();

    /**
     * Parses the subject of a certificate, without checking that the certificate is trusted.
     *
     * @throws CertificateException if the subject is neither a node's nor an operator's
     */
    static PeerIdentity of(X509Certificate certificate) throws CertificateException {
        CertificateSubject subject = CertificateSubject.of(certificate);
        Optional<OperatorRole> operator = OperatorRole.ofUnit(subject.unit());
        return operator.isPresent()
                ? new OperatorIdentity(subject.name(), operator.get(), subject.organisation())
                : NodeIdentity.of(certificate);
    }
}
