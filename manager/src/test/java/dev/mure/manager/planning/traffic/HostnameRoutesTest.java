package dev.mure.manager.planning.traffic;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.manager.planning.Scenario;
import dev.mure.manager.state.store.StateDelta;
import dev.mure.v1.ContainerStatus;
import dev.mure.v1.Node;
import dev.mure.v1.Route;
import dev.mure.v1.RouteTarget;
import dev.mure.v1.Task;
import dev.mure.v1.TaskSpec;
import dev.mure.v1.TaskState;
import java.util.List;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the host names in the route of a service with one task, which runs on the first of two nodes. */
class HostnameRoutesTest {

    private final Scenario web = Scenario.nodes(2).joinMesh("n1").createNetwork("shop", "10.80.0.0/18");

    private RouteSnapshot start(String image, String hostname) {
        web.create(image, 0).attachNetworks("shop")
                .update(spec -> spec.setContainer(spec.getContainer().toBuilder().setHostname(hostname)))
                .settleFor(10_000).scale(1).settle();
        return RouteSnapshot.NONE.after(web.state(), StateDelta.RESTORED);
    }

    private Route route(RouteSnapshot routes) {
        return routes.services().getOrDefault(web.service().getId(), Route.getDefaultInstance());
    }

    @ParameterizedTest
    @CsvSource({"Etcd{{.Task.Slot}}, etcd1", "mail.example.com, ''", "{{.Node.Hostname}}, ''", "N2, ''",
        "localhost, ''", "'', ''"})
    void sendsOnlyNamesThatResolve(String hostname, String sent) {
        assertThat(route(start("v1", hostname)).getTargetsList()).map(RouteTarget::getHostname).containsExactly(sent);
    }

    @Test
    void sendsTheNameOfAStartingTask() {
        assertThat(route(start("hang", "db")).getStartingList()).map(RouteTarget::getHostname).containsExactly("db");
    }

    @ParameterizedTest
    @ValueSource(strings = {"update", "drain", "scale"})
    void aStoppingTaskKeepsItsNameUntilItHasStopped(String cause) {
        start("busy", "db");
        Task old = web.newest(1);
        switch (cause) {
            case "update" -> web.update("v2");
            case "drain" -> web.joinMesh("n2").availability("n1", Node.Availability.DRAIN);
            default -> web.scale(0);
        }

        Route stopping = currentRoute(web.settle());
        assertThat(stopping.getTargetsList()).isEmpty();
        assertThat(stopping.getWithdrawnList()).containsExactly(RouteTarget.newBuilder().setTaskId(old.getId())
                .setSlot(1).addAllAddresses(old.getAddressesList()).setHostname("db").build());

        assertThat(currentRoute(web.observe(old, TaskState.TASK_STATE_SHUTDOWN)).getWithdrawnList()).isEmpty();
    }

    @Test
    void aKeptTaskKeepsItsNameButGetsNoTraffic() {
        start("v1", "db");
        web.update(spec -> spec.setUnhealthyAction(TaskSpec.UnhealthyAction.KEEP)).settleFor(30_000);

        Route kept =
                currentRoute(web.runningWith(web.newest(1), ContainerStatus.newBuilder().setUnhealthy(true).build()));

        assertThat(kept.getTargetsList()).isEmpty();
        assertThat(kept.getWithdrawnList()).map(RouteTarget::getHostname).containsExactly("db");
    }

    @Test
    void aStoppingTaskLosesItsNameWithItsNode() {
        start("busy", "db");
        assertThat(currentRoute(web.update("v2").settle()).getWithdrawnList()).hasSize(1);

        assertThat(currentRoute(web.nodeDown("n1")).getWithdrawnList()).isEmpty();
    }

    @Test
    void aTaskThatNeverStartedHasNoNameOnceItIsToStop() {
        start("busy", "db");
        web.update("v2").settle().scale(0);

        assertThat(currentRoute(web).getWithdrawnList()).map(RouteTarget::getTaskId)
                .containsExactly(web.oldest(1).getId());
        assertThat(currentRoute(web).getStartingList()).isEmpty();
    }

    private static Route currentRoute(Scenario scenario) {
        return ServiceRoutes.of(scenario.state(), scenario.service().getId()).orElseThrow();
    }

    @Test
    void withholdsANameWhileAnotherNodeHasIt() {
        RouteSnapshot routes = start("v1", "db");
        StateDelta none = StateDelta.NONE;
        StateDelta otherNode = new StateDelta(false, false, new TreeSet<>(List.of("n2")), none.services(),
                none.tasks(), none.objects(), none.removedTasks(), false);

        routes = routes.after(web.setHostname("n2", "db.example.com").state(), otherNode);
        assertThat(route(routes).getTargets(0).getHostname()).isEmpty();

        routes = routes.after(web.removeNode("n2").state(), otherNode);
        assertThat(route(routes).getTargets(0).getHostname()).isEqualTo("db");
    }
}
