package dev.mure.manager;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.manager.api.control.usage.TrafficReport;
import dev.mure.manager.api.http.RawHttp;
import dev.mure.manager.api.metrics.CapacityMetrics;
import dev.mure.manager.api.metrics.Metrics;
import dev.mure.manager.api.metrics.TrafficMetrics;
import dev.mure.manager.api.metrics.UsageMetrics;
import dev.mure.manager.planning.Scenario;
import dev.mure.v1.DiskSpace;
import dev.mure.v1.GetUsageResponse;
import dev.mure.v1.NodeUsage;
import dev.mure.v1.RequestCounts;
import dev.mure.v1.ServiceUsage;
import dev.mure.v1.TaskUsage;
import dev.mure.v1.UnmeasuredNode;
import dev.mure.v1.Usage;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Checks the metrics of a running manager against docs/reference/details/metric-names.md. */
class MetricsTest {

    private static final Path DOCUMENT = Path.of("../docs/reference/details/metric-names.md");
    private static final Duration TIMEOUT = Duration.ofSeconds(30);
    private static final Pattern ROW = Pattern.compile("\\| `(mure_\\w+)` \\| (\\w+) \\|[^|]*\\| [^|]+ \\|");
    private static final Pattern SELECTOR = Pattern.compile("\\b((?:mure|process|jvm)_\\w+)(\\{[^}]*})?");
    /** Matches a label selector, except for the labels that Prometheus adds and for kinds of problem. */
    private static final Pattern EXPORTED_LABEL = Pattern.compile("\\b(?!cluster|job|problem)(\\w+)=~?\"([^\"]*)\"");
    private static final Pattern TYPE = Pattern.compile("# TYPE (\\w+) (\\w+)");
    private static final Pattern HELP = Pattern.compile("# HELP (\\w+) (.*)");

    private static RunningManager manager;

    @BeforeAll
    static void start(@TempDir Path dir) throws Exception {
        manager = RunningManager.start(dir);
        Awaitility.await().atMost(TIMEOUT).until(() -> manager.get("/health/ready").status() == 200);
        create("web", """
                "replicated": {"replicas": 2}, "endpoint": {"domains": [
                    {"name": "a.test", "target": 80, "tls": "INTERNAL"}, {"name": "b.test", "target": 80}]}
                """);
        Awaitility.await().atMost(TIMEOUT).until(() -> scrape().contains("seconds{domain=\"a.test\"}"));
        create("migrate", "\"replicatedJob\": {\"totalCompletions\": 1}");
        create("report", "\"replicatedJob\": {}, \"schedule\": {\"cron\": \"17 3 29 2 *\"}");
        RawHttp.FullResponse policy = manager.call("SetBackupPolicy", """
                {"request": {"id": "policy"}, "volume": "data", "policy": {"schedule": {"cron": "@daily"}}}
                """);
        assertThat(policy.status()).as(policy.text()).isEqualTo(200);
    }

    /** Creates a service, whose tasks never run because there is no agent. */
    private static void create(String name, String mode) throws IOException {
        RawHttp.FullResponse response = manager.call("CreateService", """
                {"request": {"id": "create-%1$s"}, "spec": {"name": "%1$s", %2$s, "task": {"container": {"image": "web:1"}}}}
                """.formatted(name, mode));
        assertThat(response.status()).as(response.text()).isEqualTo(200);
    }

    @AfterAll
    static void stop() throws InterruptedException {
        manager.stop();
    }

    @Test
    void documentationMatchesTheExportedMetrics() throws IOException {
        Map<String, String> exported =
                new TreeMap<>(types(scrape() + usageMetrics() + trafficMetrics() + capacityMetrics()));
        exported.keySet().removeIf(name -> !name.startsWith("mure_"));
        Map<String, String> documented = documented();
        assertThat(documented).containsAllEntriesOf(exported);
        assertThat(documented.keySet()).containsAll(exported.keySet());
        documented.keySet().removeAll(exported.keySet());
        // These have no samples yet: there are no followers, no calls have been made, and no snapshot or backup is due.
        assertThat(documented.keySet()).as("documented but not exported")
                .isSubsetOf("mure_calls_total", "mure_call_seconds", "mure_raft_follower_lag_entries",
                        "mure_snapshot_bytes", "mure_snapshot_index",
                        "mure_snapshot_timestamp_seconds", "mure_volume_backup_timestamp_seconds");
    }

    @ParameterizedTest
    @ValueSource(strings = {"alerts.yml", "dashboard.json"})
    void alertsAndDashboardUseOnlyExportedMetrics(String file) throws IOException {
        String content = Files.readString(Path.of("../docs/prometheus", file)).replace("\\\"", "\"");
        List<MatchResult> selectors = SELECTOR.matcher(content).results().toList();
        // The call metrics appear only after the first call.
        manager.get("/services");

        assertThat(selectors).isNotEmpty();
        Awaitility.await().atMost(TIMEOUT).untilAsserted(() -> {
            String exported = scrape() + usageMetrics() + trafficMetrics();
            for (MatchResult selector : selectors) {
                assertThat(exported).containsPattern("\n" + selector.group(1) + "[{ ]");
                for (MatchResult label : EXPORTED_LABEL.matcher(selector.group()).results().toList()) {
                    for (String value : label.group(2).split("\\|")) {
                        assertThat(exported).contains(selector.group(1) + "{" + label.group(1) + "=\"" + value + "\"}");
                    }
                }
            }
        });
    }

    @Test
    void exportsTaskCountsForServicesButNotForJobs() throws IOException {
        assertThat(value("mure_service_desired_tasks{service=\"web\"}")).isEqualTo(2);
        assertThat(value("mure_service_running_tasks{service=\"web\"}")).isZero();
        assertThat(scrape()).doesNotContain("_tasks{service=\"migrate\"}");
    }

    @Test
    void exportsWhetherDomainsAreFailingOnlyForServicesThatHaveThem() throws IOException {
        assertThat(value("mure_service_domain_failing{service=\"web\"}")).isZero();
        assertThat(scrape()).doesNotContain("mure_service_domain_failing{service=\"migrate\"}");
    }

    @Test
    void exportsTheNextDueTimeAndTheLastResultOfScheduledJobs() throws IOException {
        assertThat(Instant.ofEpochSecond((long) value("mure_job_next_run_timestamp_seconds{service=\"report\"}")))
                .asString().endsWith("-02-29T03:17:00Z");
        assertThat(value("mure_job_last_run_failed{service=\"report\"}")).isZero();
        assertThat(scrape()).doesNotContain("mure_job_last_run_failed{service=\"migrate\"}");
    }

    @Test
    void exportsTheExpiryAndTheProblemsOfDomains() throws IOException {
        assertThat(Instant.ofEpochSecond(
                (long) value("mure_domain_certificate_expiry_timestamp_seconds{domain=\"a.test\"}")))
                .isAfter(Instant.now().plus(Duration.ofDays(89)));
        assertThat(scrape().lines().filter(line -> line.startsWith("mure_domain_problem")))
                .containsExactly("mure_domain_problem{domain=\"b.test\",problem=\"terms-not-agreed\"} 1.0");
    }

    @Test
    void exportsTheProblemsThatExplainFinds() throws IOException {
        assertThat(value("mure_problems{cause=\"no-nodes\",maintenance=\"\",name=\"web\",subject=\"service\","
                + "urgency=\"broken\"}")).isEqualTo(2);
    }

    @Test
    void exportsTheTimeOfTheLastRecordedBackup() throws IOException {
        assertThat(value("mure_cluster_backup_timestamp_seconds")).isZero();
        Instant before = Instant.now().minusSeconds(2);

        assertThat(manager.call("RecordClusterBackup", "{}").status()).isEqualTo(200);

        assertThat(Instant.ofEpochSecond((long) value("mure_cluster_backup_timestamp_seconds")))
                .isBetween(before, Instant.now().plusSeconds(2));
    }

    @Test
    void everyMetricHasAHelpText() throws IOException {
        String text = scrape() + usageMetrics() + trafficMetrics();
        assertThat(metricNames(HELP, text)).containsExactlyInAnyOrderElementsOf(types(text).keySet());
    }

    @Test
    void singleLeaderExportsItsRoleAndRaftActivity() throws IOException {
        Awaitility.await().atMost(TIMEOUT).untilAsserted(() -> {
            assertThat(scrape()).contains("\nmure_ready 1.0\n")
                    .contains("\nmure_raft_role{role=\"leader\"} 1.0\n")
                    .contains("\nmure_raft_role{role=\"follower\"} 0.0\n")
                    .contains("\nmure_raft_elections_total 1.0\n")
                    .contains("\nmure_raft_leader_changes_total 1.0\n")
                    .contains("\nmure_raft_apply_lag_entries 0.0\n")
                    .contains("\nmure_raft_voters 1.0\n")
                    .contains("\nmure_raft_voters_answering 1.0\n")
                    .contains("\nmure_nodes{state=\"unknown\"} ")
                    .contains("\nmure_tasks{state=\"running\"} 0.0\n")
                    .contains("\nprocess_cpu_seconds_total ");
            assertThat(value("mure_raft_term")).isPositive();
            assertThat(value("mure_raft_commit_index")).isPositive();
            assertThat(value("mure_raft_log_sync_seconds_count")).isPositive();
            assertThat(value("mure_raft_log_sync_seconds{quantile=\"0.99\"}")).isPositive();
            assertThat(value("mure_raft_log_bytes")).isPositive();
            assertThat(value("mure_proposals_total{outcome=\"applied\"}")).isPositive();
            assertThat(value("mure_proposal_seconds_count")).isPositive();
            assertThat(value("mure_state_index")).isPositive();
        });
    }

    @Test
    void exportsUsageInBaseUnitsAndMergesServicesWithTheSameName() throws IOException {
        assertThat(usageMetrics().lines().filter(line -> !line.startsWith("#"))).containsExactlyInAnyOrder(
                "mure_service_memory_bytes{service=\"web\"} 2000.0",
                "mure_service_cpu_cores{service=\"web\"} 0.5",
                "mure_node_memory_bytes{node=\"w1\"} 1000.0",
                "mure_node_cpu_cores{node=\"w1\"} 0.25",
                "mure_node_unmeasured_tasks{node=\"w2\"} 3.0",
                "mure_node_disk_free_bytes{directory=\"/a\",node=\"w1\"} 10.0",
                "mure_node_disk_size_bytes{directory=\"/a\",node=\"w1\"} 500.0",
                "mure_task_memory_bytes{node=\"w1\",service=\"web\",task=\"web.1\",task_id=\"t1\"} 1000.0",
                "mure_task_cpu_seconds_total{node=\"w1\",service=\"web\",task=\"web.1\",task_id=\"t1\"} 1.5");
    }

    @Test
    void exportsRequestsByServiceRevisionAndNode() throws IOException {
        String labels = "{node=\"w1\",revision=\"5\",service=\"web\"";
        assertThat(trafficMetrics().lines()).contains(
                "mure_service_requests_total" + labels + "} 16.0",
                "mure_service_request_errors_total" + labels + "} 2.0",
                "mure_service_request_duration_seconds_bucket" + labels + ",le=\"0.001\"} 1",
                "mure_service_request_duration_seconds_bucket" + labels + ",le=\"0.00225\"} 7",
                "mure_service_request_duration_seconds_bucket" + labels + ",le=\"+Inf\"} 15",
                "mure_service_request_duration_seconds_count" + labels + "} 15");
    }

    @ParameterizedTest
    @ValueSource(strings = {"/metrics/usage", "/metrics/usage/tasks"})
    void usageIsEmptyWithoutTasks(String path) throws IOException {
        RawHttp.FullResponse response = manager.get(path);
        assertThat(response.status()).isEqualTo(200);
        assertThat(response.text()).isEmpty();
    }

    @Test
    void servesOpenMetricsOnRequest() throws IOException {
        RawHttp.FullResponse response = manager.get("/metrics", "Accept: application/openmetrics-text; version=1.0.0");
        assertThat(response.headers().get("content-type")).startsWith("application/openmetrics-text");
        assertThat(response.text()).endsWith("# EOF\n");
    }

    private static String scrape() throws IOException {
        RawHttp.FullResponse response = manager.get("/metrics");
        assertThat(response.status()).isEqualTo(200);
        assertThat(response.headers().get("content-type")).startsWith("text/plain");
        return response.text();
    }

    /** Returns usage metrics rendered from sample data, because this manager has no agents. */
    private static String usageMetrics() throws IOException {
        Usage usage = Usage.newBuilder().setMemoryBytes(1_000).setNanoCpus(250_000_000).setTasks(1).build();
        ServiceUsage.Builder web = ServiceUsage.newBuilder().setServiceName("web").setUsage(usage);
        DiskSpace.Builder disk = DiskSpace.newBuilder().setNodeName("w1").addDirectories("/a").addDirectories("/b");
        return UsageMetrics.ofTotals(GetUsageResponse.newBuilder()
                .addServices(web.setServiceId("removed"))
                .addServices(web.setServiceId("its successor"))
                .addNodes(NodeUsage.newBuilder().setNodeName("w1").setUsage(usage))
                .addUnmeasured(UnmeasuredNode.newBuilder().setNodeName("w2").setTasks(3))
                .addDisks(disk.setNodeId("namesake").setFreeBytes(20).setSizeBytes(100))
                .addDisks(disk.setNodeId("fuller").setFreeBytes(10).setSizeBytes(500))
                .build()).scrape(null).text()
                + UsageMetrics.ofTasks(List.of(TaskUsage.newBuilder().setServiceName("web").setTaskName("web.1")
                        .setTaskId("t1").setNodeName("w1").setUsage(usage).setCpuNanos(1_500_000_000).build()))
                        .scrape(null).text();
    }

    private static String capacityMetrics() throws IOException {
        Metrics metrics = new Metrics();
        CapacityMetrics.register(metrics, Scenario.nodes(1)::state);
        return metrics.scrape(null).text();
    }

    private static String trafficMetrics() throws IOException {
        RequestCounts counts = RequestCounts.newBuilder().setRequests(16).setErrors(2)
                .addAllLatencies(List.of(1L, 2L, 0L, 0L, 4L, 8L)).build();
        return TrafficMetrics.addTo(new Metrics(), Map.of(new TrafficReport.Source("web", 5, "w1"), counts))
                .scrape(null).text();
    }

    private static double value(String series) throws IOException {
        Matcher matcher =
                Pattern.compile("^" + Pattern.quote(series) + " (\\S+)$", Pattern.MULTILINE).matcher(scrape());
        assertThat(matcher.find()).as(series).isTrue();
        return Double.parseDouble(matcher.group(1));
    }

    private static Map<String, String> documented() throws IOException {
        Map<String, String> rows = new TreeMap<>();
        Matcher row = ROW.matcher(Files.readString(DOCUMENT));
        while (row.find()) {
            rows.put(row.group(1), row.group(2));
        }
        return rows;
    }

    private static Map<String, String> types(String text) {
        Map<String, String> types = new TreeMap<>();
        Matcher type = TYPE.matcher(text);
        while (type.find()) {
            types.put(type.group(1), type.group(2));
        }
        return types;
    }

    private static Iterable<String> metricNames(Pattern pattern, String text) {
        return pattern.matcher(text).results().map(match -> match.group(1)).toList();
    }
}
