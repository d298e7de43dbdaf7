package dev.mure.it.traffic;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mure.it.cluster.TestImages;
import dev.mure.lab.AgentRuntime;
import dev.mure.lab.ClusterHarness;
import dev.mure.lab.ClusterShape;
import dev.mure.lab.FreePorts;
import dev.mure.lab.MureProcess;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Restarts an agent's system service, as an upgrade does. */
@Tag("long")
@Tag("networks")
class AgentRestartedIT {

    /** Echoes each line in upper case. */
    private static final String ECHO_SCRIPT = """
            exec perl -MIO::Socket::INET -e '
                $door = IO::Socket::INET->new(Listen => 9, LocalPort => $ENV{PORT}, ReuseAddr => 1) or die;
                while ($client = $door->accept) { next if fork; print $client uc while <$client>; exit }'""";

    @Test
    void connectionsToPublishedPortsSurviveARestart() throws Exception {
        try (ClusterHarness cluster = ClusterHarness.start(ClusterShape.of(1, 1), new AgentRuntime.Processes())) {
            TestImages.addTo(cluster);
            cluster.agent("a1").terminate();
            MureProcess agent = cluster.withSystemdSettings(cluster.agent("a1"));
            agent.start();
            int port = FreePorts.next();
            cluster.cli()
                    .run("service", "create", "--name", "shout", "--publish", port + ":80", "steered:1", ECHO_SCRIPT)
                    .succeeded();
            await().atMost(ClusterHarness.CONVERGENCE_TIMEOUT).ignoreExceptions().until(() -> sendHello(port),
                    "HELLO"::equals);

            ProcessHandle oldProxyProcess =
                    ProcessHandle.of(agent.pid()).orElseThrow().children().findFirst().orElseThrow();
            try (Socket connection = connect(port)) {
                assertThat(exchange(connection, "before")).isEqualTo("BEFORE");
                agent.terminate();
                assertThat(agent.awaitExit()).isZero();
                assertThat(exchange(connection, "while it is away")).isEqualTo("WHILE IT IS AWAY");
                agent.start();
                await().atMost(ClusterHarness.CONVERGENCE_TIMEOUT).ignoreExceptions().until(() -> sendHello(port),
                        "HELLO"::equals);
                assertThat(exchange(connection, "after")).isEqualTo("AFTER");
                assertThat(oldProxyProcess.isAlive()).isTrue();
            }
            await("the previous proxy process exits").atMost(ClusterHarness.CONVERGENCE_TIMEOUT)
                    .until(() -> !oldProxyProcess.isAlive());
            agent.terminate();
        }
    }

    private static Socket connect(int port) throws IOException {
        return new Socket(InetAddress.getLoopbackAddress(), port);
    }

    private static String sendHello(int port) throws IOException {
        try (Socket socket = connect(port)) {
            return exchange(socket, "hello");
        }
    }

    private static String exchange(Socket socket, String line) throws IOException {
        socket.setSoTimeout((int) ClusterHarness.CONVERGENCE_TIMEOUT.toMillis());
        socket.getOutputStream().write((line + "\n").getBytes(StandardCharsets.US_ASCII));
        return new BufferedReader(new InputStreamReader(socket.getInputStream(), StandardCharsets.US_ASCII)).readLine();
    }
}
