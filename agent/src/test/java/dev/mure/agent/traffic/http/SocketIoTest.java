package dev.mure.agent.traffic.http;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.agent.traffic.TestNodes.TestNode;
import dev.mure.v1.RouteTarget;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests {@code sticky} with Socket.IO's own server and client, whose sessions span several requests. */
@Tag("long")
@Tag("domains")
@Timeout(360)
class SocketIoTest extends HttpProxyFixture {
    private static final String VERSION = "4.8.3";

    @Test
    void everyClientConnectsToOneOfTwoReplicasThroughAlternatingNodes(@TempDir Path directory) throws Exception {
        run("npm", "install", "--prefix", directory.toString(), "--no-audit", "--no-fund", "--ignore-scripts",
                "socket.io@" + VERSION, "socket.io-client@" + VERSION);
        String script = Files.copy(Path.of("src/test/resources/socket-io.js"), directory.resolve("main.js")).toString();
        RouteTarget[] replicas = {server(script, local, "a"), server(script, remote, "b")};
        for (TestDomain entry : List.of(shop, new TestDomain(remote))) {
            entry.domain.setSticky(true);
            entry.serve(replicas);
        }

        String outcomes = run("node", "--no-warnings", script, "clients", Integer.toString(local.httpPorts.http()),
                Integer.toString(remote.httpPorts.http()));

        assertThat(outcomes.lines()).hasSize(30).containsOnly("websocket to a", "websocket to b");
    }

    private RouteTarget server(String script, TestNode node, String name) throws IOException {
        Process server =
                new ProcessBuilder("node", "--no-warnings", script, "server", name).redirectErrorStream(true).start();
        resources.add(server::destroy);
        return node.addTask(name,
                new InetSocketAddress(InetAddress.getLoopbackAddress(),
                        Integer.parseInt(server.inputReader().readLine())));
    }
}
