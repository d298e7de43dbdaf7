package dev.mure.manager.operations.stack;

import static dev.mure.manager.operations.stack.StackScenario.replicas;
import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.manager.api.control.stack.StackViews;
import dev.mure.manager.operations.service.RollbackService;
import dev.mure.manager.planning.rollback.Predecessors;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.v1.Mutation;
import dev.mure.v1.NamedObject;
import dev.mure.v1.NamedObject.KindCase;
import dev.mure.v1.Revision;
import dev.mure.v1.RollbackServiceRequest;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.StackDeployment;
import java.util.List;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that the histories of stacks and services compare each entry with what was running before it. */
class HistoryChangesTest {

    private final StackScenario shop = new StackScenario();

    private static UnaryOperator<ServiceSpec.Builder> with(int replicas, String... variables) {
        return spec -> {
            spec.getTaskBuilder().getContainerBuilder().addAllEnv(List.of(variables));
            return replicas(replicas).apply(spec);
        };
    }

    private static UnaryOperator<ServiceSpec.Builder> image(String image) {
        return spec -> {
            spec.getTaskBuilder().getContainerBuilder().setImage(image);
            return spec;
        };
    }

    private void returnTo(long deployment) throws RejectedException {
        shop.rollBackTo(deployment);
        shop.runToEnd();
    }

    /** Newest first. */
    private List<String> changes() throws RejectedException {
        return new StackViews(shop.state(), shop.cluster.now()).history("shop").getDeploymentsList().stream()
                .map(view -> String.join("; ", view.getChangesList())).toList();
    }

    private void dropWhatEarlierReleasesLack() {
        NamedObject.Builder stack = shop.state().objectNamed(KindCase.STACK, "shop").orElseThrow().toBuilder();
        stack.getStackBuilder().getHistoryBuilderList().forEach(StackDeployment.Builder::clearChanges);
        shop.cluster.put(stack.build());
        shop.commit(shop.state().services().stream()
                .flatMap(service -> shop.state().revisionsOf(service.getId()).stream())
                .map(revision -> Mutation.newBuilder().setPutRevision(revision.toBuilder().clearPredecessor()).build())
                .toList());
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aReleaseThatIsDeployedAgainAfterItsRollbackIsAChange(boolean earlierRelease) throws RejectedException {
        shop.service("web", "web:1").deploySuccessfully().service("web", "web:2").deploySuccessfully();
        returnTo(0);
        shop.deploySuccessfully();
        returnTo(1);
        shop.service("web", "web:2", with(1, "API_KEY=hunter2")).deploySuccessfully();
        if (earlierRelease) {
            dropWhatEarlierReleasesLack();
        }

        assertThat(changes()).startsWith("shop_web: image web:1 -> web:2, env API_KEY",
                "shop_web: image web:1 -> web:2", "shop_web: image web:1 -> web:2");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aDeploymentAfterAReturnListsOnlyItsOwnChanges(boolean earlierRelease) throws RejectedException {
        shop.service("web", "web:1", with(2)).service("db", "db:1").deploySuccessfully();
        shop.service("web", "web:2", with(2)).deploySuccessfully();
        shop.service("web", "web:3", with(3, "API_KEY=a")).service("db", "db:1", with(1, "PGPASSWORD=b"))
                .service("worker", "worker:1").deploySuccessfully();
        returnTo(1);
        shop.service("web", "web:1", with(6)).service("db", "db:1").without("worker").deploySuccessfully();
        if (earlierRelease) {
            dropWhatEarlierReleasesLack();
        }

        assertThat(changes()).startsWith("shop_web: replicas 2 -> 6",
                "shop_db: env PGPASSWORD; shop_web: image web:2 -> web:3, replicas 2 -> 3, env API_KEY;"
                        + " shop_worker: added",
                "shop_web: image web:1 -> web:2");
    }

    @Test
    void aDeploymentListsTheChangesByHandThatItUndoesAndNoOthers() throws RejectedException {
        shop.service("web", "web:1", with(2)).service("db", "db:1").deploySuccessfully();
        shop.updateManually("web", with(7, "HOTFIX=1")).updateManually("db", image("db:2")).advance(60);

        shop.service("db", "db:2").deploySuccessfully();

        assertThat(changes()).containsExactly("shop_web: replicas 7 -> 2, env HOTFIX",
                "shop_db: added; shop_web: added");
    }

    @Test
    void aDeploymentIncludesTheChangesOfOneThatItSupersedes() throws RejectedException {
        shop.service("web", "web:1").deploySuccessfully();
        shop.service("web", "hang:2").service("worker", "worker:1").deploy();
        shop.advance(2).service("web", "web:3").deploySuccessfully();

        assertThat(changes()).startsWith("shop_web: image web:1 -> web:3; shop_worker: added", "");
    }

    @Test
    void listsAMovedTagAndNewContentButNoOtherStacksService() throws RejectedException {
        shop.service("web", "web:1").config("conf", "one", "web").pushImage("web", "sha256:" + "a".repeat(64))
                .deploySuccessfully();
        shop.createStandalone("outside", "other:1", spec -> {
            spec.getTaskBuilder().getContainerBuilder().addConfigsBuilder().setConfigName("shop_conf");
            return spec;
        }).advance(10);

        shop.config("conf", "two", "web").pushImage("web", "sha256:" + "b".repeat(64)).deploySuccessfully();

        assertThat(shop.storedService("outside").getRevision()).isEqualTo(2);
        assertThat(changes()).startsWith("shop_web: image digest aaaaaaaaaaaa -> bbbbbbbbbbbb, config");
    }

    @Test
    void boundsTheSummaryOfALargeStack() throws RejectedException {
        for (int i = 100; i < 170; i++) {
            shop.service("s".repeat(50) + i, "web:1", replicas(0));
        }
        shop.deploySuccessfully();

        assertThat(changes().getFirst()).endsWith("160: added; and 9 more");
    }

    /** A word is an image to update to, a number the revision to roll back to. */
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            b c           | 0 1 2
            b 1 c         | 0 1 1
            b 1 b         | 0 1 1
            b 1 c 1 d     | 0 1 1 1
            b c 1 d       | 0 1 2 1
            b c 2 1 d     | 0 1 2 1
            b c d 1 2 e   | 0 1 2 3 2
            b 1 2 c       | 0 1 2
            """)
    void aRevisionFollowsTheOneThatWasCurrent(String steps, String predecessors) throws RejectedException {
        shop.service("web", "a").deploySuccessfully().advance(10);
        for (String step : steps.split(" ", -1)) {
            if (Character.isDigit(step.charAt(0))) {
                shop.decide(new RollbackService(RollbackServiceRequest.newBuilder().setService("shop_web")
                        .setToRevision(Long.parseLong(step)).build()));
            } else {
                shop.updateManually("web", image(step));
            }
            shop.advance(20);
        }

        assertThat(predecessors()).isEqualTo(predecessors);
        dropWhatEarlierReleasesLack();
        assertThat(predecessors()).as("as an earlier release stored them").isEqualTo(predecessors);
    }

    private String predecessors() {
        return shop.state().revisionsOf(shop.storedService("web").getId()).stream()
                .map(revision -> Predecessors.of(shop.state(), revision).map(Revision::getNumber).orElse(0L).toString())
                .collect(Collectors.joining(" "));
    }
}
