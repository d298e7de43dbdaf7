package dev.mure.it.manual;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.it.cluster.CommandWaits;
import dev.mure.it.docker.DockerEngine;
import dev.mure.it.docker.HostImages;
import dev.mure.lab.MureCli;
import dev.mure.lab.SystemCommand;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Stream;

/** The manual's Redis with Sentinel on three engines. It is observed at the engines, so Mure or Swarm may run it. */
public final class SentinelRecipe {

    public static final List<String> NODES = List.of("a1", "a2", "a3");
    static final Path RESOURCES = Path.of("src/test/resources/sentinel").toAbsolutePath();
    /** A second compose file, which {@link #startWriter} needs. */
    public static final Path CLIENT_FILE = RESOURCES.resolve("compose.yml");

    private final Function<String, DockerEngine> engines;

    public SentinelRecipe(Function<String, DockerEngine> engines) {
        this.engines = engines;
    }

    static List<ManualStep> steps() throws IOException {
        return ManualPage.of("recipes.md").only("Redis with Sentinel on three nodes").steps();
    }

    /** Types the recipe's first command, and returns the compose file that it writes. */
    public static Path writeFile(MureCli mure, Path directory) throws IOException {
        ManualShell.run(mure, directory, steps().subList(0, 1));
        return directory.resolve("kv.yml");
    }

    public void createImages() {
        for (String node : NODES) {
            HostImages.createRedisWithShell(engines.apply(node).api());
            HostImages.createRq(engines.apply(node).api());
        }
    }

    /** Starts a client on a node without the primary, so that a drain of the primary's node does not stop it. */
    public SentinelWriter startWriter() throws IOException {
        String primary = awaitPrimaryNode();
        String node = NODES.stream().filter(other -> !other.equals(primary)).findFirst().orElseThrow();
        return new SentinelWriter(engines.apply(node), container(node, "client"));
    }

    /** Waits until one primary has both replicas and every Sentinel knows all members, and returns its node. */
    public String awaitPrimaryNode() {
        return CommandWaits.awaiting("Redis and its Sentinels have settled").ignoreExceptions().until(() -> {
            String primary = "";
            for (String node : NODES) {
                assertThat(sentinelView(node)).contains("\nflags\nmaster\n", "\nnum-slaves\n2\n",
                        "\nnum-other-sentinels\n2\n");
                String replication = redis(node, "redis", "info", "replication");
                if (replication.contains("role:master")) {
                    assertThat(replication).contains("connected_slaves:2");
                    primary = node;
                } else {
                    assertThat(replication).contains("master_link_status:up");
                }
            }
            return primary;
        }, primary -> !primary.isEmpty());
    }

    /** Returns the Sentinels' epoch, which rises with each failover, even one that no client noticed. */
    int epoch() {
        return NODES.stream().map(node -> sentinelView(node).lines().toList())
                .mapToInt(lines -> Integer.parseInt(lines.get(lines.indexOf("config-epoch") + 1))).max().orElseThrow();
    }

    private String sentinelView(String node) {
        return redis(node, "sentinel", "-p", "26379", "sentinel", "master", "kv");
    }

    private String redis(String node, String service, String... arguments) {
        return docker(node,
                Stream.concat(Stream.of("exec", container(node, service), "redis-cli"), Stream.of(arguments)));
    }

    private String container(String node, String service) {
        return docker(node, Stream.of("ps", "--quiet", "--filter", "name=kv_" + service));
    }

    private String docker(String node, Stream<String> arguments) {
        return SystemCommand.run(Stream.concat(
                Stream.of(DockerEngine.client().toString(), "--host", "unix://" + engines.apply(node).socket()),
                arguments).toList());
    }
}
