package dev.mure.agent.network;

import dev.mure.node.DurableFile;
import java.io.IOException;
import java.math.BigInteger;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.KeyPairGenerator;
import java.security.interfaces.XECPrivateKey;
import java.security.spec.NamedParameterSpec;
import java.security.spec.XECPrivateKeySpec;
import java.security.spec.XECPublicKeySpec;
import java.util.Base64;
import javax.crypto.KeyAgreement;

/** The node's WireGuard key pair. The file has the format of {@code wg genkey} and is readable only by its owner. */
final class MeshKey {

    private static final String CURVE = "X25519";
    private static final int BYTES = 32;
    /** The X25519 base point, of which every public key is a multiple. */
    private static final BigInteger BASE_POINT = BigInteger.valueOf(9);

    private final String secret;
    private final byte[] publicKey;

    private MeshKey(String secret, byte[] publicKey) {
        this.secret = secret;
        this.publicKey = publicKey;
    }

    /** Loads the key, and generates it first if the file does not exist. */
    static MeshKey open(Path file) throws IOException {
        try {
            if (!Files.exists(file)) {
                boolean _ = DurableFile.createIfAbsent(file, Base64.getEncoder().encodeToString(generate()) + "\n");
            }
            String secret = Files.readString(file).strip();
            byte[] bytes = Base64.getDecoder().decode(secret);
            if (bytes.length != BYTES) {
                throw new IllegalArgumentException(bytes.length + " bytes");
            }
            return new MeshKey(secret, publicKey(bytes));
        } catch (IllegalArgumentException | GeneralSecurityException e) {
            throw new IOException(file + " holds no key of WireGuard: remove it, and the node gets another one", e);
        }
    }

    private static byte[] generate() throws GeneralSecurityException {
        XECPrivateKey made = (XECPrivateKey) KeyPairGenerator.getInstance(CURVE).generateKeyPair().getPrivate();
        return made.getScalar().orElseThrow();
    }

    private static byte[] publicKey(byte[] secret) throws GeneralSecurityException {
        KeyFactory keys = KeyFactory.getInstance(CURVE);
        KeyAgreement product = KeyAgreement.getInstance(CURVE);
        product.init(keys.generatePrivate(new XECPrivateKeySpec(NamedParameterSpec.X25519, secret)));
        product.doPhase(keys.generatePublic(new XECPublicKeySpec(NamedParameterSpec.X25519, BASE_POINT)), true);
        return product.generateSecret();
    }

    /** Returns the private key in Base64; only for configuring WireGuard. */
    String secret() {
        return secret;
    }

    byte[] publicKey() {
        return publicKey.clone();
    }
}
