package dev.mure.trust;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.US_ASCII;

import dev.mure.node.Pem;
import java.io.IOException;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.KeyPair;
import java.security.PrivateKey;
import java.security.Signature;
import java.security.cert.CertificateException;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.bouncycastle.asn1.ASN1Primitive;
import org.bouncycastle.asn1.pkcs.PrivateKeyInfo;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.SubjectPublicKeyInfo;

/** A certificate chain with its private key, as nodes present it for a domain. The key is RSA or ECDSA. */
public final class ServerCredentials {

    private static final Pattern BLOCK = Pattern.compile("-----BEGIN ([A-Z0-9 ]++)-----([^-]*+)-----END \\1-----");
    private static final String CERTIFICATE = "CERTIFICATE";
    private static final String PKCS8_KEY = "PRIVATE KEY";
    private static final Set<String> KEYS = Set.of(PKCS8_KEY, "RSA PRIVATE KEY", "EC PRIVATE KEY");
    /** Bounds the signatures that the search for the key's certificate computes. */
    private static final int MAX_CERTIFICATES = 10;

    private final List<X509Certificate> chain;
    private final PrivateKey key;

    private ServerCredentials(List<X509Certificate> chain, PrivateKey key) {
        this.chain = List.copyOf(chain);
        this.key = key;
    }

    private record Block(String label, String base64) {

        byte[] der() {
            try {
                return Base64.getMimeDecoder().decode(base64);
            } catch (IllegalArgumentException e) {
                throw new IllegalArgumentException("a " + label + " block is not valid Base64", e);
            }
        }
    }

    /** Generates a key for a new certificate: ECDSA on P-256. */
    public static KeyPair generateKey() {
        return NodeKey.generate();
    }

    /**
     * Combines a chain with the key of its first certificate.
     *
     * @throws IllegalArgumentException if the key belongs to another certificate
     */
    public static ServerCredentials of(List<X509Certificate> chain, PrivateKey key) {
        if (chain.isEmpty() || !matches(key, chain.getFirst())) {
            throw mismatch();
        }
        return new ServerCredentials(chain, key);
    }

    /**
     * Parses PEM blocks in any order: certificates, and one key in PKCS #8, PKCS #1 or SEC 1. Ignores other text.
     *
     * @throws IllegalArgumentException with a one-line reason, which never quotes the input
     */
    public static ServerCredentials parse(byte[] pem) {
        String text = new String(pem, ISO_8859_1);
        if (text.contains("BEGIN ENCRYPTED PRIVATE KEY") || text.contains("Proc-Type: 4,ENCRYPTED")) {
            throw new IllegalArgumentException("the private key is encrypted; decrypt it with `openssl pkey`");
        }
        List<X509Certificate> certificates = new ArrayList<>();
        List<Block> keys = new ArrayList<>();
        for (Matcher matcher = BLOCK.matcher(text); matcher.find();) {
            Block block = new Block(matcher.group(1), matcher.group(2));
            if (block.label().equals(CERTIFICATE)) {
                certificates.add(parseCertificate(block.der(), certificates.size() + 1));
            } else if (KEYS.contains(block.label())) {
                keys.add(block);
            }
        }
        if (certificates.isEmpty() || keys.size() != 1) {
            throw new IllegalArgumentException("expected a certificate chain and one private key in PEM, but found "
                    + certificates.size() + " certificate(s) and " + keys.size() + " key(s)");
        }
        if (certificates.size() > MAX_CERTIFICATES) {
            throw new IllegalArgumentException("the chain has more than " + MAX_CERTIFICATES + " certificates");
        }
        for (X509Certificate leaf : certificates) {
            Optional<PrivateKey> key = keyOf(leaf, keys.getFirst());
            if (key.isPresent()) {
                return new ServerCredentials(chainOf(leaf, certificates), key.get());
            }
        }
        throw mismatch();
    }

    private static IllegalArgumentException mismatch() {
        return new IllegalArgumentException("the private key is not the RSA or ECDSA key of the certificate");
    }

    private static X509Certificate parseCertificate(byte[] der, int number) {
        try {
            return Certificates.parse(der);
        } catch (CertificateException e) {
            throw new IllegalArgumentException("certificate " + number + " is malformed", e);
        }
    }

    /** Returns the key if it belongs to the certificate. The older formats take their algorithm from it. */
    private static Optional<PrivateKey> keyOf(X509Certificate certificate, Block block) {
        try {
            byte[] pkcs8 = block.label().equals(PKCS8_KEY)
                    ? block.der()
                    : new PrivateKeyInfo(
                            SubjectPublicKeyInfo.getInstance(certificate.getPublicKey().getEncoded()).getAlgorithm(),
                            ASN1Primitive.fromByteArray(block.der())).getEncoded();
            return Optional.of(KeyFactory.getInstance(certificate.getPublicKey().getAlgorithm())
                    .generatePrivate(new PKCS8EncodedKeySpec(pkcs8))).filter(key -> matches(key, certificate));
        } catch (GeneralSecurityException | IOException | RuntimeException e) {
            // The ASN.1 parser reports malformed input with several kinds of unchecked exception.
            return Optional.empty();
        }
    }

    private static boolean matches(PrivateKey key, X509Certificate certificate) {
        try {
            Signature signature = Signature.getInstance(
                    key.getAlgorithm().equals("RSA") ? "SHA256withRSA" : CertificateAuthority.SIGNATURE_ALGORITHM);
            signature.initSign(key);
            signature.update(certificate.getSignature());
            byte[] signed = signature.sign();
            signature.initVerify(certificate.getPublicKey());
            signature.update(certificate.getSignature());
            return signature.verify(signed);
        } catch (GeneralSecurityException e) {
            return false;
        }
    }

    /** Puts each certificate before its issuer. Unrelated ones come last, because clients may find a use for them. */
    private static List<X509Certificate> chainOf(X509Certificate leaf, List<X509Certificate> certificates) {
        List<X509Certificate> remaining = new ArrayList<>(certificates.stream().distinct().toList());
        List<X509Certificate> chain = new ArrayList<>();
        for (Optional<X509Certificate> next = Optional.of(leaf); next.isPresent();) {
            X509Certificate current = next.get();
            chain.add(current);
            remaining.remove(current);
            next = remaining.stream()
                    .filter(issuer -> issuer.getSubjectX500Principal().equals(current.getIssuerX500Principal()))
                    .findFirst();
        }
        chain.addAll(remaining);
        return chain;
    }

    /** Returns the chain, starting with the key's certificate. */
    public List<X509Certificate> chain() {
        return chain;
    }

    public PrivateKey key() {
        return key;
    }

    /** Returns the DNS names of the certificate, in lower case. The common name is ignored, as browsers do. */
    public List<String> names() {
        try {
            Collection<List<?>> names = chain.getFirst().getSubjectAlternativeNames();
            return names == null
                    ? List.of()
                    : names.stream().filter(name -> name.getFirst().equals(GeneralName.dNSName))
                            .map(name -> name.get(1).toString().toLowerCase(Locale.ROOT)).toList();
        } catch (CertificateParsingException e) {
            return List.of();
        }
    }

    /**
     * True if the certificate is valid for the name. A wildcard covers one label.
     *
     * @param name in lower case; may itself be a wildcard
     */
    public boolean covers(String name) {
        List<String> names = names();
        int dot = name.indexOf('.');
        return names.contains(name) || (dot > 0 && names.contains("*" + name.substring(dot)));
    }

    /** Returns the chain, followed by the key in PKCS #8. */
    public byte[] toPem() {
        StringBuilder pem = new StringBuilder();
        chain.forEach(certificate -> pem.append(Certificates.toPem(Certificates.encoded(certificate))));
        pem.append(Pem.encode(PKCS8_KEY, key.getEncoded()));
        return pem.toString().getBytes(US_ASCII);
    }

    @Override
    public String toString() {
        return "ServerCredentials" + names();
    }
}
