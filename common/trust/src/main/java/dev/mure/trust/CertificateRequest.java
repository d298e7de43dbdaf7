package dev.mure.trust;

import java.io.IOException;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.PublicKey;
import javax.security.auth.x500.X500Principal;
import org.bouncycastle.asn1.pkcs.PKCSObjectIdentifiers;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.Extensions;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.operator.OperatorCreationException;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;
import org.bouncycastle.operator.jcajce.JcaContentVerifierProviderBuilder;
import org.bouncycastle.pkcs.PKCS10CertificationRequest;
import org.bouncycastle.pkcs.PKCS10CertificationRequestBuilder;
import org.bouncycastle.pkcs.PKCSException;
import org.bouncycastle.pkcs.jcajce.JcaPKCS10CertificationRequest;
import org.bouncycastle.pkcs.jcajce.JcaPKCS10CertificationRequestBuilder;

/**
 * A certificate signing request (PKCS #10): a public key, signed by its private key, and the names under which clients
 * reach its holder. All other content is ignored, because the CA determines the holder's identity and role.
 */
public final class CertificateRequest {

    private static final int MAX_BYTES = 4096;

    private final PublicKey publicKey;
    private final ServerNames names;

    private CertificateRequest(PublicKey publicKey, ServerNames names) {
        this.publicKey = publicKey;
        this.names = names;
    }

    /** Builds the DER-encoded request for a key pair. */
    public static byte[] encode(KeyPair keys, ServerNames names) {
        try {
            PKCS10CertificationRequestBuilder request =
                    new JcaPKCS10CertificationRequestBuilder(new X500Principal("CN=node"), keys.getPublic());
            if (!names.all().isEmpty()) {
                request.addAttribute(PKCSObjectIdentifiers.pkcs_9_at_extensionRequest,
                        new Extensions(Extension.create(Extension.subjectAlternativeName, false,
                                new GeneralNames(names.encoded().toArray(GeneralName[]::new)))));
            }
            return request
                    .build(new JcaContentSignerBuilder(CertificateAuthority.SIGNATURE_ALGORITHM)
                            .build(keys.getPrivate()))
                    .getEncoded();
        } catch (OperatorCreationException | IOException e) {
            throw new IllegalStateException("can't sign with the local key", e);
        }
    }

    /**
     * Parses and verifies a request.
     *
     * @throws IllegalArgumentException with a one-line reason if the request is invalid
     */
    public static CertificateRequest parse(byte[] der) {
        if (der.length > MAX_BYTES) {
            throw new IllegalArgumentException("the certificate request is longer than " + MAX_BYTES + " bytes");
        }
        try {
            JcaPKCS10CertificationRequest request = new JcaPKCS10CertificationRequest(der);
            PublicKey key = request.getPublicKey();
            if (!NodeKey.isAcceptable(key)) {
                throw new IllegalArgumentException("the key of a certificate request must be ECDSA on P-256");
            }
            if (!request.isSignatureValid(new JcaContentVerifierProviderBuilder().build(key))) {
                throw new IllegalArgumentException("the certificate request is not signed by its own key");
            }
            return new CertificateRequest(key, names(request));
        } catch (IOException | GeneralSecurityException | OperatorCreationException | PKCSException
                | ClassCastException | IllegalStateException e) {
            throw new IllegalArgumentException("the certificate request can't be read", e);
        }
    }

    private static ServerNames names(PKCS10CertificationRequest request) {
        Extensions extensions = request.getRequestedExtensions();
        GeneralNames names = extensions == null
                ? null
                : GeneralNames.fromExtensions(extensions, Extension.subjectAlternativeName);
        return names == null ? ServerNames.NONE : ServerNames.parse(names);
    }

    /** Returns the names under which the requester claims to be reachable. */
    public ServerNames names() {
        return names;
    }

    /** Returns the key to certify. */
    public PublicKey publicKey() {
        return publicKey;
    }

    /** Returns the SHA-256 of the public key (32 bytes), which identifies a retried request. */
    public byte[] keyDigest() {
        return Certificates.sha256(publicKey.getEncoded());
    }
}
