package dev.mure.it.bench;

import com.google.gson.JsonObject;
import dev.mure.it.CommandLineOptions;
import dev.mure.it.docker.DockerEngine;
import dev.mure.it.docker.HostImages;
import dev.mure.it.docker.PrivateRegistry;
import dev.mure.lab.AgentRuntime;
import dev.mure.lab.CliResult;
import dev.mure.lab.ClusterHarness;
import dev.mure.lab.ClusterShape;
import dev.mure.lab.FreePorts;
import dev.mure.lab.MureCli;
import dev.mure.lab.internal.TestDirectory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Compares {@code mure image push} with {@code docker push} to a local registry. After either, a job runs once on every
 * node, which makes each engine load or pull the image. Mure uses the manager's socket; with {@code --mbits}, both
 * pushes cross a link of that speed. Requires root.
 */
final class ImagePushBenchmark implements Benchmark {

    private static final Duration TIMEOUT = Duration.ofMinutes(15);
    private static final long MEGABYTE = 1_000_000;

    /** The time of a push, and the time that the nodes then needed to run the image. */
    private record Delivery(Duration push, Duration start) {
        Duration total() {
            return push.plus(start);
        }
    }

    /** The samples of one way to deliver an image. */
    private record Series(String name, Measurements push, Measurements total) {
        Series(String name) {
            this(name, new Measurements(), new Measurements());
        }

        void add(Delivery delivery) {
            BenchMain.progress(name + ": push " + delivery.push().toMillis() + " ms, start on all nodes "
                    + delivery.start().toMillis() + " ms");
            push.add(delivery.push());
            total.add(delivery.total());
        }

        void describe(JsonObject json) {
            push.describe(json, name + "_push_");
            total.describe(json, name + "_total_");
        }
    }

    @Override
    public List<String> options() {
        return List.of("--megabytes", "--agents", "--rounds", "--mbits");
    }

    @Override
    public JsonObject run(CommandLineOptions options) throws IOException {
        int megabytes = options.number("--megabytes", 500);
        int agents = options.number("--agents", 3);
        int mbits = options.number("--mbits", 0);
        Series mure = new Series("mure");
        Series registry = new Series("registry");
        Measurements ratios = new Measurements();
        Measurements pushRatios = new Measurements();
        for (int round = 0; round < options.number("--rounds", 3); round++) {
            // Each round starts with empty disks.
            try (SlowUplink link = mbits == 0 ? null : new SlowUplink(mbits);
                    Setup setup = new Setup(agents, link)) {
                setup.build("direct:1", megabytes);
                setup.build(setup.registryImage(), megabytes);
                // The order alternates, because the first delivery also warms up the engines and the agents.
                Delivery direct;
                Delivery throughRegistry;
                if (round % 2 == 0) {
                    direct = setup.deliverDirectly("direct:1");
                    throughRegistry = setup.deliverThroughRegistry();
                } else {
                    throughRegistry = setup.deliverThroughRegistry();
                    direct = setup.deliverDirectly("direct:1");
                }
                mure.add(direct);
                registry.add(throughRegistry);
                pushRatios.addRatio(direct.push(), throughRegistry.push());
                ratios.addRatio(direct.total(), throughRegistry.total());
            }
        }
        JsonObject json = new JsonObject();
        json.addProperty("measured", "a push; and in total, until a job has run the image on every node");
        json.addProperty("megabytes", megabytes);
        json.addProperty("agents", agents);
        mure.describe(json);
        registry.describe(json);
        json.addProperty("push_ratio", Measurements.rounded(pushRatios.median()));
        json.addProperty("total_ratio", Measurements.rounded(ratios.median()));
        return json;
    }

    /** A cluster with an engine for each agent, a registry, and a client with its own engine. */
    private static final class Setup implements AutoCloseable {
        private final Deque<Runnable> cleanups = new ArrayDeque<>();
        private final String registryName;
        private final MureCli client;

        Setup(int agents, @Nullable SlowUplink link) throws IOException {
            try {
                PrivateRegistry registry = PrivateRegistry.start();
                cleanups.push(registry::close);
                registryName = link == null ? registry.name() : "127.0.0.1:" + link.relayTo(registry.port());
                Path config = Path.of(registry.dockerConfigDirectory(), "config.json");
                Files.writeString(config, Files.readString(config).replace(registry.name(), registryName));
                client = startClusterAndClient(agents, link).with("DOCKER_CONFIG", registry.dockerConfigDirectory());
            } catch (IOException | RuntimeException | AssertionError e) {
                close();
                throw e;
            }
        }

        private MureCli startClusterAndClient(int agents, @Nullable SlowUplink link) throws IOException {
            int port = FreePorts.next();
            ClusterShape shape = new ClusterShape(List.of("m1"), ClusterShape.of(1, agents).agents(),
                    List.of("--http-port", Integer.toString(port)), Set.of());
            Map<String, Path> sockets = new LinkedHashMap<>();
            shape.agents().forEach(agent -> sockets.put(agent, startEngine().socket()));
            ClusterHarness cluster = ClusterHarness.start(shape, new AgentRuntime.Engines(sockets));
            cleanups.push(cluster::close);
            DockerEngine engine = startEngine();
            HostImages.createBusybox(engine.api());
            MureCli cli = link == null ? cluster.cli() : cluster.cli("tcp://127.0.0.1:" + link.relayTo(port));
            return cli.with("MURE_CERT", cluster.certificate().toString())
                    .with("DOCKER_HOST", "unix://" + engine.socket());
        }

        private DockerEngine startEngine() {
            DockerEngine engine = DockerEngine.start();
            cleanups.push(engine::close);
            return engine;
        }

        String registryImage() {
            return registryName + "/app:1";
        }

        /** Builds an image of this machine's programs. Its name is part of the layer, so that no two share it. */
        void build(String image, int megabytes) throws IOException {
            try (TestDirectory context = TestDirectory.create()) {
                time("(echo " + image + "; tar -c /usr/bin /usr/sbin /usr/lib 2>/dev/null) | head -c "
                        + megabytes * MEGABYTE + " >" + context.path().resolve("data"));
                Files.writeString(context.path().resolve("Dockerfile"),
                        "FROM bb:1\nCOPY data /data\nCMD [\"/bin/echo\"]\n");
                time("docker build --tag " + image + " " + context.path());
            }
        }

        Delivery deliverDirectly(String image) {
            flushDisks();
            return new Delivery(time("mure image push " + image),
                    time("mure service create --mode global-job --name direct " + image));
        }

        Delivery deliverThroughRegistry() {
            flushDisks();
            return new Delivery(time("docker push " + registryImage()),
                    time("mure service create --mode global-job --name pulled --with-registry-auth "
                            + registryImage()));
        }

        /** Otherwise a delivery would wait for the writeback of the builds, or of the other delivery. */
        private void flushDisks() {
            time("sync");
        }

        private Duration time(String command) {
            CliResult result = client.startTyping(command).await(TIMEOUT);
            result.succeeded();
            return result.took();
        }

        @Override
        public void close() {
            cleanups.forEach(Runnable::run);
        }
    }
}
