package dev.mure.trust.enrolment;

import dev.mure.trust.CertificateRequest;
import dev.mure.trust.Certificates;
import dev.mure.trust.CredentialFile;
import dev.mure.trust.Credentials;
import dev.mure.trust.JoinToken;
import dev.mure.trust.OutgoingRoot;
import dev.mure.trust.RootCertificate;
import dev.mure.trust.WrongAuthorityException;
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
        IssuedCertificate sign(byte[] request) throws IOException, InterruptedException;
    }

    /**
     * The response of a {@link Signer}.
     *
     * @param root the CA that signed the certificate
     * @param outgoing the root being replaced, during a root rotation
     */
    public record IssuedCertificate(X509Certificate certificate, RootCertificate root,
            Optional<OutgoingRoot> outgoing) {

        /**
         * Parses the DER-encoded parts of a response.
         *
         * @param outgoingRoot together with {@code crossCertificate}, the parts of {@link OutgoingRoot}; empty if there
         *     is no outgoing root
         * @throws IOException if a part is not a certificate
         */
        public static IssuedCertificate parse(byte[] certificate, byte[] root, byte[] outgoingRoot,
                byte[] crossCertificate)
                throws IOException {
            try {
                return new IssuedCertificate(Certificates.parse(certificate), RootCertificate.parse(root),
                        outgoingRoot.length == 0
                                ? Optional.empty()
                                : Optional.of(OutgoingRoot.parse(outgoingRoot, crossCertificate)));
            } catch (CertificateException e) {
                throw new IOException("the certificate that was issued can't be read: " + e.getMessage(), e);
            }
        }
    }

    /** Confirms to the cluster that a certificate is in use. Abstracts the connection to a manager. */
    public interface Confirmer {

        /**
         * Sends the confirmation. Idempotent.
         *
         * @param root the issuer of the certificate that the node presents from now on
         * @throws IOException with a one-line reason if the confirmation was not recorded
         */
        void confirmInUse(RootCertificate root) throws IOException, InterruptedException;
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
    public Credentials enroll(JoinToken token, Signer signer) throws IOException, InterruptedException {
        return enrollWithToken(token, file.getOrCreateRequestKeys(), signer);
    }

    /**
     * Obtains a certificate with a join token after the previous one has expired. The node can no longer present the
     * old certificate, so it proves its identity by requesting a certificate for the same key.
     *
     * @throws IOException as for {@link #enroll}
     */
    public Credentials reenroll(JoinToken token, Credentials expired, Signer signer)
            throws IOException, InterruptedException {
        return enrollWithToken(token, new KeyPair(expired.certificate().getPublicKey(), expired.key()), signer);
    }

    private Credentials enrollWithToken(JoinToken token, KeyPair keys, Signer signer)
            throws IOException, InterruptedException {
        Credentials credentials = requestCredentials(keys, signer);
        if (credentials.trustedRoots().stream().noneMatch(token::pins)) {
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
    public Credentials renew(Credentials current, Signer signer) throws IOException, InterruptedException {
        return renew(current, file.getOrCreateRequestKeys(), signer);
    }

    /**
     * Obtains a certificate when the current one has expired or is not yet valid. The request uses the key that the
     * cluster has recorded for the node: the current key, or the key of a renewal whose response was lost.
     *
     * @throws UnknownKeyException if the cluster recognizes neither key
     * @throws IOException as for {@link #renew}
     */
    public Credentials reissue(Credentials current, Signer signer) throws IOException, InterruptedException {
        try {
            return renew(current, new KeyPair(current.certificate().getPublicKey(), current.key()), signer);
        } catch (UnknownKeyException e) {
            Optional<KeyPair> pending = file.pendingKeys();
            if (pending.isEmpty()) {
                throw e;
            }
            return renew(current, pending.get(), signer);
        }
    }

    private Credentials renew(Credentials current, KeyPair keys, Signer signer)
            throws IOException, InterruptedException {
        Credentials credentials = requestCredentials(keys, signer);
        if (!credentials.identity().nodeId().equals(current.identity().nodeId())
                || !credentials.identity().clusterId().equals(current.identity().clusterId())
                || Collections.disjoint(credentials.trustedRoots(), current.trustedRoots())) {
            throw new IOException("the new certificate is for another node or cluster: " + credentials.identity());
        }
        file.write(credentials);
        return credentials;
    }

    private Credentials requestCredentials(KeyPair keys, Signer signer) throws IOException, InterruptedException {
        IssuedCertificate issued = signer.sign(CertificateRequest.encode(keys, file.hosts()));
        try {
            Credentials credentials =
                    Credentials.of(keys.getPrivate(), issued.certificate(), issued.root(), issued.outgoing());
            if (!credentials.certificate().getPublicKey().equals(keys.getPublic())) {
                throw new CertificateException("it is for another key");
            }
            return credentials;
        } catch (CertificateException e) {
            throw new IOException("the certificate that was issued is unusable: " + e.getMessage(), e);
        }
    }
}
