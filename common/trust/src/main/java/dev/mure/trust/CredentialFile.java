package dev.mure.trust;

import dev.mure.node.DataDirectory;
import dev.mure.node.DurableFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.KeyPair;
import java.security.spec.X509EncodedKeySpec;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * Stores a node's credentials in its data directory, shared by manager and agent. Only the owner can read the files.
 * <ul>
 * <li>{@code certificates/node.pem}: key, certificate and roots in one file, so that they always match.
 * <li>{@code certificates/request.pem}: the key of a pending request, so that the request can be retried if its
 *     response is lost.
 * <li>{@code certificates/hosts}: the names under which clients reach the node, one per line, for whichever of its
 *     processes requests the next certificate.
 * </ul>
 */
public final class CredentialFile {

    private static final String DIRECTORY = "certificates";

    private final DataDirectory node;
    private final Path directory;

    /** Creates the store for a data directory without reading anything. */
    public CredentialFile(DataDirectory node) {
        this.node = node;
        directory = node.resolve(DIRECTORY);
    }

    /** Returns the path of the credentials, for messages. */
    public Path path() {
        return directory.resolve("node.pem");
    }

    /**
     * Returns the credentials; empty if the node has none yet.
     *
     * @throws IOException if they are unreadable or corrupt
     */
    public Optional<Credentials> read() throws IOException {
        if (!Files.exists(path())) {
            return Optional.empty();
        }
        String text = Files.readString(path());
        try {
            List<byte[]> certificates = Pem.blocks(Pem.CERTIFICATE, text, 2);
            Optional<OutgoingRoot> outgoing = certificates.size() < 4
                    ? Optional.empty()
                    : Optional.of(OutgoingRoot.parse(certificates.get(2), certificates.get(3)));
            return Optional.of(Credentials.of(NodeKey.parse(Pem.blocks(Pem.PRIVATE_KEY, text, 1).getFirst()),
                    Certificates.parse(certificates.get(0)), RootCertificate.parse(certificates.get(1)), outgoing));
        } catch (IOException | GeneralSecurityException | IllegalArgumentException e) {
            throw new IOException(path() + " is damaged (" + e.getMessage()
                    + "): bring it back, or empty the data directory and join again with a token", e);
        }
    }

    /** Stores the credentials durably, and deletes the key of the pending request. */
    public void write(Credentials credentials) throws IOException {
        Path _ = node.privateDirectory(DIRECTORY);
        replacedRoots().add(read().map(Credentials::trusted)
                .orElse(List.of())
                .stream()
                .filter(root -> !credentials.trusted().contains(root))
                .toList());
        StringBuilder text = new StringBuilder(Pem.block(Pem.PRIVATE_KEY, credentials.key().getEncoded()))
                .append(Pem.block(Pem.CERTIFICATE, Certificates.encoded(credentials.certificate())))
                .append(Pem.block(Pem.CERTIFICATE, credentials.root().encoded()));
        credentials.outgoing()
                .ifPresent(before -> text.append(Pem.block(Pem.CERTIFICATE, before.root().encoded()))
                        .append(Pem.block(Pem.CERTIFICATE, Certificates.encoded(before.cross()))));
        DurableFile.replace(path(), text.toString());
        Files.deleteIfExists(request());
    }

    /**
     * True if the token was created after a root rotation that the node missed. The node's certificate is then no
     * longer trusted, and the token obtains a new one. False for the token that the node joined with, even if the root
     * has been rotated since.
     */
    public boolean isOutdatedBy(JoinToken token) throws IOException {
        Optional<Credentials> present = read();
        return present.isPresent() && present.get().trusted().stream().noneMatch(token::pins)
                && !replacedRoots().isPinnedBy(token);
    }

    /**
     * Returns the names under which clients reach the node, as stored by its manager; none if the node has no manager.
     */
    public ServerNames hosts() throws IOException {
        return Files.exists(hostsFile()) ? ServerNames.of(Files.readAllLines(hostsFile())) : ServerNames.NONE;
    }

    /** Stores the names for the next certificate request. */
    public void writeHosts(ServerNames hosts) throws IOException {
        if (!hosts.equals(hosts())) {
            Path _ = node.privateDirectory(DIRECTORY);
            DurableFile.replace(hostsFile(),
                    hosts.all().stream().sorted().map(host -> host + '\n').collect(Collectors.joining()));
        }
    }

    private Path hostsFile() {
        return directory.resolve("hosts");
    }

    /** Deletes all credentials, once the node no longer belongs to a cluster. */
    public void delete() throws IOException {
        Files.deleteIfExists(hostsFile());
        Files.deleteIfExists(replacedRoots().file());
        Files.deleteIfExists(request());
        Files.deleteIfExists(path());
    }

    /** Returns the keys of the pending request; empty if there is none. */
    Optional<KeyPair> askedKeys() throws IOException {
        if (!Files.exists(request())) {
            return Optional.empty();
        }
        try {
            String text = Files.readString(request());
            return Optional.of(new KeyPair(
                    KeyFactory.getInstance("EC")
                            .generatePublic(new X509EncodedKeySpec(Pem.blocks(Pem.PUBLIC_KEY, text, 1).getFirst())),
                    NodeKey.parse(Pem.blocks(Pem.PRIVATE_KEY, text, 1).getFirst())));
        } catch (GeneralSecurityException | IllegalArgumentException e) {
            throw new IOException(request() + " is damaged (" + e.getMessage() + "): delete it", e);
        }
    }

    /**
     * Returns the keys for a certificate request: the pending request's, otherwise a newly generated and stored pair.
     */
    KeyPair requestKeys() throws IOException {
        Path _ = node.privateDirectory(DIRECTORY);
        Optional<KeyPair> asked = askedKeys();
        if (asked.isPresent()) {
            return asked.get();
        }
        KeyPair keys = NodeKey.generate();
        DurableFile.replace(request(), Pem.block(Pem.PRIVATE_KEY, keys.getPrivate().getEncoded())
                + Pem.block(Pem.PUBLIC_KEY, keys.getPublic().getEncoded()));
        return keys;
    }

    private ReplacedRoots replacedRoots() {
        return new ReplacedRoots(directory.resolve("replaced-roots"));
    }

    private Path request() {
        return directory.resolve("request.pem");
    }
}
