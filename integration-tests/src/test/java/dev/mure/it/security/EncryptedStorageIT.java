package dev.mure.it.security;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mure.it.SharedCluster;
import dev.mure.it.Specs;
import dev.mure.it.cluster.CommandWaits;
import dev.mure.lab.ClusterHarness;
import dev.mure.lab.ClusterShape;
import dev.mure.lab.ManagerNode;
import dev.mure.v1.CertificateRole;
import dev.mure.v1.ServiceSpec;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Tests that no secret appears in plaintext in a manager's files or logs, across key rotation, restarts, replacement
 * and recovery.
 */
@Tag("long")
@Tag("security")
class EncryptedStorageIT {

    @RegisterExtension
    static final SharedCluster SHARED = SharedCluster.ofProcesses(ClusterShape.of(3, 1));

    private static final String CANARY_SECRET = "correct-horse-battery-staple";

    /** The bytes that precede the CA's private key in the state: the PKCS #8 header of an ECDSA P-256 key. */
    private static final String KEY_PREFIX = latin1(new byte[]{0x2a, (byte) 0x86, 0x48, (byte) 0xce, 0x3d, 3, 1, 7, 4,
        0x27, 0x30, 0x25, 2, 1, 1, 4, 0x20});

    @Test
    void secretsStayEncryptedThroughoutTheManagerLifecycle() throws IOException {
        ClusterHarness cluster = SHARED.get();
        assertThat(privateKeyOf(cluster.manager("m1"))).as("the search pattern matches real keys").contains(KEY_PREFIX);
        ServiceSpec.Builder spec = Specs.service("secretive", "redis:3.0.6", 1).toBuilder();
        spec.getTaskBuilder().getContainerBuilder().addEnv("PASSWORD=" + CANARY_SECRET);
        cluster.control().create(spec.build());
        cluster.cli().run("swarm", "join-token", "--rotate", "-q", "worker").succeeded();
        assertNoPlaintextSecrets(cluster);

        cluster.cli().run("swarm", "update", "--rotate-data-key").succeeded();
        awaitSnapshots(cluster, 1);
        assertNoPlaintextSecrets(cluster);

        cluster.managers().forEach(manager -> manager.process().kill());
        cluster.managers().forEach(manager -> manager.process().start());
        assertServiceIntact(cluster);

        ManagerNode replaced = cluster.follower();
        replaced.process().kill();
        cluster.cli().run("swarm", "update", "--rotate-data-key").succeeded();
        CommandWaits.awaiting("the other managers report it unreachable").untilAsserted(
                () -> cluster.cli().run("node", "rm", "--force", replaced.name()).succeeded());
        cluster.untrack(replaced);
        ManagerNode replacement = cluster.addManager("--join", cluster.awaitLeader().address());
        replacement.process().start();
        assertServiceIntact(cluster);

        List<ManagerNode> lost = cluster.managers().stream().filter(manager -> !manager.equals(replacement)).toList();
        cluster.managers().forEach(manager -> manager.process().kill());
        assertNoPlaintextSecrets(cluster);
        lost.forEach(cluster::untrack);
        cluster.cli().run("manager", "recover", "--force-new-cluster", "--data-dir", replacement.dataDir().toString(),
                "--raft-port", Integer.toString(replacement.raftPort())).succeeded();
        replacement.process().start();
        assertServiceIntact(cluster);
        cluster.cli().run("swarm", "update", "--rotate-data-key").succeeded();
        assertNoPlaintextSecrets(cluster);
    }

    @Test
    void managerRejoinsAfterMissingKeyRotations() {
        ClusterHarness cluster = SHARED.get();
        while (cluster.managers().size() < 3) {
            cluster.addManager("--join", cluster.awaitLeader().address()).process().start();
            cluster.awaitReady();
        }
        ManagerNode offline = cluster.follower();
        offline.process().kill();
        cluster.cli().run("swarm", "update", "--rotate-data-key").succeeded();
        cluster.cli().run("swarm", "update", "--rotate-data-key").succeeded();
        offline.process().start();
        cluster.awaitReady();
    }

    private static void assertServiceIntact(ClusterHarness cluster) {
        cluster.awaitReady();
        assertThat(cluster.control().service("secretive").getSpec().getTask().getContainer().getEnvList())
                .containsExactly("PASSWORD=" + CANARY_SECRET);
        assertNoPlaintextSecrets(cluster);
    }

    private static void awaitSnapshots(ClusterHarness cluster, int atLeast) {
        await("a snapshot of each manager").atMost(ClusterHarness.CONVERGENCE_TIMEOUT).untilAsserted(() -> {
            for (ManagerNode manager : cluster.managers()) {
                assertThat(readFiles(manager.dataDir()).keySet()).as(manager.name())
                        .filteredOn(file -> String.valueOf(file.getFileName()).matches("snapshot\\.\\d+_\\d+"))
                        .hasSizeGreaterThanOrEqualTo(atLeast);
            }
        });
    }

    private static void assertNoPlaintextSecrets(ClusterHarness cluster) {
        Map<String, String> secrets = new HashMap<>();
        secrets.put("a variable of a service", CANARY_SECRET);
        secrets.put("the authority's key", KEY_PREFIX);
        if (cluster.managers().stream().anyMatch(manager -> manager.process().isAlive())) {
            for (CertificateRole role : List.of(CertificateRole.CERTIFICATE_ROLE_WORKER,
                    CertificateRole.CERTIFICATE_ROLE_MANAGER)) {
                String token = cluster.reader().joinToken(role);
                secrets.put("the secret of the join token for " + role, token.substring(token.lastIndexOf('-') + 1));
            }
        }
        for (ManagerNode manager : cluster.managers()) {
            Map<Path, String> files = readFiles(manager.dataDir());
            assertThat(files.keySet()).as("files with the log of %s", manager.name())
                    .anyMatch(file -> String.valueOf(file.getFileName()).startsWith("log_"));
            secrets.forEach((description, secret) -> {
                files.forEach((file, content) -> assertThat(content.contains(secret)).as("%s in %s", description, file)
                        .isFalse());
                assertThat(manager.process().log().contains(secret))
                        .as("%s in the log of %s", description, manager.name())
                        .isFalse();
            });
        }
    }

    /** Returns the content of all regular files under a directory, decoded as Latin-1. */
    private static Map<Path, String> readFiles(Path directory) {
        try (Stream<Path> paths = Files.walk(directory)) {
            Map<Path, String> files = new HashMap<>();
            paths.filter(Files::isRegularFile)
                    .forEach(file -> readContent(file).ifPresent(content -> files.put(file, content)));
            return files;
        } catch (IOException | UncheckedIOException e) {
            throw new AssertionError("the files in " + directory + " can't be listed", e);
        }
    }

    /** Returns the file's content; empty if the file was deleted in the meantime. */
    private static Optional<String> readContent(Path file) {
        try {
            return Optional.of(latin1(Files.readAllBytes(file)));
        } catch (NoSuchFileException e) {
            return Optional.empty();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static String privateKeyOf(ManagerNode manager) throws IOException {
        String pem = Files.readString(manager.dataDir().resolve("certificates").resolve("node.pem"));
        String begin = "-----BEGIN PRIVATE KEY-----";
        return latin1(Base64.getMimeDecoder().decode(
                pem.substring(pem.indexOf(begin) + begin.length(), pem.indexOf("-----END PRIVATE KEY-----"))));
    }

    private static String latin1(byte[] bytes) {
        return new String(bytes, StandardCharsets.ISO_8859_1);
    }
}
