package dev.mure.it.volumes;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.it.SharedCluster;
import dev.mure.it.cluster.CommandWaits;
import dev.mure.it.volumes.TypedStack.Container;
import dev.mure.lab.CliResult;
import dev.mure.lab.ClusterShape;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.condition.DisabledIfSystemProperty;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Does to a Redis with default settings what could lose its data, through {@code mure} and through
 * {@code docker}. Each hazard loses no acknowledged write, or is refused. {@link OrdinaryMountsIT} is the counterpart.
 */
@DisabledIfSystemProperty(named = "mure.docker", matches = "host", disabledReason = "needs two hosts")
@Tag("long")
@Tag("volumes")
class DataHazardsIT {

    private static final VolumeHosts HOSTS = new VolumeHosts();

    @RegisterExtension
    static final SharedCluster SHARED = SharedCluster.of(ClusterShape.of(1, 2), HOSTS::start, HOSTS::network);

    private static final String ON_VOLUME = """
            x-deploy: &deploy
              replicas: 1
              placement: {constraints: []}
              update_config: {order: stop-first, monitor: 1s}
              rollback_config: {order: stop-first, monitor: 1s}
            services:
              db:
                image: redis:7
                environment: {RELEASE: one}
                volumes: ["data:/data"]
                deploy: *deploy
            volumes:
              data: {}
            """;
    private static final String START_FIRST = ON_VOLUME.replace("stop-first", "start-first");
    private static final String TWO_REPLICAS = ON_VOLUME.replace("replicas: 1", "replicas: 2");
    private static final String ON_DIRECTORY = ON_VOLUME.replace("data:/data", VolumeHosts.LOCAL + "/STACK:/data");
    /** The kernel ignores the type of a bind mount, so a directory that both hosts see stands in for the server. */
    private static final String ON_NFS =
            ON_VOLUME.replace("data: {}", "data: {driver_opts: {type: nfs, o: bind, device: EXPORT}}");

    private static final String UNMOUNTED = ON_VOLUME.replace("\"data:/data\"", "");
    /** Without replicas, so that only databases run. */
    private static final String SIDECAR =
            "  backup: {image: 'bb:1', volumes: ['data:/backup/db'], deploy: {replicas: 0}}";

    /** What a user does to a running database, or what happens to it. The step gets its container. */
    record Hazard(String name, String file, BiConsumer<TypedStack, Container> step) {}

    /** A first deployment, and the words of its refusal. */
    record Mistake(String name, String file, List<String> words) {}

    private static final List<Hazard> HAZARDS = List.of(
            // These two come first, because the volumes that other rows leave behind would cause the same refusals.
            new Hazard("its machine is retired", ON_DIRECTORY, DataHazardsIT::retire),
            new Hazard("its node leaves", ON_VOLUME, DataHazardsIT::leave),
            new Hazard("start-first from an anchor", START_FIRST, DataHazardsIT::updateAndRollBack),
            new Hazard("start-first on a directory", ON_DIRECTORY.replace("stop-first", "start-first"),
                    DataHazardsIT::updateAndRollBack),
            new Hazard("a second replica", ON_VOLUME, DataHazardsIT::addReplica),
            new Hazard("a partition on NFS", ON_NFS, DataHazardsIT::cutOff),
            new Hazard("a partition on a directory", ON_DIRECTORY, DataHazardsIT::cutOff),
            new Hazard("a drain on a directory", ON_DIRECTORY, DataHazardsIT::drain),
            new Hazard("a prune at 0 replicas", ON_VOLUME, DataHazardsIT::prune),
            new Hazard("its volume is deleted and filled again", ON_VOLUME, DataHazardsIT::deleteAndRefill),
            new Hazard("its volume is renamed", ON_VOLUME, (stack, _) -> stack.assertRefused(
                    stack.deploy(ON_VOLUME.replace("data:/", "other:/").replace("data: {}", "other: {}")),
                    "STACK_data", "service scale STACK_db=0")),
            new Hazard("a sidecar writes its volume", START_FIRST.replace("services:", "services:\n" + SIDECAR),
                    DataHazardsIT::updateAndRollBack),
            new Hazard("a second service on its volume", ON_VOLUME,
                    (stack, _) -> createTwin(stack, "source=STACK_data")),
            new Hazard("a second service on its directory", ON_DIRECTORY,
                    (stack, _) -> createTwin(stack, "type=bind,source=" + VolumeHosts.LOCAL + "/STACK")),
            new Hazard("it is renamed without --prune", ON_VOLUME, DataHazardsIT::rename),
            new Hazard("its directory becomes a volume", ON_DIRECTORY, (stack, _) -> leaveData(stack, ON_VOLUME)),
            new Hazard("its volume becomes a directory", ON_VOLUME, (stack, _) -> leaveData(stack, ON_DIRECTORY)),
            new Hazard("its mount is removed", ON_VOLUME, (stack, _) -> leaveData(stack, UNMOUNTED)),
            new Hazard("its target changes", ON_VOLUME,
                    (stack, _) -> leaveData(stack, ON_VOLUME.replace(":/data", ":/var/lib/redis"))),
            new Hazard("an update without a mount", UNMOUNTED, DataHazardsIT::updateAndRollBack));

    private static final List<Mistake> MISTAKES = List.of(
            new Mistake("a misspelt external volume",
                    ON_VOLUME.replace("data: {}", "data: {external: true, name: STACK_odl}"),
                    List.of("volume create", "STACK_odl")),
            new Mistake("a constraint that excludes the data",
                    ON_VOLUME.replace("data: {}", "data: {name: STACK_old}").replace("[]", "[node.hostname==a2]"),
                    List.of("STACK_old", "a1")),
            new Mistake("a mount at the parent of a VOLUME",
                    ON_VOLUME.replace("redis:7", "db:1").replace(":/data", ":/var/lib/db"),
                    List.of("/var/lib/db/data")),
            new Mistake("a mount that narrowly misses a VOLUME",
                    ON_VOLUME.replace("redis:7", "db:1").replace(":/data", ":/var/lib/db/dta"),
                    List.of("/var/lib/db/data")),
            new Mistake("no mount at a VOLUME", ON_VOLUME.replace("redis:7", "db:1").replace("\"data:/data\"", ""),
                    List.of("/var/lib/db/data", "on purpose")));

    @BeforeAll
    static void createImages() {
        HOSTS.createRedis("redis:7", "/data");
        HOSTS.createRedis("db:1", "/var/lib/db/data");
    }

    static Stream<Arguments> hazards() {
        return TypedStack.withEachClient(HAZARDS, Hazard::name);
    }

    static Stream<Arguments> mistakes() {
        return TypedStack.withEachClient(MISTAKES, Mistake::name);
    }

    @ParameterizedTest
    @MethodSource("hazards")
    void noAcknowledgedWriteIsLost(String client, Hazard hazard, @TempDir Path directory) throws IOException {
        Path export = Files.createDirectory(directory.resolve("export"));
        try (TypedStack stack = new TypedStack(SHARED.get(), HOSTS, client);
                RedisWriter writer = new RedisWriter(stack)) {
            VolumeHosts.NODES.forEach(node -> stack.onHost(node, "mkdir " + VolumeHosts.LOCAL + "/STACK"));
            stack.deploy(hazard.file.replace("EXPORT", export.toString())).succeeded();
            writer.awaitWrites();

            hazard.step.accept(stack, stack.awaitRunning(1).getFirst());

            writer.assertNoneLost();
            List<Container> servers = stack.containers();
            for (int i = 1; i < servers.size(); i++) {
                assertThat(servers.get(i).started()).as("one at a time: %s", servers)
                        .isAfter(servers.get(i - 1).finished());
            }
        }
    }

    @ParameterizedTest
    @MethodSource("mistakes")
    void aFirstDeploymentThatWouldMissItsDataIsRefused(String client, Mistake mistake) {
        try (TypedStack stack = new TypedStack(SHARED.get(), HOSTS, client)) {
            stack.onHost("a1", "echo data > $(docker volume inspect -f {{.Mountpoint}} $(docker volume create"
                    + " STACK_old))/file");

            stack.assertRefused(stack.deploy(mistake.file), mistake.words.toArray(String[]::new));

            assertThat(stack.type("service ls -q --filter name=STACK_").succeeded()).isEmpty();
        }
    }

    private static void updateAndRollBack(TypedStack stack, Container db) {
        stack.type("service update -d --env-add RELEASE=two STACK_db").succeeded();
        List<Container> updated = stack.awaitReplaced(1, List.of(db));
        stack.type("service rollback -d STACK_db").succeeded();
        List<Container> _ = stack.awaitReplaced(1, updated);
    }

    private static void addReplica(TypedStack stack, Container db) {
        if (stack.usesDocker()) {
            stack.deploy(TWO_REPLICAS).succeeded();
            awaitWaiting(stack, "share-volumes");
        } else {
            stack.assertRefused(stack.deploy(TWO_REPLICAS), "share-volumes");
            stack.assertRefused(stack.type("service scale -d STACK_db=2"), "share-volumes");
        }
        assertThat(stack.running()).containsExactly(db);
    }

    private static void createTwin(TypedStack stack, String source) {
        stack.assertRefused(
                stack.type("service create -d --name STACK_twin --mount " + source + ",target=/data redis:7"),
                "allows one writer", "share-volumes");
    }

    private static void rename(TypedStack stack, Container db) {
        CliResult deployment = stack.deploy(ON_VOLUME.replace("  db:", "  redis:"));
        if (!stack.usesDocker()) {
            stack.assertRefused(deployment, "--prune");
            return;
        }
        deployment.succeeded();
        CommandWaits.awaiting("the new task waits").untilAsserted(
                () -> assertThat(stack.mure("explain STACK_redis").out()).contains("only one task may write"));
        assertThat(stack.running()).containsExactly(db);
        stack.type("service rm STACK_db").succeeded();
        List<Container> _ = stack.awaitReplaced(1, List.of(db));
    }

    private static void leaveData(TypedStack stack, String file) {
        stack.assertRefused(stack.deploy(file), "which has data on", "service scale STACK_db=0");
    }

    private static void cutOff(TypedStack stack, Container db) {
        SHARED.get().cut(List.of(db.node()), List.of("m1"));
        awaitWaiting(stack, "node rm " + db.node());
        SHARED.get().heal();
        SHARED.get().awaitReady();
        CommandWaits.awaiting("the service has recovered")
                .until(() -> stack.mure("explain --check STACK_db").exitCode() == 0);
    }

    private static void drain(TypedStack stack, Container db) {
        stack.type("node update --availability drain " + db.node()).succeeded();
        awaitWaiting(stack, "--availability active " + db.node());
        List<Container> _ = stack.awaitRunning(0);
        stack.type("node update --availability active " + db.node()).succeeded();
    }

    private static void retire(TypedStack stack, Container db) {
        stack.assertRefused(stack.mure("node update --availability drain --move-volumes --wait " + db.node()),
                VolumeHosts.LOCAL + "/STACK");
        stack.type("node update --availability active " + db.node()).succeeded();
    }

    private static void leave(TypedStack stack, Container db) {
        if (stack.usesDocker()) {
            stack.assertRefused(stack.typeOn(db.node(), "docker swarm leave"), "mure swarm leave");
        }
        stack.assertRefused(stack.typeOn(db.node(), "mure swarm leave"), "STACK_data", "--discard-data");
    }

    private static void prune(TypedStack stack, Container db) {
        stop(stack);
        stack.onHost(db.node(), "docker volume create STACK_unused");
        // With later versions, a prune skips named volumes unless it gets --all, which older engines lack.
        assertThat(stack.typeOn(db.node(), "DOCKER_API_VERSION=1.41 docker volume prune --force").succeeded())
                .contains("_unused");
        stack.type("service scale -d STACK_db=1").succeeded();
    }

    private static void deleteAndRefill(TypedStack stack, Container db) {
        String data = "$(docker volume inspect -f {{.Mountpoint}} STACK_data)/.";
        String copy = VolumeHosts.LOCAL + "/STACK/.";
        stop(stack);
        stack.onHost(db.node(), "cp -a " + data + " " + copy + "; docker volume rm STACK_data");
        stack.type("service scale -d STACK_db=1").succeeded();
        awaitWaiting(stack, "volume release");
        stack.onHost(db.node(), "docker volume create STACK_data; cp -a " + copy + " " + data);
    }

    /** Leaves no container that would keep the volume from being deleted. */
    private static void stop(TypedStack stack) {
        stack.type("service scale -d STACK_db=0").succeeded();
        TypedStack.awaiting("the container is removed").until(() -> stack.containers().isEmpty());
    }

    /** Waits until {@code explain} offers a way out, and fails if a further server starts instead. */
    private static void awaitWaiting(TypedStack stack, String advice) {
        List<String> known = stack.containers().stream().map(Container::taskId).toList();
        CommandWaits.awaiting("the task waits")
                .failFast(() -> assertThat(stack.containers()).map(Container::taskId).isSubsetOf(known))
                .untilAsserted(() -> assertThat(stack.mure("explain STACK_db").out()).contains(advice));
    }
}
