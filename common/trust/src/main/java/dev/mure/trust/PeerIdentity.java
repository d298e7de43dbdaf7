package dev.mure.trust;

import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.Optional;

/** Who the holder of a certificate of the cluster's authority is, as its subject says: a node, or a person or program that operates it. */
public sealed interface PeerIdentity permits NodeIdentity, OperatorIdentity {

    /** The cluster whose authority signed. */
    String clusterId();

    /**
     * Reads the subject of a certificate; whether the certificate is to be trusted is another question.
     *
     * @throws CertificateException if the subject is neither that of a node nor that of an operator
     */
    static PeerIdentity of(X509Certificate certificate) throws CertificateException {
        CertificateSubject subject = CertificateSubject.of(certificate);
        Optional<OperatorRole> operator = OperatorRole.ofUnit(subject.unit());
        return operator.isPresent()
                ? new OperatorIdentity(subject.name(), operator.get(), subject.organisation())
                : NodeIdentity.of(certificate);
    }
}
