package dev.mure.it.traffic;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import dev.mure.it.SharedCluster;
import dev.mure.it.docker.DockerEngine;
import dev.mure.it.docker.HostImages;
import dev.mure.lab.AgentRuntime;
import dev.mure.lab.ClusterHarness;
import dev.mure.lab.ClusterShape;
import dev.mure.lab.MureCli;
import dev.mure.testing.ThirdPartyTools;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledIfSystemProperty;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Runs an unmodified Prometheus with its Swarm service discovery and the alert rules from the manual. */
@Order(1)
@DisabledIfSystemProperty(named = "mure.docker", matches = "host", disabledReason = "has an engine on each host")
@Tag("long")
@Tag("docker-api")
class PrometheusIT {

    private static final EngineHosts HOSTS = new EngineHosts("m1");
    private static final int PORT = 9090;

    @RegisterExtension
    static final SharedCluster SHARED =
            SharedCluster.of(new ClusterShape(List.of("m1"), List.of("m1"), List.of("--http-port", "7372"), Set.of()),
                    PrometheusIT::engines, HOSTS::network);

    private final Path program = ThirdPartyTools.program("prometheus");
    private final ClusterHarness cluster = SHARED.get();
    private final MureCli mure = cluster.cli();

    private static AgentRuntime engines() {
        AgentRuntime engines = HOSTS.start(DockerEngine.Trait.DEFAULT_BRIDGE);
        HostImages.createBusybox(HOSTS.engine("m1").api());
        return engines;
    }

    @Test
    void scrapesAPublishedPortAndAlertsOnFailedButNotOnCompletedServices(@TempDir Path directory) throws Exception {
        create("exporter", "--publish=8099:80",
                "echo 'answer 42' >/tmp/metrics; trap exit TERM; /bin/busybox httpd -f -h /tmp & wait");
        create("completed", "--restart-condition=none", "exit 0");
        create("failed", "--restart-condition=none", "exit 1");
        create("nightly", "--schedule=17 3 29 2 *", "exit 1");
        mure.run("service", "update", "--detach", "--force", "nightly").succeeded();
        String address = HOSTS.network().host("m1").address();

        Process prometheus = start(directory, address);
        try {
            await().atMost(ClusterHarness.CONVERGENCE_TIMEOUT).untilAsserted(() -> {
                assertThat(query("targets", "activeTargets")).extracting(PrometheusIT::formatTarget)
                        .as(Files.readString(directory.resolve("log")))
                        .containsExactlyInAnyOrder("mure https://" + address + ":7372/metrics up",
                                "tasks http://" + address + ":8099/metrics up",
                                "services http://" + address + ":8099/metrics up");
                // Pending alerts count too: they fire once their `for` duration has elapsed.
                assertThat(query("alerts", "alerts")).extracting(alert -> alert.getAsJsonObject("labels"))
                        .filteredOn(labels -> labels.has("service"))
                        .extracting(labels -> getString(labels, "alertname") + " " + getString(labels, "service"))
                        .containsExactlyInAnyOrder("MureServiceDown failed", "MureServiceLacksTasks failed",
                                "MureScheduledJobFailed nightly");
                assertThat(query("alerts", "alerts")).extracting(alert -> alert.getAsJsonObject("labels"))
                        .filteredOn(labels -> getString(labels, "alertname").equals("MureProblem"))
                        .extracting(labels -> getString(labels, "name"))
                        .contains("failed", "nightly").doesNotContain("exporter", "completed");
            });
        } finally {
            prometheus.destroyForcibly().waitFor();
        }
        mure.run("service", "rm", "exporter", "completed", "failed", "nightly").succeeded();
    }

    private void create(String name, String flag, String script) {
        mure.run("service", "create", "--detach", "--name", name, "--env=PASSWORD=hidden", flag, "bb:1", "/bin/busybox",
                "sh", "-c", script)
                .succeeded();
    }

    private Process start(Path directory, String address) throws IOException {
        mure.run("swarm", "client-certificate", "-o", directory.resolve("client.pem").toString(), "prometheus")
                .succeeded();
        Path config = Files.writeString(directory.resolve("prometheus.yml"), """
                global: {scrape_interval: 2s, evaluation_interval: 1s}
                rule_files: ['%1$s']
                scrape_configs:
                  - job_name: mure
                    scheme: https
                    tls_config: &read-only
                      {server_name: mure-manager, ca_file: client.pem, cert_file: client.pem, key_file: client.pem}
                    static_configs: [{targets: ['%2$s:7372'], labels: {cluster: test}}]
                  - job_name: tasks
                    dockerswarm_sd_configs: [{host: 'unix://%3$s', role: tasks, refresh_interval: 5s}]
                  - job_name: services
                    dockerswarm_sd_configs:
                      - {host: 'https://%2$s:7372', tls_config: *read-only, role: services, refresh_interval: 5s}
                """.formatted(Path.of("../docs/prometheus/alerts.yml").toRealPath(), address,
                cluster.awaitLeader().dataDir().resolve("docker.sock")));
        List<String> command = new ArrayList<>(HOSTS.network().host("m1").launcher());
        command.addAll(List.of(program.toString(), "--config.file=" + config,
                "--storage.tsdb.path=" + directory.resolve("data"), "--web.listen-address=" + address + ":" + PORT));
        return new ProcessBuilder(command).redirectErrorStream(true).redirectOutput(directory.resolve("log").toFile())
                .start();
    }

    private static List<JsonObject> query(String endpoint, String field) {
        String response = HOSTS.httpGet("m1", PORT, "/api/v1/" + endpoint);
        assertThat(response).startsWith("{\"status\":\"success\"");
        return JsonParser.parseString(response).getAsJsonObject().getAsJsonObject("data").getAsJsonArray(field).asList()
                .stream().map(JsonElement::getAsJsonObject).toList();
    }

    private static String formatTarget(JsonObject target) {
        return getString(target, "scrapePool") + " " + getString(target, "scrapeUrl") + " "
                + getString(target, "health")
                + getString(target, "lastError");
    }

    private static String getString(JsonObject object, String field) {
        return object.get(field).getAsString();
    }
}
