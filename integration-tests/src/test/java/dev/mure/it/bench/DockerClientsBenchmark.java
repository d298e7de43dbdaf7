package dev.mure.it.bench;

import com.google.gson.JsonObject;
import dev.mure.client.transport.HttpConnection;
import dev.mure.client.transport.HttpConnection.Request;
import dev.mure.it.CommandLineOptions;
import dev.mure.it.Specs;
import dev.mure.it.cluster.CpuTime;
import dev.mure.lab.AgentRuntime;
import dev.mure.lab.ClusterHarness;
import dev.mure.lab.ClusterShape;
import dev.mure.lab.ManagerNode;
import dev.mure.v1.ServiceSpec;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Measures the leader's CPU usage under clients that poll as {@code docker service create} does, each for its own
 * unschedulable service.
 */
final class DockerClientsBenchmark implements Benchmark {

    /** A client's delay between two rounds of requests. */
    private static final Duration POLL_INTERVAL = Duration.ofMillis(200);
    private static final Duration WARM_UP = Duration.ofSeconds(60);

    @Override
    public List<String> options() {
        return List.of("--clients", "--seconds");
    }

    @Override
    public JsonObject run(CommandLineOptions options) throws IOException, InterruptedException {
        int count = options.number("--clients", 200);
        int seconds = options.number("--seconds", 20);
        JsonObject json = new JsonObject();
        json.addProperty("measured", "leader CPU usage with clients that wait for services");
        json.addProperty("clients", count);
        try (ClusterHarness cluster = ClusterHarness.start(ClusterShape.of(3, 1), new AgentRuntime.Processes())) {
            ManagerNode leader = cluster.awaitLeader();
            AtomicLong requests = new AtomicLong();
            List<Thread> clients = new ArrayList<>();
            for (int i = 0; i < count; i++) {
                String id = cluster.control().create(unschedulable("waiting-" + i));
                clients.add(Thread.ofPlatform().daemon().name("client-" + i)
                        .start(() -> poll(leader, id, requests)));
            }
            Thread.sleep(WARM_UP);
            long before = requests.get();
            CpuTime cpuTime = new CpuTime(leader.process().pid());
            Thread.sleep(Duration.ofSeconds(seconds));
            json.addProperty("processors", cpuTime.cores());
            json.addProperty("requests_a_second_of_each", (double) (requests.get() - before) / seconds / count);
            clients.forEach(Thread::interrupt);
        }
        return json;
    }

    private static ServiceSpec unschedulable(String name) {
        ServiceSpec.Builder spec = Specs.service(name, "redis:3.0.6", 1).toBuilder();
        spec.getTaskBuilder().getPlacementBuilder().addConstraints("node.labels.none==there");
        return spec.build();
    }

    private static void poll(ManagerNode leader, String id, AtomicLong requests) {
        List<String> paths = List.of(
                "/v1.41/tasks?filters=%7B%22_up-to-date%22%3A%7B%22true%22%3Atrue%7D%2C%22service%22%3A%7B%22" + id
                        + "%22%3Atrue%7D%7D",
                "/v1.41/nodes", "/v1.41/services/" + id + "?insertDefaults=false");
        try (HttpConnection connection = leader.api().connect()) {
            while (true) {
                for (String path : paths) {
                    int status = connection.exchange(Request.get(path)).status();
                    if (status != 200) {
                        throw new IOException(path + " returned " + status);
                    }
                    requests.incrementAndGet();
                }
                Thread.sleep(POLL_INTERVAL);
            }
        } catch (InterruptedException | IOException e) {
            if (!Thread.currentThread().isInterrupted() && e instanceof IOException) {
                BenchMain.progress("a client exited: " + e.getMessage());
            }
        }
    }
}
