package dev.mure.it.volumes;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.it.SharedCluster;
import dev.mure.it.cluster.CommandWaits;
import dev.mure.it.volumes.TypedStack.Container;
import dev.mure.lab.ClusterShape;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.condition.DisabledIfSystemProperty;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Deploys, updates and drains the set-ups that must not notice the rules which {@link DataHazardsIT} tests, through
 * {@code mure} and through {@code docker}.
 */
@DisabledIfSystemProperty(named = "mure.docker", matches = "host", disabledReason = "needs two hosts")
@Tag("long")
@Tag("volumes")
class OrdinaryMountsIT {

    private static final VolumeHosts HOSTS = new VolumeHosts();

    @RegisterExtension
    static final SharedCluster SHARED = SharedCluster.of(ClusterShape.of(1, 2), HOSTS::start, HOSTS::network);

    /** Exists on both hosts, and has content only where a task has run. */
    private static final String WRITTEN = VolumeHosts.LOCAL + "/STACK/written";
    /** Has the same content on both hosts. */
    private static final String COPIED = VolumeHosts.LOCAL + "/STACK/copied";

    enum Expect {
        /** All tasks run on one node. */
        TOGETHER,
        /** Both nodes run tasks. */
        SPREAD,
        /** An update starts a task before it stops one. */
        START_FIRST,
        /** The tasks leave a drained node. */
        MOVES
    }

    record SetUp(String name, String file, int tasks, Set<Expect> expected) {

        SetUp(String name, String file, int tasks, Expect... expected) {
            this(name, file, tasks, Set.of(expected));
        }
    }

    private static List<SetUp> setUps() throws IOException {
        String routed = "      labels: {traefik.http.routers.STACK.rule: Host(`example.com`)}\n";
        String tmpfs = "{type: tmpfs, target: /var/lib/postgresql/data}";
        return List.of(
                new SetUp("a site with uploads", file(service("web", "bb:1", 2, "files:/app/uploads")), 2,
                        Expect.TOGETHER, Expect.START_FIRST),
                new SetUp("a site with uploads in a VOLUME", file(service("web", "site:1", 2, "files:/www") + routed),
                        2, Expect.TOGETHER, Expect.START_FIRST),
                new SetUp("workers that share a volume",
                        file(service("web", "bb:1", 1, "files:/data") + service("worker", "bb:1", 2, "files:/data")
                                + "    environment: {ROLE: worker}\n"),
                        3, Expect.TOGETHER, Expect.START_FIRST),
                new SetUp("a log directory", file(service("web", "bb:1", 1, WRITTEN + ":/app/logs")), 1,
                        Expect.START_FIRST, Expect.MOVES),
                new SetUp("a configuration directory on every node",
                        file(service("web", "bb:1", 1, COPIED + ":/etc/app")), 1, Expect.START_FIRST, Expect.MOVES),
                new SetUp("a cache in a directory", file(service("web", "bb:1", 1, WRITTEN + ":/var/cache/app")), 1,
                        Expect.START_FIRST, Expect.MOVES),
                new SetUp("a cache in a volume", file(service("web", "bb:1", 2, "files:/var/cache/app")), 2,
                        Expect.SPREAD, Expect.START_FIRST),
                new SetUp("a cluster with a volume per slot", file(service("db", "redis:7", 3, "files:/data"))
                        .replace("files: {}", "files: {name: 'STACK_{{.Task.Slot}}'}"), 3, Expect.SPREAD),
                new SetUp("a throwaway database on a tmpfs", file(service("db", "postgres:17", 1, tmpfs)), 1,
                        Expect.START_FIRST, Expect.MOVES),
                new SetUp("the tutorial's Redis", file(service("redis", "redis:7", 3, "")), 3, Expect.SPREAD,
                        Expect.START_FIRST, Expect.MOVES),
                new SetUp("the example in volumes.md", example("volumes.md"), 1));
    }

    private static String file(String services) {
        return "services:\n" + services + "volumes:\n  files: {}\n";
    }

    private static String service(String name, String image, int replicas, String mount) {
        return """
                %s:
                  image: %s
                  volumes: [%s]
                  deploy:
                    replicas: %d
                    update_config: {order: start-first, parallelism: 0, monitor: 1s}
                """.formatted(name, image, mount.contains(":/") ? '"' + mount + '"' : mount, replicas).indent(2);
    }

    /** Returns the first compose file on a page of the manual. */
    private static String example(String page) throws IOException {
        return Files.readString(Path.of("../docs", page)).split("```yaml\n", -1)[1].split("```", -1)[0];
    }

    @BeforeAll
    static void createImages() {
        HOSTS.createRedis("redis:7", "/data");
        HOSTS.createIdle("postgres:17", "/var/lib/postgresql/data");
        HOSTS.createIdle("site:1", "/www");
    }

    static Stream<Arguments> rows() throws IOException {
        return TypedStack.withEachClient(setUps(), SetUp::name);
    }

    @ParameterizedTest
    @MethodSource("rows")
    void itRunsAsItsFileSays(String client, SetUp setUp) {
        try (TypedStack stack = new TypedStack(SHARED.get(), HOSTS, client)) {
            VolumeHosts.NODES.forEach(node -> stack.onHost(node,
                    "mkdir -p " + WRITTEN + " " + COPIED + "; echo setting > " + COPIED + "/file"));
            stack.deploy(setUp.file).succeeded();
            List<Container> first = stack.awaitRunning(setUp.tasks);
            assertPlacement(setUp, first);
            first.forEach(container -> stack.onHost(container.node(), "echo line > " + WRITTEN + "/file"));

            List<String> services = first.stream().map(Container::service).distinct().toList();
            services.forEach(service -> stack.type("service update -d --force " + service).succeeded());
            List<Container> second = stack.awaitReplaced(setUp.tasks, first);
            assertPlacement(setUp, second);
            if (setUp.expected.contains(Expect.START_FIRST)) {
                services.forEach(service -> assertStartedFirst(stack, service));
            }

            if (setUp.expected.contains(Expect.MOVES)) {
                String node = second.getFirst().node();
                stack.type("node update --availability drain " + node).succeeded();
                List<Container> _ = stack.awaitReplaced(setUp.tasks,
                        second.stream().filter(container -> container.node().equals(node)).toList());
            }
            CommandWaits.awaiting("nothing is wrong")
                    .untilAsserted(() -> stack.mure("explain --check " + String.join(" ", services)).succeeded());
        }
    }

    private static void assertPlacement(SetUp setUp, List<Container> running) {
        List<String> nodes = running.stream().map(Container::node).distinct().toList();
        if (setUp.expected.contains(Expect.TOGETHER)) {
            assertThat(nodes).hasSize(1);
        }
        if (setUp.expected.contains(Expect.SPREAD)) {
            assertThat(nodes).hasSize(2);
        }
    }

    /** No old task has stopped before the first new one started. */
    private static void assertStartedFirst(TypedStack stack, String service) {
        List<Container> all = stack.containers().stream().filter(any -> any.service().equals(service)).toList();
        Container firstNew = all.stream().filter(Container::isRunning).findFirst().orElseThrow();
        assertThat(all).filteredOn(container -> !container.isRunning()).isNotEmpty()
                .allSatisfy(old -> assertThat(old.finished()).isAfter(firstNew.started()));
    }
}
