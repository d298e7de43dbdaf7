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
 * A node's credentials in its data directory, shared by manager and agent: {@code certificates/node.pem} with key, certificate and roots in
 * one file, so that they always belong together; {@code certificates/request.pem} with the key of a request that is under way, so that
 * one whose answer got lost can be repeated; {@code certificates/hosts} with where clients look for the node, one name a line, for whichever of
 * its processes asks for the next certificate. Only the owner may read them.
 */
public final class CredentialFile {

    private static final String DIRECTORY = "certificates";

    private final DataDirectory node;
    private final Path directory;

    /** The credentials of that node; nothing is read yet. */
    public CredentialFile(DataDirectory node) {
        this.node = node;
        directory = node.resolve(DIRECTORY);
    }

    /** Where they are, for messages. */
    public Path path() {
        return directory.resolve("node.pem");
    }

    /**
     * The credentials; empty if the node has none yet.
     *
     * @throws IOException if they can't be read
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

    /** Keeps the credentials, for good when it returns. The key of the request is forgotten. */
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
     * Whether a token was made after the cluster's root was replaced while the node was away: its certificate is worth nothing then, and
     * the token gets it another one. Not so for the token that it joined with, whatever became of the root since.
     */
    public boolean isOutdatedBy(JoinToken token) throws IOException {
        Optional<Credentials> present = read();
        return present.isPresent() && present.get().trusted().stream().noneMatch(token::pins)
                && !replacedRoots().isPinnedBy(token);
    }

    /** Where clients look for the node, as its manager has said; nowhere without one. */
    public ServerNames hosts() throws IOException {
        return Files.exists(hostsFile()) ? ServerNames.of(Files.readAllLines(hostsFile())) : ServerNames.NONE;
    }

    /** Keeps them for the next certificate. */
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

    /** The node belongs to no cluster any more. */
    public void delete() throws IOException {
        Files.deleteIfExists(hostsFile());
        Files.deleteIfExists(replacedRoots().file());
        Files.deleteIfExists(request());
        Files.deleteIfExists(path());
    }

    /** Those of a request without an answer; empty if there is none. */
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

    /** The keys to ask a certificate for: those of a request without an answer, else new ones. */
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
