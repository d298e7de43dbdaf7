package dev.mure.it.volumes;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.it.SharedCluster;
import dev.mure.it.cluster.CommandWaits;
import dev.mure.it.docker.DockerEngine;
import dev.mure.it.docker.EngineContainer;
import dev.mure.it.docker.HostImages;
import dev.mure.lab.AgentRuntime;
import dev.mure.lab.CliResult;
import dev.mure.lab.ClusterHarness;
import dev.mure.lab.ClusterShape;
import dev.mure.lab.MureCli;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledIfSystemProperty;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Backs up and restores a PostgreSQL server under load that has its data and its write-ahead log in two volumes. */
@DisabledIfSystemProperty(named = "mure.docker", matches = "host", disabledReason = "needs three engines")
@Tag("long")
@Tag("volumes")
class DatabaseLogVolumeIT {

    private static final Duration TIMEOUT = Duration.ofMinutes(5);

    @RegisterExtension
    static final SharedCluster SHARED = SharedCluster.ofEngines(ClusterShape.of(1, 2));

    private final Postgres postgres = new Postgres();

    /** The numbers of transactions before and after a backup. Its snapshots are of a moment in between. */
    private record Committed(long before, long after) {}

    @Test
    void bothVolumesReturnToOneMomentAlsoOnANewSingleServer(@TempDir Path directory) throws IOException {
        MureCli mure = SHARED.get().cli();
        SHARED.engines().forEach(engine -> HostImages.createPostgres(engine.api()));
        postgres.createService(mure, "db", "dbdata", "wal");
        postgres.createTables(1);
        try (S3Server s3 = new S3Server(directory)) {
            S3Server.createSecrets(mure);
            // On a busy host, the pause can take longer than the default allows.
            run(mure, "volume update --backup-to cluster --backup-max-pause 2m dbdata --backup-to " + s3.destination())
                    .succeeded();
            run(mure, "volume update --backup-to cluster wal --backup-to " + s3.destination()).succeeded();
            Committed first = backUp(mure, "dbdata");
            String firstSnapshot =
                    run(mure, "volume backups --quiet dbdata").succeeded().lines().findFirst().orElseThrow();
            // The log no longer has the checkpoint at which the data of the first backup would start its recovery.
            postgres.recycleLog();
            Committed second = backUp(mure, "wal");

            run(mure, "volume restore dbdata wal").succeeded();
            assertRestored(second);
            assertThat(run(mure, "volume restore dbdata").err()).contains("add wal to the command");
            run(mure, "volume restore dbdata wal --snapshot " + firstSnapshot).succeeded();
            assertRestored(first);

            run(mure, "service rm db").succeeded();
            CommandWaits.awaiting("the server has stopped").until(() -> SHARED.engines().stream()
                    .allMatch(engine -> engine.api().containers(EngineContainer.TASK_LABEL).isEmpty()));
            restoreOnASingleServer(s3.destination(), second);
        }
    }

    private void restoreOnASingleServer(String destination, Committed backedUp) {
        try (DockerEngine engine = DockerEngine.start();
                ClusterHarness single =
                        ClusterHarness.start(new ClusterShape(1, 0, true), new AgentRuntime.Docker(engine.socket()))) {
            MureCli mure = single.cli();
            HostImages.createPostgres(engine.api());
            S3Server.createSecrets(mure);
            assertThat(run(mure, "volume restore wal --from " + destination).err())
                    .contains("add dbdata to the command");
            run(mure, "volume restore dbdata wal --from " + destination).succeeded();
            postgres.createService(mure, "db", "dbdata", "wal");
            assertRestored(backedUp);

            for (String volume : List.of("dbdata", "wal")) {
                assertThat(run(mure, "volume update --backup-schedule @yearly --backup-max-pause 2m " + volume).err())
                        .isEmpty();
            }
            Committed local = backUp(mure, "dbdata");
            assertThat(run(mure, "explain --check").succeeded()).contains("no other machine has the backups");
            run(mure, "volume restore dbdata wal").succeeded();
            assertRestored(local);
        }
    }

    private Committed backUp(MureCli mure, String volume) {
        try (Postgres.Load _ = postgres.startLoad()) {
            long before = postgres.transactions();
            assertThat(run(mure, "volume backup " + volume).succeeded()).contains("of dbdata", "of wal")
                    .containsOnlyOnce("paused");
            long after = postgres.transactions();
            CommandWaits.awaiting("the database has moved on").until(() -> postgres.transactions() > after);
            return new Committed(before, after);
        }
    }

    private void assertRestored(Committed backedUp) {
        postgres.awaitReady();
        assertThat(postgres.transactions()).isBetween(backedUp.before(), backedUp.after());
        assertThat(Set.copyOf(postgres.balanceSums())).hasSize(1);
        postgres.amcheck();
    }

    private static CliResult run(MureCli mure, String arguments) {
        return mure.start(arguments.split(" ", -1)).await(TIMEOUT);
    }
}
