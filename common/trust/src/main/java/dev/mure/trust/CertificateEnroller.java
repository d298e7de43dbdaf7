package dev.mure.trust;

import java.io.IOException;
import java.security.KeyPair;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.Collections;
import java.util.Optional;

/** Gets a node its certificate: the first one with a token, later ones with the one before. */
public final class CertificateEnroller {

    /** Who signs: a manager, over whatever connection. */
    public interface Signer {

        /**
         * Has a certificate signed.
         *
         * @param request {@link CertificateRequest} in DER; the same one when it is repeated
         * @throws IOException with one line that says why there is none
         */
        Signed sign(byte[] request) throws IOException, InterruptedException;
    }

    /**
     * What a signer answers.
     *
     * @param root the authority that signed
     * @param outgoing the root whose place that one is taking at present
     */
    public record Signed(X509Certificate certificate, RootCertificate root, Optional<OutgoingRoot> outgoing) {

        /**
         * Reads them from their DER form.
         *
         * @param outgoingRoot with {@code crossCertificate}: the parts of {@link OutgoingRoot}; empty without one
         * @throws IOException if one of them is no certificate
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

    /** Who hears that a certificate is in use: a manager, over whatever connection. */
    public interface Listener {

        /**
         * Tells it. Harmless when repeated.
         *
         * @param root signed the certificate that the node shows from now on
         * @throws IOException with one line that says why nobody took note
         */
        void inUse(RootCertificate root) throws IOException, InterruptedException;
    }

    private final CredentialFile file;

    public CertificateEnroller(CredentialFile file) {
        this.file = file;
    }

    /**
     * Gets the first certificate and keeps it.
     *
     * @throws IOException if there is none, or it is not of the cluster that the token is for
     */
    public Credentials first(JoinToken token, Signer signer) throws IOException, InterruptedException {
        return byToken(token, file.requestKeys(), signer);
    }

    /**
     * Gets the next certificate after the last one has expired. The node can't show that one any more, so it shows that it is the same
     * by asking for the same key.
     *
     * @throws IOException as {@link #first}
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
     * Gets the next certificate and keeps it.
     *
     * @throws IOException if there is none, or it says something else than the one before
     */
    public Credentials next(Credentials present, Signer signer) throws IOException, InterruptedException {
        return next(present, file.requestKeys(), signer);
    }

    /**
     * Gets the next certificate when nobody accepts the present one any more, or yet. The node asks for the key by which the cluster knows
     * it: the present one, or that of a renewal whose answer got lost.
     *
     * @throws UnknownKeyException if the cluster knows neither
     * @throws IOException as {@link #next}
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
