package dev.mure.cli.context;

import java.io.ByteArrayOutputStream;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;

/** Reads private keys from PEM as PKCS #8, whichever format the generating tool used. */
public final class PrivateKeys {

    /** The label that {@code openssl ecparam -genkey} writes (RFC 5915). */
    private static final String EC_PRIVATE_KEY = "EC PRIVATE KEY";

    /** The curve's object identifier in DER: 1.2.840.10045.3.1.7. */
    private static final String P256 = "06082a8648ce3d030107";
    /** The DER that precedes the key in PKCS #8: version 0, and the algorithm identifier for ECDSA on P-256. */
    private static final byte[] PKCS8_P256_PREFIX = HexFormat.of().parseHex("020100301306072a8648ce3d0201" + P256);

    private static final int SEQUENCE = 0x30;
    private static final int OCTET_STRING = 0x04;

    private static final String EXPECTED_KEY_TYPE =
            "it must be for ECDSA on P-256, as 'openssl ecparam -name prime256v1 -genkey'"
                    + " makes them";

    private PrivateKeys() {}

    /**
     * Returns all private keys in the text, each as PKCS #8 DER.
     *
     * @throws IllegalArgumentException if a key is unusable, with a one-line message that gives the remedy
     */
    public static List<byte[]> parse(String pem) {
        if (pem.contains("-----BEGIN ENCRYPTED PRIVATE KEY-----") || pem.contains("Proc-Type: 4,ENCRYPTED")) {
            throw new IllegalArgumentException(
                    "the private key is encrypted: write it in clear with 'openssl pkey -in FILE -out CLEAR'");
        }
        if (pem.contains("-----BEGIN RSA PRIVATE KEY-----")) {
            throw new IllegalArgumentException("the private key is for RSA: " + EXPECTED_KEY_TYPE);
        }
        List<byte[]> keys = new ArrayList<>(Pem.blocks(Pem.PRIVATE_KEY, pem));
        Pem.blocks(EC_PRIVATE_KEY, pem).forEach(key -> keys.add(toPkcs8(key)));
        return keys;
    }

    private static byte[] toPkcs8(byte[] ecPrivateKey) {
        if (!HexFormat.of().formatHex(ecPrivateKey).contains(P256)) {
            throw new IllegalArgumentException("the private key is on another curve: " + EXPECTED_KEY_TYPE);
        }
        ByteArrayOutputStream content = new ByteArrayOutputStream();
        content.writeBytes(PKCS8_P256_PREFIX);
        content.writeBytes(encodeDer(OCTET_STRING, ecPrivateKey));
        return encodeDer(SEQUENCE, content.toByteArray());
    }

    private static byte[] encodeDer(int tag, byte[] content) {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        out.write(tag);
        if (content.length > 0xff) {
            out.write(0x82);
            out.write(content.length >> 8);
        } else if (content.length > 0x7f) {
            out.write(0x81);
        }
        out.write(content.length);
        out.writeBytes(content);
        return out.toByteArray();
    }
}
