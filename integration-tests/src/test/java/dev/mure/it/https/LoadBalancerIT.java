package dev.mure.it.https;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.it.cluster.CommandWaits;
import dev.mure.lab.AgentRuntime;
import dev.mure.lab.ClusterHarness;
import dev.mure.lab.ClusterShape;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Checks a node as a load balancer does, while the operator changes the cluster. */
@Tag("long")
@Tag("domains")
class LoadBalancerIT {

    private static final String CHECK = "GET /.well-known/mure/health HTTP/1.0\r\n\r\n";

    @AutoClose
    private final ClusterHarness cluster = ClusterHarness.start(ClusterShape.of(1, 1), new AgentRuntime.Processes());

    private String mure(String arguments) {
        return cluster.cli().run(arguments.split(" ", -1)).succeeded();
    }

    private void awaitStatus(String request, int status) {
        CommandWaits.awaiting("the node responds with " + status).ignoreExceptions()
                .until(() -> exchange(request).startsWith("HTTP/1.1 " + status));
    }

    private String exchange(String request) throws IOException {
        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), cluster.httpPort())) {
            socket.getOutputStream().write(request.getBytes(US_ASCII));
            return new String(socket.getInputStream().readAllBytes(), US_ASCII);
        }
    }

    @Test
    void aNodeFollowsItsAvailabilityAndTheSettingsForProxies() throws IOException {
        String proxied = "PROXY TCP4 192.0.2.7 127.0.0.1 4711 80\r\n" + CHECK;
        mure("service create -d --name web --replicas 0 --domain a.test:80,tls=off web:1");
        awaitStatus(CHECK, 200);
        assertThat(exchange(proxied)).startsWith("HTTP/1.1 400");

        mure("swarm update --trusted-proxy 127.0.0.1 --proxy-protocol");
        awaitStatus(proxied, 200);
        mure("node update --availability drain a1");
        awaitStatus(CHECK, 503);
        mure("node update --availability active a1");
        awaitStatus(CHECK, 200);
    }
}
