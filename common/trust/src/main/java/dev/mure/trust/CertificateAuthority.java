package dev.mure.trust;

import java.math.BigInteger;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.NoSuchAlgorithmException;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.Signature;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.Date;
import java.util.List;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import org.bouncycastle.asn1.ASN1OctetString;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x500.X500NameBuilder;
import org.bouncycastle.asn1.x500.style.BCStyle;
import org.bouncycastle.asn1.x509.AuthorityKeyIdentifier;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.ExtendedKeyUsage;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.asn1.x509.KeyPurposeId;
import org.bouncycastle.asn1.x509.KeyUsage;
import org.bouncycastle.asn1.x509.SubjectKeyIdentifier;
import org.bouncycastle.asn1.x509.SubjectPublicKeyInfo;
import org.bouncycastle.cert.CertIOException;
import org.bouncycastle.cert.X509ExtensionUtils;
import org.bouncycastle.cert.X509v3CertificateBuilder;
import org.bouncycastle.cert.jcajce.JcaX509CertificateConverter;
import org.bouncycastle.cert.jcajce.JcaX509ExtensionUtils;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.operator.OperatorCreationException;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;

/**
 * The cluster's certificate authority (CA): a root certificate and its private key, ECDSA on P-256. Signs node and
 * operator certificates, and determines all of their content except the public key. Lifetimes match SwarmKit's.
 */
public final class CertificateAuthority {

    /** Default and maximum validity of a node certificate, counted from the time of issue. */
    public static final Duration NODE_LIFETIME = Duration.ofDays(90);

    static final String SIGNATURE_ALGORITHM = "SHA256withECDSA";

    /** Certificates are backdated by this much, so that a node's clock may lag behind the CA's. */
    public static final Duration CLOCK_SKEW_ALLOWANCE = Duration.ofHours(1);
    private static final Duration ROOT_LIFETIME = Duration.ofDays(20 * 365);
    private static final String ROOT_NAME = "mure-ca";
    private static final String DOMAIN_ROOT_NAME = "Mure internal authority";
    private static final Duration DOMAIN_LIFETIME = Duration.ofDays(90);
    /**
     * Minimum remaining validity of an operator's CA. A CA that expires sooner would need another rotation right away.
     */
    private static final Duration MIN_REMAINING_VALIDITY = Duration.ofDays(365);
    /**
     * Path length constraint of a root: allows one intermediate, its cross-signed successor. RFC 5280 does not count an
     * intermediate with the same name, but Go does.
     */
    private static final int ROOT_PATH_LENGTH = 1;
    /** Index of keyCertSign in the key usage bits (RFC 5280, 4.2.1.3). */
    private static final int KEY_CERT_SIGN_BIT = 5;
    private static final int SERIAL_BITS = 127;

    /** Creates key identifiers. All roots of a cluster have the same name, so clients need these to find the issuer. */
    private static final X509ExtensionUtils EXTENSION_UTILS = createExtensionUtils();

    private final RootCertificate root;
    private final PrivateKey key;

    private CertificateAuthority(RootCertificate root, PrivateKey key) {
        this.root = root;
        this.key = key;
    }

    /** Creates a CA that is valid for twenty years. */
    public static CertificateAuthority create(String clusterId, RandomGenerator random, Instant now) {
        return create(clusterId, ROOT_NAME, random, now);
    }

    /** Creates a CA for {@link #issueForDomain}. Its name differs from that of the nodes' CA. */
    public static CertificateAuthority createForDomains(String clusterId, RandomGenerator random, Instant now) {
        return create(clusterId, DOMAIN_ROOT_NAME, random, now);
    }

    private static CertificateAuthority create(String clusterId, String commonName, RandomGenerator random,
            Instant now) {
        KeyPair keys = NodeKey.generate();
        X500Name name = new X500NameBuilder(BCStyle.INSTANCE).addRDN(BCStyle.O, clusterId)
                .addRDN(BCStyle.CN, commonName).build();
        try {
            X509v3CertificateBuilder builder = new JcaX509v3CertificateBuilder(name, randomSerial(random),
                    Date.from(now.minus(CLOCK_SKEW_ALLOWANCE)), Date.from(now.plus(ROOT_LIFETIME)), name,
                    keys.getPublic())
                    .addExtension(Extension.basicConstraints, true, new BasicConstraints(ROOT_PATH_LENGTH))
                    .addExtension(Extension.keyUsage, true, new KeyUsage(KeyUsage.keyCertSign | KeyUsage.cRLSign))
                    .addExtension(Extension.subjectKeyIdentifier, false, EXTENSION_UTILS.createSubjectKeyIdentifier(
                            SubjectPublicKeyInfo.getInstance(keys.getPublic().getEncoded())));
            return new CertificateAuthority(new RootCertificate(sign(builder, keys.getPrivate())), keys.getPrivate());
        } catch (CertIOException e) {
            throw encodingFailure(e);
        }
    }

    /**
     * Restores a CA from the encoded {@link #root} and {@link #encodedKey}.
     *
     * @throws GeneralSecurityException if the certificate or the key is malformed
     */
    public static CertificateAuthority parse(byte[] rootDer, byte[] keyPkcs8) throws GeneralSecurityException {
        return new CertificateAuthority(RootCertificate.parse(rootDer), NodeKey.parse(keyPkcs8));
    }

    /**
     * Validates and imports a CA that an operator supplied.
     *
     * @param rootDer a self-signed X.509 certificate
     * @param keyPkcs8 the certificate's private key
     * @param now wall-clock time
     * @throws IllegalArgumentException with a one-line reason if the CA is unsuitable for a cluster
     */
    public static CertificateAuthority ofOperator(byte[] rootDer, byte[] keyPkcs8, Instant now) {
        CertificateAuthority authority;
        try {
            authority = parse(rootDer, keyPkcs8);
        } catch (GeneralSecurityException e) {
            throw new IllegalArgumentException(
                    "root certificate and key can't be read: expected X.509 and an ECDSA key in PKCS #8", e);
        }
        X509Certificate certificate = authority.root.certificate();
        require(NodeKey.isAcceptable(certificate.getPublicKey()), "its key must be ECDSA on P-256");
        require(certificate.getBasicConstraints() >= 0, "it is not a CA certificate (CA:TRUE)");
        boolean[] keyUsage = certificate.getKeyUsage();
        require(keyUsage == null || keyUsage[KEY_CERT_SIGN_BIT], "its key may not sign certificates");
        require(!now.isBefore(certificate.getNotBefore().toInstant()), "it is not valid yet");
        require(!now.plus(MIN_REMAINING_VALIDITY).isAfter(certificate.getNotAfter().toInstant()),
                "it must be valid for at least " + MIN_REMAINING_VALIDITY.toDays() + " days");
        require(isSignedBy(certificate, certificate.getPublicKey()), "it is not self-signed");
        require(authority.matchesKeyOf(certificate), "the key does not match the certificate");
        return authority;
    }

    private static void require(boolean condition, String problem) {
        if (!condition) {
            throw new IllegalArgumentException("root certificate: " + problem);
        }
    }

    private static boolean isSignedBy(X509Certificate certificate, PublicKey key) {
        try {
            certificate.verify(key);
            return true;
        } catch (GeneralSecurityException e) {
            return false;
        }
    }

    private boolean matchesKeyOf(X509Certificate certificate) {
        try {
            Signature signature = Signature.getInstance(SIGNATURE_ALGORITHM);
            signature.initSign(key);
            signature.update(certificate.getSignature());
            byte[] signatureBytes = signature.sign();
            signature.initVerify(certificate.getPublicKey());
            signature.update(certificate.getSignature());
            return signature.verify(signatureBytes);
        } catch (GeneralSecurityException e) {
            return false;
        }
    }

    public RootCertificate root() {
        return root;
    }

    /** Returns the private key as DER-encoded PKCS #8. Any holder of this key can act as the CA. */
    public byte[] encodedKey() {
        return key.getEncoded();
    }

    /**
     * Issues a certificate that binds the key to the node.
     *
     * @param key ECDSA on P-256; the node must have proven possession of it
     * @param hosts the names under which clients reach the node; ignored for workers
     * @param lifetime the validity, counted from now; at most {@link #NODE_LIFETIME}
     * @param random the source of the serial number
     * @param now wall-clock time
     */
    public X509Certificate issue(PublicKey key, NodeIdentity node, ServerNames hosts, Duration lifetime,
            RandomGenerator random, Instant now) {
        return issue(key, new CertificateSubject(node.nodeId(), node.role().unit(), node.clusterId()),
                extendedKeyUsage(node.role()),
                subjectAltNames(node, hosts), lifetime, random, now);
    }

    /** Issues a node certificate with the maximum lifetime and no host names. */
    public X509Certificate issue(PublicKey key, NodeIdentity node, RandomGenerator random, Instant now) {
        return issue(key, node, ServerNames.NONE, NODE_LIFETIME, random, now);
    }

    /**
     * Issues a certificate that binds the key to the operator.
     *
     * @param key ECDSA on P-256, as parsed by {@link OperatorKey}
     * @param lifetime the validity, counted from now
     * @param random the source of the serial number
     * @param now wall-clock time
     */
    public X509Certificate issue(PublicKey key, OperatorIdentity operator, Duration lifetime, RandomGenerator random,
            Instant now) {
        return issue(key, new CertificateSubject(operator.name(), operator.role().unit(), operator.clusterId()),
                new ExtendedKeyUsage(KeyPurposeId.id_kp_clientAuth),
                new GeneralNames(new GeneralName(GeneralName.dNSName, operator.role().unit())), lifetime, random, now);
    }

    /**
     * Issues a server certificate with a new key, valid for 90 days.
     *
     * @param name a DNS name in ASCII, or a wildcard
     * @param random the source of the serial number
     * @param now wall-clock time
     */
    public ServerCredentials issueForDomain(String name, RandomGenerator random, Instant now) {
        KeyPair keys = NodeKey.generate();
        // The name is not the common name, which is limited to 64 characters.
        X500Name subject = new X500NameBuilder(BCStyle.INSTANCE).addRDN(BCStyle.O, "Mure").build();
        return ServerCredentials.of(List.of(issue(keys.getPublic(), subject,
                new ExtendedKeyUsage(KeyPurposeId.id_kp_serverAuth),
                new GeneralNames(new GeneralName(GeneralName.dNSName, name)), DOMAIN_LIFETIME, random, now)),
                keys.getPrivate());
    }

    /**
     * Cross-signs the name and key of the root that will replace this one, so that peers that trust this root also
     * trust the successor's certificates.
     *
     * @param random the source of the serial number
     * @param now wall-clock time
     */
    public OutgoingRoot crossSign(RootCertificate successor, RandomGenerator random, Instant now) {
        X509Certificate next = successor.certificate();
        Instant notAfter = capExpiry(next.getNotAfter().toInstant(), now);
        try {
            X509v3CertificateBuilder builder =
                    new JcaX509v3CertificateBuilder(subjectName(root.certificate()), randomSerial(random),
                            Date.from(now.minus(CLOCK_SKEW_ALLOWANCE)), Date.from(notAfter), subjectName(next),
                            next.getPublicKey())
                            .addExtension(Extension.basicConstraints, true, new BasicConstraints(0))
                            .addExtension(Extension.keyUsage, true, new KeyUsage(KeyUsage.keyCertSign))
                            .addExtension(Extension.subjectKeyIdentifier, false, subjectKeyId(next))
                            .addExtension(Extension.authorityKeyIdentifier, false, authorityKeyId());
            return new OutgoingRoot(root, sign(builder, key));
        } catch (CertIOException e) {
            throw encodingFailure(e);
        }
    }

    private X509Certificate issue(PublicKey key, CertificateSubject holder, ExtendedKeyUsage extendedKeyUsage,
            GeneralNames subjectAltNames,
            Duration lifetime, RandomGenerator random, Instant now) {
        X500Name subject = new X500NameBuilder(BCStyle.INSTANCE).addRDN(BCStyle.O, holder.organisation())
                .addRDN(BCStyle.OU, holder.unit())
                .addRDN(BCStyle.CN, holder.name())
                .build();
        return issue(key, subject, extendedKeyUsage, subjectAltNames, lifetime, random, now);
    }

    private X509Certificate issue(PublicKey key, X500Name subject, ExtendedKeyUsage extendedKeyUsage,
            GeneralNames subjectAltNames, Duration lifetime, RandomGenerator random, Instant now) {
        try {
            X509v3CertificateBuilder builder =
                    new JcaX509v3CertificateBuilder(subjectName(root.certificate()), randomSerial(random),
                            Date.from(now.minus(CLOCK_SKEW_ALLOWANCE)), Date.from(capExpiry(now.plus(lifetime), now)),
                            subject, key)
                            .addExtension(Extension.basicConstraints, true, new BasicConstraints(false))
                            .addExtension(Extension.keyUsage, true, new KeyUsage(KeyUsage.digitalSignature))
                            .addExtension(Extension.extendedKeyUsage, false, extendedKeyUsage)
                            .addExtension(Extension.subjectAlternativeName, false, subjectAltNames)
                            .addExtension(Extension.authorityKeyIdentifier, false, authorityKeyId());
            return sign(builder, this.key);
        } catch (CertIOException e) {
            throw encodingFailure(e);
        }
    }

    /**
     * Caps an expiry time at the root's, unless the root has already expired. That happens if the clock was wrong when
     * the root was created. Nodes ignore the root's dates, and they need valid certificates to carry out the rotation
     * that replaces it.
     */
    private Instant capExpiry(Instant requested, Instant now) {
        Instant rootExpiry = root.certificate().getNotAfter().toInstant();
        return requested.isBefore(rootExpiry) || rootExpiry.isBefore(now) ? requested : rootExpiry;
    }

    private static ExtendedKeyUsage extendedKeyUsage(NodeRole role) {
        return switch (role) {
            case WORKER -> new ExtendedKeyUsage(KeyPurposeId.id_kp_clientAuth);
            case MANAGER -> new ExtendedKeyUsage(
                    new KeyPurposeId[]{KeyPurposeId.id_kp_serverAuth, KeyPurposeId.id_kp_clientAuth});
        };
    }

    private static GeneralNames subjectAltNames(NodeIdentity node, ServerNames hosts) {
        return new GeneralNames(Stream.concat(
                Stream.of(node.role().unit(), node.nodeId()).map(name -> new GeneralName(GeneralName.dNSName, name)),
                node.role() == NodeRole.MANAGER ? hosts.encoded() : Stream.empty()).toArray(GeneralName[]::new));
    }

    /**
     * Returns the authority key identifier. Without it the cross-certificate of the next root, which has the same name,
     * would appear to be self-signed.
     */
    private AuthorityKeyIdentifier authorityKeyId() {
        return new AuthorityKeyIdentifier(subjectKeyId(root.certificate()).getKeyIdentifier());
    }

    private static X500Name subjectName(X509Certificate root) {
        return X500Name.getInstance(root.getSubjectX500Principal().getEncoded());
    }

    /** Returns the root's subject key identifier, or derives one as {@link #create} does if the root has none. */
    private static SubjectKeyIdentifier subjectKeyId(X509Certificate root) {
        byte[] extension = root.getExtensionValue(Extension.subjectKeyIdentifier.getId());
        return extension == null
                ? EXTENSION_UTILS
                        .createSubjectKeyIdentifier(SubjectPublicKeyInfo.getInstance(root.getPublicKey().getEncoded()))
                : SubjectKeyIdentifier.getInstance(ASN1OctetString.getInstance(extension).getOctets());
    }

    private static X509ExtensionUtils createExtensionUtils() {
        try {
            return new JcaX509ExtensionUtils();
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("every JDK has SHA-1", e);
        }
    }

    private static IllegalStateException encodingFailure(CertIOException e) {
        return new IllegalStateException("a certificate's extensions can't be written", e);
    }

    private static X509Certificate sign(X509v3CertificateBuilder builder, PrivateKey key) {
        try {
            return new JcaX509CertificateConverter()
                    .getCertificate(builder.build(new JcaContentSignerBuilder(SIGNATURE_ALGORITHM).build(key)));
        } catch (OperatorCreationException | CertificateException e) {
            throw new IllegalStateException("a certificate can't be signed", e);
        }
    }

    private static BigInteger randomSerial(RandomGenerator random) {
        byte[] bytes = new byte[SERIAL_BITS / 8 + 1];
        random.nextBytes(bytes);
        return new BigInteger(1, bytes).clearBit(SERIAL_BITS).setBit(0);
    }
}
