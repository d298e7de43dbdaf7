package dev.mure.manager.operations.stack;

import static dev.mure.v1.RolloutState.ROLLOUT_STATE_COMPLETED;
import static dev.mure.v1.RolloutState.ROLLOUT_STATE_ROLLBACK_COMPLETED;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.mure.manager.certificates.DomainFixture;
import dev.mure.manager.operations.service.RemoveService;
import dev.mure.manager.operations.service.ResolvedImage;
import dev.mure.manager.operations.service.ServiceViews;
import dev.mure.manager.operations.service.UpdateService;
import dev.mure.manager.planning.traffic.RouteSnapshot;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.spec.ServiceDomain;
import dev.mure.manager.state.store.Applier;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.Label;
import dev.mure.v1.Mount;
import dev.mure.v1.Route;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.Share;
import dev.mure.v1.StackServiceView;
import dev.mure.v1.TaskState;
import dev.mure.v1.Transaction;
import dev.mure.v1.UpdateConfig;
import java.util.ArrayList;
import java.util.List;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that a domain passes from one service to another, by the routes after every single transaction. */
class DomainHandoverTest {

    private static final String SITE = "a.test:1,tls=off";

    private final StackScenario shop = new StackScenario();

    private static UnaryOperator<ServiceSpec.Builder> domains(String settings) {
        return spec -> DomainFixture.with(spec, settings);
    }

    /**
     * Returns the successive services to which the routes have led the domain since it first had a task. A service
     * without a task is marked with {@code (waiting)}.
     */
    private List<String> owners(String name) {
        List<String> owners = new ArrayList<>();
        ClusterState state = ClusterState.empty();
        RouteSnapshot routes = RouteSnapshot.NONE;
        for (Transaction transaction : shop.cluster.history()) {
            var result = Applier.applyAhead(state, transaction);
            state = result.state();
            routes = routes.after(state, result.delta());
            String owner = routes.services().values().stream()
                    .filter(route -> route.getDomainsList().stream().anyMatch(domain -> domain.getName().equals(name)))
                    .map(DomainHandoverTest::describe).sorted().collect(Collectors.joining(" and "));
            if (owners.isEmpty() ? owner.matches("[a-z]+") : !owners.getLast().equals(owner)) {
                owners.add(owner);
            }
        }
        return owners;
    }

    private static String describe(Route route) {
        return route.getServiceName().replace("shop_", "") + (route.getTargetsCount() == 0 ? " (waiting)" : "");
    }

    private void move(String service, String domain) throws RejectedException {
        ServiceSpec spec = DomainFixture.with(shop.spec(service).toBuilder().clearEndpoint(), domain).build();
        shop.decide(new UpdateService(
                ServiceChanges.request(shop.storedService(service), spec).setTakeOverDomains(true).build(),
                ResolvedImage.NONE));
    }

    @Test
    void aRenamedServiceServesUntilItsSuccessorListensAndAgainAfterARollback() throws RejectedException {
        shop.service("web", "web:1", domains(SITE)).deploySuccessfully();
        ServiceSpec before = shop.spec("web");

        shop.without("web").service("api", "web:1", domains(SITE)).deploy(true);
        shop.advance(20).reportPorts("api", List.of(), List.of(1));
        assertThat(owners("a.test")).containsExactly("web");
        assertThat(ServiceDomain.all(shop.state())).hasSize(1);
        assertThat(shop.view().getServicesList()).extracting(StackServiceView::getMessage)
                .contains("taking over a.test: shop_api.1: nothing listens on port 1, the target of a.test");

        assertThat(shop.runToEndListening()).isEqualTo(ROLLOUT_STATE_COMPLETED);
        assertThat(shop.runningImages()).isEqualTo("api=web:1");
        assertThat(shop.storedService("api").getPendingDomainsList()).isEmpty();

        shop.rollBack();
        assertThat(shop.runToEndListening()).isEqualTo(ROLLOUT_STATE_ROLLBACK_COMPLETED);
        assertThat(owners("a.test")).containsExactly("web", "api", "web");
        assertThat(shop.runningImages()).isEqualTo("web=web:1");
        assertThat(shop.spec("web")).isEqualTo(before);
    }

    @ParameterizedTest
    @ValueSource(strings = {"crash:1", "bad:1", "hang:1", "deaf:1"})
    void aSuccessorThatDoesNotWorkNeverGetsTheDomain(String image) throws RejectedException {
        shop.service("web", "web:1", domains(SITE)).deploySuccessfully();

        shop.without("web").service("api", image, domains(SITE)).deploy(true);

        assertThat(shop.runToEnd()).isEqualTo(ROLLOUT_STATE_ROLLBACK_COMPLETED);
        assertThat(owners("a.test")).containsExactly("web");
        assertThat(shop.runningImages()).isEqualTo("web=web:1");
    }

    @Test
    void aServiceKeepsItsDomainUntilTheProxyThatDependsOnItIsReady() throws RejectedException {
        UnaryOperator<ServiceSpec.Builder> twice = StackScenario.replicas(2);
        shop.service("web", "web:1", spec -> twice.apply(domains(SITE).apply(spec))).deploySuccessfully();

        shop.service("web", "web:2", twice).service("proxy", "proxy:1", domains(SITE), "web").deploy();
        assertThat(shop.runToEndListening()).isEqualTo(ROLLOUT_STATE_COMPLETED);
        assertThat(StackScenario.effects(shop.deploy())).containsOnly("shop_proxy UNCHANGED", "shop_web UNCHANGED");

        shop.rollBack();
        assertThat(shop.runToEndListening()).isEqualTo(ROLLOUT_STATE_ROLLBACK_COMPLETED);
        assertThat(owners("a.test")).containsExactly("web", "proxy", "web");
    }

    @Test
    void twoServicesSwapTheirDomains() throws RejectedException {
        shop.service("a", "web:1", domains("a.test:1")).service("b", "web:1", domains("b.test:1")).deploySuccessfully();

        shop.service("a", "web:1", domains("b.test:1")).service("b", "web:1", domains("a.test:1")).deploy();
        assertThat(shop.runToEndListening()).isEqualTo(ROLLOUT_STATE_COMPLETED);
        shop.rollBack();
        assertThat(shop.runToEndListening()).isEqualTo(ROLLOUT_STATE_ROLLBACK_COMPLETED);

        assertThat(owners("a.test")).containsExactly("a", "b", "a");
        assertThat(owners("b.test")).containsExactly("b", "a", "b");
    }

    @Test
    void requestsWaitForASuccessorThatNeedsTheVolumeToo() throws RejectedException {
        UnaryOperator<ServiceSpec.Builder> stateful = spec -> {
            spec.getTaskBuilder().getContainerBuilder()
                    .addMounts(Mount.newBuilder().setType(Mount.Type.VOLUME).setSource("data").setTarget("/data"));
            return domains(SITE).apply(spec);
        };
        shop.service("web", "web:1", stateful).deploySuccessfully();
        String node = shop.state().tasksOfService(shop.storedService("web").getId()).getFirst().getNodeId();

        shop.without("web").service("api", "web:1", stateful).deploy(true);
        assertThat(shop.state().tasksOfService(shop.storedService("api").getId())).singleElement()
                .matches(task -> task.getDesired().getState() == TaskState.TASK_STATE_READY)
                .matches(task -> task.getNodeId().equals(node));
        assertThat(shop.runToEnd()).isEqualTo(ROLLOUT_STATE_COMPLETED);
        shop.rollBack();
        assertThat(shop.runToEnd()).isEqualTo(ROLLOUT_STATE_ROLLBACK_COMPLETED);

        assertThat(owners("a.test")).containsExactly("web", "api (waiting)", "api", "web (waiting)", "web");
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aRollbackOrANewDeploymentCancelsAHandover(boolean rollsBack) throws RejectedException {
        UnaryOperator<ServiceSpec.Builder> site = spec -> StackScenario.replicas(2).apply(domains(SITE).apply(spec));
        shop.service("web", "web:1", site).deploySuccessfully();
        shop.service("web", "web:2", StackScenario.replicas(2)).service("api", "web:1", domains(SITE)).deploy();
        shop.advance(20);

        if (rollsBack) {
            shop.rollBack();
        } else {
            shop.service("web", "web:3", site).without("api").deploy(true);
        }

        assertThat(shop.runToEndListening())
                .isEqualTo(rollsBack ? ROLLOUT_STATE_ROLLBACK_COMPLETED : ROLLOUT_STATE_COMPLETED);
        assertThat(owners("a.test")).containsExactly("web");
    }

    @Test
    void aDeploymentTakesNoDomainFromOutsideItsStack() throws RejectedException {
        shop.createStandalone("other", "web:1", domains(SITE));

        assertThatThrownBy(() -> shop.service("web", "web:1", domains(SITE)).deploy())
                .hasMessageContaining("already in use by service shop_other");
    }

    @Test
    void aRequestMovesADomainBetweenAnyServicesAndLeavesAValidSpec() throws RejectedException {
        shop.createStandalone("old", "web:1",
                spec -> spec.addLabels(Label.newBuilder().setKey("mure.domain").setValue(SITE))
                        .setUpdate(UpdateConfig.newBuilder().addShares(Share.newBuilder().setPercent(10))))
                .createStandalone("new", "web:1", spec -> spec).advance(10);

        move("new", "a.test:2,tls=off");
        shop.advance(10).reportPorts("new", List.of(), List.of(2));
        assertThat(new ServiceViews(shop.state()).service(shop.storedService("new")).getPendingDomainsList())
                .containsExactly("a.test");
        shop.updateManually("old", StackScenario.replicas(2));
        shop.updateManually("new", spec -> domains("a.test:3,tls=off").apply(spec.clearEndpoint()));
        assertThat(owners("a.test")).containsExactly("old");

        shop.reportPorts("new", List.of(3), List.of()).updateManually("old", StackScenario.replicas(1));

        assertThat(owners("a.test")).containsExactly("old", "new");
        assertThat(shop.spec("old").hasEndpoint()).isFalse();
    }

    @Test
    void aPendingDomainIsServedOnceItsOwnerIsRemoved() throws RejectedException {
        shop.createStandalone("old", "web:1", domains(SITE)).createStandalone("new", "web:1", spec -> spec).advance(10);
        move("new", SITE);

        shop.decide(new RemoveService("shop_old"));

        assertThat(owners("a.test")).containsExactly("old", "new");
    }
}
