package dev.mure.manager.operations.stack;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.mure.manager.operations.object.CreateNetwork;
import dev.mure.manager.operations.service.ControlRollout;
import dev.mure.manager.operations.service.ResolvedImage;
import dev.mure.manager.operations.service.UpdateService;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.ControlRolloutRequest;
import dev.mure.v1.CreateNetworkRequest;
import dev.mure.v1.DeployStackResponse;
import dev.mure.v1.FailureKind;
import dev.mure.v1.Network;
import dev.mure.v1.PauseRollout;
import dev.mure.v1.RestartPolicy;
import dev.mure.v1.RolloutState;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.StackSpec;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import dev.mure.v1.TaskStatus;
import dev.mure.v1.UpdateServiceResponse;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests that a deployment does what its files say about networks, tags and restarts, or is refused. */
class AppliedOrRefusedTest {

    private final StackScenario shop = new StackScenario().service("web", "web:1");

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '~', textBlock = """
            false | network shop_back is not internal, which cannot be changed: delete the key 'internal'
            true  | network shop_back is internal, which cannot be changed: write 'internal: true'
            """)
    void refusesAChangeOfInternal(boolean internal, String message) throws RejectedException {
        deployWithNetwork("shop_back", internal);

        assertThatThrownBy(() -> deployWithNetwork("shop_back", !internal)).hasMessageStartingWith(message);
        assertThat(deployWithNetwork("shop_back", internal).getWarningsList()).isEmpty();
        assertThat(StackScenario.effects(deployWithNetwork("shop_new", !internal))).contains("shop_new CREATED");
    }

    @Test
    void aNetworkThatWasCreatedByHandMayBeStricterThanTheFile() throws RejectedException {
        for (String name : List.of("open", "closed")) {
            shop.decide(new CreateNetwork(shop.nextId(), CreateNetworkRequest.newBuilder().setName(name)
                    .setNetwork(Network.newBuilder().setInternal(name.equals("closed"))).build()));
        }

        assertThat(StackScenario.effects(deployWithNetwork("closed", false))).contains("closed UNCHANGED");
        assertThatThrownBy(() -> deployWithNetwork("open", true)).hasMessageContaining("is not internal");
    }

    private DeployStackResponse deployWithNetwork(String name, boolean internal) throws RejectedException {
        StackSpec.Builder stack = shop.stackSpec().toBuilder();
        stack.addNetworksBuilder().setName(name).getNetworkBuilder().setInternal(internal);
        DeployStackResponse response = shop.deploy(false, stack.build());
        shop.runToEnd();
        return response;
    }

    @Test
    void isNotUpToDateIfATagCannotBeLookedUp() throws RejectedException {
        shop.pushImage("web", "sha256:a").deploySuccessfully().failLookup("web");

        assertThatThrownBy(shop::deploy).hasMessageStartingWith("service shop_web: image web:1 could not be looked up")
                .hasMessageContaining("--no-resolve-image");

        assertThat(shop.service("db", "db:1").deploy().getWarningsList()).singleElement().asString()
                .startsWith("service shop_web: ").endsWith("the service keeps sha256:a");
        assertThat(shop.runToEnd()).isEqualTo(RolloutState.ROLLOUT_STATE_COMPLETED);
    }

    @Test
    void resumesOnTheKnownDigest() throws RejectedException {
        shop.deploySuccessfully().service("web", "web:2").pushImage("web", "sha256:b").deploy();
        shop.advance(1).decide(new ControlRollout(ControlRolloutRequest.newBuilder().setService("shop_web")
                .setPause(PauseRollout.getDefaultInstance()).build()));
        ResolvedImage known = ResolvedImage.known("web:2", "sha256:b", "connection refused");

        UpdateServiceResponse resumed = shop.decide(
                new UpdateService(ServiceChanges.request(shop.storedService("web"), shop.spec("web")).build(), known));

        assertThat(resumed.getEffect()).isEqualTo(UpdateServiceResponse.Effect.RESUMED);
        assertThat(resumed.getWarningsList()).isEqualTo(known.warnings());
    }

    /** As with {@code restart: "no"}. */
    private static ServiceSpec.Builder setUp(ServiceSpec.Builder spec) {
        spec.getTaskBuilder().getRestartBuilder().setCondition(RestartPolicy.Condition.ON_FAILURE);
        return spec;
    }

    @Test
    void aSetUpContainerRunsOnceAndFailsNoDeployment() throws RejectedException {
        shop.service("setup", "setup:1", AppliedOrRefusedTest::setUp).service("web", "web:1", "setup").deploy();
        shop.advance(1).completeJob("setup");

        assertThat(shop.runToEnd()).isEqualTo(RolloutState.ROLLOUT_STATE_COMPLETED);
        assertThat(shop.deploy().getRolloutIndex()).isZero();
        assertThat(shop.advance(60).runningImages()).isEqualTo("setup= web=web:1");
        assertThat(setUpTasks()).hasSize(1);
    }

    @Test
    void aSetUpContainerThatWasRunAgainAndAgainEndsAfterTheNextDeployment() throws RejectedException {
        shop.service("setup", "setup:1").deploySuccessfully().completeJob("setup").advance(1);

        shop.service("setup", "setup:1", AppliedOrRefusedTest::setUp).deploy();
        shop.advance(10).completeJob("setup");

        assertThat(shop.runToEnd()).isEqualTo(RolloutState.ROLLOUT_STATE_COMPLETED);
        assertThat(shop.advance(60).runningImages()).isEqualTo("setup= web=web:1");
    }

    @Test
    void aServerWithThatPolicyKeepsItsTaskAndReturnsAfterAReboot() throws RejectedException {
        shop.service("setup", "setup:1").deploySuccessfully();
        List<String> ids = setUpTasks().stream().map(Task::getId).toList();

        shop.service("setup", "setup:1", AppliedOrRefusedTest::setUp).deploySuccessfully();
        assertThat(setUpTasks()).filteredOn(TaskStates::isRunning).map(Task::getId).isEqualTo(ids);

        shop.report(setUpTasks().getFirst(), TaskStatus.newBuilder().setState(TaskState.TASK_STATE_FAILED)
                .setFailure(FailureKind.FAILURE_KIND_INFRASTRUCTURE));
        assertThat(shop.advance(60).runningImages()).isEqualTo("setup=setup:1 web=web:1");
    }

    private List<Task> setUpTasks() {
        return List.copyOf(shop.state().tasksOfService(shop.storedService("setup").getId()));
    }
}
