package dev.mure.manager.state.spec;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.Duration;
import com.google.protobuf.util.Durations;
import dev.mure.manager.api.common.SpecSamples;
import dev.mure.spec.SpecDefaults;
import dev.mure.v1.ContainerSpec;
import dev.mure.v1.EndpointSpec;
import dev.mure.v1.GlobalMode;
import dev.mure.v1.HealthConfig;
import dev.mure.v1.IngressPort;
import dev.mure.v1.Label;
import dev.mure.v1.Placement;
import dev.mure.v1.PortConfig;
import dev.mure.v1.ResourceAmounts;
import dev.mure.v1.Resources;
import dev.mure.v1.RestartPolicy;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.SetRollout;
import dev.mure.v1.Share;
import dev.mure.v1.TaskSpec;
import dev.mure.v1.UpdateConfig;
import org.junit.jupiter.api.Test;

/** Tests the defaults that are stored for fields that a client leaves unset. */
class SpecDefaultsTest {

    private static final UpdateConfig DEFAULT_POLICY = UpdateConfig.newBuilder()
            .setParallelism(Share.newBuilder().setCount(1))
            .setDelay(Durations.ZERO)
            .setFailureAction(UpdateConfig.FailureAction.PAUSE)
            .setMonitor(seconds(5))
            .setOrder(UpdateConfig.Order.STOP_FIRST)
            .setMinHealthy(Durations.ZERO)
            .setStartDeadline(seconds(300))
            .setProgressDeadline(seconds(600))
            .setCanaryWait(Durations.ZERO)
            .build();

    @Test
    void updateAndRollbackHaveTheSameDefaults() {
        ServiceSpec full = SpecDefaults.complete(SpecSamples.redis("web", "redis:3"));
        assertThat(full.getUpdate()).isEqualTo(DEFAULT_POLICY);
        assertThat(full.getRollback()).isEqualTo(DEFAULT_POLICY);
        assertThat(full.getReplicated().getReplicas()).isEqualTo(1);
        assertThat(full.hasMaxUnavailable()).isFalse();
    }

    /** The label exists for clients that cannot set the field on the port itself. */
    @Test
    void aLabelSetsThePortsBindAddress() {
        ServiceSpec spec = SpecSamples.redis("db", "redis:3").toBuilder()
                .addLabels(Label.newBuilder().setKey("mure.only-at.6379").setValue("127.0.0.1"))
                .addLabels(Label.newBuilder().setKey("mure.only-at.6380").setValue("eth0"))
                .setEndpoint(EndpointSpec.newBuilder()
                        .addPorts(IngressPort.newBuilder().setTargetPort(6379).setPublishedPort(6379))
                        .addPorts(IngressPort.newBuilder().setTargetPort(6379).setPublishedPort(6380).setOnlyAt("lo"))
                        .addPorts(IngressPort.newBuilder().setTargetPort(6379).setPublishedPort(6381)))
                .build();
        assertThat(SpecDefaults.complete(spec).getEndpoint().getPortsList()).extracting(IngressPort::getOnlyAt)
                .containsExactly("127.0.0.1", "lo", "");
    }

    @Test
    void aLabelRestrictsAPortAtAllIpv4Addresses() {
        ServiceSpec spec = SpecSamples.redis("db", "redis:3").toBuilder()
                .addLabels(Label.newBuilder().setKey("mure.only-at.6379").setValue("127.0.0.1"))
                .setEndpoint(EndpointSpec.newBuilder()
                        .addPorts(IngressPort.newBuilder().setTargetPort(6379).setPublishedPort(6379)
                                .setOnlyAt("0.0.0.0"))
                        .addPorts(IngressPort.newBuilder().setTargetPort(6379).setPublishedPort(6380)
                                .setOnlyAt("0.0.0.0")))
                .build();
        assertThat(SpecDefaults.complete(spec).getEndpoint().getPortsList()).extracting(IngressPort::getOnlyAt)
                .containsExactly("127.0.0.1", "0.0.0.0");
    }

    @Test
    void zeroSelectsTheDefaultWhereZeroIsMeaningless() {
        UpdateConfig zero = UpdateConfig.newBuilder()
                .setMonitor(Durations.ZERO)
                .setStartDeadline(Durations.ZERO)
                .setProgressDeadline(Durations.ZERO)
                .build();
        assertThat(SpecDefaults.complete(zero)).isEqualTo(DEFAULT_POLICY);
        SetRollout set = SetRollout.newBuilder()
                .setMonitor(Durations.ZERO)
                .setStartDeadline(Durations.ZERO)
                .setProgressDeadline(Durations.ZERO)
                .build();
        assertThat(SpecDefaults.complete(set)).isEqualTo(SetRollout.newBuilder()
                .setMonitor(seconds(5))
                .setStartDeadline(seconds(300))
                .setProgressDeadline(seconds(600))
                .build());
    }

    @Test
    void theProgressDeadlineIsNotShorterThanTheStartDeadline() {
        UpdateConfig slow = UpdateConfig.newBuilder().setStartDeadline(seconds(3600)).build();
        assertThat(SpecDefaults.complete(slow).getProgressDeadline()).isEqualTo(seconds(3600));
    }

    @Test
    void aGlobalServiceHasNoReplicas() {
        ServiceSpec global =
                SpecSamples.redis("web", "redis:3").toBuilder().setGlobal(GlobalMode.getDefaultInstance()).build();
        assertThat(SpecDefaults.complete(global).getModeCase()).isEqualTo(ServiceSpec.ModeCase.GLOBAL);
    }

    @Test
    void theMaxRestartDelayDefaultsToFiveMinutesAndIsAtLeastTheDelay() {
        assertThat(restart(RestartPolicy.newBuilder()).getMaxDelay()).isEqualTo(seconds(300));
        assertThat(restart(RestartPolicy.newBuilder().setDelay(seconds(600))).getMaxDelay()).isEqualTo(seconds(600));
        assertThat(restart(RestartPolicy.newBuilder().setMaxDelay(seconds(1))).getMaxDelay()).isEqualTo(seconds(5));
    }

    private static RestartPolicy restart(RestartPolicy.Builder policy) {
        return complete(TaskSpec.newBuilder().setRestart(policy).build()).getRestart();
    }

    @Test
    void appliesTimingDefaultsOnlyToACustomHealthCheck() {
        HealthConfig.Builder custom = HealthConfig.newBuilder().addTest("CMD-SHELL").addTest("true");
        assertThat(health(custom)).isEqualTo(HealthConfig.newBuilder()
                .addTest("CMD-SHELL")
                .addTest("true")
                .setInterval(seconds(30))
                .setTimeout(seconds(30))
                .setRetries(3)
                .setStartPeriod(Durations.ZERO)
                .setStartInterval(seconds(5))
                .build());
        HealthConfig.Builder inherited = HealthConfig.newBuilder().setInterval(seconds(2));
        assertThat(health(inherited)).isEqualTo(inherited.build());
        HealthConfig.Builder disabled = HealthConfig.newBuilder().addTest("NONE");
        assertThat(health(disabled)).isEqualTo(disabled.build());
    }

    private static HealthConfig health(HealthConfig.Builder health) {
        return complete(TaskSpec.newBuilder().setContainer(ContainerSpec.newBuilder().setHealth(health)).build())
                .getContainer()
                .getHealth();
    }

    @Test
    void emptyMessagesEqualAbsentOnes() {
        TaskSpec empty = TaskSpec.newBuilder()
                .setContainer(ContainerSpec.newBuilder().setHealth(HealthConfig.getDefaultInstance()))
                .setPlacement(Placement.getDefaultInstance())
                .setResources(Resources.newBuilder()
                        .setLimits(ResourceAmounts.getDefaultInstance())
                        .setReservations(ResourceAmounts.getDefaultInstance()))
                .build();
        assertThat(complete(empty)).isEqualTo(complete(TaskSpec.getDefaultInstance()));
    }

    @Test
    void portsDefaultToTcp() {
        TaskSpec task = TaskSpec.newBuilder().addPorts(PortConfig.newBuilder().setTargetPort(80)).build();
        assertThat(complete(task).getPorts(0).getProtocol()).isEqualTo(PortConfig.Protocol.TCP);
    }

    private static TaskSpec complete(TaskSpec task) {
        return SpecDefaults.complete(ServiceSpec.newBuilder().setTask(task).build()).getTask();
    }

    private static Duration seconds(long seconds) {
        return Durations.fromSeconds(seconds);
    }
}
