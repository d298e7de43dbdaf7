package dev.mure.trust;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.mure.node.DataDirectory;
import dev.mure.trust.enrolment.CertificateEnroller;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.KeyPair;
import java.time.Instant;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class CredentialFileTest {

    private final TestCa cluster = new TestCa();
    @TempDir
    private Path dir;
    private DataDirectory directory;
    private CredentialFile file;

    @BeforeEach
    void open() throws IOException {
        directory = DataDirectory.open(dir.resolve("node"));
        file = new CredentialFile(directory);
    }

    @Test
    void isInitiallyEmpty() throws Exception {
        assertThat(file.read()).isEmpty();
    }

    @Test
    void credentialsRoundTrip() throws Exception {
        Credentials credentials = cluster.credentials("n", NodeRole.WORKER);
        file.write(credentials);
        assertThat(file.read()).contains(credentials);
    }

    @Test
    void isReadableOnlyByItsOwner() throws Exception {
        file.write(cluster.credentials("n", NodeRole.WORKER));
        assertThat(permissions(file.path())).isEqualTo("rw-------");
        assertThat(permissions(directory.resolve("certificates"))).isEqualTo("rwx------");
    }

    @Test
    void reportsACorruptFileWithAdvice() throws Exception {
        file.write(cluster.credentials("n", NodeRole.WORKER));
        Files.writeString(file.path(), "nothing");
        assertThatThrownBy(file::read).isInstanceOf(IOException.class)
                .hasMessageContaining(file.path() + " is damaged").hasMessageContaining("join again with a token");
    }

    @Test
    void reusesTheRequestKeyUntilACertificateIsIssued() throws Exception {
        KeyPair first = file.getOrCreateRequestKeys();
        KeyPair second = new CredentialFile(directory).getOrCreateRequestKeys();
        assertThat(second.getPublic()).isEqualTo(first.getPublic());
        assertThat(second.getPrivate()).isEqualTo(first.getPrivate());
        file.write(cluster.credentials("n", NodeRole.WORKER));
        assertThat(file.getOrCreateRequestKeys().getPublic()).isNotEqualTo(first.getPublic());
    }

    @Test
    void enrolmentRejectsACertificateOfAnotherCluster() {
        JoinToken token = JoinToken.of(new TestCa().authority.root(), JoinToken.newSecret(cluster.random));
        NodeIdentity node = new NodeIdentity("n", NodeRole.WORKER, TestCa.CLUSTER);
        assertThatThrownBy(() -> new CertificateEnroller(file).enroll(token, cluster.signer(node, Instant.now())))
                .isInstanceOf(IOException.class).hasMessageContaining("another cluster");
        assertThat(file.path()).doesNotExist();
    }

    /** A join token can remain in a unit file for years. */
    @Test
    void isOutdatedOnlyByATokenForAnUnknownRoot() throws Exception {
        CertificateAuthority successor = cluster.successor();
        JoinToken old = JoinToken.of(cluster.authority.root(), JoinToken.newSecret(cluster.random));
        JoinToken fresh = JoinToken.of(successor.root(), JoinToken.newSecret(cluster.random));
        assertThat(file.isOutdatedBy(fresh)).isFalse();

        file.write(cluster.credentials("n", NodeRole.WORKER));
        assertThat(file.isOutdatedBy(old)).isFalse();
        assertThat(file.isOutdatedBy(fresh)).isTrue();

        Credentials renewed = cluster.credentials("n", NodeRole.WORKER, successor);
        file.write(renewed);
        assertThat(file.read()).contains(renewed);
        assertThat(file.isOutdatedBy(old)).isFalse();
        file.write(renewed.withoutOutgoingRoot());
        assertThat(file.isOutdatedBy(old)).isFalse();
        assertThat(file.isOutdatedBy(fresh)).isFalse();
    }

    @Test
    void storesTheNewCaUntilItIsDeleted() throws Exception {
        AuthorityFile authority = new AuthorityFile(directory, SecretCipher.NONE);
        assertThat(authority.read()).isEmpty();
        authority.write(cluster.authority);
        assertThat(authority.read().orElseThrow().root()).isEqualTo(cluster.authority.root());
        assertThat(permissions(directory.resolve("new-authority.pem"))).isEqualTo("rw-------");
        authority.delete();
        assertThat(authority.read()).isEmpty();
    }

    private static String permissions(Path path) throws IOException {
        return PosixFilePermissions.toString(Files.getPosixFilePermissions(path));
    }
}
