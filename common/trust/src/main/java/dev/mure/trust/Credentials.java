package dev.mure.trust;

import java.security.KeyPair;
import java.security.PrivateKey;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;

/**
 * A node's TLS credentials: its private key, its certificate, and the root that both sides trust.
 *
 * @param root the issuer of the certificate
 * @param outgoing the previous root, while peers may still rely on it
 * @param identity the certificate's subject
 */
public record Credentials(PrivateKey key, X509Certificate certificate, RootCertificate root,
        Optional<OutgoingRoot> outgoing, NodeIdentity identity) {

    /**
     * Validates and assembles credentials.
     *
     * @throws CertificateException if the certificate is not a node certificate or was not signed by the root
     */
    public static Credentials of(PrivateKey key, X509Certificate certificate, RootCertificate root)
            throws CertificateException {
        return of(key, certificate, root, Optional.empty());
    }

    /**
     * Validates and assembles credentials, with the outgoing root if a root rotation is in progress.
     *
     * @throws CertificateException if the certificate is not a node certificate or was not signed by the root, or if
     *     the old root has not cross-signed the new one
     */
    public static Credentials of(PrivateKey key, X509Certificate certificate, RootCertificate root,
            Optional<OutgoingRoot> outgoing) throws CertificateException {
        TrustChain.requireSignedBy(root, certificate);
        if (outgoing.isPresent()) {
            outgoing.get().requireCrossSigned(root);
        }
        return new Credentials(key, certificate, root, outgoing, NodeIdentity.of(certificate));
    }

    /** Creates the credentials of a cluster's first manager, which issues its own certificate. */
    public static Credentials ofFirstManager(CertificateAuthority authority, NodeIdentity identity, ServerNames hosts,
            RandomGenerator random, Instant now) {
        KeyPair keys = NodeKey.generate();
        return new Credentials(keys.getPrivate(),
                authority.issue(keys.getPublic(), identity, hosts, CertificateAuthority.NODE_LIFETIME, random, now),
                authority.root(), Optional.empty(), identity);
    }

    /** Creates the credentials of a cluster's first manager, without host names. */
    public static Credentials ofFirstManager(CertificateAuthority authority, NodeIdentity identity,
            RandomGenerator random,
            Instant now) {
        return ofFirstManager(authority, identity, ServerNames.NONE, random, now);
    }

    /** Returns the SHA-256 of the public key, like {@link CertificateRequest#keyDigest}. */
    public byte[] keyDigest() {
        return Certificates.keyDigest(certificate);
    }

    /**
     * True if the certificate covers all of the host names. Always true for workers, which clients never connect to.
     */
    public boolean coversHosts(ServerNames hosts) {
        return identity.role() != NodeRole.MANAGER || ServerNames.fromCertificate(certificate).containsAll(hosts);
    }

    /** Returns the SHA-256 of the root in hexadecimal. */
    public String rootDigest() {
        return HexFormat.of().formatHex(root.digest());
    }

    /**
     * True if the time is within the validity period. Peers reject the certificate after that period, and also before
     * it, as happens when the clock was set back.
     */
    public boolean isValidAt(Instant now) {
        return Certificates.isValidAt(certificate, now);
    }

    /** Returns the validity period in human-readable form. */
    public String formatValidity() {
        return Certificates.formatValidity(certificate);
    }

    public Instant expiresAt() {
        return certificate.getNotAfter().toInstant();
    }

    /** Returns the roots that may have issued a peer's certificate. */
    public List<RootCertificate> trustedRoots() {
        return Stream.concat(Stream.of(root), outgoing.map(OutgoingRoot::root).stream()).toList();
    }

    /** Returns a copy that no longer trusts the previous root. */
    public Credentials withoutOutgoingRoot() {
        return new Credentials(key, certificate, root, Optional.empty(), identity);
    }

    /**
     * Returns the node's certificate, the cross-certificate if any, and the roots. A peer that trusts either root can
     * verify the chain, and a joining node can check the roots against its token.
     */
    X509Certificate[] chain() {
        return Stream.of(Stream.of(certificate), outgoing.map(OutgoingRoot::crossCertificate).stream(),
                outgoing.map(previous -> previous.root().certificate()).stream(), Stream.of(root.certificate()))
                .flatMap(part -> part)
                .toArray(X509Certificate[]::new);
    }

    /** Omits the private key, because this string is logged. */
    @Override
    public String toString() {
        return "Credentials of " + identity + " until " + expiresAt();
    }
}
