package dev.mure.it.bench;

import com.google.gson.JsonObject;
import dev.mure.it.CommandLineOptions;
import dev.mure.it.Specs;
import dev.mure.it.cluster.PreviousVersion;
import dev.mure.lab.AgentRuntime;
import dev.mure.lab.ClusterHarness;
import dev.mure.lab.ClusterShape;
import dev.mure.lab.Distribution;
import dev.mure.lab.ManagerNode;
import dev.mure.lab.Network;
import dev.mure.lab.control.ControlException;
import dev.mure.v1.CreateServiceRequest;
import dev.mure.v1.CreateServiceResponse;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;

/**
 * Kills the leader with SIGKILL and measures the time until another manager acknowledges the next write, which is
 * retried with almost no delay. The killed manager is restarted before the next kill.
 *
 * <p>With {@code --silent}, pauses the leader with SIGSTOP instead. No connection closes, as after a power failure.
 *
 * <p>With {@code --planned}, stops the leader with SIGTERM while a client writes continuously through another manager,
 * and measures the longest gap between two acknowledged writes.
 *
 * <p>With {@code --rollout}, kills the leader during a rolling update of plain processes on two agents, and measures
 * the time until the update continues.
 *
 * <p>With {@code --previous}, repeats the measurement with the latest release.
 */
final class FailoverBenchmark implements Benchmark {

    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    /**
     * Long, because a manager holds a request while it waits for a leader, and retrying would be no faster than
     * waiting.
     */
    private static final Duration ATTEMPT_TIMEOUT = Duration.ofSeconds(30);
    private static final long RETRY_DELAY_NANOS = 2_000_000;

    @Override
    public List<String> options() {
        return List.of("--kills");
    }

    @Override
    public List<String> flags() {
        return List.of("--silent", "--planned", "--rollout", "--previous");
    }

    @Override
    public JsonObject run(CommandLineOptions options) throws IOException, InterruptedException {
        int kills = kills(options);
        if (Stream.of("--silent", "--planned", "--rollout").filter(options::has).count() > 1) {
            throw new IllegalArgumentException(
                    "--silent, --planned and --rollout are separate benchmarks: specify only one");
        }
        if (options.has("--silent")) {
            JsonObject json = measure("leader SIGSTOP -> next write acknowledged through another manager, 3 managers",
                    0, options, _ -> FailoverBenchmark::pauseAndWrite);
            NomadFailover.measure(kills, /* silent= */ true, json);
            return json;
        }
        if (options.has("--planned")) {
            return measure(
                    "leader SIGTERM: longest time between two acknowledged writes of a client of another manager, 3 managers",
                    0, options, _ -> FailoverBenchmark::stopAndWrite);
        }
        if (options.has("--rollout")) {
            return measure(
                    "leader SIGKILL in a rolling update -> two more new tasks RUNNING, 3 managers, 2 agents with processes",
                    2, options, cluster -> {
                        InterruptedRollout rollout = InterruptedRollout.prepare(cluster);
                        return (leader, other, _) -> rollout.killLeaderDuringUpdate(leader, other);
                    });
        }
        JsonObject json = measure("leader SIGKILL -> next write acknowledged through another manager, 3 managers",
                0, options, _ -> FailoverBenchmark::killAndWrite);
        NomadFailover.measure(kills, /* silent= */ false, json);
        return json;
    }

    /** Stops the leader and returns the time until the cluster made progress again. */
    private interface Interruption {
        Duration interrupt(ManagerNode leader, ManagerNode other, String name) throws IOException, InterruptedException;
    }

    /** Creates the interruption once the cluster is running. */
    private interface InterruptionFactory {
        Interruption create(ClusterHarness cluster) throws InterruptedException;
    }

    private static int kills(CommandLineOptions options) {
        return options.number("--kills", 20);
    }

    private static JsonObject measure(String description, int agents, CommandLineOptions options,
            InterruptionFactory factory) throws IOException, InterruptedException {
        JsonObject json = new JsonObject();
        json.addProperty("measured", description);
        sample(Distribution.ofThisBuild(), agents, kills(options), factory).describe(json);
        if (options.has("--previous")) {
            BenchMain.progress("The same with the previous release");
            Distribution previous = PreviousVersion.distribution(PreviousVersion.commit());
            sample(previous, agents, kills(options), factory).describe(json, "previous_");
        }
        return json;
    }

    private static Measurements sample(Distribution distribution, int agents, int kills, InterruptionFactory factory)
            throws IOException, InterruptedException {
        Measurements samples = new Measurements();
        try (ClusterHarness cluster = ClusterHarness.start(ClusterShape.of(3, agents), new AgentRuntime.Processes(),
                new Network.Loopback(), distribution)) {
            Interruption interruption = factory.create(cluster);
            for (int i = 1; i <= kills; i++) {
                ManagerNode leader = cluster.awaitLeader();
                Duration elapsed = interruption.interrupt(leader, cluster.follower(), "written-" + i);
                samples.add(elapsed);
                BenchMain.progress(i + " of " + kills + ": " + elapsed.toMillis() + " ms");
                leader.process().start();
                cluster.awaitReady();
            }
        }
        return samples;
    }

    private static Duration stopAndWrite(ManagerNode leader, ManagerNode other, String prefix)
            throws InterruptedException {
        try (WriteGapProbe gaps = WriteGapProbe.start(other, prefix)) {
            gaps.awaitWrites(20);
            leader.process().terminate();
            gaps.awaitWrites(20);
            return gaps.longestGap();
        }
    }

    private static Duration killAndWrite(ManagerNode leader, ManagerNode other, String name) throws IOException {
        // The kill waits for the exit, so that the write cannot reach a leader that is still alive.
        return timeNextWrite(leader::kill, other, name);
    }

    private static Duration pauseAndWrite(ManagerNode leader, ManagerNode other, String name) throws IOException {
        try {
            return timeNextWrite(leader.process()::pause, other, name);
        } finally {
            leader.kill();
        }
    }

    private static Duration timeNextWrite(Runnable fault, ManagerNode other, String name) throws IOException {
        CreateServiceRequest.Builder request =
                CreateServiceRequest.newBuilder().setSpec(Specs.service(name, "redis:3.0.6", 0));
        long index = other.reader().staleCluster().getIndex();
        long faultNanos = System.nanoTime();
        fault.run();
        request.getRequestBuilder().setId(name).setFirstIndex(0);
        while (true) {
            try {
                other.api().call("CreateService", request.build(), CreateServiceResponse.parser(), ATTEMPT_TIMEOUT);
                return Duration.ofNanos(System.nanoTime() - faultNanos);
            } catch (ControlException e) {
                if (!e.isRetryable() || System.nanoTime() - faultNanos > TIMEOUT.toNanos()) {
                    throw e;
                }
            }
            request.getRequestBuilder().setFirstIndex(Math.max(1, index));
            LockSupport.parkNanos(RETRY_DELAY_NANOS);
        }
    }
}
