package dev.mure.manager.planning.storage.location;

import static dev.mure.manager.planning.storage.location.BindMountsTest.explain;
import static dev.mure.manager.planning.storage.location.BindMountsTest.settledPlacement;
import static dev.mure.manager.planning.storage.location.BindMountsTest.startOnN3;
import static dev.mure.manager.planning.storage.location.BindMountsTest.surveyed;
import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.manager.planning.Scenario;
import dev.mure.v1.Arrival;
import dev.mure.v1.Explanation;
import dev.mure.v1.Mount;
import dev.mure.v1.Mutation;
import dev.mure.v1.Node.Availability;
import dev.mure.v1.Placement;
import dev.mure.v1.TaskState;
import dev.mure.v1.UpdateConfig;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that no task starts without the data of its directory, and what frees it. */
class DirectoryTiesTest {

    private static Scenario idle(String target) {
        return Scenario.nodes(3).create("v1", 0).update(spec -> {
            spec.getContainerBuilder().addMountsBuilder().setType(Mount.Type.BIND).setSource("/srv/db")
                    .setTarget(target);
            return spec;
        });
    }

    private static Scenario running(String target, String responses) {
        return surveyed(startOnN3(idle(target)), responses);
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            /data,       EMPTY EMPTY 5,            '',  ''
            /data,       4 4 5,                    '',  ''
            /data,       EMPTY EMPTY EMPTY,        '',  ''
            /cache/data, EMPTY EMPTY 5,            '',  ''
            /data,       EMPTY nfs nfs,            n2,  n2
            /data,       EMPTY MISSING nfs,        '',  ''
            /uploads,    EMPTY MISSING 5,          '',  ''
            /uploads,    EMPTY 4 5,                n2,  n2
            /uploads,    EMPTY EMPTY EMPTY,        n1,  ''
            /uploads,    EMPTY KIND_UNSPECIFIED 5, n2,  n2
            /etc/app,    5 5 5,                    n1,  n1
            /app.db,     EMPTY EMPTY file,         '',  ''
            /var/log/a,  EMPTY EMPTY 5,            n1,  n1
            """)
    void theTargetAndTheCopiesDecide(String target, String responses, String afterDrain, String afterDeath) {
        assertThat(settledPlacement(running(target, responses).availability("n3", Availability.DRAIN)))
                .isEqualTo("1@" + afterDrain);
        assertThat(running(target, responses).nodeDown("n3").advance(600_000).settle().newest(1).getNodeId())
                .isEqualTo(afterDeath);
    }

    @Test
    void anOldSurveyDoesNotShowThatADirectoryIsStillEmpty() {
        Scenario web = running("/uploads", "EMPTY EMPTY EMPTY").advance(3_600_000);

        assertThat(settledPlacement(web.availability("n3", Availability.DRAIN))).isEqualTo("1@");
    }

    @ParameterizedTest
    @EnumSource(names = {"STOP_FIRST", "START_FIRST", "AUTO"})
    void aDrainStopsTheTaskUntilItsNodeIsActive(UpdateConfig.Order order) {
        Scenario web = running("/uploads", "EMPTY EMPTY 5").updatePolicy(policy -> policy.setOrder(order))
                .availability("n3", Availability.DRAIN).settleFor(20_000);

        assertThat(web.countRunning("v1")).isZero();
        Explanation wait = explain(web).getFirst();
        assertThat(wait.getSummary()).isEqualTo("its data (/srv/db) is on n3, which is drained;"
                + " 'mure node update --availability active n3' starts it there");
        assertThat(wait.getStep()).contains("'mure service update -d --constraint-add 'node.hostname!=n3' web'");
        assertThat(settledPlacement(web.update("v2").leaderChange().availability("n3", Availability.ACTIVE)))
                .isEqualTo("1@n3");
        assertThat(explain(web)).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"constraint", "node rm", "volume-elsewhere"})
    void threeThingsFreeATask(String way) {
        Scenario web = running("/data", "EMPTY EMPTY 5").nodeDown("n3").settleFor(20_000);
        assertThat(web.newest(1).getStatus().getError())
                .endsWith("bring that node back to keep the data; 'mure node rm n3' gives up /srv/db");

        switch (way) {
            case "constraint" ->
                    web.update(spec -> spec.setPlacement(Placement.newBuilder().addConstraints("node.hostname!=n3")));
            case "node rm" -> web.removeNode("n3");
            default -> web.update(spec -> spec.setPlacement(Placement.newBuilder().setVolumesElsewhere(true)));
        }

        assertThat(settledPlacement(web)).isEqualTo("1@n1");
        assertThat(explain(web)).extracting(Explanation::getSummary)
                .containsExactly("web.1 started on n1, but /srv/db on n3 did not move with it");
    }

    @Test
    void aRestartWaitsForAPausedNode() {
        Scenario web = running("/data", "EMPTY EMPTY 5").availability("n3", Availability.PAUSE);

        assertThat(settledPlacement(web.observe(1, TaskState.TASK_STATE_FAILED))).isEqualTo("1@");
        assertThat(settledPlacement(web.scale(0).settle().scale(1))).isEqualTo("1@");
    }

    @ParameterizedTest
    @CsvSource({"/data, 1@ 2@n2", "/uploads, 1@n3 2@n2"})
    void severalReplicasStayOnlyWithAnExclusiveDirectory(String target, String placement) {
        Scenario web = idle(target).update(spec -> spec.setPlacement(Placement.newBuilder().setMaxReplicas(1)))
                .scale(2).settleFor(10_000);

        assertThat(settledPlacement(web.availability("n1", Availability.DRAIN))).isEqualTo(placement);
    }

    @Test
    void anImportedTaskHasLeftNoContentBehindAndFailsOver() {
        Scenario web = surveyed(idle("/etc/app"), "EMPTY 9 5");
        web.commit(Mutation.newBuilder().setPutService(web.service().toBuilder()
                .setArrival(Arrival.newBuilder().setPhase(Arrival.Phase.STARTED).addNodeIds("n3"))));
        assertThat(settledPlacement(web.scale(1))).isEqualTo("1@n3");
        web.commit(Mutation.newBuilder().setPutService(web.service().toBuilder().clearArrival()));

        assertThat(explain(web)).isEmpty();
        assertThat(web.nodeDown("n3").advance(600_000).settle().newest(1).getNodeId()).isEqualTo("n2");
    }

    @Test
    void aFirstTaskWaitsForTheContentOfAnExclusiveDirectory() {
        Scenario web = surveyed(idle("/data"), "EMPTY 5 EMPTY").availability("n2", Availability.PAUSE).scale(1);

        assertThat(settledPlacement(web)).isEqualTo("1@");
        assertThat(settledPlacement(web.availability("n2", Availability.ACTIVE))).isEqualTo("1@n2");
    }
}
