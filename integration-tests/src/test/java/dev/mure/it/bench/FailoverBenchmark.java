package dev.mure.it.bench;

import com.google.gson.JsonObject;
import dev.mure.it.CommandLineOptions;
import dev.mure.it.Specs;
import dev.mure.lab.AgentRuntime;
import dev.mure.lab.ClusterShape;
import dev.mure.lab.LocalCluster;
import dev.mure.lab.ManagerNode;
import dev.mure.lab.control.ControlException;
import dev.mure.v1.CreateServiceRequest;
import dev.mure.v1.CreateServiceResponse;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.locks.LockSupport;

/**
 * The leader is killed with SIGKILL; the time until the next write is acknowledged by another manager, which is asked again
 * and again without a pause to speak of. The killed manager is back before the next kill.
 *
 * <p>With {@code --planned} it is stopped with SIGTERM, while a client writes through another manager without a pause: the
 * longest time from one acknowledged write to the next.
 *
 * <p>With {@code --rollout} it is killed in the middle of a rolling update of plain processes on two agents: the time until the
 * update goes on.
 */
final class FailoverBenchmark implements Benchmark {

    private static final Duration LIMIT = Duration.ofSeconds(60);
    /** A manager that waits for a leader answers late; asking again would be as good as waiting. */
    private static final Duration TRY_LIMIT = Duration.ofSeconds(30);
    private static final long PAUSE_NANOS = 2_000_000;

    @Override
    public List<String> options() {
        return List.of("--kills");
    }

    @Override
    public List<String> flags() {
        return List.of("--planned", "--rollout");
    }

    @Override
    public JsonObject run(CommandLineOptions options) throws IOException, InterruptedException {
        int kills = options.number("--kills", 20);
        if (options.has("--planned") && options.has("--rollout")) {
            throw new IllegalArgumentException("--planned and --rollout are two benchmarks: give one of them");
        }
        if (options.has("--planned")) {
            return measure(
                    "leader SIGTERM: longest time between two acknowledged writes of a client of another manager, 3 managers",
                    0, kills, _ -> FailoverBenchmark::stopAndWrite);
        }
        if (options.has("--rollout")) {
            return measure(
                    "leader SIGKILL in a rolling update -> two more new tasks RUNNING, 3 managers, 2 agents with processes",
                    2, kills, cluster -> {
                        InterruptedRollout rollout = InterruptedRollout.prepare(cluster);
                        return (leader, other, _) -> rollout.kill(leader, other);
                    });
        }
        return measure("leader SIGKILL -> next write acknowledged through another manager, 3 managers",
                0, kills, _ -> FailoverBenchmark::killAndWrite);
    }

    /** Ends the leader and says how long it took until the cluster went on. */
    private interface Interruption {
        Duration end(ManagerNode leader, ManagerNode other, String name) throws IOException, InterruptedException;
    }

    /** Made when the cluster is there. */
    private interface Preparation {
        Interruption of(LocalCluster cluster) throws InterruptedException;
    }

    private static JsonObject measure(String what, int agents, int kills, Preparation preparation)
            throws IOException, InterruptedException {
        Measurements samples = new Measurements();
        try (LocalCluster cluster = LocalCluster.start(ClusterShape.of(3, agents), new AgentRuntime.Processes())) {
            Interruption interruption = preparation.of(cluster);
            for (int i = 1; i <= kills; i++) {
                ManagerNode leader = cluster.awaitLeader();
                Duration took = interruption.end(leader, cluster.follower(), "written-" + i);
                samples.add(took);
                BenchMain.progress(i + " of " + kills + ": " + took.toMillis() + " ms");
                leader.process().start();
                cluster.awaitComplete();
            }
        }
        JsonObject json = new JsonObject();
        json.addProperty("measured", what);
        samples.describe(json);
        return json;
    }

    private static Duration stopAndWrite(ManagerNode leader, ManagerNode other, String prefix)
            throws InterruptedException {
        try (WriteGaps gaps = WriteGaps.start(other, prefix)) {
            gaps.awaitWrites(20);
            leader.process().terminate();
            gaps.awaitWrites(20);
            return gaps.longest();
        }
    }

    private static Duration killAndWrite(ManagerNode leader, ManagerNode other, String name) throws IOException {
        CreateServiceRequest.Builder request =
                CreateServiceRequest.newBuilder().setSpec(Specs.service(name, "redis:3.0.6", 0));
        long index = other.reader().staleCluster().getIndex();
        long killed = System.nanoTime();
        // So that a write does not meet a leader that is not dead yet.
        leader.process().kill();
        request.getRequestBuilder().setId(name).setFirstIndex(0);
        while (true) {
            try {
                other.api().call("CreateService", request.build(), CreateServiceResponse.parser(), TRY_LIMIT);
                return Duration.ofNanos(System.nanoTime() - killed);
            } catch (ControlException e) {
                if (!e.isRetryable() || System.nanoTime() - killed > LIMIT.toNanos()) {
                    throw e;
                }
            }
            request.getRequestBuilder().setFirstIndex(Math.max(1, index));
            LockSupport.parkNanos(PAUSE_NANOS);
        }
    }
}
