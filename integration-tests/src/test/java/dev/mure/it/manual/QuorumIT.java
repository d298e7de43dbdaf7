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

/** Runs a real etcd of three to five members on five engines, by the recipe in the manual. */
@DisabledIfSystemProperty(named = "mure.docker", matches = "host", disabledReason = "has an engine on each host")
@Tag("long")
@Tag("docker-api")
class QuorumIT {

    private static final RealSwarm SWARM = new RealSwarm(List.of("a2", "a3", "a4", "a5"));

    @RegisterExtension
    static final SharedCluster SHARED = SharedCluster.of(ClusterShape.of(1, 5), SWARM::start, SWARM::network);

    private final MureCli mure = SHARED.get().cli();

    @BeforeAll
    static void createImages() {
        SWARM.nodes().forEach(node -> HostImages.createEtcd(SWARM.engine(node).api()));
    }

    private static List<ManualStep> recipe() throws IOException {
        return ManualPage.of("recipes.md").only("A quorum system on three nodes").steps();
    }

    @Test
    void recipeWorksAsWritten(@TempDir Path directory) throws IOException {
        List<ManualStep> steps = recipe();
        int growth = indexOf(steps, "member add");
        int cleanUp = indexOf(steps, "stack rm");
        ManualShell.run(mure, directory, steps.subList(0, growth));
        List<String> founders = runningTasks();

        ManualShell.run(mure, directory, steps.subList(growth, cleanUp));

        // Three members that never stop are a quorum of three, four and five.
        assertThat(runningTasks()).hasSize(3).isEqualTo(founders);
        assertThat(mure.type("mure exec quorum_etcd.1 etcdctl member list").succeeded().lines()).hasSize(3);

        mure.run("service", "restart", "quorum_etcd.2").succeeded();
        assertThat(runningTasks()).hasSize(3).contains(founders.get(0), founders.get(2))
                .doesNotContain(founders.get(1));
        assertThat(mure.type("mure exec quorum_etcd.2 etcdctl get members").out()).contains("three");
        ManualShell.run(mure, directory, steps.subList(cleanUp, steps.size()));
    }

    private static int indexOf(List<ManualStep> steps, String command) {
        return steps.indexOf(steps.stream().filter(step -> step.command().contains(command)).findFirst().orElseThrow());
    }

    /** Returns their ids, by slot. */
    private List<String> runningTasks() {
        return mure.type("mure service ps -q --filter desired-state=running quorum_etcd").succeeded().lines()
                .toList();
    }

    @Test
    void importKeepsTheQuorum(@TempDir Path directory) throws IOException {
        ManualShell.run(mure, directory, recipe().subList(0, 1));
        Path file = directory.resolve("quorum.yml");
        // Swarm resolves only healthy tasks, so the members would never meet with the recipe's check.
        // Nor can it compare a slot with a number.
        Files.writeString(file, "version: '3.8'\n" + Files.readString(file)
                .replaceAll(" +(healthcheck|x-mure|ETCD_INITIAL_CLUSTER_STATE):.*\n|\\{\\{if .*", "")
                .replace("quorum_", "old_"));
        // The swarm's manager needs a member, to run etcdctl in.
        setSpareNodes("pause");
        SWARM.docker("stack deploy --resolve-image never -c " + file + " old");
        SWARM.awaitServices("old_etcd=3/3 (max 1 per node)");
        setSpareNodes("active");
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

    private static void setSpareNodes(String availability) {
        for (String node : List.of("a4", "a5")) {
            SWARM.docker("node update --availability " + availability + " " + SWARM.nodeId(node));
        }
    }
}
