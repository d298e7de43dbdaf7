package dev.mure.manager.operations.stack;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.mure.manager.api.control.swarm.SetHostAccess;
import dev.mure.manager.operations.service.RollbackService;
import dev.mure.manager.planning.rollback.RollbackTargets;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.spec.HostAccessPolicy;
import dev.mure.v1.ContainerSpec;
import dev.mure.v1.DeployStackResponse;
import dev.mure.v1.GlobalMode;
import dev.mure.v1.Mount;
import dev.mure.v1.RollbackServiceRequest;
import dev.mure.v1.RolloutState;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.StackChange;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;

/** Tests the cluster's host access setting against deployments, updates and rollbacks. */
class StackHostAccessTest {
    private static final String ENABLE = "'mure swarm update --host-access'";

    private final StackScenario shop = new StackScenario().service("web", "web:1", StackHostAccessTest::privileged);

    private static ServiceSpec.Builder privileged(ServiceSpec.Builder spec) {
        spec.getTaskBuilder().getContainerBuilder().setPrivileged(true).addSecurityOptions("no-new-privileges");
        return spec;
    }

    private static UnaryOperator<ServiceSpec.Builder> globalWithDevice(String path) {
        return spec -> {
            spec.getTaskBuilder().getContainerBuilder().addDevicesBuilder().setSource(path);
            return spec.setGlobal(GlobalMode.getDefaultInstance());
        };
    }

    private void deployGlobalService() throws RejectedException {
        setHostAccess(true);
        shop.cluster.reportDevices("n1", "/dev/fuse", "/dev/kvm").reportDevices("n2", "/dev/fuse");
        shop.service("web", "web:1", globalWithDevice("/dev/fuse")).deploySuccessfully();
    }

    private ContainerSpec container() {
        return shop.spec("web").getTask().getContainer();
    }

    private void setHostAccess(boolean enabled) throws RejectedException {
        shop.decide(new SetHostAccess(enabled));
    }

    private static ServiceSpec.Builder unconfined(ServiceSpec.Builder spec) {
        spec.getTaskBuilder().getContainerBuilder().addSecurityOptions("no-new-privileges")
                .addSecurityOptions("seccomp=unconfined");
        return spec;
    }

    @Test
    void refusesAnEssentialSettingAlsoInADeployedStack() throws RejectedException {
        shop.service("web", "web:1").deploySuccessfully().service("web", "web:1", StackHostAccessTest::privileged);

        assertThatThrownBy(shop::deploy).hasMessage("service shop_web: privileged cannot be applied, because host"
                + " access is disabled: delete the key or flag to run without it, or have an admin run " + ENABLE);
    }

    @Test
    void dropsALaxerSettingWithAWarningThatNamesTheCommand() throws RejectedException {
        assertThat(shop.service("web", "web:1", StackHostAccessTest::unconfined).deploy().getWarningsList())
                .singleElement().asString()
                .startsWith("service shop_web: runs without seccomp=unconfined").contains(ENABLE);
        shop.runToEnd();
        assertThat(container().getSecurityOptionsList()).containsExactly("no-new-privileges");

        DeployStackResponse again = shop.deploy();
        assertThat(StackScenario.effects(again)).containsExactly("shop_web UNCHANGED");
        assertThat(again.getWarningsList()).hasSize(1);

        shop.updateManually("web", StackHostAccessTest::unconfined).createStandalone("job", "job:1",
                StackHostAccessTest::unconfined);
        assertThat(shop.storedService("web").getRevision()).isEqualTo(1);
        assertThat(shop.spec("job").getTask().getContainer().getSecurityOptionsList())
                .containsExactly("no-new-privileges");
    }

    @Test
    void droppedSettingsReplaceNoTask() throws RejectedException {
        UnaryOperator<ServiceSpec.Builder> withBindMount = spec -> {
            spec.getTaskBuilder().getContainerBuilder().addMountsBuilder().setType(Mount.Type.BIND).setSource("/srv")
                    .setTarget("/srv");
            return spec;
        };
        shop.service("web", "web:1", withBindMount).deploySuccessfully();

        shop.service("web", "web:1", spec -> {
            ContainerSpec.Builder container = withBindMount.apply(spec).getTaskBuilder().getContainerBuilder();
            container.setPidMode("host").setIpcMode("host").addSecurityOptions("apparmor=unconfined")
                    .addSecurityOptions("label=disable");
            container.getMountsBuilder(0).getBindOptionsBuilder().setSelinux("Z");
            return spec;
        });

        assertThat(StackScenario.effects(shop.deploy())).containsExactly("shop_web UNCHANGED");
    }

    @Test
    void enablingChangesNothingUntilTheNextDeployment() throws RejectedException {
        shop.service("web", "web:1", StackHostAccessTest::unconfined).deploySuccessfully();

        setHostAccess(true);
        shop.updateManually("web", StackScenario.replicas(2)).advance(30);
        assertThat(shop.storedService("web").getRevision()).isEqualTo(1);

        shop.deploySuccessfully();
        assertThat(container().getSecurityOptionsList()).contains("seccomp=unconfined");
    }

    @Test
    void enablingDoesNotChangeADeploymentInProgress() throws RejectedException {
        shop.service("db", "db:1").service("web", "web:1", StackHostAccessTest::unconfined, "db").deploy();

        setHostAccess(true);

        assertThat(shop.runToEnd()).isEqualTo(RolloutState.ROLLOUT_STATE_COMPLETED);
        assertThat(container().getSecurityOptionsList()).containsExactly("no-new-privileges");
    }

    @Test
    void cannotBeDisabledWhileAServiceHasItOrIsAboutToGetIt() throws RejectedException {
        setHostAccess(true);
        DeployStackResponse planned =
                shop.service("db", "db:1").service("web", "web:1", StackHostAccessTest::privileged, "db").deploy();
        assertThat(planned.getChangesList()).flatMap(StackChange::getDifferencesList)
                .containsExactly("host access: privileged");
        assertThatThrownBy(() -> setHostAccess(false)).hasMessageStartingWith("host access is in use by shop_web:");

        shop.runToEnd();
        assertThatThrownBy(() -> setHostAccess(false)).hasMessageStartingWith("host access is in use by shop_web:");

        shop.service("web", "web:1").deploy();
        assertThatThrownBy(() -> setHostAccess(false)).hasMessageStartingWith("host access is in use by shop_web:");

        shop.runToEnd();
        setHostAccess(false);
        assertThat(HostAccessPolicy.isEnabled(shop.state())).isFalse();
    }

    @Test
    void rejectsADeviceThatWouldStopAGlobalServiceOnAllNodes() throws RejectedException {
        deployGlobalService();

        assertThatThrownBy(() -> shop.service("web", "web:1", globalWithDevice("/dev/kwm")).deploy())
                .hasMessageContaining("would stop on all nodes (n1: no device /dev/kwm); nothing was changed");
        assertThat(shop.advance(30).runningImages()).isEqualTo("web=web:1,web:1");
    }

    @Test
    void rejectsAPlatformThatWouldStopAGlobalServiceOnAllNodes() throws RejectedException {
        deployGlobalService();
        shop.cluster.reportArchitecture("n1", "x86_64").reportArchitecture("n2", "x86_64");

        assertThatThrownBy(() -> shop.updateManually("web", spec -> {
            spec.getTaskBuilder().getContainerBuilder().setPlatform("linux/arm64");
            return spec;
        })).hasMessageContaining("would stop on all nodes (n1: the service is for linux/arm64)");
    }

    @Test
    void rejectsAConstraintThatWouldStopAGlobalServiceOnAllNodes() throws RejectedException {
        deployGlobalService();

        assertThatThrownBy(() -> shop.service("web", "web:1", globalOn("node.labels.typo==x")).deploy())
                .hasMessageContaining("would stop on all nodes (n1: does not meet node.labels.typo==x)");
        assertThat(shop.advance(30).runningImages()).isEqualTo("web=web:1,web:1");
    }

    @Test
    void aGlobalServiceMayChangeNodesAndWaitForItsFirst() throws RejectedException {
        shop.service("web", "web:1", globalOn("node.labels.later==x")).deploy();
        shop.advance(30).service("web", "web:1", globalOn("node.labels.later==y")).deploy();
        shop.advance(30).service("web", "web:1", globalOn("node.id==n1")).deploy();

        assertThat(shop.advance(30).service("web", "web:1", globalOn("node.id==n2")).deploy().getWarningsList())
                .singleElement().asString()
                .endsWith("the service stops running on 1 of 1 nodes (n1: does not meet node.id==n2)");
        assertThat(shop.advance(30).runningImages()).isEqualTo("web=web:1");
    }

    private static UnaryOperator<ServiceSpec.Builder> globalOn(String constraint) {
        return spec -> MountClassesTest.with(spec,
                "global {} task { placement { constraints: '" + constraint + "' } }");
    }

    @Test
    void warnsIfADeviceStopsAGlobalServiceOnSomeNodes() throws RejectedException {
        deployGlobalService();

        assertThat(shop.service("web", "web:1", globalWithDevice("/dev/kvm")).deploy().getWarningsList())
                .singleElement().asString()
                .endsWith("the service stops running on 1 of 2 nodes (n2: no device /dev/kvm)");
    }

    @Test
    void rejectsARollbackToADeviceThatNoNodeHasAnyMore() throws RejectedException {
        deployGlobalService();
        shop.service("web", "web:2", globalWithDevice("/dev/kvm")).deploySuccessfully();
        shop.cluster.reportDevices("n1", "/dev/kvm").reportDevices("n2");

        assertThatThrownBy(() -> shop.decide(new RollbackService(
                RollbackServiceRequest.newBuilder().setService("shop_web").setToRevision(1).build())))
                .hasMessageEndingWith("can't run any more: no node has its devices: no device /dev/fuse");
    }

    @Test
    void noRollbackRestoresHostAccessOnceItIsDisabled() throws RejectedException {
        setHostAccess(true);
        shop.deploySuccessfully().service("web", "web:2").deploySuccessfully();
        assertThat(new RollbackTargets(shop.state(), shop.storedService("web")).target()).isPresent();

        setHostAccess(false);

        assertThat(new RollbackTargets(shop.state(), shop.storedService("web")).target()).isEmpty();
        assertThatThrownBy(() -> shop.decide(new RollbackService(
                RollbackServiceRequest.newBuilder().setService("shop_web").setToRevision(1).build())))
                .hasMessageContaining("it has privileged").hasMessageContaining(ENABLE);
        shop.rollBack();
        shop.runToEnd();
        assertThat(container().getImage()).isEqualTo("web:1");
        assertThat(container().getPrivileged()).isFalse();
        assertThat(shop.view().getChangedByHandList()).isEmpty();
    }
}
