package dev.mure.agent.runtime.docker;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.agent.json.JsonView;
import dev.mure.agent.json.JsonViews;
import dev.mure.agent.runtime.docker.engine.InspectedContainer;
import dev.mure.agent.runtime.docker.engine.ProcessConfig;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class PortReadinessProbeTest {

    private static final Instant STARTED = Instant.parse("2026-11-23T10:00:00Z");
    private static final String HEADER =
            "  sl  local_address rem_address   st tx_queue rx_queue tr tm->when retrnsmt   uid\n";
    private static final String TAIL = " 00000000:00000000 00:00000000 00000000     0        0 4711 1\n";
    private static final String ENGINE_DNS = "   0: 0B00007F:9C41 00000000:0000 0A" + TAIL;
    private static final String SERVER = "   1: 00000000:18EB 00000000:0000 0A" + TAIL;
    private static final String CLIENT = "   1: 0200A8C0:A0F2 0300A8C0:18EB 01" + TAIL;
    private static final String SERVER_6 =
            "   0: 00000000000000000000000000000000:0050 00000000000000000000000000000000:0000 0A" + TAIL;
    private static final String LOOPBACK_6 =
            "   0: 00000000000000000000000001000000:0050 00000000000000000000000000000000:0000 0A" + TAIL;

    @TempDir
    private Path proc;

    @Test
    void waitsUntilTheServerListensOnANonLoopbackAddress() throws Exception {
        assertThat(isAwaited(HEADER + ENGINE_DNS, HEADER)).isTrue();
        assertThat(isAwaited(HEADER + ENGINE_DNS + CLIENT, HEADER + LOOPBACK_6)).isTrue();
        assertThat(isAwaited(HEADER + ENGINE_DNS + SERVER, HEADER)).isFalse();
        assertThat(isAwaited(HEADER, HEADER + SERVER_6)).isFalse();
    }

    @Test
    void waitsOnlyWhenNeededAndOnlyUntilTheTimeout() throws Exception {
        writeSocketTables(HEADER, HEADER);
        assertThat(isAwaited(container("shop", "{\"80/tcp\": {}}", ""), STARTED.plusSeconds(9))).isTrue();
        assertThat(isAwaited(container("shop", "{\"80/tcp\": {}}", ""), STARTED.plusSeconds(11))).isFalse();
        assertThat(isAwaited(container("bridge", "{\"80/tcp\": {}}", ""), STARTED)).isFalse();
        assertThat(isAwaited(container("shop", "{\"53/udp\": {}}", ""), STARTED)).isFalse();
        assertThat(isAwaited(container("shop", "null", ""), STARTED)).isFalse();
        assertThat(
                isAwaited(container("shop", "{\"80/tcp\": {}}", ", \"Health\": {\"Status\": \"starting\"}"), STARTED))
                .isFalse();
    }

    @Test
    void doesNotWaitIfTheContainerProcessIsNotVisible() throws Exception {
        assertThat(isAwaited(container("shop", "{\"80/tcp\": {}}", ""), STARTED)).isFalse();
    }

    @Test
    void doesNotWaitForAPortExposedOnlyByPublishing() throws Exception {
        writeSocketTables(HEADER, HEADER);
        InspectedContainer published = InspectedContainer.of(JsonViews.of("""
                {"State": {"Status": "running", "Pid": 7, "StartedAt": "%s"}, "Image": "sha256:1",
                 "NetworkSettings": {"Networks": {"shop": {}}},
                 "HostConfig": {"PortBindings": {"9001/tcp": [{"HostPort": "9001"}]}},
                 "Config": {"ExposedPorts": {"9001/tcp": {}}}}
                """.formatted(STARTED)));

        assertThat(isAwaited(published, STARTED)).isFalse();
        PortReadinessProbe exposed = new PortReadinessProbe(proc, _ -> Optional.of(published.config()));
        assertThat(exposed.isAwaitingListen(published, STARTED)).as("the image exposes it too").isTrue();
        PortReadinessProbe unknown = new PortReadinessProbe(proc, _ -> Optional.empty());
        assertThat(unknown.isAwaitingListen(published, STARTED)).as("the image may expose it too").isTrue();
    }

    private boolean isAwaited(String tcp, String tcp6) throws Exception {
        writeSocketTables(tcp, tcp6);
        return isAwaited(container("shop", "{\"80/tcp\": {}}", ""), STARTED);
    }

    private boolean isAwaited(InspectedContainer container, Instant now) throws Exception {
        return new PortReadinessProbe(proc, _ -> Optional.of(ProcessConfig.of(JsonView.EMPTY)))
                .isAwaitingListen(container, now);
    }

    private void writeSocketTables(String tcp, String tcp6) throws Exception {
        Path net = Files.createDirectories(proc.resolve("7/net"));
        Files.writeString(net.resolve("tcp"), tcp);
        Files.writeString(net.resolve("tcp6"), tcp6);
    }

    private static InspectedContainer container(String network, String exposed, String health) throws Exception {
        return InspectedContainer.of(JsonViews.of("""
                {"State": {"Status": "running", "Pid": 7, "StartedAt": "%s"%s},
                 "NetworkSettings": {"Networks": {"%s": {}}},
                 "Config": {"ExposedPorts": %s}}
                """.formatted(STARTED, health, network, exposed)));
    }
}
