package dev.mure.it.bench;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.gson.JsonObject;
import dev.mure.it.CommandLineOptions;
import dev.mure.it.cluster.ProcessMemory;
import dev.mure.lab.AgentRuntime;
import dev.mure.lab.ClusterHarness;
import dev.mure.lab.ClusterShape;
import dev.mure.lab.SystemCommand;
import dev.mure.v1.Node;
import dev.mure.v1.NodeView;
import java.io.File;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** Searches 100 MB and 1 GB of saved logs for one line, beside {@code zgrep -F} on the same text. */
final class LogSearchBenchmark implements Benchmark {

    /** Below the size at which a task's log is rotated. */
    private static final int TASK_MEGABYTES = 10;
    private static final String TEXT = "order 4711 failed";
    private static final String GENERATOR = """
            srand 1;
            for ($bytes = 0; $bytes < %d_000_000; $bytes += length) {
                $_ = sprintf "10.0.%%d.%%d - GET /products/%%d?session=%%08x 200 %%d bytes in %%d ms (Mozilla/5.0 Firefox/140.0)\\n",
                    rand 256, rand 256, rand 9999, rand 2**32, rand 50000, rand 300;
                print;
            }
            print "%s\\n";
            """.formatted(TASK_MEGABYTES, TEXT);

    @Override
    public List<String> options() {
        return List.of("--rounds");
    }

    @Override
    public JsonObject run(CommandLineOptions options) throws Exception {
        JsonObject json = new JsonObject();
        json.addProperty("measured", "service logs --grep over saved logs, and zgrep -F");
        try (ClusterHarness cluster = ClusterHarness.start(ClusterShape.of(1, 1), new AgentRuntime.Processes())) {
            Path text = cluster.directory().resolve("text");
            SystemCommand
                    .run(List.of("sh", "-c", "perl -e \"$1\" >\"$0\" && gzip -k \"$0\"", text.toString(), GENERATOR));
            for (int megabytes : List.of(100, 1_000)) {
                json.add(megabytes + "_mb", measure(cluster, text, megabytes, options.number("--rounds", 3)));
            }
        }
        return json;
    }

    private static JsonObject measure(ClusterHarness cluster, Path text, int megabytes, int rounds) throws IOException {
        int tasks = megabytes / TASK_MEGABYTES;
        String name = "logs" + megabytes;
        fill(cluster, name, text, tasks);
        String sessionBefore = sessionOf(cluster);
        cluster.agent("a1").terminate();
        cluster.restore();
        await("the agent has reconnected").atMost(Duration.ofSeconds(30)).untilAsserted(() -> {
            assertThat(sessionOf(cluster)).isNotEqualTo(sessionBefore);
            assertThat(cluster.cli().run("service", "logs", "--since", "1ms", name + ".1").err()).isEmpty();
        });
        String session = sessionOf(cluster);
        List<String> zgrep = new ArrayList<>(List.of("zgrep", "-F", TEXT));
        zgrep.addAll(Collections.nCopies(tasks, text + ".gz"));

        List<Long> ours = new ArrayList<>();
        List<Long> theirs = new ArrayList<>();
        for (int round = 0; round < rounds; round++) {
            ours.add(millis(tasks, () -> cluster.cli().run("service", "logs", "--grep", TEXT, name).succeeded()));
            theirs.add(millis(tasks, () -> SystemCommand.run(zgrep)));
        }
        JsonObject json = new JsonObject();
        json.addProperty("first_search_ms", ours.getFirst());
        json.addProperty("search_ms", median(ours));
        json.addProperty("zgrep_ms", median(theirs));
        json.addProperty("agent_peak_mb", ProcessMemory.peakResident(cluster.agent("a1").pid()) >> 10);
        json.addProperty("session_survived", sessionOf(cluster).equals(session));
        return json;
    }

    /** Runs a job with that many tasks, one after the other, and waits until all their logs are saved. */
    private static void fill(ClusterHarness cluster, String name, Path text, int tasks) {
        cluster.images().add(name + ":1", "exec cat " + text);
        cluster.cli().run("service", "create", "--detach", "--name", name, "--mode", "replicated-job", "--replicas",
                Integer.toString(tasks), "--max-concurrent", "1", name + ":1").succeeded();
        String id = cluster.control().services().stream().filter(service -> service.getSpec().getName().equals(name))
                .findAny().orElseThrow().getId();
        File saved = cluster.directory().resolve("a1/agent/task-logs").toFile();
        await().atMost(Duration.ofMinutes(10)).until(() -> Stream.ofNullable(saved.list()).flatMap(Stream::of)
                .filter(file -> file.startsWith(id + ".")).count() == tasks);
    }

    private static long millis(int expectedLines, Supplier<String> search) {
        long start = System.nanoTime();
        assertThat(search.get().lines()).hasSize(expectedLines);
        return TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - start);
    }

    private static long median(List<Long> values) {
        return values.stream().sorted().toList().get(values.size() / 2);
    }

    private static String sessionOf(ClusterHarness cluster) {
        return cluster.control().nodes().stream().map(NodeView::getNode).filter(Node::hasDescription).findAny()
                .orElseThrow().getSession().getId();
    }
}
