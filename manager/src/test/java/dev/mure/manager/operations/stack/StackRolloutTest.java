package dev.mure.manager.operations.stack;

import static dev.mure.manager.operations.stack.StackScenario.effects;
import static dev.mure.manager.operations.stack.StackScenario.job;
import static dev.mure.manager.operations.stack.StackScenario.port;
import static dev.mure.manager.operations.stack.StackScenario.replicas;
import static dev.mure.v1.RolloutState.ROLLOUT_STATE_COMPLETED;
import static dev.mure.v1.RolloutState.ROLLOUT_STATE_PAUSED;
import static dev.mure.v1.RolloutState.ROLLOUT_STATE_ROLLBACK_COMPLETED;
import static dev.mure.v1.RolloutState.ROLLOUT_STATE_UPDATING;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.mure.manager.api.control.stack.ExportedStack;
import dev.mure.manager.api.control.stack.StackViews;
import dev.mure.manager.operations.service.RemoveService;
import dev.mure.manager.operations.service.ResolvedImage;
import dev.mure.manager.operations.service.ServiceViews;
import dev.mure.manager.operations.service.UpdateService;
import dev.mure.manager.planning.rollout.RolloutControl;
import dev.mure.manager.planning.service.ServiceLogins;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.spec.SpecLimits;
import dev.mure.v1.Domain;
import dev.mure.v1.EndpointSpec;
import dev.mure.v1.Label;
import dev.mure.v1.Mutation;
import dev.mure.v1.NamedObject.KindCase;
import dev.mure.v1.RegistryLogin;
import dev.mure.v1.Revision;
import dev.mure.v1.RolloutWait.Gate;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.Share;
import dev.mure.v1.StackServiceView;
import dev.mure.v1.StackServiceView.WaitReason;
import dev.mure.v1.StackSpec;
import dev.mure.v1.TrafficVerdict;
import dev.mure.v1.Transaction;
import dev.mure.v1.UpdateConfig;
import dev.mure.v1.UpdateServiceRequest;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;

/** Tests rolling out a stack as a unit. */
class StackRolloutTest {

    private final StackScenario shop = new StackScenario();

    @Test
    void eachServiceStartsOnceItsDependenciesAreHealthy() throws Exception {
        shop.service("db", "db:1").service("web", "web:1", replicas(2), "db").service("proxy", "proxy:1", "web");

        assertThat(effects(shop.deploy())).containsExactly("shop_db CREATED", "shop_web CREATED", "shop_proxy CREATED");

        assertThat(shop.advance(4).runningImages()).isEqualTo("db=db:1");
        assertThat(shop.view().getServicesList()).extracting(StackServiceView::getMessage)
                .containsExactly("being monitored", "waits for shop_db", "waits for shop_web");
        assertThat(shop.view().getServicesList()).extracting(StackServiceView::getWaitReason)
                .containsExactly(WaitReason.WAIT_REASON_UNSPECIFIED, WaitReason.OTHER_STEPS, WaitReason.OTHER_STEPS);
        assertThat(shop.view().getServices(0).getWait().getGate()).isEqualTo(Gate.MONITOR);
        assertThat(shop.view().getServicesList()).allMatch(view -> view.getWait().getWords().equals(view.getMessage()));
        assertThat(shop.advance(4).runningImages()).isEqualTo("db=db:1 web=web:1,web:1");
        assertThat(shop.runToEnd()).isEqualTo(ROLLOUT_STATE_COMPLETED);
        assertThat(shop.runningImages()).isEqualTo("db=db:1 proxy=proxy:1 web=web:1,web:1");
        assertThat(shop.view().getAuthor()).isEqualTo("admin alice");
    }

    @Test
    void dependencyOrderIsTransitiveThroughUnchangedServices() throws Exception {
        shop.service("db", "db:1").service("web", "web:1", "db").service("proxy", "proxy:1", "web")
                .deploySuccessfully();

        shop.service("db", "db:2").service("proxy", "proxy:2", "web").deploy();

        assertThat(shop.advance(3).runningImages()).isEqualTo("db=db:2 proxy=proxy:1 web=web:1");
    }

    @Test
    void skipsUnchangedServices() throws Exception {
        shop.service("db", "db:1").service("web", "web:1", "db").config("site", "one", "web").deploySuccessfully();
        long index = shop.state().index();

        assertThat(shop.deploy().getRolloutIndex()).isZero();
        assertThat(shop.state().index()).isEqualTo(index);

        assertThat(effects(shop.config("site", "two", "web").deploy()))
                .containsExactly("shop_site CHANGED", "shop_db UNCHANGED", "shop_web CHANGED");
        assertThat(shop.runToEnd()).isEqualTo(ROLLOUT_STATE_COMPLETED);
        assertThat(shop.storedService("db").getRevision()).isEqualTo(1);
        assertThat(shop.storedService("web").getRevision()).isEqualTo(2);
    }

    @Test
    void aNewLoginOrAForcedRestartIsNotAChange() throws Exception {
        shop.service("web", "web:1").login("web", "monday").deploySuccessfully();
        UpdateServiceRequest.Builder force = UpdateServiceRequest.newBuilder().setService("shop_web")
                .setSpecVersion(shop.storedService("web").getSpecVersion())
                .setSpec(new ServiceViews(shop.state()).spec(shop.storedService("web")));
        force.getSpecBuilder().getTaskBuilder().setForceUpdate(1);
        shop.decide(new UpdateService(force.build(), ResolvedImage.NONE));

        assertThat(effects(shop.advance(10).login("web", "tuesday").deploy())).containsExactly("shop_web UNCHANGED");
        assertThat(ServiceLogins.find(shop.state(), shop.storedService("web").getId(), "web:1"))
                .map(RegistryLogin::getPassword).contains("tuesday");
    }

    @Test
    void aChangeThatStopsTasksReportsTheShutdownDelay() throws Exception {
        Label traefik = Label.newBuilder().setKey("traefik.enable").setValue("true").build();
        shop.service("web", "web:1").deploySuccessfully();

        assertThat(shop.service("web", "web:1", spec -> spec.addLabels(traefik)).deploy().getChanges(0)
                .hasShutdownDelay()).isFalse();
        shop.runToEnd();
        assertThat(shop.service("web", "web:2", spec -> spec.addLabels(traefik)).deploy().getChanges(0)
                .getShutdownDelay().getSeconds()).isEqualTo(20);
    }

    @Test
    void aRepushedTagIsAChangeThatCanBeRolledBack() throws Exception {
        shop.service("web", "web:latest").pushImage("web", "sha256:1").deploySuccessfully();

        assertThat(shop.pushImage("web", "sha256:2").deploy().getChanges(0).getDifferencesList())
                .containsExactly("image: web:latest was pushed again: 1 -> 2");

        shop.runToEnd();
        shop.rollBack();
        assertThat(shop.state().currentRevision(shop.storedService("web"))).map(Revision::getImageDigest)
                .contains("sha256:1");
    }

    @Test
    void aRunningJobHasNoDeadline() throws Exception {
        shop.service("migrate", "job:1", job()).service("web", "web:1", "migrate").deploy();

        assertThat(shop.advance(900).runningImages()).isEqualTo("migrate=job:1");
        assertThat(shop.completeJob("migrate").runToEnd()).isEqualTo(ROLLOUT_STATE_COMPLETED);
        assertThat(shop.runningImages()).isEqualTo("migrate= web=web:1");
    }

    @Test
    void aCrashLoopIsNotAFailureWhileOtherServicesAreStillDeploying() throws Exception {
        shop.service("migrate", "job:1", job()).service("web", "crash:1").deploy();

        assertThat(shop.advance(200).view().getState()).isEqualTo(ROLLOUT_STATE_UPDATING);
        assertThat(shop.completeJob("migrate").advance(5).view().getState()).as("until it has been retried")
                .isEqualTo(ROLLOUT_STATE_UPDATING);
        assertThat(shop.advance(200).view().getState()).isEqualTo(ROLLOUT_STATE_ROLLBACK_COMPLETED);
    }

    @Test
    void aCrashLoopFailsTheDeploymentEvenIfTheTaskHistoryKeepsNoFailedTask() throws Exception {
        shop.cluster.updateCluster(cluster -> cluster.setTaskHistoryLimit(1));
        shop.service("web", "crash:1").deploy();

        assertThat(shop.advance(200).view().getState()).isEqualTo(ROLLOUT_STATE_ROLLBACK_COMPLETED);
        assertThat(shop.view().getFailure().getTaskId()).isNotEmpty();
    }

    @Test
    void aCanaryBlocksDependentServices() throws Exception {
        deployUntilCanaryPause();
        assertThat(shop.view().getMessage()).startsWith("shop_web: ").contains("canary");
        assertThat(shop.runningImages()).contains("proxy=proxy:1");

        shop.cluster.control(RolloutControl.promote(shop.state(), shop.storedService("web"), shop.cluster.now()));

        assertThat(shop.runToEnd()).isEqualTo(ROLLOUT_STATE_COMPLETED);
        assertThat(shop.runningImages()).isEqualTo("db=db:2 proxy=proxy:2 web=web:2,web:2");
    }

    @Test
    void aRepeatedDeploymentDoesNotApproveACanary() throws Exception {
        deployUntilCanaryPause();

        shop.deploy();

        assertThat(shop.runToEnd()).isEqualTo(ROLLOUT_STATE_PAUSED);
        assertThat(shop.runningImages()).isEqualTo("db=db:2 proxy=proxy:1 web=web:2,web:1");
        shop.cluster.control(RolloutControl.promote(shop.state(), shop.storedService("web"), shop.cluster.now()));
        assertThat(shop.runToEnd()).isEqualTo(ROLLOUT_STATE_COMPLETED);
        assertThat(shop.runningImages()).isEqualTo("db=db:2 proxy=proxy:2 web=web:2,web:2");
    }

    @Test
    void anAbortedCanaryRollsBackTheStack() throws Exception {
        deployUntilCanaryPause();

        shop.cluster.control(RolloutControl.abort(shop.state(), shop.storedService("web"), shop.cluster.now()));

        assertThat(shop.runToEnd()).isEqualTo(ROLLOUT_STATE_ROLLBACK_COMPLETED);
        assertThat(shop.runningImages()).isEqualTo("db=db:1 proxy=proxy:1 web=web:1,web:1");
    }

    @Test
    void aVerdictRollsBackTheStack() throws Exception {
        UnaryOperator<ServiceSpec.Builder> judged = spec -> spec
                .setEndpoint(EndpointSpec.newBuilder()
                        .addDomains(Domain.newBuilder().setName("web.test").setTarget(80).setTls(Domain.Tls.OFF)))
                .setUpdate(UpdateConfig.newBuilder().addShares(Share.newBuilder().setPercent(10)));
        shop.service("db", "db:1").service("web", "web:1", judged, "db").deploySuccessfully();
        shop.service("db", "db:2").service("web", "web:2", judged, "db").deploy();
        assertThat(shop.runToEnd()).isEqualTo(ROLLOUT_STATE_PAUSED);
        assertThat(shop.runningImages()).isEqualTo("db=db:2 web=web:1,web:2");

        shop.cluster.commit(Mutation.newBuilder()
                .setPutRollout(shop.state().rollout(shop.storedService("web").getId()).orElseThrow().toBuilder()
                        .setVerdict(TrafficVerdict.newBuilder().setOutcome(TrafficVerdict.Outcome.ERRORS)
                                .setSummary("revision 2 gave 8 of 9 errors"))));

        assertThat(shop.advance(1).runToEnd()).isEqualTo(ROLLOUT_STATE_ROLLBACK_COMPLETED);
        assertThat(shop.view().getMessage()).contains("shop_web: revision 2 gave 8 of 9 errors");
        assertThat(shop.runningImages()).isEqualTo("db=db:1 web=web:1");
    }

    private void deployUntilCanaryPause() throws RejectedException {
        UnaryOperator<ServiceSpec.Builder> canary = spec -> replicas(2).apply(spec)
                .setUpdate(UpdateConfig.newBuilder().setCanary(Share.newBuilder().setCount(1)));
        shop.service("db", "db:1").service("web", "web:1", canary, "db").service("proxy", "proxy:1", "web")
                .deploySuccessfully();
        shop.service("db", "db:2").service("web", "web:2", canary, "db").service("proxy", "proxy:2", "web").deploy();
        assertThat(shop.runToEnd()).isEqualTo(ROLLOUT_STATE_PAUSED);
    }

    @Test
    void aPrunedServiceKeepsRunningUntilTheOthersAreUpdated() throws Exception {
        shop.service("cache", "cache:1").service("web", "web:1").deploySuccessfully();
        assertThat(effects(shop.without("cache").deploy())).contains("shop_cache LEFT");

        shop.service("web", "web:2").deploy(true);

        assertThat(shop.advance(3).runningImages()).isEqualTo("cache=cache:1 web=web:2");
        assertThat(shop.advance(5).runningImages()).isEqualTo("web=web:2");
    }

    @Test
    void movesAPortToAnotherServiceAndBackOnRollback() throws Exception {
        shop.service("web", "web:1", port(80)).deploySuccessfully();

        shop.service("web", "web:1").service("proxy", "proxy:1", port(80)).deploySuccessfully();
        assertThat(shop.storedService("proxy").getEndpoint().getPortsCount()).isOne();

        shop.rollBack();
        assertThat(shop.runToEnd()).isEqualTo(ROLLOUT_STATE_ROLLBACK_COMPLETED);
        assertThat(shop.storedService("web").getEndpoint().getPortsCount()).isOne();
    }

    @Test
    void aRenamedDatabaseIsCreatedOnlyAfterTheOldOneHasStopped() throws Exception {
        UnaryOperator<ServiceSpec.Builder> data = spec -> {
            spec.getTaskBuilder().getContainerBuilder().addMountsBuilder().setSource("shop_data").setTarget("/data");
            return spec;
        };
        shop.service("db", "db:1", data).deploySuccessfully();

        shop.without("db").service("store", "db:1", data).deploy(true);
        shop.reconcile();
        assertThat(shop.runningImages()).isEmpty();
        assertThat(shop.advance(10).runningImages()).isEqualTo("store=db:1");

        shop.rollBack();
        shop.reconcile();
        assertThat(shop.runningImages()).isEmpty();
        assertThat(shop.advance(10).runningImages()).isEqualTo("db=db:1");
    }

    @Test
    void deployingAnExportedStackIsANoOp() throws Exception {
        shop.service("db", "db:1").service("web", "web:1", port(0), "db").config("site", "one", "web")
                .deploySuccessfully();
        long index = shop.state().index();

        StackSpec exported = new ExportedStack(shop.state(), "shop").export().getStack();

        assertThat(exported.getServices(1).getDependsOnList()).containsExactly("shop_db");
        assertThat(effects(shop.deploy(true, exported))).hasSize(3).allMatch(effect -> effect.endsWith("UNCHANGED"));
        assertThat(shop.state().index()).isEqualTo(index);
    }

    @Test
    void removingAStackDeletesAllItsObjects() throws Exception {
        shop.service("db", "db:1").config("site", "one", "db").deploySuccessfully().remove();

        assertThat(shop.advance(1).runningImages()).isEmpty();
        assertThat(shop.state().objects(KindCase.STACK)).isEmpty();
        assertThat(shop.state().objects(KindCase.CONFIG)).isEmpty();
    }

    @Test
    void prunesTheRecordOfAStackRemovedByTheDockerCli() throws Exception {
        shop.service("db", "db:1").deploySuccessfully().decide(new RemoveService("shop_db"));

        assertThat(new StackViews(shop.state(), shop.cluster.now()).names()).isEmpty();
        assertThat(shop.advance(601).state().objects(KindCase.STACK)).isEmpty();
    }

    @Test
    void rejectsAnInvalidStackBeforeChangingAnything() {
        assertThatThrownBy(shop.service("db", "db:1", "web").service("web", "web:1", "db")::deploy)
                .hasMessage("depends_on: these services wait for each other: shop_db, shop_web, shop_db");
        assertThatThrownBy(shop.service("db", "DB:1")::deploy)
                .hasMessageStartingWith("service shop_db: ").hasMessageContaining("DB:1");
        assertThatThrownBy(shop.service("db", "db:1", port(80)).service("web", "web:1", port(80), "db")::deploy)
                .hasMessageStartingWith("service shop_web: publish: port 80 is already in use by service shop_db");
        assertThatThrownBy(shop.service("web", "w".repeat(SpecLimits.STACK_BYTES))::deploy)
                .hasMessageContaining("split it into several stacks");
        assertThat(shop.state().services()).isEmpty();
    }

    @Test
    void rejectsChangesToObjectsOfAnotherStack() throws Exception {
        shop.service("web", "web:1").config("site", "one", "web").deploySuccessfully();
        StackSpec.Builder blog =
                new ExportedStack(shop.state(), "shop").export().getStack().toBuilder().setName("blog");

        assertThatThrownBy(() -> shop.deploy(false, blog.build()))
                .hasMessageStartingWith("service shop_web: exists and belongs to stack shop");
        blog.getConfigsBuilder(0).setData(ByteString.copyFromUtf8("two"));
        assertThatThrownBy(() -> shop.deploy(false, blog.build()))
                .hasMessageStartingWith("config shop_site exists with different content and belongs to stack shop");
    }

    @Test
    void theLargestAllowedStackFitsInLogEntries() throws Exception {
        for (int version = 1; version <= 3; version++) {
            for (int i = 0; i < 200; i++) {
                shop.service("s" + i, "web:" + version, spec -> {
                    spec.getTaskBuilder().getContainerBuilder().addEnv("A=" + "a".repeat(SpecLimits.STACK_BYTES / 210));
                    return spec;
                });
            }
            shop.deploySuccessfully();
        }

        assertThat(shop.cluster.history()).extracting(Transaction::getSerializedSize)
                .allMatch(bytes -> bytes < 1 << 20);
    }
}
