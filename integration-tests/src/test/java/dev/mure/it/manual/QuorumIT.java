package dev.mure.it.manual;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.it.SharedCluster;
import dev.mure.it.cluster.CommandWaits;
import dev.mure.it.docker.HostImages;
import dev.mure.it.swarm.RealSwarm;
import dev.mure.lab.ClusterHarness;
import dev.mure.lab.ClusterShape;
import dev.mure.lab.MureCli;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledIfSystemProperty;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Runs a real etcd of three members on three engines, by the recipe in the manual. */
@DisabledIfSystemProperty(named = "mure.docker", matches = "host", disabledReason = "has an engine on each host")
@Tag("long")
@Tag("docker-api")
class QuorumIT {

    private static final RealSwarm SWARM = new RealSwarm(List.of("a2", "a3"));

    @RegisterExtension
    static final SharedCluster SHARED = SharedCluster.of(ClusterShape.of(1, 3), SWARM::start, SWARM::network);

    private final MureCli mure = SHARED.get().cli();

    @BeforeAll
    static void createImages() {
        SWARM.nodes().forEach(node -> HostImages.createEtcd(SWARM.engine(node).api()));
    }

    private static List<ManualStep> recipe() throws IOException {
        return ManualPage.of("recipes.md").only("A quorum system on three nodes").steps();
    }

    @Test
    void recipeWorksAsWritten() throws IOException {
        ManualShell.run(mure, recipe());
    }

    @Test
    void importKeepsTheQuorum(@TempDir Path directory) throws IOException {
        ManualShell.run(mure, directory, recipe().subList(0, 1));
        Path file = directory.resolve("quorum.yml");
        // Swarm resolves only healthy tasks, so the members would never meet with the recipe's check.
        Files.writeString(file, "version: '3.8'\n"
                + Files.readString(file).replaceAll(" +(healthcheck|x-mure):.*\n", "").replace("quorum_", "old_"));
        SWARM.docker("stack deploy --resolve-image never -c " + file + " old");
        SWARM.awaitServices("old_etcd=3/3 (max 1 per node)");
        CommandWaits.awaiting("a quorum in the swarm").ignoreExceptions().untilAsserted(() -> assertThat(
                SWARM.docker("exec " + SWARM.docker("ps -q --filter name=old_etcd") + " etcdctl put before swarm"))
                .isEqualTo("OK"));

        SWARM.startImport(mure, "old").await(ClusterHarness.CONVERGENCE_TIMEOUT).succeeded();

        for (int slot = 1; slot <= 3; slot++) {
            String etcdctl = "mure exec old_etcd." + slot + " etcdctl ";
            CommandWaits.awaiting("member " + slot + " is in the quorum").untilAsserted(() -> assertThat(
                    mure.type(etcdctl + "put after mure && " + etcdctl + "get before").out().lines())
                    .containsExactly("OK", "before", "swarm"));
        }
        mure.run("stack", "rm", "old").succeeded();
    }
}
