package dev.mure.cli.context;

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
public record ClientCredentials(String authority, String certificate, String key) {

    /**
     * Parses the contents of three files. All three may be the same file, as written by
     * {@code mure swarm client-certificate}: client certificate, CA certificate, key.
     *
     * @throws IllegalArgumentException if a part is missing or malformed, with a one-line message that names it
     */
    public static ClientCredentials of(String authorityFile, String certificateFile, String keyFile) {
        List<byte[]> authorities = certificates(authorityFile, "CA");
        List<byte[]> keys = PrivateKeys.in(keyFile);
        if (keys.isEmpty()) {
            throw new IllegalArgumentException("there is no private key in it");
        }
        boolean together = authorityFile.equals(certificateFile);
        if (together && authorities.size() < 2) {
            throw new IllegalArgumentException("there is no certificate of an authority after the client's in it");
        }
        StringBuilder authority = new StringBuilder();
        for (byte[] der : together ? authorities.subList(1, authorities.size()) : authorities) {
            authority.append(Pem.block(Pem.CERTIFICATE, der));
        }
        return new ClientCredentials(authority.toString(),
                Pem.block(Pem.CERTIFICATE, certificates(certificateFile, "client").getFirst()),
                Pem.block(Pem.PRIVATE_KEY, keys.getFirst()));
    }

    /** Reads one file that contains all three parts. */
    public static ClientCredentials read(Path file) throws IOException {
        String text = TextFile.read(file);
        return of(text, text, text);
    }

    private static List<byte[]> certificates(String text, String whose) {
        List<byte[]> found = Pem.blocks(Pem.CERTIFICATE, text);
        if (found.isEmpty()) {
            throw new IllegalArgumentException("there is no " + whose + " certificate in it");
        }
        return found;
    }

    /** Omits the key, because this string appears in messages. */
    @Override
    public String toString() {
        return "Credentials";
    }
}
