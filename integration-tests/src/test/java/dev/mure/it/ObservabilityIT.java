package dev.mure.it;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import dev.mure.client.transport.HttpConnection.Request;
import dev.mure.client.transport.HttpConnection.Response;
import dev.mure.it.cluster.ScrapedMetrics;
import dev.mure.lab.ClusterHarness;
import dev.mure.lab.ManagerNode;
import dev.mure.v1.Label;
import dev.mure.v1.RequestId;
import dev.mure.v1.UpdateNodeRequest;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests the metrics, health endpoints and request logs of three managers. */
@Tag("long")
@Tag("monitoring")
@Order(SharedCluster.POOLED_ORDER)
class ObservabilityIT {

    private static final Duration TIMEOUT = Duration.ofSeconds(5);
    private static final String LEADER = "mure_raft_role{role=\"leader\"}";
    private static final String FOLLOWER = "mure_raft_role{role=\"follower\"}";

    @RegisterExtension
    static final SharedCluster SHARED = SharedCluster.pooled();

    @Test
    void metricsOfAllManagersAreConsistent() {
        ClusterHarness cluster = SHARED.get();
        ManagerNode leader = cluster.awaitLeader();
        await("one manager is the leader and the others are up to date").atMost(ClusterHarness.CONVERGENCE_TIMEOUT)
                .untilAsserted(() -> {
                    ScrapedMetrics leaderMetrics = ScrapedMetrics.of(leader);
                    double sessions = 0;
                    for (ManagerNode manager : cluster.managers()) {
                        ScrapedMetrics metrics = ScrapedMetrics.of(manager);
                        assertThat(metrics.value(LEADER)).isEqualTo(manager.equals(leader) ? 1 : 0);
                        assertThat(metrics.value(FOLLOWER)).isEqualTo(manager.equals(leader) ? 0 : 1);
                        assertThat(metrics.value("mure_ready")).isEqualTo(1);
                        assertThat(metrics.value("mure_raft_term")).isEqualTo(leaderMetrics.value("mure_raft_term"));
                        assertThat(metrics.value("mure_raft_voters")).isEqualTo(3);
                        assertThat(metrics.value("mure_raft_apply_lag_entries")).isZero();
                        assertThat(metrics.value("mure_raft_log_sync_seconds_count")).isPositive();
                        assertThat(metrics.value("mure_nodes{state=\"ready\"}")).isEqualTo(cluster.agents().size());
                        sessions += metrics.value("mure_agent_sessions");
                    }
                    assertThat(leaderMetrics.value("mure_raft_voters_answering")).isEqualTo(3);
                    assertThat(leaderMetrics.values().entrySet())
                            .filteredOn(value -> value.getKey().startsWith("mure_raft_follower_lag_entries{"))
                            .hasSize(2).allMatch(lag -> lag.getValue() == 0);
                    assertThat(sessions).isEqualTo(cluster.agents().size());
                });
    }

    @Test
    void managerWithoutQuorumReportsWhyItIsNotReady() {
        ClusterHarness cluster = SHARED.get();
        ManagerNode survivor = cluster.follower();
        List<ManagerNode> others = cluster.managers().stream().filter(manager -> !manager.equals(survivor)).toList();
        others.forEach(other -> other.process().kill());
        await("the status is reported").atMost(ClusterHarness.CONVERGENCE_TIMEOUT).untilAsserted(() -> {
            Response response = get(survivor, "/health/ready");
            assertThat(response.status()).isEqualTo(503);
            JsonObject health = JsonParser.parseString(response.text()).getAsJsonObject();
            assertThat(health.get("ready").getAsBoolean()).isFalse();
            assertThat(health.get("reason").getAsString()).startsWith("2 of 3 managers are unreachable: ")
                    .contains(others.stream().map(ManagerNode::address).toList());
            assertThat(ScrapedMetrics.of(survivor).value("mure_ready")).isZero();
        });
        assertThat(get(survivor, "/health/live").status()).isEqualTo(200);
    }

    @Test
    void forwardedRequestIsLoggedByBothManagers() throws IOException {
        ClusterHarness cluster = SHARED.get();
        ManagerNode leader = cluster.awaitLeader();
        ManagerNode follower = cluster.follower();
        String id = UUID.randomUUID().toString();
        UpdateNodeRequest request = UpdateNodeRequest.newBuilder()
                .setRequest(RequestId.newBuilder().setId(id))
                .setNode(cluster.control().nodes().getFirst().getNode().getId())
                .addAddLabels(Label.newBuilder().setKey("asked").setValue("through a follower"))
                .build();
        follower.control().withoutRetries().control().updateNode(request);
        await("both managers have logged it").atMost(ClusterHarness.CONVERGENCE_TIMEOUT).untilAsserted(() -> {
            String leaderLine = logLine(leader, id);
            assertThat(leaderLine).contains(
                    "Control/UpdateNode of an operator on a manager's machine, forwarded by another manager: OK in ");
            String followerLine = logLine(follower, id);
            assertThat(followerLine).contains("Control/UpdateNode of an operator on a manager's machine: OK in ");
            assertThat(term(followerLine)).isEqualTo(term(leaderLine));
        });
    }

    /** Returns the manager's single log line about a request. */
    private static String logLine(ManagerNode manager, String id) {
        List<String> lines = manager.process().log().lines().filter(line -> line.contains("request=" + id)).toList();
        assertThat(lines).as("lines of %s", manager.name()).singleElement().asString()
                .contains(" " + manager.name() + " term=");
        return lines.getFirst();
    }

    private static String term(String line) {
        Matcher matcher = Pattern.compile(" term=(\\d+) ").matcher(line);
        assertThat(matcher.find()).as(line).isTrue();
        return matcher.group(1);
    }

    private static Response get(ManagerNode manager, String path) {
        try {
            return manager.api().exchange(Request.get(path), TIMEOUT);
        } catch (IOException e) {
            throw new AssertionError(manager.name() + " does not answer", e);
        }
    }
}
