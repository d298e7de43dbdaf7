package dev.mure.trust;

import com.google.common.hash.Hashing;
import dev.mure.node.Pem;
import java.io.ByteArrayInputStream;
import java.nio.charset.StandardCharsets;
import java.security.cert.CertificateEncodingException;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.List;

/** Utilities for encoding, hashing and checking the dates of certificates. */
public final class Certificates {

    private Certificates() {}

    /**
     * Parses a certificate.
     *
     * @param der the DER encoding
     * @throws CertificateException if the bytes are not an X.509 certificate
     */
    public static X509Certificate parse(byte[] der) throws CertificateException {
        return (X509Certificate) CertificateFactory.getInstance("X.509")
                .generateCertificate(new ByteArrayInputStream(der));
    }

    /** Parses certificates in PEM; returns none if the text is malformed. */
    public static List<X509Certificate> parseAll(String pem) {
        try {
            return CertificateFactory.getInstance("X.509")
                    .generateCertificates(new ByteArrayInputStream(pem.getBytes(StandardCharsets.UTF_8))).stream()
                    .map(X509Certificate.class::cast).toList();
        } catch (CertificateException e) {
            return List.of();
        }
    }

    /** Returns the DER encoding. */
    public static byte[] encoded(X509Certificate certificate) {
        try {
            return certificate.getEncoded();
        } catch (CertificateEncodingException e) {
            throw new IllegalArgumentException("the certificate has no DER form", e);
        }
    }

    /** Converts a certificate from DER to PEM. */
    public static String toPem(byte[] der) {
        return Pem.encode(Pem.CERTIFICATE, der);
    }

    /** True if the time is within the certificate's validity period. */
    static boolean isValidAt(X509Certificate certificate, Instant time) {
        return !time.isBefore(certificate.getNotBefore().toInstant())
                && !time.isAfter(certificate.getNotAfter().toInstant());
    }

    static String formatValidity(X509Certificate certificate) {
        return certificate.getNotBefore().toInstant() + " to " + certificate.getNotAfter().toInstant();
    }

    /** Returns the SHA-256 of the public key (32 bytes), which distinguishes a node's certificates. */
    public static byte[] keyDigest(X509Certificate certificate) {
        return sha256(certificate.getPublicKey().getEncoded());
    }

    public static byte[] sha256(byte[] bytes) {
        return Hashing.sha256().hashBytes(bytes).asBytes();
    }
}
