package dev.mure.trust;

import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;

/**
 * The identity in a node's certificate: the subject CN=node id, OU=role, O=cluster id, as set by the CA.
 *
 * @param nodeId 25 characters, base 36
 * @param clusterId 25 characters, base 36
 */
public record NodeIdentity(String nodeId, NodeRole role, String clusterId) implements PeerIdentity {

    /**
     * Parses the subject of a certificate, without checking that the certificate is trusted.
     *
     * @throws CertificateException if the subject is not a node's
     */
    public static NodeIdentity of(X509Certificate certificate) throws CertificateException {
        CertificateSubject subject = CertificateSubject.of(certificate);
        NodeRole role = NodeRole.ofUnit(subject.unit())
                .orElseThrow(() -> new CertificateException("the certificate names no node role"));
        return new NodeIdentity(subject.name(), role, subject.organisation());
    }
}
