package dev.mure.it.bench;

import static org.awaitility.Awaitility.await;

import com.google.gson.JsonObject;
import com.google.protobuf.ByteString;
import dev.mure.client.transport.ConnectCall;
import dev.mure.it.CommandLineOptions;
import dev.mure.it.cluster.ProcessMemory;
import dev.mure.it.docker.DockerEngine;
import dev.mure.it.docker.HostImages;
import dev.mure.lab.AgentRuntime;
import dev.mure.lab.ClusterHarness;
import dev.mure.lab.ClusterShape;
import dev.mure.lab.ManagerNode;
import dev.mure.v1.LogRange;
import dev.mure.v1.ReadLogsRequest;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Measures the memory that a manager and an agent need for log followers. The service logs 300 KB per second, each
 * follower starts at the first line, and half of the followers never read. Requires root.
 */
final class LogFollowersBenchmark implements Benchmark {

    /** Amount of log that is already available when a measured follower starts. */
    private static final long BACKLOG_BYTES = 4 << 20;
    private static final Duration TIMEOUT = Duration.ofMinutes(5);
    private static final String WRITER =
            "while :; do /bin/busybox yes $(printf %099d 0) | /bin/busybox head -n 300; /bin/busybox sleep 0.1; done";

    @Override
    public List<String> options() {
        return List.of("--followers");
    }

    @Override
    public JsonObject run(CommandLineOptions options) throws IOException, InterruptedException {
        int count = options.number("--followers", 100);
        JsonObject json = new JsonObject();
        json.addProperty("measured", "memory for followers of `service logs`, half of which read nothing, in MB");
        json.addProperty("followers", count);
        try (DockerEngine engine = DockerEngine.start();
                ClusterHarness cluster =
                        ClusterHarness.start(ClusterShape.of(1, 1), new AgentRuntime.Docker(engine.socket()))) {
            HostImages.createBusybox(engine.api());
            ManagerNode manager = cluster.awaitLeader();
            cluster.cli().run("service", "create", "--name", "talk", "--no-resolve-image", "--stop-signal", "KILL",
                    "bb:1", "/bin/busybox", "sh", "-c", WRITER).succeeded();
            List<ConnectCall> followers = new ArrayList<>();
            AtomicLong bytesRead = new AtomicLong();
            try {
                // Warm up with one follower, so that the baseline includes the memory that all followers share.
                followers.add(follow(manager, bytesRead, true));
                awaitRead(bytesRead, BACKLOG_BYTES);
                ProcessMemory managerBefore = ProcessMemory.afterCollection(manager.process().pid());
                ProcessMemory agentBefore = ProcessMemory.afterCollection(cluster.agents().getFirst().pid());
                long bytesBefore = bytesRead.get();
                for (int i = 0; i < count; i++) {
                    followers.add(follow(manager, bytesRead, i % 2 == 0));
                }
                awaitRead(bytesRead, bytesBefore + count / 2 * BACKLOG_BYTES);
                ProcessMemory managerAfter = ProcessMemory.afterCollection(manager.process().pid());
                ProcessMemory agentAfter = ProcessMemory.afterCollection(cluster.agents().getFirst().pid());
                json.addProperty("read", bytesRead.get() >> 20);
                managerBefore.describe(json, "manager", managerAfter);
                agentBefore.describe(json, "agent", agentAfter);
            } finally {
                for (ConnectCall follower : followers) {
                    follower.close();
                }
            }
        }
        return json;
    }

    private static void awaitRead(AtomicLong bytesRead, long bytes) {
        await("followers have read " + bytes + " bytes").atMost(TIMEOUT).until(() -> bytesRead.get() >= bytes);
    }

    private static ConnectCall follow(ManagerNode manager, AtomicLong bytesRead, boolean consume) throws IOException {
        ConnectCall follower = manager.api().stream("ReadLogs", ReadLogsRequest.newBuilder().setTarget("talk")
                .setRange(LogRange.newBuilder().setFollow(true)).build(), TIMEOUT);
        if (consume) {
            Thread _ = Thread.ofPlatform().daemon().name("follower").start(() -> readAll(follower, bytesRead));
        }
        return follower;
    }

    private static void readAll(ConnectCall follower, AtomicLong read) {
        try {
            for (ByteString message = follower.next(TIMEOUT); message != null; message = follower.next(TIMEOUT)) {
                read.addAndGet(message.size());
            }
        } catch (IOException e) {
            // The stream was closed.
        }
    }
}
