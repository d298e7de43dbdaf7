package dev.mure.it.bench.everyday;

import dev.mure.it.Specs;
import dev.mure.it.cluster.PreviousVersion;
import dev.mure.lab.AgentRuntime;
import dev.mure.lab.ClusterHarness;
import dev.mure.lab.ClusterShape;
import dev.mure.lab.Distribution;
import dev.mure.lab.Network;
import dev.mure.lab.SystemCommand;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Measures short commands beside those of the latest release, each with a manager of its own version. None of them
 * involves a task, so the services have no replicas, and their images are not looked up.
 */
final class CommandOperations {

    private static final int LISTED_SERVICES = 5;
    /** One run is too short for the clock that measures CPU time. */
    private static final int LIST_RUNS = 5;
    private static final int STACK_SERVICES = 20;
    private static final String SERVICE = """
              appN:
                image: registry.example.com/appN:${TAG:-1}
                command: serve --port 80
                environment:
                  MODE: production
                  DATABASE_URL: postgres://db/appN
                ports: ["80"]
                networks: [back]
                volumes: ["dataN:/data"]
                healthcheck: {test: [CMD, check], interval: 5s}
                deploy:
                  replicas: 0
                  resources: {limits: {cpus: "0.5", memory: 256M}}
                  update_config: {monitor: 1s, failure_action: rollback}
            """;

    private CommandOperations() {}

    static void measure(Report report) throws IOException {
        Distribution release = PreviousVersion.distribution(PreviousVersion.commit());
        try (ClusterHarness mure = start(Distribution.ofThisBuild()); ClusterHarness previous = start(release)) {
            String list = "for i in $(seq " + LIST_RUNS + "); do %s service ls | cut -c 13-; done";
            report.add("service_ls_" + LIST_RUNS + "_times", contest(mure, previous, list.formatted("mure")));
            String ownTree = Path.of("../mure").toAbsolutePath().toString();
            String previousTree = sourceTreeWithoutCaches(release, previous.directory());
            // The first call after a build checks more.
            SystemCommand.run(List.of(ownTree, "--version"));
            SystemCommand.run(List.of(previousTree, "--version"));
            report.add("service_ls_" + LIST_RUNS + "_times_in_source_tree", new Contest()
                    .add("mure", () -> meter(mure).run(list.formatted(ownTree)))
                    .add("previous", () -> meter(previous).run(list.formatted(previousTree))));

            for (Size size : report.sizes()) {
                int services = size.of(STACK_SERVICES);
                Path file = Files.writeString(mure.directory().resolve("compose.yml"), composeFile(services));
                report.add("stack_config_" + services + "_services",
                        contest(mure, previous, "mure stack config -c " + file + " | cksum"));
                String deploy = "mure stack deploy --resolve-image never -c " + file + " stack" + services;
                mure.cli().type(deploy).succeeded();
                previous.cli().type(deploy).succeeded();
                report.add("stack_plan_" + services + "_changed_services",
                        contest(mure, previous, "TAG=2 " + deploy + " --plan | grep ^changed | cksum"));
            }
        }
    }

    private static ClusterHarness start(Distribution build) {
        ClusterHarness cluster = ClusterHarness.start(ClusterShape.of(1, 0), new AgentRuntime.Processes(),
                new Network.Loopback(), build);
        for (int i = 1; i <= LISTED_SERVICES; i++) {
            cluster.control().create(Specs.service("service-" + i, "redis:8", 0));
        }
        return cluster;
    }

    private static Contest contest(ClusterHarness mure, ClusterHarness previous, String line) {
        return new Contest().add("mure", () -> meter(mure).run(line)).add("previous", () -> meter(previous).run(line));
    }

    private static Meter meter(ClusterHarness cluster) {
        return new Meter(cluster.cli(), Map.of("manager", cluster.managers().getFirst().process().pid()));
    }

    /** Returns the script of a copy of the release's source tree, as its own build leaves it. */
    private static String sourceTreeWithoutCaches(Distribution release, Path directory) {
        Path tree = release.launcher().resolve("../../../../..").normalize();
        SystemCommand.run(List.of("rsync", "-a", "--exclude=*.aot", "--exclude=/*/target/classes", tree + "/",
                directory + "/tree"));
        return directory + "/tree/mure";
    }

    private static String composeFile(int services) {
        return "services:\n" + repeat(SERVICE, services) + "networks:\n  back:\nvolumes:\n"
                + repeat("  dataN:\n", services);
    }

    private static String repeat(String template, int count) {
        return IntStream.range(0, count).mapToObj(i -> template.replace("N", Integer.toString(i)))
                .collect(Collectors.joining());
    }
}
