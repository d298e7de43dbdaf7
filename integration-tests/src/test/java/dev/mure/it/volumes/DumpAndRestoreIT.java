package dev.mure.it.volumes;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.it.SharedCluster;
import dev.mure.it.docker.HostImages;
import dev.mure.lab.CliResult;
import dev.mure.lab.ClusterShape;
import dev.mure.lab.MureCli;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledIfSystemProperty;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Types the manual's steps that give PostgreSQL a new volume, as a major upgrade needs. */
@DisabledIfSystemProperty(named = "mure.docker", matches = "host", disabledReason = "needs its own engine")
@Tag("long")
@Tag("volumes")
class DumpAndRestoreIT {

    @RegisterExtension
    static final SharedCluster SHARED = SharedCluster.ofEngines(ClusterShape.of(1, 1));

    @TempDir
    Path directory;

    private final MureCli mure = SHARED.get().cli();

    @Test
    void aNewVolumeIsRefusedUnlessTheStepsAreFollowed() throws IOException {
        HostImages.createPostgres(SHARED.engine("a1").api());
        writeFile("pg15");
        type("mure stack deploy shop").succeeded();
        query("CREATE TABLE orders AS SELECT generate_series(1, 23)");

        writeFile("pg17");
        CliResult refused = type("mure stack deploy shop");
        assertThat(refused.exitCode()).as("%s", refused).isOne();
        assertThat(refused.err()).contains("shop_pg17", "mure service scale shop_db=0");

        String section = Files.readString(Path.of("../docs/volumes.md")).split("## Replace a volume", -1)[1];
        type(section.split("```sh\n", -1)[1].split("```", -1)[0]).succeeded();
        assertThat(query("SELECT count(*) FROM orders")).isEqualTo("23");
        assertThat(type("mure service inspect --pretty shop_db").succeeded()).contains("shop_pg17");
    }

    private void writeFile(String volume) throws IOException {
        Files.writeString(directory.resolve("compose.yml"), """
                services:
                  db:
                    image: %1$s
                    environment: {POSTGRES_PASSWORD: only-for-tests}
                    stop_signal: SIGINT
                    healthcheck: {test: pg_isready -h 127.0.0.1, interval: 1s, start_period: 2m}
                    volumes: ["%2$s:/var/lib/postgresql/data"]
                    deploy: {update_config: {monitor: 1s}}
                volumes:
                  %2$s:
                """.formatted(HostImages.POSTGRES, volume));
    }

    private String query(String sql) {
        return type("mure exec shop_db psql -U postgres -A -t -c '" + sql + "'").succeeded().strip();
    }

    private CliResult type(String commands) {
        return mure.type("set -e; cd " + directory + '\n' + commands);
    }
}
