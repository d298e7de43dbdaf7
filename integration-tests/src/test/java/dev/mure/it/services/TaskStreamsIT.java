package dev.mure.it.services;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mure.it.ObservedService;
import dev.mure.it.SharedCluster;
import dev.mure.lab.CliResult;
import dev.mure.lab.ClusterHarness;
import dev.mure.lab.FreePorts;
import dev.mure.lab.ManagerNode;
import dev.mure.lab.MureCli;
import dev.mure.lab.MureProcess;
import dev.mure.lab.RunningCli;
import dev.mure.lab.SystemCommand;
import dev.mure.v1.Node;
import dev.mure.v1.NodeView;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests logs, exec and port forwarding while managers, agents and clients are killed. */
@Tag("long")
@Tag("services")
@Order(SharedCluster.POOLED_ORDER)
class TaskStreamsIT {

    private static final Duration TIMEOUT = ClusterHarness.CONVERGENCE_TIMEOUT;

    @RegisterExtension
    static final SharedCluster SHARED = SharedCluster.pooled();

    /** Each task prints consecutive numbers, so that both a gap and a duplicate line are detected. */
    @Test
    void followedLogHasNoGapsOrDuplicatesAcrossAManagerFailure() {
        ClusterHarness cluster = SHARED.get();
        MureCli mure = cluster.cli();
        mure.run("service", "create", "--name", "count", "--replicas", "3", "counting:1").succeeded();
        RunningCli follower = mure.start("service", "logs", "--follow", "count");
        awaitMoreLines(mure, "count", 50);

        ManagerNode connectedManager = cluster.managers().getFirst();
        connectedManager.process().kill();
        awaitMoreLines(mure, "count", 100);
        connectedManager.process().start();
        mure.run("service", "rm", "count").succeeded();

        CliResult followed = follower.await(TIMEOUT);
        assertThat(followed.exitCode()).as("%s", followed.err()).isZero();
        Map<String, List<String>> byTask = followed.out()
                .lines()
                .map(line -> line.split(" +\\| ", 2))
                // A shell that is stopped may report that its sleep was terminated.
                .filter(parts -> !parts[1].equals("Terminated"))
                .collect(Collectors.groupingBy(parts -> parts[0], TreeMap::new,
                        Collectors.mapping(parts -> parts[1], Collectors.toList())));
        assertThat(byTask.keySet()).hasSize(3).allMatch(task -> task.matches("count\\.[123]\\.\\w{12}@\\w+"));
        assertThat(byTask.values()).allSatisfy(
                lines -> assertThat(lines).hasSizeGreaterThan(50)
                        .isEqualTo(IntStream.rangeClosed(1, lines.size()).mapToObj(Integer::toString).toList()));
    }

    @Test
    void aSearchWaitsForTheAgentsThatHaveLostTheirLeader() {
        ClusterHarness cluster = SHARED.get();
        MureCli mure = cluster.cli();
        mure.run("service", "create", "--name", "searched", "--replicas", "3", "counting:1").succeeded();
        awaitMoreLines(mure, "searched", 10);
        ManagerNode leader = cluster.awaitLeader();

        leader.process().kill();
        CliResult search = mure.run("service", "logs", "--raw", "--since", "1h", "searched");
        leader.process().start();

        assertThat(search.err()).isEmpty();
        assertThat(search.succeeded().lines()).filteredOn("1"::equals).hasSize(3);
    }

    /** The agent is frozen until the requests have arrived, so the state still names the dead manager for its session. */
    @Test
    void execAndLogsWaitForAnAgentWhoseManagerWasKilled() {
        ClusterHarness cluster = SHARED.get();
        cluster.cli().run("service", "create", "--name", "single", "counting:1").succeeded();
        awaitMoreLines(cluster.cli(), "single", 1);
        Node node = nodeOf("single");
        MureProcess agent = cluster.agent(node.getName());
        ManagerNode killed = managerWhere(id -> id.equals(node.getSession().getManagerId()));
        ManagerNode survivor = managerWhere(id -> !id.equals(node.getSession().getManagerId()));
        MureCli mure = cluster.cli(survivor.host());
        int logLength = survivor.process().log().length();

        agent.pause();
        killed.kill();
        RunningCli logs;
        RunningCli command;
        try {
            logs = mure.start("service", "logs", "--raw", "single");
            command = mure.start("exec", "single", "echo", "hello");
            await("the command has arrived").atMost(TIMEOUT)
                    .until(() -> survivor.process().log().indexOf(" of single", logLength) >= 0);
        } finally {
            agent.resume();
            killed.process().start();
        }

        CliResult output = logs.await(TIMEOUT);
        CliResult echo = command.await(TIMEOUT);
        assertThat(output.err() + echo.err()).isEmpty();
        assertThat(output.succeeded().lines()).startsWith("1", "2");
        assertThat(echo.succeeded().lines()).containsExactly("hello");
    }

    /** The follower keeps the agent indexing new output, so that the log also grows during a read. */
    @Test
    void tailPrintsNoMoreLinesThanRequestedOfATaskThatKeepsWriting() {
        MureCli mure = SHARED.get().cli();
        mure.run("service", "create", "--name", "busy", "counting:1").succeeded();
        RunningCli follower = mure.start("service", "logs", "--follow", "busy");
        awaitMoreLines(mure, "busy", 20);

        for (int read = 0; read < 10; read++) {
            assertThat(mure.run("service", "logs", "--tail", "2", "busy").succeeded().lines()).hasSize(2);
            assertThat(mure.run("service", "logs", "--tail", "2", "--until", "2100-01-01", "busy").succeeded().lines())
                    .hasSize(2);
        }
        follower.kill();
    }

    /** Waits until each task has written the given number of additional lines. */
    private static void awaitMoreLines(MureCli mure, String service, int lines) {
        int before = minLineCount(mure, service);
        await().atMost(TIMEOUT).until(() -> minLineCount(mure, service) > before + lines);
    }

    private static int minLineCount(MureCli mure, String service) {
        return mure.run("service", "logs", "--raw", "--tail", "1", service).succeeded().lines()
                .mapToInt(Integer::parseInt).min().orElse(0);
    }

    /**
     * Applies to all commands. A command that changes something then reports the outcome as unknown, instead of
     * claiming success.
     */
    @Test
    void commandExitsWhenItsReaderIsGone() {
        MureCli mure = SHARED.get().cli();
        CliResult created = mure.runForFirstLine("service", "create", "--name", "talk", "--update-monitor", "1h",
                "talking:1");
        assertThat(created.err())
                .startsWith("mure: the output pipe was closed: the operation continues in background, use 'mure"
                        + " service ps ")
                .endsWith("\nexit code 4\n");
        awaitExecReady(mure, "talk");

        CliResult followed = mure.runForFirstLine("service", "logs", "--follow", "--raw", "talk");
        assertThat(followed.out()).isEqualTo("x".repeat(99) + "\n");
        assertThat(followed.err()).isEqualTo("exit code 0\n");

        CliResult command = mure.runForFirstLine("exec", "talk", "yes", "100004");
        assertThat(command.out()).isEqualTo("100004\n");
        assertThat(command.err()).isEqualTo("exit code 0\n");
        awaitProcessesGone("100004");
    }

    @Test
    void forwardsALocalPortToATask() throws IOException {
        MureCli mure = SHARED.get().cli();
        int port = FreePorts.next();
        mure.run("service", "create", "--name", "shout", "--env", "PORT=" + port, "--publish",
                "mode=host,target=80,published=" + port, "shouting:1").succeeded();

        int localPort = FreePorts.next();
        RunningCli forward = mure.start("forward", "shout", localPort + ":80");
        for (int i = 0; i < 3; i++) {
            try (Socket socket = connect(localPort)) {
                socket.getOutputStream().write(("hello " + i).getBytes(StandardCharsets.US_ASCII));
                socket.shutdownOutput();
                assertThat(socket.getInputStream().readAllBytes()).asString().isEqualTo("HELLO " + i);
            }
        }
        forward.interrupt();
        assertThat(forward.await(TIMEOUT).exitCode()).isEqualTo(130);

        assertThat(mure.run("forward", "shout", "81").err())
                .isEqualTo("mure: port 81 of the task can't be reached from its node\n");
    }

    /** The end of the client's call is behind input that nothing reads. */
    @Test
    void forwardClosesItsConnectionToATaskThatDoesNotReadWhenKilled() throws IOException {
        MureCli mure = SHARED.get().cli();
        int port = FreePorts.next();
        mure.run("service", "create", "--name", "deaf", "--env", "PORT=" + port, "--publish",
                "mode=host,target=80,published=" + port, "steered:1", """
                        exec perl -MIO::Socket::INET -e '
                            $server = IO::Socket::INET->new(Listen => 9, LocalPort => $ENV{PORT}) or die; sleep'""")
                .succeeded();
        await().atMost(TIMEOUT).until(() -> !sockets("state listening sport = :" + port).isBlank());

        int localPort = FreePorts.next();
        RunningCli forward = cliWithoutSessionOf("deaf").start("forward", "deaf", localPort + ":80");
        connect(localPort).close();
        try (SocketChannel client =
                SocketChannel.open(new InetSocketAddress(InetAddress.getLoopbackAddress(), localPort))) {
            client.configureBlocking(false);
            ByteBuffer data = ByteBuffer.allocate(1 << 22);
            await("all buffers are full").atMost(TIMEOUT).during(Duration.ofSeconds(2))
                    .until(() -> client.write(data.clear()) == 0);
            assertThat(openSocketsTo(port)).isNotBlank();
            assertThat(openSocketsAt(port)).isNotBlank();

            forward.kill();

            await().atMost(TIMEOUT).untilAsserted(() -> assertThat(openSocketsTo(port)).isBlank());
            await().atMost(TIMEOUT).untilAsserted(() -> assertThat(openSocketsAt(port)).isBlank());
        }
    }

    /** Returns a client of a manager that reaches the agent of the service's task only through another manager. */
    private static MureCli cliWithoutSessionOf(String service) {
        String managerId = nodeOf(service).getSession().getManagerId();
        return SHARED.get().cli(managerWhere(id -> !id.equals(managerId)).host());
    }

    /** Returns the node of the service's only task. */
    private static Node nodeOf(String service) {
        String nodeId = new ObservedService(SHARED.get(), service).runningTasks(1).getFirst().getNodeId();
        return nodes().filter(node -> node.getId().equals(nodeId)).findFirst().orElseThrow();
    }

    private static ManagerNode managerWhere(Predicate<String> nodeId) {
        Node manager = nodes().filter(node -> node.hasManager() && nodeId.test(node.getId())).findFirst().orElseThrow();
        return SHARED.get().manager(manager.getName());
    }

    private static Stream<Node> nodes() {
        return SHARED.get().reader().nodes().stream().map(NodeView::getNode);
    }

    /** Lists the task's ends. */
    private static String openSocketsAt(int port) {
        return sockets("state established sport = :" + port);
    }

    /** Lists the agent's ends. One that is closed without a reset stays in FIN-WAIT-1, behind its unread data. */
    private static String openSocketsTo(int port) {
        return sockets("state established state fin-wait-1 dport = :" + port);
    }

    private static String sockets(String filter) {
        return SystemCommand.run(List.of("sh", "-c", "ss --no-header --tcp --numeric " + filter));
    }

    private static Socket connect(int port) {
        return await().atMost(TIMEOUT).ignoreExceptions()
                .until(() -> new Socket(InetAddress.getLoopbackAddress(), port), Objects::nonNull);
    }

    @Test
    void execLeavesNoProcessesWhenClientManagerOrAgentDies() {
        ClusterHarness cluster = SHARED.get();
        MureCli mure = cluster.cli();
        mure.run("service", "create", "--name", "web", "redis:3.0.6").succeeded();

        RunningCli client = startLongCommand(mure, "web", "100001");
        client.kill();
        awaitProcessesGone("100001");

        // The end of this client's call is behind input that nothing reads.
        RunningCli blocked =
                mure.startTyping("exec setsid sh -c \"mure exec -i web.1 sh -c 'head -c 2000000 >/dev/null;"
                        + " sleep 1; sleep 100007; true' </dev/zero\"");
        await().atMost(TIMEOUT).until(() -> countProcesses("100007") == 1);
        blocked.kill();
        awaitProcessesGone("100007");

        RunningCli throughKilledManager = startLongCommand(mure, "web", "100002");
        ManagerNode manager = cluster.managers().getFirst();
        manager.process().kill();
        awaitProcessesGone("100002");
        CliResult lost = throughKilledManager.await(TIMEOUT);
        assertThat(lost.exitCode()).isEqualTo(4);
        assertThat(lost.err())
                .startsWith("mure: the connection to the command was lost, and its agent may take 30 s to end it");
        manager.process().start();

        RunningCli throughKilledAgent = startLongCommand(mure, "web", "100003");
        cluster.agents().forEach(MureProcess::kill);
        throughKilledAgent.await(TIMEOUT);
        cluster.agents().forEach(MureProcess::start);
        awaitProcessesGone("100003");
    }

    @Test
    void execEndsAlthoughItsManagerHangs() {
        ClusterHarness cluster = SHARED.get();
        MureCli mure = cluster.cli();
        mure.run("service", "create", "--name", "quiet", "redis:3.0.6").succeeded();
        RunningCli command = startLongCommand(mure, "quiet", "100008");
        MureProcess manager = cluster.managers().getFirst().process();

        manager.pause();
        try {
            await("the command's processes are gone").atMost(Duration.ofSeconds(30))
                    .until(() -> countProcesses("100008") == 0);
            assertThat(command.await(TIMEOUT).exitCode()).isEqualTo(4);
        } finally {
            manager.resume();
        }
    }

    /** Starts a command that would run for about a day and spawns a child process. */
    private static RunningCli startLongCommand(MureCli mure, String service, String seconds) {
        awaitExecReady(mure, service);
        RunningCli command = mure.start("exec", service + ".1", "sh", "-c", "sleep " + seconds + " & sleep " + seconds);
        await().atMost(TIMEOUT).until(() -> countProcesses(seconds) == 2);
        return command;
    }

    private static void awaitExecReady(MureCli mure, String service) {
        await().atMost(TIMEOUT).untilAsserted(() -> assertThat(mure.run("exec", service, "true").exitCode()).isZero());
    }

    private static void awaitProcessesGone(String seconds) {
        await("the command's processes are gone").atMost(TIMEOUT).until(() -> countProcesses(seconds) == 0);
    }

    private static long countProcesses(String seconds) {
        return ProcessHandle.allProcesses()
                .filter(process -> process.info().command().filter(name -> name.matches(".*/(sleep|yes)")).isPresent()
                        && process.info().arguments().filter(arguments -> arguments[0].equals(seconds)).isPresent())
                .count();
    }
}
