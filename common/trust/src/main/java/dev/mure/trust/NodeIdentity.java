package dev.mure.trust;

import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;

/**
 * A node as the holder of a certificate: the subject CN=node id, OU=role, O=cluster id, set by the authority.
 *
 * @param nodeId 25 characters, base 36
 * @param clusterId 25 characters, base 36
 */
public record NodeIdentity(String nodeId, NodeRole role, String clusterId) implements PeerIdentity {

    /**
     * Reads the subject of a certificate; whether the certificate is to be trusted is another question.
     *
     * @throws CertificateException if the subject is not that of a node
     */
    public static NodeIdentity of(X509Certificate certificate) throws CertificateException {
        CertificateSubject subject = CertificateSubject.of(certificate);
        NodeRole role = NodeRole.ofUnit(subject.unit())
                .orElseThrow(() -> new CertificateException("the certificate names no role of a node"));
        return new NodeIdentity(subject.name(), role, subject.organisation());
    }
}
