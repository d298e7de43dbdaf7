package dev.mure.it.bench;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonObject;
import dev.mure.it.CommandLineOptions;
import dev.mure.it.cluster.CommandWaits;
import dev.mure.it.swarm.RealSwarm;
import dev.mure.it.traffic.RequestLoad;
import dev.mure.lab.ClusterHarness;
import dev.mure.lab.ClusterShape;
import dev.mure.lab.MureCli;
import java.time.Duration;
import java.util.List;
import java.util.function.LongSupplier;

/**
 * Measures the downtime of a database with a volume, a network and a host port while it is imported from a real swarm
 * and moved back. Requires root.
 */
final class ImportBenchmark implements Benchmark {

    private static final int PORT = 7001;

    @Override
    public List<String> options() {
        return List.of("--rounds");
    }

    @Override
    public JsonObject run(CommandLineOptions options) {
        int rounds = options.number("--rounds", 5);
        RealSwarm swarm = new RealSwarm();
        try (ClusterHarness cluster = ClusterHarness.start(ClusterShape.of(1, 2), swarm.start(), swarm.network())) {
            swarm.docker("network create --driver overlay shop");
            swarm.docker(
                    "service create -d --no-resolve-image --name db --network shop --mount source=data,target=/data"
                            + " --publish mode=host,target=6379,published=" + PORT + " --constraint node.id=="
                            + swarm.nodeId(RealSwarm.WORKER)
                            + " redis:3.0.6");
            swarm.awaitServices("db=1/1");
            Measurements toMure = new Measurements();
            Measurements toSwarm = new Measurements();
            for (int round = 1; round <= rounds; round++) {
                toMure.add(measureDowntime(swarm, cluster.cli()));
                toSwarm.add(measureDowntime(swarm, cluster.cli(), "--back"));
            }
            JsonObject json = new JsonObject();
            json.addProperty("measured", "the longest gap between two responses while a service is imported");
            toMure.describe(json, "to_mure_");
            toSwarm.describe(json, "back_");
            return json;
        }
    }

    private static Duration measureDowntime(RealSwarm swarm, MureCli mure, String... arguments) {
        try (RequestLoad load = RequestLoad.toRedis(swarm.network(), PORT, List.of(RealSwarm.WORKER), 1)) {
            awaitLoad(swarm);
            swarm.startImport(mure, arguments).await(Duration.ofMinutes(3)).succeeded();
            awaitLoad(swarm);
            Duration downtime = Duration.ofMillis(load.stop().maxGapMillis());
            BenchMain.progress("import " + String.join(" ", arguments) + ": " + downtime.toMillis() + " ms");
            return downtime;
        }
    }

    /**
     * Waits until the load reaches Redis, because a gap is only measured between two responses. Redis numbers its
     * connections, so a skipped id shows that another client connected between two of ours.
     */
    private static void awaitLoad(RealSwarm swarm) {
        LongSupplier nextConnectionId = () -> Long.parseLong(swarm.redis(RealSwarm.WORKER, PORT, "client id"));
        CommandWaits.awaiting("the clients get responses").untilAsserted(() -> {
            long first = nextConnectionId.getAsLong();
            assertThat(nextConnectionId.getAsLong()).isGreaterThan(first + 1);
        });
    }
}
