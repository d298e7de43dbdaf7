package dev.mure.trust;

import dev.mure.node.DataDirectory;
import dev.mure.node.DurableFiles;
import dev.mure.node.Pem;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.util.Optional;

/**
 * Stores the CA of a cluster that is being bootstrapped in {@code new-authority.pem}. The file exists from the CA's
 * creation until the CA is in the cluster state, so that a manager that exits in between resumes with the same CA.
 */
public final class AuthorityFile {

    private final Path file;
    private final SecretCipher cipher;

    /**
     * Creates the accessor for a node's file, without reading it.
     *
     * @param cipher protects the CA's key at rest
     */
    public AuthorityFile(DataDirectory node, SecretCipher cipher) {
        file = node.resolve("new-authority.pem");
        this.cipher = cipher;
    }

    /** True if a CA is stored for a bootstrap in progress. */
    public boolean exists() {
        return Files.exists(file);
    }

    /**
     * Returns the stored CA; empty if there is none.
     *
     * @throws IOException if the file cannot be read
     */
    public Optional<CertificateAuthority> read() throws IOException {
        if (!exists()) {
            return Optional.empty();
        }
        try {
            String text = cipher.decrypt(Files.readString(file));
            return Optional.of(CertificateAuthority.parse(Pem.decodeAtLeast(Pem.CERTIFICATE, text, 1).getFirst(),
                    Pem.decodeAtLeast(Pem.PRIVATE_KEY, text, 1).getFirst()));
        } catch (IOException | GeneralSecurityException | IllegalArgumentException e) {
            throw new IOException(
                    file + " is damaged (" + e.getMessage() + "): empty the data directory and start over",
                    e);
        }
    }

    /** Stores the CA durably. */
    public void write(CertificateAuthority authority) throws IOException {
        DurableFiles.replace(file, cipher.encrypt(Pem.encode(Pem.CERTIFICATE, authority.root().encoded())
                + Pem.encode(Pem.PRIVATE_KEY, authority.encodedKey())));
    }

    /** Deletes the file, if it exists. */
    public void delete() throws IOException {
        Files.deleteIfExists(file);
    }
}
