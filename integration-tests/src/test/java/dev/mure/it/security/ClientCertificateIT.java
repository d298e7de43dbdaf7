package dev.mure.it.security;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mure.it.SharedCluster;
import dev.mure.lab.AgentRuntime;
import dev.mure.lab.CliResult;
import dev.mure.lab.ClusterHarness;
import dev.mure.lab.ClusterShape;
import dev.mure.lab.FreePorts;
import dev.mure.lab.ManagerNode;
import dev.mure.lab.MureCli;
import dev.mure.lab.RunningCli;
import dev.mure.lab.internal.TestDirectory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests remote operators who connect over TLS to a real follower, which forwards their calls to the leader. */
@Tag("long")
@Tag("security")
class ClientCertificateIT {

    private static final int FAILURE = 1;

    @RegisterExtension
    static final SharedCluster SHARED = SharedCluster.ofProcesses(ClusterShape.of(2, 1));

    private static TestDirectory directory;
    private static String address;

    @BeforeAll
    static void openATcpPortOnAFollower() throws IOException {
        directory = TestDirectory.create();
        ClusterHarness cluster = SHARED.get();
        int port = FreePorts.next();
        ManagerNode follower = cluster.follower();
        follower.process().terminate();
        cluster.withFlags(follower, "--http-port", Integer.toString(port)).process().start();
        cluster.awaitReady();
        address = "tcp://127.0.0.1:" + port;
    }

    @AfterAll
    static void removeTheDirectory() {
        directory.close();
    }

    /** Returns the CLI of a remote operator who was issued a certificate and created a context with it. */
    private static MureCli operator(String name, String role) {
        Path file = directory.path().resolve(name + ".pem");
        SHARED.get().cli().run("swarm", "client-certificate", "--role", role, "-o", file.toString(), name).succeeded();
        MureCli cli = SHARED.get().cli("").with("MURE_CONFIG", directory.path().resolve(name).toString());
        cli.run("context", "create", "remote", "--host", address, "--cert", file.toString()).succeeded();
        cli.run("context", "use", "remote").succeeded();
        return cli;
    }

    private static void assertRejected(CliResult result, String message) {
        assertThat(result.exitCode()).as("exit code of %s", result).isEqualTo(FAILURE);
        assertThat(result.err()).startsWith("mure: ").contains(message).hasLineCount(1);
    }

    @Test
    void adminHasFullAccess() {
        MureCli alice = operator("alice", "admin");
        assertThat(alice.run("service", "create", "--name", "web", "redis:3.0.6").succeeded()).contains("converged");
        assertThat(alice.run("service", "ls", "--format", "{{.Name}}").succeeded()).isEqualTo("web\n");
        assertThat(alice.run("swarm", "join-token", "-q", "worker").succeeded()).startsWith("MURETKN-1-");
        alice.run("swarm", "client-certificate", "--role", "read-only", "carol").succeeded();
        assertThat(alice.run("swarm", "client-certificate", "--list", "--format", "{{.Name}} {{.Role}} {{.GivenBy}}")
                .succeeded()).contains("carol read-only alice\n", "alice admin \n");
        assertThat(SHARED.get().awaitLeader().process().log())
                .containsPattern("Issued client certificate [0-9a-f]{12} \\(mure-read-only\\) to carol,"
                        + " valid until .+, requested by admin alice");
        alice.run("service", "rm", "web").succeeded();
    }

    @Test
    void readOnlyOperatorCanReadButNotWrite() {
        MureCli bob = operator("bob", "read-only");
        bob.run("service", "ls").succeeded();
        bob.run("node", "ls").succeeded();
        bob.run("swarm", "status").succeeded();
        assertRejected(bob.run("service", "create", "--name", "mine", "redis:3.0.6"),
                "'mure service create' is not allowed for read-only operator bob");
        assertRejected(bob.run("swarm", "join-token", "worker"),
                "'mure swarm join-token' is not allowed for read-only operator bob");
        assertRejected(bob.run("swarm", "client-certificate", "--role", "admin", "bob"),
                "'mure swarm client-certificate' is not allowed for read-only operator bob");
    }

    /** The messages grow beyond TLS records and the buffers of both ends. */
    @Test
    void bulkDataReturnsIntactFromACommandOverTlsAndTheSocket() throws IOException {
        MureCli remote = operator("bulk", "admin");
        remote.run("service", "create", "--name", "bulk", "--update-monitor", "1s", "redis:3.0.6").succeeded();
        byte[] data = new byte[10_000_001];
        new Random(1).nextBytes(data);
        Path file = Files.write(directory.path().resolve("data"), data);

        for (MureCli cli : List.of(remote, SHARED.get().cli())) {
            cli.with("FILE", file.toString()).type("mure exec -i bulk cat <$FILE | cmp - $FILE").succeeded();
        }
        remote.run("service", "rm", "bulk").succeeded();
    }

    @Test
    void rejectsARevokedCertificateAndEndsItsOpenCalls() {
        MureCli dave = operator("dave", "admin");
        dave.run("service", "create", "--name", "db", "--update-monitor", "1s", "redis:3.0.6").succeeded();
        RunningCli shell = dave.start("exec", "db", "/bin/sh", "-c", "echo $$; exec sleep 600");
        RunningCli events = dave.start("events", "--since", "10m");
        RunningCli logs = dave.start("service", "logs", "--follow", "db");
        await().atMost(ClusterHarness.CONVERGENCE_TIMEOUT)
                .until(() -> shell.output().endsWith("\n") && !events.output().isEmpty());
        ProcessHandle command = ProcessHandle.of(Long.parseLong(shell.output().strip())).orElseThrow();
        String id = SHARED.get().cli().run("swarm", "client-certificate", "--list", "--format", "{{.Name}} {{.ID}}")
                .succeeded().lines().filter(message -> message.startsWith("dave ")).findFirst().orElseThrow()
                .substring("dave ".length());
        assertThat(SHARED.get().cli().run("swarm", "client-certificate", "--revoke", id).succeeded())
                .isEqualTo("dave\n");
        SHARED.get().awaitReady();
        assertRejected(dave.run("service", "ls"), "the certificate of dave was revoked");
        assertRejected(dave.run("service", "create", "--name", "his", "redis:3.0.6"), "was revoked");
        for (RunningCli call : List.of(shell, events, logs)) {
            CliResult ended = call.await(ClusterHarness.CONVERGENCE_TIMEOUT);
            assertThat(ended.exitCode()).as(ended.toString()).isNotZero();
            assertThat(ended.err()).contains("the certificate of dave was revoked");
        }
        await().atMost(ClusterHarness.CONVERGENCE_TIMEOUT).until(() -> !command.isAlive());
        SHARED.get().cli().run("service", "rm", "db").succeeded();
    }

    @Test
    void rootRotationInvalidatesClientCertificates() {
        MureCli frank = operator("frank", "admin");
        CliResult rotation = frank.run("swarm", "ca", "--rotate");
        // Progress may never be printed: with one manager, the rotation can finish before the first poll.
        rotation.succeeded();
        assertThat(rotation.err())
                .contains("the root was rotated, so this command's client certificate is no longer valid");
        assertRejected(frank.run("service", "ls"), "the cluster's root has been rotated");
        assertThat(SHARED.get().cli().run("swarm", "client-certificate", "--list", "--format", "{{.Name}} {{.Status}}")
                .succeeded()).contains("frank Revoked\n");
        operator("grace", "admin").run("service", "ls").succeeded();
    }

    @Test
    void rejectsClientsWithoutACertificateOfTheCluster() {
        MureCli outsider = SHARED.get().cli("").with("MURE_CONFIG", directory.path().resolve("stranger").toString());
        assertThat(outsider.run("--host", address, "service", "ls").err())
                .startsWith("mure: tcp:// needs a client certificate: set MURE_CERT");
        try (ClusterHarness otherCluster = ClusterHarness.start(ClusterShape.of(1, 0),
                new AgentRuntime.Processes())) {
            Path file = directory.path().resolve("eve.pem");
            otherCluster.cli().run("swarm", "client-certificate", "--role", "admin", "-o", file.toString(), "eve")
                    .succeeded();
            assertRejected(outsider.with("MURE_CERT", file.toString()).run("--host", address, "service", "ls"),
                    address + " is not a manager of the cluster whose CA is in " + file);
        }
    }
}
