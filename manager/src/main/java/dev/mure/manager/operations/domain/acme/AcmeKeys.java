package dev.mure.manager.operations.domain.acme;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.ByteString;
import dev.mure.trust.ServerCredentials;
import dev.mure.v1.EncodedKeyPair;
import java.io.ByteArrayInputStream;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.KeyPair;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.security.spec.PKCS8EncodedKeySpec;
import java.security.spec.X509EncodedKeySpec;
import java.util.List;

/** Generates and decodes the keys of accounts and orders, and the roots that verify a directory. */
public final class AcmeKeys {

    private AcmeKeys() {}

    public static EncodedKeyPair generate() {
        KeyPair keys = ServerCredentials.generateKey();
        return EncodedKeyPair.newBuilder().setPrivateKey(ByteString.copyFrom(keys.getPrivate().getEncoded()))
                .setPublicKey(ByteString.copyFrom(keys.getPublic().getEncoded())).build();
    }

    static KeyPair decode(EncodedKeyPair encoded) {
        try {
            KeyFactory factory = KeyFactory.getInstance("EC");
            return new KeyPair(factory.generatePublic(new X509EncodedKeySpec(encoded.getPublicKey().toByteArray())),
                    factory.generatePrivate(new PKCS8EncodedKeySpec(encoded.getPrivateKey().toByteArray())));
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("a stored key is malformed", e);
        }
    }

    /** Parses certificates in PEM; returns none if the text is malformed. */
    public static List<X509Certificate> parseRoots(String pem) {
        try {
            return CertificateFactory.getInstance("X.509")
                    .generateCertificates(new ByteArrayInputStream(pem.getBytes(UTF_8))).stream()
                    .map(X509Certificate.class::cast).toList();
        } catch (CertificateException e) {
            return List.of();
        }
    }
}
