package dev.mure.cli.context;

import dev.mure.node.Pem;
import dev.mure.node.TextFile;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/**
 * The credentials with which a client authenticates to managers and verifies them, all in PEM.
 *
 * @param ca the cluster's CA certificate
 * @param certificate the client certificate
 * @param key the client's private key
 */
public record ClientCredentials(String ca, String certificate, String key) {

    /**
     * Parses the contents of three files. All three may be the same file, as written by
     * {@code mure swarm client-certificate}: client certificate, CA certificate, key.
     *
     * @throws IllegalArgumentException if a part is missing or malformed, with a one-line message that names it
     */
    public static ClientCredentials of(String caPem, String certificatePem, String keyPem) {
        List<byte[]> caCertificates = certificates(caPem, "CA");
        List<byte[]> keys = PrivateKeys.parse(keyPem);
        if (keys.isEmpty()) {
            throw new IllegalArgumentException("there is no private key in it");
        }
        boolean singleFile = caPem.equals(certificatePem);
        if (singleFile && caCertificates.size() < 2) {
            throw new IllegalArgumentException("there is no CA certificate after the client certificate in it");
        }
        StringBuilder ca = new StringBuilder();
        for (byte[] der : singleFile ? caCertificates.subList(1, caCertificates.size()) : caCertificates) {
            ca.append(Pem.encode(Pem.CERTIFICATE, der));
        }
        return new ClientCredentials(ca.toString(),
                Pem.encode(Pem.CERTIFICATE, certificates(certificatePem, "client").getFirst()),
                Pem.encode(Pem.PRIVATE_KEY, keys.getFirst()));
    }

    /** Reads one file that contains all three parts. */
    public static ClientCredentials read(Path file) throws IOException {
        String text = TextFile.read(file);
        return of(text, text, text);
    }

    private static List<byte[]> certificates(String text, String kind) {
        List<byte[]> blocks = Pem.decodeAll(Pem.CERTIFICATE, text);
        if (blocks.isEmpty()) {
            throw new IllegalArgumentException("there is no " + kind + " certificate in it");
        }
        return blocks;
    }

    /** Omits the key, because this string appears in messages. */
    @Override
    public String toString() {
        return "Credentials";
    }
}
