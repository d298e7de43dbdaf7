package dev.mure.it.bench;

import com.google.gson.JsonObject;
import dev.mure.it.CommandLineOptions;
import dev.mure.it.cluster.CommandWaits;
import dev.mure.it.docker.EngineContainer;
import dev.mure.it.manual.SentinelRecipe;
import dev.mure.it.manual.SentinelWriter;
import dev.mure.it.swarm.RealSwarm;
import dev.mure.lab.ClusterHarness;
import dev.mure.lab.ClusterShape;
import dev.mure.lab.MureCli;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;

/**
 * Updates the members of the manual's Redis with Sentinel under a writing client, first on Mure and then on a real Docker
 * Swarm, which has neither the hook nor the order. Requires root.
 */
final class HandoverBenchmark implements Benchmark {

    private static final Duration TIMEOUT = Duration.ofMinutes(5);

    private final RealSwarm swarm = new RealSwarm(SentinelRecipe.NODES.subList(1, 3));
    private final SentinelRecipe recipe = new SentinelRecipe(swarm::engine);
    private final JsonObject json = new JsonObject();

    @Override
    public List<String> options() {
        return List.of("--rounds");
    }

    @Override
    public JsonObject run(CommandLineOptions options) throws IOException {
        int rounds = options.number("--rounds", 5);
        json.addProperty("measured", "the longest gap between acknowledged writes in an update of three members");
        try (ClusterHarness cluster = ClusterHarness.start(ClusterShape.of(1, 3), swarm.start(), swarm.network())) {
            recipe.createImages();
            MureCli cli = cluster.cli();
            Consumer<String> mure = line -> cli.start(line.split(" ")).await(TIMEOUT).succeeded();
            Path file = SentinelRecipe.writeFile(cli, cluster.directory());
            String deploy =
                    "stack deploy --resolve-image never -c %s -c %s kv".formatted(file, SentinelRecipe.CLIENT_FILE);

            mure.accept(deploy);
            double mureSeconds = measure("mure_", rounds, mure);
            mure.accept("stack rm kv");
            CommandWaits.awaiting("Mure's tasks are gone").until(() -> SentinelRecipe.NODES.stream()
                    .flatMap(node -> swarm.engine(node).api().containers(EngineContainer.TASK_LABEL).stream())
                    .noneMatch(EngineContainer::isRunning));

            Files.writeString(file, forSwarm(Files.readString(file)));
            swarm.docker(deploy);
            double swarmSeconds = measure("swarm_", rounds, swarm::docker);
            json.addProperty("mure_to_swarm", Measurements.rounded(mureSeconds / swarmSeconds));
            return json;
        }
    }

    /** Removes the keys that Swarm rejects, and gives it volumes and a network of its own. */
    private static String forSwarm(String file) {
        return "version: '3.8'\n" + file.replaceAll("(?m)^ {4}(pre_stop|x-mure):.*\n( {6}.*\n)*", "")
                .replace("kv_", "swarm_") + "networks: {default: {name: swarm_default}}\n";
    }

    /** Returns the median of the longest gaps. */
    private double measure(String prefix, int rounds, Consumer<String> orchestrator) throws IOException {
        Measurements gaps = new Measurements();
        int acknowledged = 0;
        int lost = 0;
        int handovers = 0;
        for (int round = 1; round <= rounds; round++) {
            try (SentinelWriter writer = recipe.startWriter()) {
                String image = round % 2 == 1 ? "redis:7.1" : "redis:7";
                orchestrator.accept("service update --no-resolve-image --image " + image + " kv_redis");
                recipe.awaitPrimaryNode();
                SentinelWriter.Result result = writer.stop();
                BenchMain.progress(prefix + round + ": " + result);
                gaps.add(result.longestGapSeconds());
                acknowledged += result.acknowledged();
                lost += result.lost();
                handovers += result.handovers();
            }
        }
        gaps.describe(json, prefix);
        json.addProperty(prefix + "acknowledged", acknowledged);
        json.addProperty(prefix + "lost", lost);
        json.addProperty(prefix + "handovers", handovers);
        return gaps.median();
    }
}
