package dev.mure.it.security;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mure.it.SharedCluster;
import dev.mure.it.browser.RunningUi;
import dev.mure.it.cluster.TestImages;
import dev.mure.lab.CliResult;
import dev.mure.lab.ClusterHarness;
import dev.mure.lab.FreePorts;
import dev.mure.lab.ManagerNode;
import dev.mure.lab.MureCli;
import dev.mure.lab.RunningCli;
import dev.mure.lab.SystemCommand;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Runs the CLI through the system's ssh and a real sshd on loopback. The guide's check covers builds and groups. */
@Tag("long")
@Tag("clients")
@Order(SharedCluster.POOLED_ORDER)
class SshIT {

    private static final Duration TIMEOUT = ClusterHarness.CONVERGENCE_TIMEOUT;

    @RegisterExtension
    static final SharedCluster SHARED = SharedCluster.pooled();

    private final ClusterHarness cluster = SHARED.get();
    private final SshServer ssh;

    SshIT(@TempDir Path directory) throws IOException {
        ssh = new SshServer(directory);
    }

    @AfterEach
    void stopServer() {
        ssh.close();
    }

    private Path file(String name) {
        return ssh.file(name);
    }

    private MureCli cli(String hosts) {
        return ssh.addTo(cluster.cli(hosts));
    }

    @Test
    void runsEachCommandWithOneLoginAndLeavesNothingBehind() throws Exception {
        MureCli mure = cli(SshServer.address(cluster.awaitLeader()));
        TestImages.addTo(cluster);
        int taskPort = FreePorts.next();
        mure.run("service", "create", "--name", "shout", "--env", "PORT=" + taskPort, "--publish",
                "mode=host,target=80,published=" + taskPort, "shouting:1").succeeded();
        assertThat(mure.withInput("hello").run("exec", "-i", "shout", "cat").succeeded()).isEqualTo("hello");
        mure.run("service", "logs", "shout").succeeded();

        int localPort = FreePorts.next();
        RunningCli forward = mure.start("forward", "shout", localPort + ":80");
        for (String word : List.of("ONE", "TWO")) {
            await().atMost(TIMEOUT).ignoreExceptions().until(() -> {
                try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), localPort)) {
                    socket.getOutputStream().write(word.toLowerCase(Locale.ROOT).getBytes(StandardCharsets.UTF_8));
                    socket.shutdownOutput();
                    return new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8).equals(word);
                }
            });
        }
        forward.kill();

        assertThat(ssh.logins()).isEqualTo(4);
        await("every session has ended").atMost(TIMEOUT).until(() -> ssh.sessions().isEmpty());
    }

    @Test
    void eventsResumeAtAnotherManagerWhenOneHangs() {
        ManagerNode leader = cluster.awaitLeader();
        ManagerNode hanging = cluster.follower();
        MureCli direct = cluster.cli(leader.host());
        RunningCli events = cli(SshServer.address(hanging) + "," + SshServer.address(leader)).start("events", "--since",
                "1h", "--filter",
                "service=over-ssh", "--format", "{{.Action}}");
        try {
            direct.run("service", "create", "-d", "--name", "over-ssh", "--replicas", "0", "shouting:1").succeeded();
            await().atMost(TIMEOUT).until(() -> events.output().equals("create\n"));

            hanging.process().pause();
            direct.run("service", "rm", "over-ssh").succeeded();

            await().atMost(TIMEOUT).until(() -> events.output().equals("create\nremove\n"));
            // Otherwise ssh, which shares the command's standard error, waits for the manager to close its connection.
            hanging.process().resume();
            events.interrupt();
            assertThat(events.await(TIMEOUT).toString()).contains("no response for 5 seconds; reconnecting");
        } finally {
            hanging.process().resume();
            if (events.isAlive()) {
                events.kill();
            }
        }
    }

    @Test
    void theUiAnswersAllCallsWithOneLogin() throws Exception {
        try (RunningUi ui = RunningUi.start(cli(SshServer.address(cluster.awaitLeader())));
                HttpClient http = HttpClient.newHttpClient()) {
            List<String> originAndKey = List.of(ui.address().split("/#key=", -1));
            HttpRequest listNodes = HttpRequest
                    .newBuilder(URI.create(originAndKey.getFirst() + "/mure.v1.Control/ListNodes"))
                    .header("Origin", originAndKey.getFirst()).header("Mure-Key", originAndKey.getLast())
                    .header("Content-Type", "application/json").POST(HttpRequest.BodyPublishers.ofString("{}")).build();

            for (int call = 0; call < 3; call++) {
                assertThat(http.send(listNodes, HttpResponse.BodyHandlers.ofString()).body()).contains("\"m1\"");
            }
        }
        assertThat(ssh.logins()).isEqualTo(1);
    }

    @Test
    void failsOverFromAClosedPortAndFromAHostWithoutAManager() {
        String withoutManager = "ssh://manager" + file("none.sock");
        String hosts = "ssh://manager:" + FreePorts.next() + "," + withoutManager + ","
                + SshServer.address(cluster.follower());

        cli(hosts).withInput("a").run("config", "create", "over-ssh", "-").succeeded();

        CliResult write = cli(withoutManager).run("config", "rm", "over-ssh");
        assertThat(write.err()).contains("no manager responds at " + file("none.sock")).hasLineCount(1);
    }

    @Test
    void explainsAFailedLoginInOneLine() throws IOException {
        String address = SshServer.address(cluster.awaitLeader());
        ssh.trustHostKey("other");
        assertFails(address, "its host key has changed: run 'ssh manager'");
        Files.delete(file("known_hosts"));
        assertFails(address, "its host key is unknown: run 'ssh manager' once");

        ssh.trustHostKey("host");
        Files.copy(file("other.pub"), file("user.pub"), StandardCopyOption.REPLACE_EXISTING);
        assertFails(address + "," + address, "the login was refused");
        assertFails("ssh://manager:" + FreePorts.next(), "Connection refused");
    }

    @Test
    void sharesAPersistentConnectionAndLeavesOnlyTheUsersListenersInIt() throws IOException {
        configure("ControlMaster auto", "ControlPersist 600", "ControlPath " + file("master"),
                "LocalForward " + file("own") + " " + file("none.sock"));
        String address = SshServer.address(cluster.awaitLeader());
        try {
            cli(address).run("node", "ls").succeeded();
            cli(address).run("node", "ls").succeeded();

            assertThat(ssh.logins()).isEqualTo(1);
            String pid = controlMaster("check").replaceAll("\\D", "");
            await().atMost(TIMEOUT).untilAsserted(() -> assertThat(SystemCommand.run(List.of("ss", "-xlp")).lines()
                    .filter(line -> line.contains("pid=" + pid + ","))).noneMatch(line -> line.contains("mure-ssh-"))
                    .anyMatch(line -> line.contains(file("own").toString())));
        } finally {
            var _ = controlMaster("exit");
        }
    }

    @Test
    void reportsAForbiddenSocketAlthoughTheConnectionPersists() throws IOException {
        configure("ControlMaster auto", "ControlPersist 600", "ControlPath " + file("master"));
        // No socket is forbidden to root, as which this test may run.
        Files.writeString(file("user.pub"), "command=\"echo mure-forbidden\" " + Files.readString(file("user.pub")));
        try {
            assertFails(SshServer.address(cluster.awaitLeader()), "usermod -aG mure");
        } finally {
            var _ = controlMaster("exit");
        }
    }

    @Test
    void setsNoTimeoutThatWouldCoverAJumpHostsPromptOrOverrideTheUsers() throws IOException {
        Files.writeString(file("config"), Files.readString(file("config")).replace("Host manager", "Host *"));
        configure("Host patient", "ConnectTimeout 60", "Host inner", "ProxyJump manager");
        Files.writeString(file("config"), "RemoteCommand none\n" + Files.readString(file("config")));
        Files.writeString(file("ssh"),
                Files.readString(file("ssh")).replace("exec ", "echo \"$@\" >" + file("arguments") + "; exec "));

        for (String host : List.of("manager", "patient", "inner")) {
            cli("ssh://" + host + cluster.awaitLeader().socket()).run("node", "ls").succeeded();

            assertThat(Files.readString(file("arguments")).contains("ConnectTimeout")).as(host)
                    .isEqualTo(host.equals("manager"));
        }
    }

    private void configure(String... lines) throws IOException {
        Files.write(file("config"), List.of(lines), StandardOpenOption.APPEND);
    }

    private String controlMaster(String command) {
        return SystemCommand.run(List.of("sh", "-c", file("ssh") + " -O " + command + " manager 2>&1 || true"));
    }

    private void assertFails(String hosts, String message) {
        for (List<String> command : List.of(List.of("node", "ls"), List.of("events"))) {
            CliResult result = cli(hosts).run(command.toArray(String[]::new));
            assertThat(result.err()).startsWith("mure: cannot reach a manager at ssh://").contains(message)
                    .hasLineCount(1);
        }
    }
}
