package dev.mure.it.https;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.it.cluster.CommandWaits;
import dev.mure.it.services.PacedLoad;
import dev.mure.lab.AgentRuntime;
import dev.mure.lab.ClusterHarness;
import dev.mure.lab.ClusterShape;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.Socket;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Updates the only task of a service stop-first, while it has requests that never end. */
@Tag("long")
@Tag("domains")
class SingleReplicaIT {

    private static final String DOMAIN = "shop.test";

    @AutoClose
    private final ClusterHarness cluster = ClusterHarness.start(ClusterShape.of(1, 1), new AgentRuntime.Processes());

    /** With the usual drain period, new requests would wait for the successor in vain. */
    @Test
    void openRequestsDoNotKeepTheDomainDown() throws IOException {
        BackendProgram.addImage(cluster, "backend:1");
        cluster.cli().run("service", "create", "--name", "shop", "--domain", "name=" + DOMAIN + ",target=80,tls=off",
                "--domain", "name=socket.test,target=81,tls=off", "--domain", "name=grpc.test,target=82,tls=off",
                "--health-http", "/:80", "--health-start-period", "2m", "--health-start-interval", "200ms",
                "--update-monitor", "1s", "backend:1").succeeded();
        CommandWaits.awaiting("the domain is served").until(() -> PacedLoad.succeeds(DOMAIN, cluster.httpPort()));

        try (Socket _ = request("/never"); Socket stream = request("/events")) {
            BufferedReader events = new BufferedReader(new InputStreamReader(stream.getInputStream(), US_ASCII));
            assertThat(events.lines().anyMatch("data: first"::equals)).isTrue();
            PacedLoad load = new PacedLoad(DOMAIN, cluster.httpPort(), 10);
            try (load) {
                cluster.cli().run("service", "update", "--force", "shop").succeeded();
            }

            assertThat(events.lines()).as("the stream ends with its last chunk").contains("0");
            assertThat(load.sent()).isPositive();
            assertThat(load.failed()).isZero();
        }
    }

    private Socket request(String path) throws IOException {
        Socket socket = new Socket(InetAddress.getLoopbackAddress(), cluster.httpPort());
        socket.setSoTimeout(Math.toIntExact(ClusterHarness.CONVERGENCE_TIMEOUT.toMillis()));
        socket.getOutputStream().write(
                ("GET " + path + " HTTP/1.1\r\nHost: " + DOMAIN + "\r\nConnection: close\r\n\r\n").getBytes(US_ASCII));
        return socket;
    }
}
