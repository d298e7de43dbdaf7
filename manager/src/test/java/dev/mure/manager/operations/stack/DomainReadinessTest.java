package dev.mure.manager.operations.stack;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.manager.certificates.DomainFixture;
import dev.mure.manager.operations.service.RollbackService;
import dev.mure.manager.operations.service.ServiceViews;
import dev.mure.manager.planning.explain.Explanations;
import dev.mure.manager.planning.explain.model.ManagerObservations;
import dev.mure.manager.planning.traffic.DomainReadiness;
import dev.mure.manager.planning.traffic.ServiceRoutes;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.Explanation;
import dev.mure.v1.Label;
import dev.mure.v1.RollbackServiceRequest;
import dev.mure.v1.Service;
import dev.mure.v1.Task;
import dev.mure.v1.Urgency;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the ports that new tasks must open, and the reports of those that stay closed. */
class DomainReadinessTest {

    private final StackScenario shop = new StackScenario();

    private void deploy(String domains) throws RejectedException {
        shop.service("web", "web:1", spec -> DomainFixture.with(spec, domains)).deploySuccessfully();
    }

    private void update(String image, String domains) throws RejectedException {
        shop.updateManually("web", spec -> {
            spec.getTaskBuilder().getContainerBuilder().setImage(image);
            return DomainFixture.with(spec.clearEndpoint(), domains);
        });
    }

    private Service web() {
        return shop.storedService("web");
    }

    /** Returns the awaited ports of the task that has not run yet. */
    private List<Integer> awaitedPorts() {
        Task task = shop.state().tasksOfService(web().getId()).stream()
                .filter(each -> TaskStates.isLive(each) && !TaskStates.isRunning(each)).findFirst().orElseThrow();
        return new DomainReadiness(shop.state(), web()).awaitedPorts(task);
    }

    private List<Explanation> explain() {
        return new Explanations(shop.state(), shop.cluster.now(),
                new ManagerObservations(Optional.empty(), Optional.empty(), Map.of(), Optional.empty())).of(web());
    }

    private static List<Integer> ports(String text) {
        return Arrays.stream(text.split(" ", -1)).filter(port -> !port.isEmpty()).map(Integer::valueOf).toList();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            a.test:1          | 1   | a.test:1                        | 1
            a.test:1          | 1   | a.test:2                        | 2
            a.test:1          | ''  | a.test:1                        | ''
            a.test:1          | 1   | a.test:1 b.test:2               | 1
            a.test:1 b.test:2 | 2   | a.test:1 b.test:3               | 3
            a.test:1 b.test:2 | 1 2 | a.test,redirect=b.test b.test:2 | 2
            8080              | ''  | 8080                            | ''
            """)
    void aNewTaskMustAcceptConnectionsForTheDomainsThatWereServed(String before, String open, String after,
            String awaited) throws RejectedException {
        deploy(before);
        shop.reportPorts("web", ports(open), List.of());

        update("web:2", after);

        assertThat(awaitedPorts()).isEqualTo(ports(awaited));
    }

    @Test
    void aFixAndARollbackWaitAlthoughNoTaskServesAnyMore() throws RejectedException {
        deploy("a.test:1");
        shop.reportPorts("web", List.of(1), List.of());
        update("hang:2", "a.test:2");
        assertThat(shop.advance(1).runningImages()).isEqualTo("web=");

        update("hang:3", "a.test:3");
        assertThat(shop.advance(1).runningImages()).isEqualTo("web=");
        assertThat(awaitedPorts()).containsExactly(3);

        shop.decide(new RollbackService(RollbackServiceRequest.newBuilder().setService("shop_web").build()));
        Task restored = shop.state().tasksOfService(web().getId()).stream()
                .filter(task -> TaskStates.isLive(task) && task.getRevision() == 1).findFirst().orElseThrow();
        assertThat(new DomainReadiness(shop.state(), web()).awaitedPorts(restored)).containsExactly(1);
    }

    @Test
    void aTaskOutsideARolloutDoesNotWait() throws RejectedException {
        deploy("a.test:1");
        shop.reportPorts("web", List.of(1), List.of());
        update("web:2", "a.test:1");

        shop.advance(30).updateManually("web", StackScenario.replicas(2));

        assertThat(awaitedPorts()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"',sticky', true", "'', false"})
    void onlyTheRouteOfAStickyDomainTellsOfAVacantSlot(String option, boolean expected) throws RejectedException {
        deploy("a.test:1,tls=off" + option);
        assertThat(ServiceRoutes.of(shop.state(), web().getId()).orElseThrow().getSlotVacant()).isFalse();

        update("hang:2", "a.test:1,tls=off" + option);
        shop.advance(20);

        assertThat(ServiceRoutes.of(shop.state(), web().getId()).orElseThrow().getSlotVacant()).isEqualTo(expected);
    }

    @Test
    void namesThePortOnWhichNothingListens() throws RejectedException {
        deploy("a.test:1,tls=off b.test/api:2,tls=off,sticky");

        shop.reportPorts("web", List.of(1), List.of(2));

        String summary = "nothing listens on port 2, the target of b.test/api";
        assertThat(explain()).singleElement().returns("not-listening", Explanation::getCause)
                .returns(summary, Explanation::getSummary).returns(Urgency.URGENCY_BROKEN, Explanation::getUrgency)
                .returns("mure service update --domain-add b.test/api:PORT,tls=off,sticky shop_web",
                        Explanation::getCommand);
        assertThat(new ServiceViews(shop.state()).service(web()).getTrouble()).isEqualTo("shop_web.1: " + summary);

        shop.reportPorts("web", List.of(1, 2), List.of());
        assertThat(explain()).isEmpty();
    }

    @Test
    void advisesChangingTheLabelThatDeclaresTheDomain() throws RejectedException {
        shop.service("web", "web:1",
                spec -> spec.addLabels(Label.newBuilder().setKey("mure.domain").setValue("a.test:1,tls=off")))
                .deploySuccessfully().reportPorts("web", List.of(), List.of(1));

        assertThat(explain()).singleElement().returns(
                "mure service update --label-add mure.domain=a.test:PORT,tls=off shop_web", Explanation::getCommand);
    }

    @Test
    void aSlowStartNamesThePort() throws RejectedException {
        deploy("a.test:1,tls=off");
        update("hang:2", "a.test:2,tls=off");

        shop.advance(20).reportPorts("web", List.of(), List.of(2));

        assertThat(explain()).singleElement().returns("not-listening", Explanation::getCause)
                .returns(Urgency.URGENCY_NOTE, Explanation::getUrgency);
    }
}
