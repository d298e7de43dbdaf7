package dev.mure.trust;

import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;

/**
 * A root that is being replaced by a root rotation. While nodes renew their certificates both roots are trusted, and
 * the old root cross-signs the new one, so that peers that have only the old root trust the new root's certificates.
 *
 * @param root the old root
 * @param crossCertificate the new root's name and key, signed by the old root
 */
public record OutgoingRoot(RootCertificate root, X509Certificate crossCertificate) {

    /**
     * Parses both certificates from DER.
     *
     * @throws CertificateException if either is not an X.509 certificate
     */
    public static OutgoingRoot parse(byte[] root, byte[] crossCertificate) throws CertificateException {
        return new OutgoingRoot(RootCertificate.parse(root), Certificates.parse(crossCertificate));
    }

    /**
     * Verifies that the cross-certificate links the old root to the successor.
     *
     * @throws CertificateException if the old root has not cross-signed this successor
     */
    void requireCrossSigned(RootCertificate successor) throws CertificateException {
        TrustChain.requireSignedBy(root, crossCertificate);
        if (!crossCertificate.getPublicKey().equals(successor.certificate().getPublicKey())) {
            throw new CertificateException("the old root's cross-certificate is not for the new root");
        }
    }
}
