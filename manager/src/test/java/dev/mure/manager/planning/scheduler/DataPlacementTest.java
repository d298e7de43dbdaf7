package dev.mure.manager.planning.scheduler;

import static dev.mure.manager.planning.scheduler.PlacementScenario.cpus;
import static dev.mure.manager.planning.scheduler.PlacementScenario.nodes;
import static dev.mure.manager.planning.scheduler.PlacementScenario.volume;
import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.v1.Node;
import dev.mure.v1.TaskSpec;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests that tasks are scheduled on the nodes that hold their volume data. */
class DataPlacementTest {

    /** Replicas with an exclusive volume must ask for separate copies. */
    private static UnaryOperator<TaskSpec.Builder> perNode(int replicas) {
        return spec -> spec.setPlacement(spec.getPlacementBuilder().setMaxReplicas(replicas));
    }

    private static PlacementScenario db(String holders) {
        PlacementScenario scenario = nodes("n1", "n2", "n3").service("db", volume("data"), perNode(1));
        return holders.isEmpty() ? scenario : scenario.volumeHolders("data", holders);
    }

    /**
     * @param holders the nodes and slots that used the volume earlier; `old` is a removed service, `job` another
     *     existing one
     */
    @ParameterizedTest
    @CsvSource({
        "'', 3, n1 n2 n3", // No data yet: any node qualifies.
        "n3:db.1, 1, n3", // A slot returns to its data.
        "n3:db.1, 3, n3 n1 n2", // Added slots start empty, on other nodes.
        "n2:db.2 n3:db.1, 2, n3 n2",
        "n2:old.1, 1, n2", // Data of a removed service is taken over,
        "n1:old.2 n3:old.1, 3, n1 n3 n2", // by one slot per node.
        "n2:job.1, 1, n2", // Data in use by another service attracts the slot too.
        "n3:, 1, n1", // Released data does not pin a slot.
        "-n1:, 1, n2" // The pending deletion on n1 would destroy the new data too.
    })
    void schedulesASlotOnTheNodeWithItsData(String holders, int tasks, String placement) {
        assertThat(db(holders).tasks("db", tasks).placement("db")).isEqualTo(placement);
    }

    @Test
    void aSecondServiceFollowsTheSharedVolumeToEachNode() {
        PlacementScenario scenario = db("n1:db.1 n3:db.2").service("job", volume("data"), perNode(1));
        assertThat(scenario.tasks("job", 2).placement("job")).isEqualTo("n1 n3");
    }

    @Test
    void volumesElsewhereIgnoresDataLocality() {
        PlacementScenario scenario = nodes("n1", "n2").service("db", volume("data"), spec -> {
            spec.getPlacementBuilder().setVolumesElsewhere(true);
            return spec;
        }).volumeHolders("data", "n2:db.1");
        assertThat(scenario.tasks("db", 1).placement("db")).isEqualTo("n1");
    }

    @ParameterizedTest
    @CsvSource({"'', nfs, n1", "local, NFS4, n1", "local, none, n2", "rexray, '', n1"})
    void remoteVolumesDoNotPinATask(String driver, String type, String node) {
        PlacementScenario scenario = nodes("n1", "n2").service("db", volume("data"), spec -> {
            spec.getContainerBuilder().getMountsBuilder(0).getVolumeOptionsBuilder().getDriverConfigBuilder()
                    .setName(driver)
                    .addOptionsBuilder().setKey("type").setValue(type);
            return spec;
        }).volumeHolders("data", "n2:db.1");
        assertThat(scenario.tasks("db", 1).placement("db")).isEqualTo(node);
    }

    @Test
    void staysPendingWhileItsDataNodeIsDown() {
        PlacementScenario scenario = db("n2:db.1").nodeDown("n2").tasks("db", 1);
        assertThat(scenario.placement("db")).isEqualTo("-");
        assertThat(scenario.pendingReason("db.1"))
                .isEqualTo("its data (data) is on n2, down since 1970-01-01T00:00:00Z;"
                        + " bring that node back to keep the data;"
                        + " 'mure volume release data' lets it start empty elsewhere");
        assertThat(scenario.volumeHolders("data", "n2:").placement("db")).as("released").isEqualTo("n1");
    }

    @Test
    void reportsWhyTheDataNodeCannotRunTheTask() {
        PlacementScenario scenario = nodes("n1", "n2").service("big", cpus(3)).taskOn("big", 1, "n2")
                .service("db", volume("data"), cpus(2)).volumeHolders("data", "n2:db.1").tasks("db", 1);
        assertThat(scenario.pendingReason("db.1")).isEqualTo(
                "its data (data) is on n2: no suitable node (insufficient resources on 1 node): needs 2 CPUs");
        scenario.availability("n2", Node.Availability.PAUSE);
        assertThat(scenario.pendingReason("db.1")).isEqualTo("its data (data) is on n2, which is paused;"
                + " 'mure node update --availability active n2' starts it there");
        scenario.availability("n2", Node.Availability.DRAIN);
        assertThat(scenario.pendingReason("db.1")).startsWith("its data (data) is on n2, which is drained; 'mure");
    }

    @Test
    void reportsVolumesSplitAcrossNodes() {
        PlacementScenario scenario = nodes("n1", "n2").service("db", volume("data"), volume("log"))
                .volumeHolders("data", "n1:db.1").volumeHolders("log", "n2:db.1").tasks("db", 1);
        assertThat(scenario.pendingReason("db.1")).isEqualTo("its data is not in one place (data on n1, log on n2);"
                + " 'mure explain' shows how to bring it together;"
                + " 'mure volume release VOLUME' lets it start empty elsewhere");
        assertThat(scenario.volumeHolders("log", "n2:").placement("db")).isEqualTo("n1");
    }

    @Test
    void skipsANodeThatIsDeletingTheVolume() {
        PlacementScenario scenario =
                nodes("n1").service("db", volume("data")).volumeHolders("data", "-n1:").tasks("db", 1);
        assertThat(scenario.pendingReason("db.1"))
                .isEqualTo("no suitable node (its volume is being removed from 1 node)");
        assertThat(scenario.volumeHolders("data", "n1:").placement("db")).isEqualTo("n1");
    }

    @Test
    void theOtherSlotsStartElsewhereOnceOneHasTakenOverTheData() {
        PlacementScenario scenario = nodes("n1", "n2").service("db", volume("data"), cpus(3), perNode(1))
                .volumeHolders("data", "n2:old.1");
        assertThat(scenario.tasks("db", 3).placement("db")).isEqualTo("n2 n1 -");
        assertThat(scenario.pendingReason("db.3"))
                .isEqualTo("no suitable node (insufficient resources on 2 nodes): needs 3 CPUs");
    }
}
