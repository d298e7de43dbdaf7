package dev.mure.manager.certificates.acme;

import com.google.protobuf.ByteString;
import dev.mure.trust.ServerCredentials;
import dev.mure.v1.EncodedKeyPair;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.KeyPair;
import java.security.spec.PKCS8EncodedKeySpec;
import java.security.spec.X509EncodedKeySpec;

/** Generates and decodes the keys of accounts and orders. */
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
}
