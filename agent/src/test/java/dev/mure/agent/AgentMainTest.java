package dev.mure.agent;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.google.gson.Gson;
import dev.mure.agent.session.FakeManager;
import dev.mure.agent.session.FakeManager.FakeSession;
import dev.mure.lab.FreePorts;
import dev.mure.trust.CertificateAuthority;
import dev.mure.trust.JoinToken;
import dev.mure.v1.Assignment;
import dev.mure.v1.Assignments;
import dev.mure.v1.ContainerSpec;
import dev.mure.v1.DesiredState;
import dev.mure.v1.IngressPort;
import dev.mure.v1.Route;
import dev.mure.v1.RouteTarget;
import dev.mure.v1.Routes;
import dev.mure.v1.StatusReport;
import dev.mure.v1.TaskObservation;
import dev.mure.v1.TaskSpec;
import dev.mure.v1.TaskState;
import dev.mure.v1.TaskStatus;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the command line, and the agent as a separate process. */
@Order(1)
@Timeout(300)
@Tag("long")
@Tag("nodes")
class AgentMainTest {

    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final String JAVA = Path.of(System.getProperty("java.home"), "bin", "java").toString();

    @TempDir
    Path directory;

    private final List<Process> processes = new ArrayList<>();

    @AfterEach
    void killAll() {
        processes.forEach(Process::destroyForcibly);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            --runtime docker --nonsense           | Unknown option: '--nonsense'
            --runtime rkt                         | Invalid value for option '--runtime': expected one of [docker, process]
            --name a                              | Missing required option: '--runtime=docker|process'
            --runtime docker --join nowhere       | Invalid value for option '--join': 'nowhere' (expected: HOST:PORT)
            --runtime docker --join a:1,b:99999   | Invalid value for option '--join': 'b:99999' (expected: HOST:PORT)
            --runtime docker --join               | Missing required parameter for option '--join' (HOST:PORT)
            --runtime docker --images /x          | Option '--images' is for --runtime process
            --runtime process --docker-host x     | Option '--docker-host' is for --runtime docker
            --runtime docker --image-cleanup 100  | Invalid value for option '--image-cleanup': '100' (expected: a whole number from 1 to 99, or off)
            --runtime docker --docker-host /x     | Invalid address of the container engine: '/x'
            --runtime docker --docker-host tcp://a_b | Invalid address of the container engine: 'tcp://a_b'
            --runtime docker --join ::1:7370      | Invalid value for option '--join': '::1:7370' (expected: HOST:PORT)
            --runtime process --advertise a:b     | Invalid value for option '--advertise': 'a:b' (expected: HOST or HOST:PORT)
            --runtime process --advertise [::]:1  | --advertise [::]:1 is a wildcard address: specify the address
            --runtime process --listen 10.0.0.1   | Invalid value for option '--listen': '10.0.0.1' (expected: HOST:PORT)
            --runtime process --token secret      | --token: not a join token (expected: MURETKN-1-…
            --runtime process --keep-connections 5 | Invalid value for option '--keep-connections': '5' (expected: a duration such as 10s,
            --runtime process --https-port 70000  | Invalid value for option '--https-port': '70000' (expected: a number from 1 to 65535)
            --runtime process --http-port 443     | --http-port and --https-port are both 443: give two different ports
            --runtime process --http-addr 1.2.3.4:80 | Invalid value for option '--http-addr': '1.2.3.4:80' (expected: an IP address or
            --runtime process --name a/b          | Invalid value for option '--name': 'a/b'
            """)
    void reportsUsageErrorsInOneLine(String arguments, String message) {
        ByteArrayOutputStream err = new ByteArrayOutputStream();
        int code = AgentMain.run(arguments.split(" ", -1), Map.of(), System.out,
                new PrintStream(err, true, StandardCharsets.UTF_8));
        assertThat(code).isEqualTo(125);
        assertThat(err.toString(StandardCharsets.UTF_8).lines()).singleElement().asString()
                .startsWith("mure agent: " + message)
                .endsWith("; see 'mure agent --help'");
    }

    @Test
    void printsHelp() {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        assertThat(AgentMain.run(new String[]{"--help"}, Map.of(), new PrintStream(out, true, StandardCharsets.UTF_8),
                System.err))
                .isZero();
        assertThat(out.toString(StandardCharsets.UTF_8)).contains("--runtime", "--join", "--data-dir",
                "127.0.0.1:7370");
    }

    @Test
    void runsATaskThatOutlivesTheAgent() throws Exception {
        Path image = Files.createDirectories(directory.resolve("images/box/1"));
        Files.writeString(image.resolve("image.json"), "{\"Cmd\": [\"/bin/sleep\", \"1000\"]}");
        try (FakeManager manager = FakeManager.onLoopback("cluster")) {
            manager.enroll(directory.resolve("data"));
            Process first = launch("first", manager);
            FakeSession session = manager.awaitSession();
            assertThat(session.hello().getNodeName()).isEqualTo("worker");
            assertThat(session.hello().getDescription().getRuntime()).isEqualTo("process");
            assertThat(directory.resolve("data/node")).hasContent("id=" + session.hello().getNodeId());
            session.assign(assignments(TaskState.TASK_STATE_RUNNING, TaskState.TASK_STATE_ASSIGNED));
            TaskStatus running = awaitState(session, TaskState.TASK_STATE_RUNNING);
            ProcessHandle task = ProcessHandle.of(running.getContainer().getPid()).orElseThrow();

            Process second = launch("second", manager);
            assertThat(second.waitFor()).isEqualTo(1);
            assertThat(directory.resolve("second.err")).content().startsWith("mure agent: another agent uses ")
                    .hasLineCount(1);

            first.destroy(); // SIGTERM
            assertThat(first.waitFor()).isZero();
            assertThat(session.awaitCompletion()).isTrue();
            assertThat(task.isAlive()).isTrue();
            assertThat(directory.resolve("first.err")).content().contains(
                    "worker Agent: Node " + session.hello().getNodeId(),
                    "Joined cluster cluster");

            Process third = launch("third", manager);
            FakeSession nextSession = manager.awaitSession();
            assertThat(nextSession.hello().getNodeId()).isEqualTo(session.hello().getNodeId());
            assertThat(nextSession.hello().getHeldTaskIdsList()).containsExactly("task1");
            nextSession.assign(assignments(TaskState.TASK_STATE_REMOVE, TaskState.TASK_STATE_RUNNING));
            awaitState(nextSession, TaskState.TASK_STATE_SHUTDOWN);
            assertThat(task.onExit()).succeedsWithin(TIMEOUT);
            third.destroyForcibly();
        }
    }

    /** The fake manager never sends the list of managers. */
    @Test
    void reconnectsWhenKilledRightAfterJoining() throws Exception {
        Files.createDirectories(directory.resolve("images"));
        try (FakeManager manager = FakeManager.onLoopback("cluster")) {
            manager.enroll(directory.resolve("data"));
            Process first = launch("first", manager);
            String node = manager.awaitSession().hello().getNodeId();
            first.destroyForcibly().waitFor();

            launch("second", List.of(), "127.0.0.1:" + FreePorts.next());

            assertThat(manager.awaitSession().hello().getNodeId()).isEqualTo(node);
        }
    }

    /** A host often has a single disk, so there is no space for temporary files either. */
    @Test
    void startsOnAFullDiskAndKeepsTasksRunning() throws Exception {
        assumeTrue(TmpfsDisk.isSupported(), "needs root");
        Path image = Files.createDirectories(directory.resolve("images/box/1"));
        Files.writeString(image.resolve("image.json"), "{\"Cmd\": [\"/bin/sleep\", \"1000\"]}");
        Path data = directory.resolve("data");
        try (TmpfsDisk disk = TmpfsDisk.mount(data); FakeManager manager = FakeManager.onLoopback("cluster")) {
            manager.enroll(data);
            Process first = launch("first", manager);
            FakeSession session = manager.awaitSession();
            session.assign(assignments("task1", TaskState.TASK_STATE_RUNNING, TaskState.TASK_STATE_ASSIGNED));
            ProcessHandle task =
                    ProcessHandle.of(awaitState(session, TaskState.TASK_STATE_RUNNING).getContainer().getPid())
                            .orElseThrow();
            disk.fill();
            first.destroyForcibly().waitFor();

            launch("second", List.of("-Djava.io.tmpdir=" + data), manager.hostAndPort());
            FakeSession nextSession = manager.awaitSession();
            assertThat(nextSession.hello().getHeldTaskIdsList()).containsExactly("task1");
            nextSession.assign(assignments("task1", TaskState.TASK_STATE_RUNNING, TaskState.TASK_STATE_RUNNING));
            nextSession.assign(assignments("task2", TaskState.TASK_STATE_RUNNING, TaskState.TASK_STATE_ASSIGNED));
            assertThat(awaitState(nextSession, TaskState.TASK_STATE_REJECTED).getError())
                    .contains("No space left on device");
            assertThat(task.isAlive()).isTrue();

            disk.free();
            nextSession.assign(assignments("task3", TaskState.TASK_STATE_RUNNING, TaskState.TASK_STATE_ASSIGNED));
            awaitState(nextSession, TaskState.TASK_STATE_RUNNING);
            nextSession.assign(assignments("task1", TaskState.TASK_STATE_REMOVE, TaskState.TASK_STATE_RUNNING));
            assertThat(task.onExit()).succeedsWithin(TIMEOUT);
            nextSession.assign(assignments("task3", TaskState.TASK_STATE_REMOVE, TaskState.TASK_STATE_RUNNING));
            awaitState(nextSession, TaskState.TASK_STATE_SHUTDOWN);
        }
    }

    /** The process takes a while to start listening; clients that connect earlier wait. */
    @Test
    void proxiesAPublishedPortToATask() throws Exception {
        Path image = Files.createDirectories(directory.resolve("images/box/1"));
        Files.writeString(image.resolve("image.json"), new Gson().toJson(Map.of("Cmd",
                List.of(JAVA, "-Xmx32m", "-cp", System.getProperty("java.class.path"), PortProgram.class.getName()))));
        try (FakeManager manager = FakeManager.onLoopback("cluster")) {
            manager.enroll(directory.resolve("data"));
            launch("agent", manager);
            FakeSession session = manager.awaitSession();
            IngressPort port = IngressPort.newBuilder().setTargetPort(80).setPublishedPort(FreePorts.next())
                    .setOnlyAt("127.0.0.1").build();
            Assignments assignments = assignments(TaskState.TASK_STATE_RUNNING, TaskState.TASK_STATE_ASSIGNED);
            session.assign(assignments.toBuilder()
                    .setChanged(0, assignments.getChanged(0).toBuilder().addEndpointPorts(port))
                    .build());
            awaitState(session, TaskState.TASK_STATE_RUNNING);
            String trafficAddress = session.hello().getDescription().getTrafficAddress();
            assertThat(trafficAddress).startsWith("127.0.0.1:");
            session.sendRoutes(Routes.newBuilder().setIndex(7).setComplete(true).addChanged(Route.newBuilder()
                    .setServiceId("web")
                    .addPorts(port)
                    .setTasksExpected(true)
                    .addTargets(RouteTarget.newBuilder().setTaskId("task1").setNodeId(session.hello().getNodeId())
                            .setTrafficAddress(trafficAddress)))
                    .build());
            assertThat(session.awaitRouteAck()).isEqualTo(7);
            Socket client = Awaitility.await().atMost(TIMEOUT).ignoreExceptions()
                    .until(() -> new Socket(InetAddress.getLoopbackAddress(), port.getPublishedPort()),
                            Socket::isConnected);
            try (client) {
                assertThat(client.getInputStream().readAllBytes()).asString().isEqualTo("hello");
            }
            session.assign(assignments(TaskState.TASK_STATE_REMOVE, TaskState.TASK_STATE_RUNNING));
            awaitState(session, TaskState.TASK_STATE_SHUTDOWN);
        }
    }

    @Test
    void distrustsAForeignManagerAndReportsWhyDespiteADeadOne() throws Exception {
        Files.createDirectories(directory.resolve("images"));
        try (FakeManager manager = FakeManager.onLoopback("cluster");
                FakeManager other = FakeManager.onLoopback("cluster")) {
            manager.enroll(directory.resolve("data"));
            Process agent = launch("misled", List.of(), other.hostAndPort() + ",127.0.0.1:" + FreePorts.next());
            Awaitility.await().atMost(TIMEOUT).untilAsserted(() -> assertThat(directory.resolve("misled.err")).content()
                    .contains("No session with a manager; retrying", "the certificate was not issued by this cluster",
                            "the root was rotated", "Connection refused"));
            agent.destroy();
            assertThat(agent.waitFor()).isZero();
        }
    }

    @Test
    void doesNotSendATokenToAnotherCluster() throws Exception {
        CertificateAuthority other = CertificateAuthority.create("other", new SecureRandom(), Instant.now());
        JoinToken token = JoinToken.of(other.root(), JoinToken.newSecret(new SecureRandom()));
        try (FakeManager manager = FakeManager.onLoopback("cluster")) {
            Process process = launch("process", manager, "--token", token.text());
            assertThat(process.waitFor()).isEqualTo(1);
            assertThat(directory.resolve("process.err")).content()
                    .contains("mure agent: " + manager.hostAndPort() + ": remote CA does not match fingerprint")
                    .doesNotContain(token.text());
        }
    }

    @Test
    void requestsAJoinTokenForAnExpiredCertificateWithAnUnknownKey() throws Exception {
        try (FakeManager manager = FakeManager.onLoopback("cluster")) {
            Instant issuedAt = Instant.now().minus(CertificateAuthority.NODE_LIFETIME).minusSeconds(10);
            manager.enroll(directory.resolve("data"), issuedAt);
            Process process = launch("process", manager);
            assertThat(process.waitFor()).isEqualTo(1);
            assertThat(Files.readAllLines(directory.resolve("process.err"))).last().asString()
                    .isEqualTo("mure agent: the certificate of this node is not valid, and could not be renewed:"
                            + " a valid join token is necessary");
        }
    }

    private static TaskStatus awaitState(FakeSession session, TaskState state) throws InterruptedException {
        while (true) {
            StatusReport report = session.awaitReport();
            session.acknowledge(report);
            for (TaskObservation observation : report.getObservationsList()) {
                if (observation.getStatus().getState() == state) {
                    return observation.getStatus();
                }
            }
        }
    }

    private static Assignments assignments(TaskState desired, TaskState observed) {
        return assignments("task1", desired, observed);
    }

    private static Assignments assignments(String task, TaskState desired, TaskState observed) {
        return Assignments.newBuilder()
                .setClusterEpoch(1)
                .setAppliedIndex(1)
                .addChanged(Assignment.newBuilder()
                        .setTaskId(task)
                        .setServiceName("web")
                        .setSlot(1)
                        .setSpec(TaskSpec.newBuilder().setContainer(ContainerSpec.newBuilder().setImage("box:1")))
                        .setDesired(DesiredState.newBuilder().setState(desired))
                        .setObserved(observed))
                .build();
    }

    private Process launch(String name, FakeManager manager, String... flags) throws IOException {
        return launch(name, List.of(), manager.hostAndPort(), flags);
    }

    private Process launch(String name, List<String> jvmOptions, String join, String... flags)
            throws IOException {
        List<String> command = new ArrayList<>(List.of(JAVA));
        command.addAll(jvmOptions);
        command.addAll(List.of("-XX:+UseSerialGC", "-Xmx128m", "--sun-misc-unsafe-memory-access=allow",
                "--enable-native-access=ALL-UNNAMED",
                "-Dlogback.configurationFile=logback.xml", "-cp", System.getProperty("java.class.path"),
                AgentMain.class.getName(), "--data-dir",
                directory.resolve("data").toString(), "--name", "worker", "--join", join,
                "--runtime",
                "process",
                "--images", directory.resolve("images").toString()));
        command.addAll(List.of(flags));
        ProcessBuilder builder = new ProcessBuilder(command);
        builder.environment().put("MURE_DISK_SPACE_CHECK", "off"); // The host's disk may be nearly full.
        Process process = builder
                .redirectOutput(directory.resolve(name + ".out").toFile())
                .redirectError(directory.resolve(name + ".err").toFile())
                .start();
        processes.add(process);
        return process;
    }
}
