package dev.mure.trust;

import java.io.IOException;
import java.security.KeyPair;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.Collections;
import java.util.Optional;

/** Obtains a node's certificates: the first with a join token, later ones with the previous certificate. */
public final class CertificateEnroller {

    /** Signs certificate requests. Abstracts the connection to a manager. */
    public interface Signer {

        /**
         * Submits a request for signing.
         *
         * @param request a DER-encoded {@link CertificateRequest}; a retry sends the same request
         * @throws IOException with a one-line reason if no certificate was issued
         */
        Signed sign(byte[] request) throws IOException, InterruptedException;
    }

    /**
     * The response of a {@link Signer}.
     *
     * @param root the CA that signed the certificate
     * @param outgoing the root being replaced, during a root rotation
     */
    public record Signed(X509Certificate certificate, RootCertificate root, Optional<OutgoingRoot> outgoing) {

        /**
         * Parses the DER-encoded parts of a response.
         *
         * @param outgoingRoot together with {@code crossCertificate}, the parts of {@link OutgoingRoot}; empty if there
         *     is no outgoing root
         * @throws IOException if a part is not a certificate
         */
        public static Signed parse(byte[] certificate, byte[] root, byte[] outgoingRoot, byte[] crossCertificate)
                throws IOException {
            try {
                return new Signed(Certificates.parse(certificate), RootCertificate.parse(root),
                        outgoingRoot.length == 0
                                ? Optional.empty()
                                : Optional.of(OutgoingRoot.parse(outgoingRoot, crossCertificate)));
            } catch (CertificateException e) {
                throw new IOException("the certificate that was issued can't be read: " + e.getMessage(), e);
            }
        }
    }

    /** Confirms to the cluster that a certificate is in use. Abstracts the connection to a manager. */
    public interface Listener {

        /**
         * Sends the confirmation. Idempotent.
         *
         * @param root the issuer of the certificate that the node presents from now on
         * @throws IOException with a one-line reason if the confirmation was not recorded
         */
        void inUse(RootCertificate root) throws IOException, InterruptedException;
    }

    private final CredentialFile file;

    public CertificateEnroller(CredentialFile file) {
        this.file = file;
    }

    /**
     * Obtains and stores the first certificate.
     *
     * @throws IOException if no certificate was issued, or the certificate is not from the token's cluster
     */
    public Credentials first(JoinToken token, Signer signer) throws IOException, InterruptedException {
        return byToken(token, file.requestKeys(), signer);
    }

    /**
     * Obtains a certificate with a join token after the previous one has expired. The node can no longer present the
     * old certificate, so it proves its identity by requesting a certificate for the same key.
     *
     * @throws IOException as for {@link #enroll}
     */
    public Credentials anew(JoinToken token, Credentials expired, Signer signer)
            throws IOException, InterruptedException {
        return byToken(token, new KeyPair(expired.certificate().getPublicKey(), expired.key()), signer);
    }

    private Credentials byToken(JoinToken token, KeyPair keys, Signer signer)
            throws IOException, InterruptedException {
        Credentials credentials = credentials(keys, signer);
        if (credentials.trusted().stream().noneMatch(token::pins)) {
            throw new IOException(new WrongAuthorityException());
        }
        file.write(credentials);
        return credentials;
    }

    /**
     * Obtains and stores the next certificate.
     *
     * @throws IOException if no certificate was issued, or the certificate is for another node or cluster
     */
    public Credentials next(Credentials present, Signer signer) throws IOException, InterruptedException {
        return next(present, file.requestKeys(), signer);
    }

    /**
     * Obtains a certificate when the current one has expired or is not yet valid. The request uses the key that the
     * cluster has recorded for the node: the current key, or the key of a renewal whose response was lost.
     *
     * @throws UnknownKeyException if the cluster recognizes neither key
     * @throws IOException as for {@link #renew}
     */
    public Credentials again(Credentials present, Signer signer) throws IOException, InterruptedException {
        try {
            return next(present, new KeyPair(present.certificate().getPublicKey(), present.key()), signer);
        } catch (UnknownKeyException e) {
            Optional<KeyPair> asked = file.askedKeys();
            if (asked.isEmpty()) {
                throw e;
            }
            return next(present, asked.get(), signer);
        }
    }

    private Credentials next(Credentials present, KeyPair keys, Signer signer)
            throws IOException, InterruptedException {
        Credentials credentials = credentials(keys, signer);
        if (!credentials.identity().nodeId().equals(present.identity().nodeId())
                || !credentials.identity().clusterId().equals(present.identity().clusterId())
                || Collections.disjoint(credentials.trusted(), present.trusted())) {
            throw new IOException("the new certificate is of another node or cluster: " + credentials.identity());
        }
        file.write(credentials);
        return credentials;
    }

    private Credentials credentials(KeyPair keys, Signer signer) throws IOException, InterruptedException {
        Signed signed = signer.sign(CertificateRequest.encoded(keys, file.hosts()));
        try {
            Credentials credentials =
                    Credentials.of(keys.getPrivate(), signed.certificate(), signed.root(), signed.outgoing());
            if (!credentials.certificate().getPublicKey().equals(keys.getPublic())) {
                throw new CertificateException("it is for another key");
            }
            return credentials;
        } catch (CertificateException e) {
            throw new IOException("the certificate that was issued is of no use: " + e.getMessage(), e);
        }
    }
}
