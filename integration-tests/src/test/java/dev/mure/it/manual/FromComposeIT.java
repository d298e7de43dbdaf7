package dev.mure.it.manual;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.it.SharedCluster;
import dev.mure.it.cluster.CommandWaits;
import dev.mure.it.docker.HostImages;
import dev.mure.it.traffic.EngineHosts;
import dev.mure.lab.AgentRuntime;
import dev.mure.lab.CliResult;
import dev.mure.lab.ClusterHarness;
import dev.mure.lab.ClusterShape;
import dev.mure.lab.MureCli;
import dev.mure.testing.ThirdPartyTools;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledIfSystemProperty;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Runs docs/from-docker-compose.md on a project that the real Compose has started on one of three engines. */
@DisabledIfSystemProperty(named = "mure.docker", matches = "host", disabledReason = "has an engine on each host")
@Tag("long")
@Tag("docker-api")
class FromComposeIT {

    private static final List<String> NODES = List.of("a1", "a2", "a3");
    private static final EngineHosts HOSTS = new EngineHosts(NODES.toArray(String[]::new));
    private static final String COMPOSE_FILE = """
            x-service: &service
              image: httpd:${TAG:-1}
              restart: unless-stopped
              deploy: {update_config: {monitor: 1s}, rollback_config: {monitor: 1s}}
            services:
              db:
                <<: *service
                image: redis:3.0.6
                command: redis-server --dir /data --appendonly yes --protected-mode no
                environment: {RELEASE: "${TAG:-1}"}
                volumes: ["dbdata:/data"]
              app: {<<: *service, volumes: ["uploads:/uploads"], depends_on: [db]}
              web: {<<: *service, volumes: ["uploads:/uploads:ro"]}
              wiki: {<<: *service, volumes: ["./data:/data"]}
              setup:
                <<: *service
                image: redis:3.0.6
                command: redis-cli -h db set schema 1
                restart: on-failure
                depends_on: [db]
            volumes:
              dbdata:
              uploads:
            """;
    /** Each is followed by a service's short name and a command. */
    private static final String IN_COMPOSE = "docker compose exec -T ";
    private static final String IN_MURE = "mure exec shop_";

    @RegisterExtension
    static final SharedCluster SHARED = SharedCluster.of(ClusterShape.of(3, 3), FromComposeIT::engines, HOSTS::network);

    private final ClusterHarness cluster = SHARED.get();
    private final List<String> written = new ArrayList<>();
    private final Path dockerConfig;
    private final Path project;
    private String server = NODES.getFirst();

    FromComposeIT(@TempDir Path directory) throws IOException {
        dockerConfig = directory.resolve("docker");
        project = Files.createDirectory(directory.resolve("shop"));
        Files.createSymbolicLink(Files.createDirectories(dockerConfig.resolve("cli-plugins")).resolve("docker-compose"),
                ThirdPartyTools.program("docker-compose"));
        Files.writeString(project.resolve("compose.yml"), COMPOSE_FILE);
    }

    private static AgentRuntime engines() {
        AgentRuntime runtime = HOSTS.start();
        for (String node : NODES) {
            HostImages.createWebServer(HOSTS.engine(node).api());
            HOSTS.shareMounts(node);
        }
        return runtime;
    }

    @AfterEach
    void removeEverything() {
        type("docker compose down; mure stack rm shop; mure service rm load");
        for (String node : NODES) {
            CommandWaits.awaiting("nothing runs on " + node).untilAsserted(() -> assertThat(
                    cliOn(node).type("docker ps -aq; docker network ls -qf name=shop").succeeded()).isEmpty());
        }
        type("mure volume ls -q | sort -u | xargs -r mure volume rm").succeeded();
        for (String node : NODES) {
            cliOn(node).type("docker volume ls -q | xargs -r docker volume rm --force").succeeded();
        }
    }

    /** The nodes differ only in their names, so these two cases stand for all nine. */
    @ParameterizedTest(name = "data on {0}, least load on {1}")
    @CsvSource({"a1, a3", "a2, a2"})
    void projectMovesInAndBackWithItsData(String dataNode, String leastLoaded) throws IOException {
        startWithCompose(dataNode);
        type("mure service create --name load --replicas 4 --update-monitor 1s --constraint node.hostname!="
                + leastLoaded + " httpd:1").succeeded();
        run(section("1. Check the files"));
        assertRefusedWhileComposeRuns();

        for (ManualStep step : section("2. Stop Compose and deploy")) {
            String output = run(List.of(step));
            if (step.command().startsWith("mure stack deploy")) {
                assertThat(output).contains("shop_dbdata exists on " + server, "shop_uploads exists on " + server);
            }
        }
        writeAndFindAll(IN_MURE, "deployed");

        // The task would now also start on the other nodes, with an empty directory.
        otherNodes().forEach(node -> cliOn(node).type("mkdir " + project.resolve("data")).succeeded());
        List<ManualStep> updateAndRollback = section("3. Update and roll back");
        run(updateAndRollback.subList(0, 1));
        assertThat(type(IN_MURE + "wiki cat /tag").succeeded()).isEqualTo("2");
        writeAndFindAll(IN_MURE, "updated");
        run(updateAndRollback.subList(1, 2));
        assertThat(type(IN_MURE + "wiki cat /tag").succeeded()).isEqualTo("1");
        writeAndFindAll(IN_MURE, "rolled-back");
        assertThat(type("mure explain shop").succeeded()).containsIgnoringCase("no problems");

        cluster.awaitLeader().process().kill();
        cluster.awaitLeader();
        run(updateAndRollback.subList(0, 1));
        writeAndFindAll(IN_MURE, "new-leader");

        // A cluster's first move needs all of its managers.
        cluster.restore();
        type("mure volume move shop_dbdata " + otherNodes().getFirst()).succeeded();
        writeAndFindAll(IN_MURE, "moved");
        run(section("Moving back to Compose"));
        writeAndFindAll(IN_COMPOSE, "back");
    }

    @Test
    void directoryBecomesAVolume() throws IOException {
        startWithCompose("a3");
        run(section("2. Stop Compose and deploy"));
        String edited = COMPOSE_FILE.replace("[\"./data:/data\"]", "[\"data:/data\"], scale: 0") + "  data:\n";

        Files.writeString(project.resolve("compose.yml"), edited);
        run(section("Turning a directory into a volume"));
        Files.writeString(project.resolve("compose.yml"), edited.replace("scale: 0", "scale: 1"));
        type("mure stack deploy shop").succeeded();

        writeAndFindAll(IN_MURE, "in-a-volume");
    }

    private void startWithCompose(String node) {
        server = node;
        // The hosts share a file system, so the project is hidden from the others.
        otherNodes().forEach(other -> cliOn(other).type("mount -t tmpfs none " + project).succeeded());
        type("docker compose up -d").succeeded();
        writeAndFindAll(IN_COMPOSE, "compose");
    }

    private void assertRefusedWhileComposeRuns() {
        String inventory = "for kind in service network volume; do mure $kind ls -q; done; mure stack ls;"
                + " docker ps -aq --filter name=shop";
        String before = type(inventory).succeeded();

        CliResult refused = type("mure stack deploy shop");

        assertThat(refused.exitCode()).as("%s", refused).isEqualTo(1);
        assertThat(refused.err()).containsPattern("shop-(db|app)-1").contains(server);
        assertThat(type(inventory).succeeded()).isEqualTo(before);
    }

    /** Appends an entry to the database, the shared volume and the directory, and finds all entries in each. */
    private void writeAndFindAll(String exec, String entry) {
        CommandWaits.awaiting("the database is set up")
                .untilAsserted(() -> assertThat(type(exec + "db redis-cli get schema").out()).isEqualTo("1\n"));
        type(exec + "db redis-cli rpush log " + entry).succeeded();
        type(exec + "app sh -c 'echo " + entry + " >>/uploads/log'").succeeded();
        type(exec + "wiki sh -c 'echo " + entry + " >>/data/log'").succeeded();
        written.add(entry);

        for (String read : List.of("db redis-cli lrange log 0 -1", "web cat /uploads/log", "wiki cat /data/log")) {
            assertThat(type(exec + read).succeeded().lines()).as(read).isEqualTo(written);
        }
    }

    private List<String> otherNodes() {
        return NODES.stream().filter(node -> !node.equals(server)).toList();
    }

    private List<ManualStep> section(String heading) throws IOException {
        return new ManualPage(ManualPage.of("from-docker-compose.md").text().replace("server1", server)).only(heading)
                .steps();
    }

    private String run(List<ManualStep> steps) throws IOException {
        return ManualShell.run(cliOn(server), project, steps);
    }

    private CliResult type(String line) {
        return cliOn(server).startTyping("cd " + project + "; " + line).await(ClusterHarness.CONVERGENCE_TIMEOUT);
    }

    private MureCli cliOn(String node) {
        return cluster.cli().withWrapper(HOSTS.network().host(node).launcher())
                .with("DOCKER_HOST", "unix://" + HOSTS.engine(node).socket())
                .with("DOCKER_CONFIG", dockerConfig.toString());
    }
}
