package dev.mure.trust;

import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Instant;

/** The certificate of a cluster's CA: the trust anchor for all certificates that the CA signed. */
public record RootCertificate(X509Certificate certificate) {

    /**
     * Parses the output of {@link #encoded}.
     *
     * @throws CertificateException if the bytes are not an X.509 certificate
     */
    public static RootCertificate parse(byte[] der) throws CertificateException {
        return new RootCertificate(Certificates.parse(der));
    }

    /**
     * True if the time is within the root's own validity period. Nodes do not check this for a root that they trust,
     * but other TLS clients do.
     */
    public boolean isValidAt(Instant now) {
        return Certificates.isValidAt(certificate, now);
    }

    /** Returns the validity period in human-readable form. */
    public String formatValidity() {
        return Certificates.formatValidity(certificate);
    }

    /** Returns the DER encoding. */
    public byte[] encoded() {
        return Certificates.encoded(certificate);
    }

    /** Returns the SHA-256 of the DER encoding (32 bytes), which join tokens pin. */
    public byte[] digest() {
        return Certificates.sha256(encoded());
    }
}
