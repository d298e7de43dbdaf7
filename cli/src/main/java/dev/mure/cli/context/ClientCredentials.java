package dev.mure.cli.context;

import dev.mure.node.TextFile;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/**
 * What a client shows to managers, and by what it knows them. All three are PEM.
 *
 * @param authority certificate of the cluster's authority
 * @param certificate the client's
 * @param key the client's private key
 */
public record ClientCredentials(String authority, String certificate, String key) {

    /**
     * Takes them out of files, of which the three may be one and the same, as {@code mure swarm client-certificate} writes it: certificate,
     * then the authority's, then key.
     *
     * @throws IllegalArgumentException when one is missing or can't be read, with a line that says which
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

    /** The same of one file that has all three. */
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

    /** Without the key: this is what gets into messages. */
    @Override
    public String toString() {
        return "Credentials";
    }
}
