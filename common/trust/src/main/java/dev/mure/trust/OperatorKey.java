package dev.mure.trust;

import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.PublicKey;
import java.security.spec.X509EncodedKeySpec;

/** Parses an operator's public key. The operator generates the key pair and keeps the private key. */
public final class OperatorKey {

    private static final int MAX_BYTES = 1024;

    private OperatorKey() {}

    /**
     * Parses and validates a public key that is to be certified.
     *
     * @param der a DER-encoded SubjectPublicKeyInfo
     * @throws IllegalArgumentException with a one-line reason if the key is invalid
     */
    public static PublicKey parse(byte[] der) {
        if (der.length > MAX_BYTES) {
            throw new IllegalArgumentException("the public key is longer than " + MAX_BYTES + " bytes");
        }
        try {
            PublicKey key = KeyFactory.getInstance(NodeKey.ALGORITHM).generatePublic(new X509EncodedKeySpec(der));
            if (NodeKey.isAcceptable(key)) {
                return key;
            }
        } catch (GeneralSecurityException e) {
            throw new IllegalArgumentException("the public key can't be read", e);
        }
        throw new IllegalArgumentException("the public key must be ECDSA on P-256");
    }
}
