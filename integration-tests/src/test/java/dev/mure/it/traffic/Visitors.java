package dev.mure.it.traffic;

import static org.awaitility.Awaitility.await;

import dev.mure.lab.ClusterHarness;
import dev.mure.lab.Network;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/** Sends ten GETs a second to a domain, each from a new client that does not wait for the others. */
public final class Visitors implements AutoCloseable {

    private static final String SCRIPT = """
            until [ -e "$3.stop" ]; do
                curl -s --noproxy '*' -m 90 -o /dev/null -w '%{http_code} %{time_total}\\n' -H "Host: $2" "$1" >>"$3" &
                sleep 0.1
            done
            wait
            """;

    /** @param seconds the duration of each request, slowest first */
    public record Result(long failed, List<Double> seconds) {}

    private final Path results;
    private final Process process;

    public Visitors(ClusterHarness cluster, Network network, String node, String domain) throws IOException {
        results = Files.createTempFile(cluster.directory(), "visitors", "");
        List<String> command = new ArrayList<>(network.host("visitors").launcher());
        command.addAll(List.of("sh", "-c", SCRIPT, "sh",
                "http://" + network.host(node).address() + ":" + cluster.httpPort(), domain, results.toString()));
        process = new ProcessBuilder(command).start();
    }

    /** Waits for this many further responses. */
    public void awaitResponses(int count) throws IOException {
        int expected = Files.readAllLines(results).size() + count;
        await().atMost(ClusterHarness.CONVERGENCE_TIMEOUT).until(() -> Files.readAllLines(results).size() >= expected);
    }

    /** Stops sending, and waits for all responses. */
    public Result stop() throws IOException, InterruptedException {
        Files.createFile(Path.of(results + ".stop"));
        process.waitFor();
        List<String> lines = Files.readAllLines(results);
        return new Result(lines.stream().filter(line -> !line.startsWith("200 ")).count(), lines.stream()
                .map(line -> Double.valueOf(line.substring(line.indexOf(' ')))).sorted(Comparator.reverseOrder())
                .toList());
    }

    @Override
    public void close() {
        process.destroy();
    }
}
