package dev.mure.it.volumes;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.it.SharedCluster;
import dev.mure.it.SharedEngine;
import dev.mure.it.cluster.CommandWaits;
import dev.mure.it.docker.HostImages;
import dev.mure.lab.AgentRuntime;
import dev.mure.lab.CliResult;
import dev.mure.lab.ClusterHarness;
import dev.mure.lab.ClusterShape;
import dev.mure.lab.MureCli;
import dev.mure.testing.ThirdPartyTools;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.condition.DisabledIfSystemProperty;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Hands a PostgreSQL database back and forth between Docker Compose and Mure, and forgets to stop Compose each time. */
@DisabledIfSystemProperty(named = "mure.docker", matches = "host", disabledReason = "moves an image's tag")
@Tag("long")
@Tag("volumes")
class ForeignWriterIT {

    /** The servers have no network, so no port keeps the second one from starting. */
    private static final String COMPOSE_FILE = """
            services:
              db:
                image: postgres:current
                command: docker-entrypoint.sh postgres
                environment: {POSTGRES_PASSWORD: only-for-tests}
                network_mode: none
                stop_signal: SIGINT
                volumes: ["SOURCE:/var/lib/postgresql/data"]
                deploy: {update_config: {monitor: 1s}}
            volumes:
              data:
            """;

    @RegisterExtension
    @Order(1)
    static final SharedEngine ENGINE = new SharedEngine();

    @RegisterExtension
    @Order(2)
    static final SharedCluster SHARED = SharedCluster.of(ClusterShape.of(1, 1), () -> {
        HostImages.createPostgres(ENGINE.get().api());
        return new AgentRuntime.Docker(ENGINE.get().socket());
    });

    private final Path project;
    private final MureCli mure;

    ForeignWriterIT(@TempDir Path directory) throws IOException {
        project = directory;
        Path config = directory.resolve("docker");
        Files.createSymbolicLink(Files.createDirectories(config.resolve("cli-plugins")).resolve("docker-compose"),
                ThirdPartyTools.program("docker-compose"));
        mure = SHARED.get().cli().with("DOCKER_HOST", "unix://" + ENGINE.get().socket()).with("DOCKER_CONFIG",
                config.toString());
    }

    @ParameterizedTest
    @CsvSource({"shop, ./data", "blog, data"})
    void aSecondServerNeverStartsOnTheData(String stack, String source) throws IOException {
        Files.writeString(project.resolve("compose.yml"), COMPOSE_FILE.replace("SOURCE", source));
        type("docker tag " + HostImages.POSTGRES + " postgres:current").succeeded();
        String compose = "docker compose -p " + stack;
        for (int round = 0; round < 2; round++) {
            type(compose + " up -d").succeeded();
            assertThat(addRow(compose + " exec -T db")).isEqualTo(2 * round + 1);
            if (round == 1) {
                // Moves the tag as a pull does, after which the engine lists the container without its image's name.
                type("docker commit $(docker create postgres:current true) postgres:current").succeeded();
            }

            for (String flags : List.of("--detach ", "--plan ")) {
                CliResult refused = type("mure stack deploy " + flags + stack);
                assertThat(refused.exitCode()).as("round %d: %s", round, refused).isEqualTo(1);
                assertThat(refused.err()).contains("run '" + compose + " down' on a1 first");
            }
            assertThat(type("mure service ls -q").succeeded()).isEmpty();

            type(compose + " down && mure stack deploy " + stack).succeeded();
            assertThat(addRow("mure exec " + stack + "_db")).isEqualTo(2 * round + 2);
            type("mure stack rm " + stack).succeeded();
            CommandWaits.awaiting("the server has stopped").until(() -> type("docker ps -q").succeeded().isEmpty());
        }
    }

    /** Returns the number of rows afterwards. */
    private int addRow(String exec) {
        CommandWaits.awaiting("PostgreSQL is ready").until(() -> type(exec + " pg_isready").exitCode() == 0);
        return Integer.parseInt(type(exec + " psql -U postgres -qAt -c 'CREATE TABLE IF NOT EXISTS t (n int);"
                + " INSERT INTO t VALUES (1); SELECT count(*) FROM t'").succeeded().strip());
    }

    private CliResult type(String line) {
        return mure.startTyping("cd " + project + "; " + line).await(ClusterHarness.CONVERGENCE_TIMEOUT);
    }
}
