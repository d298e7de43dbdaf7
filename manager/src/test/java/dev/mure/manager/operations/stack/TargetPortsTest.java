package dev.mure.manager.operations.stack;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.manager.operations.service.RollbackService;
import dev.mure.manager.operations.service.UpdateDifferences;
import dev.mure.manager.planning.traffic.ServiceRoutes;
import dev.mure.manager.planning.traffic.TaskTargets;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.spec.TargetPorts;
import dev.mure.spec.SpecDifference;
import dev.mure.spec.domain.DomainLabels;
import dev.mure.spec.domain.DomainText;
import dev.mure.v1.IngressPort;
import dev.mure.v1.Label;
import dev.mure.v1.Mutation;
import dev.mure.v1.Revision;
import dev.mure.v1.RollbackServiceRequest;
import dev.mure.v1.RolloutState;
import dev.mure.v1.Route;
import dev.mure.v1.RouteTarget;
import dev.mure.v1.Service;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.TargetPort;
import dev.mure.v1.Task;
import dev.mure.v1.UpdateConfig;
import java.util.List;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the target ports of revisions, through updates and all kinds of rollback. */
class TargetPortsTest {

    private final StackScenario shop = new StackScenario();

    /**
     * Sets the image and the endpoint of a service with two replicas.
     *
     * @param entries separated by spaces: domains, {@code PUBLISHED:TARGET}, or {@code label=DOMAIN}
     */
    private static UnaryOperator<ServiceSpec.Builder> release(String image, String entries) {
        return stored -> {
            ServiceSpec.Builder spec = DomainLabels.unapply(stored.build()).toBuilder().clearEndpoint();
            List<Label> others =
                    spec.getLabelsList().stream().filter(label -> !label.getKey().equals("mure.domain")).toList();
            spec.clearLabels().addAllLabels(others).getReplicatedBuilder().setReplicas(2);
            spec.getTaskBuilder().getContainerBuilder().setImage(image);
            for (String entry : entries.split(" ", -1)) {
                if (entry.startsWith("label=")) {
                    spec.addLabelsBuilder().setKey("mure.domain").setValue(entry.substring("label=".length()));
                } else if (entry.matches("[0-9]+:[0-9]+")) {
                    String[] numbers = entry.split(":", -1);
                    spec.getEndpointBuilder().addPortsBuilder().setPublishedPort(Integer.parseInt(numbers[0]))
                            .setTargetPort(Integer.parseInt(numbers[1]));
                } else {
                    spec.getEndpointBuilder().addDomains(DomainText.parse(entry));
                }
            }
            return spec;
        };
    }

    private void deploy(String image, String entries) throws RejectedException {
        shop.service("web", image, release(image, entries)).deploySuccessfully();
    }

    private void update(String image, String entries) throws RejectedException {
        shop.updateManually("web", release(image, entries));
    }

    private void rollBack(long revision) throws RejectedException {
        shop.decide(new RollbackService(
                RollbackServiceRequest.newBuilder().setService("shop_web").setToRevision(revision).build()));
    }

    private Service web() {
        return shop.storedService("web");
    }

    private Revision revision(long number) {
        return shop.state().revision(web().getId(), number).orElseThrow();
    }

    private String currentTargets() {
        return format(TargetPorts.of(web().getEndpoint()).entries());
    }

    private static String format(List<TargetPort> entries) {
        return entries.stream().map(entry -> (entry.getDomain().isEmpty()
                ? String.valueOf(entry.getPublishedPort())
                : entry.getDomain()) + ":" + entry.getTarget()).collect(Collectors.joining(" "));
    }

    /** Returns the targets that each routed task has instead of the current ones. */
    private List<String> differingTargets() {
        Route route = ServiceRoutes.of(shop.state(), web().getId()).orElseThrow();
        return route.getTargetsList().stream().map(RouteTarget::getTargetPortsList).map(TargetPortsTest::format)
                .toList();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            a.test:1               | a.test:2                 | a.test:1
            8080:1                 | 8080:2                   | 8080:1
            a.test:1 a.test/api:2  | a.test:3 a.test/api:3    | a.test:1 a.test/api:2
            8080:1 a.test:1        | 8081:2 a.test:2 b.test:2 | 8081:2 a.test:1 b.test:2
            a.test:1 b.test:1      | b.test:2                 | b.test:1
            a.test:1 b.test:1      | a.test,redirect=b.test b.test:2 | b.test:1
            a.test,redirect=b.test | a.test:2                 | a.test:2
            label=a.test:1         | label=a.test:2           | a.test:1
            """)
    void aRollbackRestoresTheTargetsOfTheEntriesThatStillExist(String first, String second, String restored)
            throws RejectedException {
        deploy("web:1", first);
        update("web:2", second);
        shop.advance(30);
        String updated = currentTargets();

        rollBack(0);
        assertThat(currentTargets()).isEqualTo(restored);

        shop.advance(30).updateManually("web", StackScenario.replicas(3));
        assertThat(currentTargets()).isEqualTo(restored);
        rollBack(2);
        assertThat(currentTargets()).isEqualTo(updated);
    }

    @Test
    void tasksKeepTheirTargetsUntilTheyAreReplaced() throws RejectedException {
        deploy("web:1", "8080:1 a.test:1 b.test:3");
        Task old = shop.state().tasksOfService(web().getId()).iterator().next();

        update("web:2", "8080:2 a.test:2 b.test:3");
        assertThat(differingTargets()).containsExactly("8080:1 a.test:1", "8080:1 a.test:1");
        assertThat(new TaskTargets(shop.state(), web()).reachablePorts(old)).extracting(IngressPort::getTargetPort)
                .containsExactly(1, 3);

        shop.advance(30);
        assertThat(differingTargets()).containsExactly("", "");
        assertThat(UpdateDifferences.WITHOUT_VALUES.between(shop.state(), revision(2), revision(1)).stream()
                .map(SpecDifference::format)).anyMatch(line -> line.contains("a.test"));

        rollBack(0);
        assertThat(differingTargets()).containsExactly("8080:2 a.test:2", "8080:2 a.test:2");
    }

    @Test
    void anAutomaticRollbackRestoresTheTargets() throws RejectedException {
        deploy("web:1", "a.test:1");

        shop.updateManually("web", spec -> release("crash:2", "a.test:2").apply(spec)
                .setUpdate(UpdateConfig.newBuilder().setFailureAction(UpdateConfig.FailureAction.ROLLBACK)));

        assertThat(shop.advance(60).runningImages()).isEqualTo("web=web:1,web:1");
        assertThat(currentTargets()).isEqualTo("a.test:1");
        assertThat(differingTargets()).containsExactly("", "");
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "label=name="})
    void aStackRollbackLeavesTheNewTasksTheirTargets(String prefix) throws RejectedException {
        String domain = prefix.isEmpty() ? "a.test:" : prefix + "a.test,target=";
        deploy("web:1", domain + 1);
        ServiceSpec before = shop.spec("web");
        deploy("web:2", domain + 2);

        shop.rollBack();
        shop.reconcile();

        assertThat(differingTargets()).containsExactly("a.test:2", "a.test:2");
        assertThat(shop.runToEnd()).isEqualTo(RolloutState.ROLLOUT_STATE_ROLLBACK_COMPLETED);
        assertThat(shop.spec("web")).isEqualTo(before);
        assertThat(web().getRevision()).isEqualTo(1);
    }

    @Test
    void changingOnlyATargetEditsTheCurrentRecordAndAppliesAtOnce() throws RejectedException {
        deploy("web:1", "a.test:1");

        update("web:1", "a.test:2");

        assertThat(web().getRevision()).isEqualTo(1);
        assertThat(format(revision(1).getTargetPortsList())).isEqualTo("a.test:2");
        assertThat(differingTargets()).containsExactly("", "");
    }

    @Test
    void tasksThatAChangeOfPlacementLeavesRunningFollowTheCurrentTargets() throws RejectedException {
        deploy("web:1", "a.test:1");
        shop.updateManually("web", spec -> {
            spec.getTaskBuilder().getPlacementBuilder().addConstraints("node.hostname!=elsewhere");
            return release("web:1", "a.test:2").apply(spec);
        });
        assertThat(differingTargets()).containsExactly("", "");

        update("web:2", "a.test:3");

        assertThat(differingTargets()).containsExactly("a.test:2", "a.test:2");
    }

    @Test
    void aRevisionWithoutARecordUsesTheCurrentTargets() throws RejectedException {
        deploy("web:1", "a.test:1");
        update("web:2", "a.test:2");

        shop.cluster.commit(Mutation.newBuilder().setPutRevision(revision(1).toBuilder().clearTargetPorts()));

        assertThat(differingTargets()).containsExactly("", "");
        rollBack(1);
        assertThat(currentTargets()).isEqualTo("a.test:2");
    }

    @Test
    void anUpdateRecordsTheTargetsOfARevisionThatAnOlderReleaseCreated() throws RejectedException {
        deploy("web:1", "a.test:1");
        shop.cluster.commit(Mutation.newBuilder().setPutRevision(revision(1).toBuilder().clearTargetPorts()));

        update("web:2", "a.test:2");

        assertThat(differingTargets()).containsExactly("a.test:1", "a.test:1");
    }
}
