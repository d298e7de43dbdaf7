package dev.mure.trust;

import dev.mure.node.DataDirectory;
import dev.mure.node.DurableFiles;
import dev.mure.node.Pem;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.KeyPair;
import java.security.spec.X509EncodedKeySpec;
import java.util.ArrayList;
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

    private final DataDirectory dataDirectory;
    private final Path directory;

    /** Creates the store for a data directory without reading anything. */
    public CredentialFile(DataDirectory dataDirectory) {
        this.dataDirectory = dataDirectory;
        directory = dataDirectory.resolve(DIRECTORY);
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
        String pem = Files.readString(path());
        try {
            List<byte[]> certificates = Pem.decodeAtLeast(Pem.CERTIFICATE, pem, 2);
            Optional<OutgoingRoot> outgoing = certificates.size() < 4
                    ? Optional.empty()
                    : Optional.of(OutgoingRoot.parse(certificates.get(2), certificates.get(3)));
            return Optional.of(Credentials.of(NodeKey.parse(Pem.decodeAtLeast(Pem.PRIVATE_KEY, pem, 1).getFirst()),
                    Certificates.parse(certificates.get(0)), RootCertificate.parse(certificates.get(1)), outgoing));
        } catch (IOException | GeneralSecurityException | IllegalArgumentException e) {
            throw new IOException(path() + " is damaged (" + e.getMessage()
                    + "): restore it, or empty the data directory and join again with a token", e);
        }
    }

    /** Stores the credentials durably, and deletes the key of the pending request. */
    public void write(Credentials credentials) throws IOException {
        Path _ = dataDirectory.privateDirectory(DIRECTORY);
        replacedRoots().add(read().map(Credentials::trustedRoots)
                .orElse(List.of())
                .stream()
                .filter(root -> !credentials.trustedRoots().contains(root))
                .toList());
        StringBuilder pem = new StringBuilder(Pem.encode(Pem.PRIVATE_KEY, credentials.key().getEncoded()))
                .append(Pem.encode(Pem.CERTIFICATE, Certificates.encoded(credentials.certificate())))
                .append(Pem.encode(Pem.CERTIFICATE, credentials.root().encoded()));
        credentials.outgoing()
                .ifPresent(outgoing -> pem.append(Pem.encode(Pem.CERTIFICATE, outgoing.root().encoded()))
                        .append(Pem.encode(Pem.CERTIFICATE, Certificates.encoded(outgoing.crossCertificate()))));
        DurableFiles.replace(path(), pem.toString());
        Files.deleteIfExists(requestFile());
    }

    /**
     * True if the token was created after a root rotation that the node missed. The node's certificate is then no
     * longer trusted, and the token obtains a new one. False for the token that the node joined with, even if the root
     * has been rotated since.
     */
    public boolean isOutdatedBy(JoinToken token) throws IOException {
        Optional<Credentials> current = read();
        return current.isPresent() && current.get().trustedRoots().stream().noneMatch(token::pins)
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
            Path _ = dataDirectory.privateDirectory(DIRECTORY);
            DurableFiles.replace(hostsFile(),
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
        Files.deleteIfExists(requestFile());
        Files.deleteIfExists(path());
    }

    /** Returns the keys of the pending request; empty if there is none. */
    public Optional<KeyPair> pendingKeys() throws IOException {
        if (!Files.exists(requestFile())) {
            return Optional.empty();
        }
        try {
            String pem = Files.readString(requestFile());
            return Optional.of(new KeyPair(
                    KeyFactory.getInstance("EC")
                            .generatePublic(
                                    new X509EncodedKeySpec(Pem.decodeAtLeast(Pem.PUBLIC_KEY, pem, 1).getFirst())),
                    NodeKey.parse(Pem.decodeAtLeast(Pem.PRIVATE_KEY, pem, 1).getFirst())));
        } catch (GeneralSecurityException | IllegalArgumentException e) {
            throw new IOException(requestFile() + " is damaged (" + e.getMessage() + "): delete it", e);
        }
    }

    /**
     * Returns the keys for a certificate request: the pending request's, otherwise a newly generated and stored pair.
     */
    public KeyPair getOrCreateRequestKeys() throws IOException {
        Path _ = dataDirectory.privateDirectory(DIRECTORY);
        Optional<KeyPair> pending = pendingKeys();
        if (pending.isPresent()) {
            return pending.get();
        }
        KeyPair keys = NodeKey.generate();
        DurableFiles.replace(requestFile(), Pem.encode(Pem.PRIVATE_KEY, keys.getPrivate().getEncoded())
                + Pem.encode(Pem.PUBLIC_KEY, keys.getPublic().getEncoded()));
        return keys;
    }

    private ReplacedRoots replacedRoots() {
        return new ReplacedRoots(directory.resolve("replaced-roots"));
    }

    private Path requestFile() {
        return directory.resolve("request.pem");
    }

    /**
     * The roots that a node no longer trusts, stored in {@code certificates/replaced-roots}. Distinguishes a stale join
     * token in the node's startup options from a token created after a root rotation that the node missed.
     *
     * @param file one digest per line, encoded as in join tokens
     */
    private record ReplacedRoots(Path file) {

        private static final int MAX_RETAINED = 8;

        boolean isPinnedBy(JoinToken token) throws IOException {
            return digests().stream().anyMatch(token::pins);
        }

        /** Records roots that are no longer trusted. */
        void add(List<RootCertificate> roots) throws IOException {
            List<String> digests = new ArrayList<>(digests());
            roots.stream().map(JoinToken::digestOf).filter(digest -> !digests.contains(digest)).forEach(digests::add);
            if (!roots.isEmpty()) {
                List<String> newest = digests.subList(Math.max(0, digests.size() - MAX_RETAINED), digests.size());
                DurableFiles.replace(file, String.join("\n", newest) + "\n");
            }
        }

        private List<String> digests() throws IOException {
            return Files.exists(file) ? Files.readAllLines(file) : List.of();
        }
    }
}
