package dev.mure.it.dockerapi;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.mure.it.SharedCluster;
import dev.mure.it.docker.DockerEngine;
import dev.mure.lab.CliResult;
import dev.mure.lab.ClusterHarness;
import dev.mure.lab.ClusterShape;
import dev.mure.lab.FreePorts;
import dev.mure.lab.ManagerNode;
import dev.mure.lab.MureCli;
import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests a remote Docker CLI over TLS, using the files and the instructions from
 * {@code mure swarm client-certificate --docker}.
 */
@Tag("long")
@Tag("docker-api")
class RemoteDockerClientIT {

    private static final String ADDITIONAL_NAME = "manager1.example.org";

    @RegisterExtension
    static final SharedCluster SHARED = SharedCluster.ofProcesses(ClusterShape.of(3, 1));

    private static ManagerNode manager;
    private static int port;

    @TempDir
    Path directory;

    /** The manager's certificate was issued before the additional name was configured. */
    @BeforeAll
    static void openATcpPortOnAFollower() {
        assumeTrue(DockerEngine.isRequired() || DockerEngine.hasClient(), "docker is not installed");
        ClusterHarness cluster = SHARED.get();
        port = FreePorts.next();
        ManagerNode follower = cluster.follower();
        follower.process().terminate();
        manager = cluster.withFlags(follower, "--http-port", Integer.toString(port), "--certificate-name",
                ADDITIONAL_NAME);
        manager.process().start();
        cluster.awaitReady();
    }

    /** Returns all Docker CLI executables on the PATH. */
    private static List<Path> clients() {
        return Stream.of(System.getenv("PATH").split(File.pathSeparator, -1))
                .map(pathEntry -> Path.of(pathEntry, "docker"))
                .filter(Files::isExecutable)
                .toList();
    }

    /** Issues a certificate into a directory of its own, and returns the setup commands that were printed. */
    private List<String> issueCertificate(String name, String role) {
        String output = SHARED.get().cli(manager.host())
                .run("swarm", "client-certificate", "--role", role, "--docker", directory.resolve(name).toString(),
                        name)
                .succeeded();
        return output.lines().filter(line -> line.startsWith("    ")).map(String::strip).toList();
    }

    private MureCli shell() {
        return SHARED.get().cli("").with("HOME", directory.toString()).with("DOCKER_CONFIG", directory.toString());
    }

    @Test
    void everyClientWorksWithThePrintedVariables() {
        String export = issueCertificate("alice", "admin").getFirst();
        assertThat(export).startsWith("export DOCKER_HOST=tcp://127.0.0.1:" + port + " DOCKER_TLS_VERIFY=1 ");
        for (Path docker : clients()) {
            assertThat(shell().type(export + "; " + docker + " service create --name web --replicas 2 steered:1")
                    .succeeded()).as("%s", docker).contains("converged");
            assertThat(shell().type(export + "; DOCKER_HOST=tcp://localhost:" + port + " " + docker + " service ls")
                    .succeeded()).as("%s", docker).contains("2/2");
            shell().type(export + "; " + docker + " service rm web").succeeded();
        }
    }

    @Test
    void printedContextCommandsWork() {
        String commands = issueCertificate("carol", "admin").stream().skip(1).collect(Collectors.joining(" && "));
        shell().type(commands).succeeded();
        assertThat(shell().type("docker node ls").succeeded()).contains("Leader");
    }

    @Test
    void rejectsAReadOnlyOperatorInDockersErrorFormat() {
        String export = issueCertificate("bob", "read-only").getFirst();
        shell().type(export + "; docker service ls").succeeded();
        CliResult rejected = shell().type(export + "; docker service create --name mine steered:1");
        assertThat(rejected.exitCode()).isEqualTo(1);
        assertThat(rejected.err()).contains("Error response from daemon: rpc error: code = PermissionDenied desc = ",
                "read-only operator bob");
    }

    @Test
    void certificateCoversANameAddedLater() {
        issueCertificate("dave", "read-only");
        String files = directory.resolve("dave").toString();
        assertThat(shell().type("curl -sS --retry 20 --retry-delay 1 --retry-all-errors --cacert " + files
                + "/ca.pem --cert " + files + "/cert.pem --key " + files + "/key.pem --connect-to " + ADDITIONAL_NAME
                + ":" + port + ":127.0.0.1:" + port + " https://" + ADDITIONAL_NAME + ":" + port + "/_ping")
                .succeeded())
                .isEqualTo("OK");
    }
}
