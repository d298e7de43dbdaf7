package dev.mure.spec;

import com.google.protobuf.Duration;
import com.google.protobuf.util.Durations;
import dev.mure.node.registry.ImageName;
import dev.mure.v1.ContainerSpec;
import dev.mure.v1.DnsConfig;
import dev.mure.v1.EndpointSpec;
import dev.mure.v1.HealthConfig;
import dev.mure.v1.IngressPort;
import dev.mure.v1.Label;
import dev.mure.v1.LogDriver;
import dev.mure.v1.Placement;
import dev.mure.v1.PortConfig;
import dev.mure.v1.ReplicatedJobMode;
import dev.mure.v1.ResourceAmounts;
import dev.mure.v1.Resources;
import dev.mure.v1.RestartPolicy;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.SetRollout;
import dev.mure.v1.Share;
import dev.mure.v1.TaskSpec;
import dev.mure.v1.UpdateConfig;
import java.util.Comparator;
import java.util.List;

/**
 * Completes a valid spec with the defaults documented in {@code spec.proto}, so that readers of a stored spec never
 * have to apply defaults.
 */
public final class SpecDefaults {

    private static final Duration STOP_GRACE = Durations.fromSeconds(10);
    private static final Duration RESTART_DELAY = Durations.fromSeconds(5);
    private static final Duration RESTART_MAX_DELAY = Durations.fromMinutes(5);
    private static final Duration MONITOR = Durations.fromSeconds(5);
    private static final Duration START_DEADLINE = Durations.fromMinutes(5);
    private static final Duration PROGRESS_DEADLINE = Durations.fromMinutes(10);
    private static final Duration HEALTH_INTERVAL = Durations.fromSeconds(30);
    private static final Duration HEALTH_TIMEOUT = Durations.fromSeconds(30);
    private static final int HEALTH_RETRIES = 3;
    private static final Duration HEALTH_START_INTERVAL = Durations.fromSeconds(5);
    private static final EndpointSpec USUAL_ENDPOINT =
            EndpointSpec.newBuilder().setMode(EndpointSpec.Mode.VIP).build();
    private static final Comparator<Label> BY_KEY = Comparator.comparing(Label::getKey);

    private SpecDefaults() {}

    public static ServiceSpec complete(ServiceSpec spec) {
        ServiceSpec.Builder full = spec.toBuilder();
        List<Label> labels = sorted(spec.getLabelsList());
        full.clearLabels().addAllLabels(labels);
        switch (spec.getModeCase()) {
            case REPLICATED, MODE_NOT_SET -> {
                if (!spec.getReplicated().hasReplicas()) {
                    full.getReplicatedBuilder().setReplicas(1);
                }
            }
            case REPLICATED_JOB -> full.setReplicatedJob(complete(spec.getReplicatedJob()));
            case GLOBAL, GLOBAL_JOB -> {
            }
        }
        EndpointSpec endpoint = complete(
                spec.getEndpoint().toBuilder().clearPorts().addAllPorts(PortScopeLabels.apply(spec)).build());
        if (endpoint.equals(USUAL_ENDPOINT)) {
            full.clearEndpoint();
        } else {
            full.setEndpoint(endpoint);
        }
        full.setTask(complete(spec.getTask()));
        if (spec.hasReplicatedJob() || spec.hasGlobalJob()) {
            RestartPolicy.Builder restart = full.getTaskBuilder().getRestartBuilder();
            if (restart.getCondition() == RestartPolicy.Condition.ANY) {
                restart.setCondition(RestartPolicy.Condition.ON_FAILURE);
            }
            return full.clearUpdate().clearRollback().build();
        }
        return full.setUpdate(complete(spec.getUpdate())).setRollback(complete(spec.getRollback())).build();
    }

    private static ReplicatedJobMode complete(ReplicatedJobMode job) {
        int total = job.hasTotalCompletions() ? job.getTotalCompletions() : 1;
        return job.toBuilder()
                .setTotalCompletions(total)
                .setMaxConcurrent(job.getMaxConcurrent() == 0 ? total : job.getMaxConcurrent())
                .build();
    }

    /**
     * Completes a spec that replaces an earlier one. If the image reference is only spelled differently, the stored
     * spelling is kept, so that the spec does not change.
     */
    public static ServiceSpec complete(ServiceSpec spec, ServiceSpec before) {
        ServiceSpec.Builder full = complete(spec).toBuilder();
        String stored = before.getTask().getContainer().getImage();
        ContainerSpec.Builder container = full.getTaskBuilder().getContainerBuilder();
        if (ImageName.same(stored, container.getImage())) {
            container.setImage(stored);
        }
        return full.build();
    }

    private static EndpointSpec complete(EndpointSpec endpoint) {
        EndpointSpec.Builder full = endpoint.toBuilder();
        for (IngressPort.Builder port : full.getPortsBuilderList()) {
            if (port.getProtocol() == PortConfig.Protocol.PROTOCOL_UNSPECIFIED) {
                port.setProtocol(PortConfig.Protocol.TCP);
            }
        }
        if (endpoint.getMode() == EndpointSpec.Mode.MODE_UNSPECIFIED) {
            full.setMode(EndpointSpec.Mode.VIP);
        }
        if (endpoint.getDrainPeriod().equals(Duration.getDefaultInstance())) {
            full.clearDrainPeriod();
        }
        return full.build();
    }

    private static TaskSpec complete(TaskSpec task) {
        TaskSpec.Builder full = task.toBuilder()
                .setContainer(complete(withUsableDnsOptions(task)))
                .setRestart(complete(task.getRestart()))
                .clearPorts()
                .addAllPorts(task.getPortsList().stream().map(SpecDefaults::complete).toList())
                .clearNetworks()
                .addAllNetworks(NetworkValidation.complete(task.getNetworksList()));
        Resources resources = withoutEmptyParts(task.getResources());
        if (resources.equals(Resources.getDefaultInstance())) {
            full.clearResources();
        } else {
            full.setResources(resources);
        }
        if (task.getPlacement().equals(Placement.getDefaultInstance())) {
            full.clearPlacement();
        }
        if (task.getLogDriver().equals(LogDriver.getDefaultInstance())) {
            full.clearLogDriver();
        }
        return full.build();
    }

    private static ContainerSpec withUsableDnsOptions(TaskSpec task) {
        ContainerSpec.Builder container = task.getContainer().toBuilder();
        List<String> usable = task.getContainer().getDns().getOptionsList().stream()
                .filter(option -> !EngineValidation.hidesServices(option, task)).toList();
        container.getDnsBuilder().clearOptions().addAllOptions(usable);
        return container.build();
    }

    private static ContainerSpec complete(ContainerSpec container) {
        ContainerSpec.Builder full = container.toBuilder();
        List<Label> labels = sorted(container.getLabelsList());
        List<Label> sysctls = sorted(container.getSysctlsList());
        full.clearLabels()
                .addAllLabels(labels)
                .clearSysctls()
                .addAllSysctls(sysctls)
                .clearMounts()
                .addAllMounts(container.getMountsList().stream().map(MountDefaults::complete).toList())
                .clearSecrets()
                .addAllSecrets(FileTargets.completeSecrets(container.getSecretsList()))
                .clearConfigs()
                .addAllConfigs(FileTargets.completeConfigs(container.getConfigsList()));
        if (container.getDns().equals(DnsConfig.getDefaultInstance())) {
            full.clearDns();
        }
        if (!container.hasStopGracePeriod()) {
            full.setStopGracePeriod(STOP_GRACE);
        }
        if (container.getHealth().equals(HealthConfig.getDefaultInstance())) {
            full.clearHealth();
        } else if (container.getHealth().getTestCount() > 1) {
            full.setHealth(complete(container.getHealth()));
        }
        return full.build();
    }

    /**
     * Completes a health check that has its own command. A check inherited from the image is not completed, because it
     * also inherits the image's timings where it sets none.
     */
    private static HealthConfig complete(HealthConfig health) {
        return health.toBuilder()
                .setInterval(orDefault(health.getInterval(), HEALTH_INTERVAL))
                .setTimeout(orDefault(health.getTimeout(), HEALTH_TIMEOUT))
                .setRetries(health.getRetries() == 0 ? HEALTH_RETRIES : health.getRetries())
                .setStartPeriod(health.getStartPeriod())
                .setStartInterval(orDefault(health.getStartInterval(), HEALTH_START_INTERVAL))
                .build();
    }

    private static RestartPolicy complete(RestartPolicy restart) {
        RestartPolicy.Builder full = restart.toBuilder();
        if (restart.getCondition() == RestartPolicy.Condition.CONDITION_UNSPECIFIED) {
            full.setCondition(RestartPolicy.Condition.ANY);
        }
        if (!restart.hasDelay()) {
            full.setDelay(RESTART_DELAY);
        }
        if (!restart.hasWindow()) {
            full.setWindow(Durations.ZERO);
        }
        Duration maxDelay = restart.hasMaxDelay() ? restart.getMaxDelay() : RESTART_MAX_DELAY;
        return full.setMaxDelay(longer(maxDelay, full.getDelay())).build();
    }

    public static PortConfig complete(PortConfig port) {
        return port.getProtocol() == PortConfig.Protocol.PROTOCOL_UNSPECIFIED
                ? port.toBuilder().setProtocol(PortConfig.Protocol.TCP).build()
                : port;
    }

    /**
     * Clears empty nested messages, because they are equivalent to absent ones and equivalent task specs must be equal.
     */
    private static Resources withoutEmptyParts(Resources resources) {
        Resources.Builder full = resources.toBuilder();
        if (resources.getLimits().equals(ResourceAmounts.getDefaultInstance())) {
            full.clearLimits();
        }
        if (resources.getReservations().equals(ResourceAmounts.getDefaultInstance())) {
            full.clearReservations();
        }
        return full.build();
    }

    public static UpdateConfig complete(UpdateConfig update) {
        UpdateConfig.Builder full = update.toBuilder()
                .setDelay(update.getDelay())
                .setMonitor(orDefault(update.getMonitor(), MONITOR))
                .setMinHealthy(update.getMinHealthy())
                .setStartDeadline(orDefault(update.getStartDeadline(), START_DEADLINE))
                .setCanaryWait(update.getCanaryWait());
        full.setProgressDeadline(
                orDefault(update.getProgressDeadline(), longer(PROGRESS_DEADLINE, full.getStartDeadline())));
        if (!update.hasParallelism()) {
            full.setParallelism(Share.newBuilder().setCount(1));
        }
        if (update.getFailureAction() == UpdateConfig.FailureAction.FAILURE_ACTION_UNSPECIFIED) {
            full.setFailureAction(UpdateConfig.FailureAction.PAUSE);
        }
        if (update.getOrder() == UpdateConfig.Order.ORDER_UNSPECIFIED) {
            full.setOrder(UpdateConfig.Order.STOP_FIRST);
        }
        return full.build();
    }

    /** Replaces each 0 that stands for the default with the default value. */
    public static SetRollout complete(SetRollout changes) {
        SetRollout.Builder full = changes.toBuilder();
        if (changes.hasMonitor()) {
            full.setMonitor(orDefault(changes.getMonitor(), MONITOR));
        }
        if (changes.hasStartDeadline()) {
            full.setStartDeadline(orDefault(changes.getStartDeadline(), START_DEADLINE));
        }
        if (changes.hasProgressDeadline()) {
            full.setProgressDeadline(orDefault(changes.getProgressDeadline(), PROGRESS_DEADLINE));
        }
        return full.build();
    }

    private static Duration orDefault(Duration given, Duration otherwise) {
        return Durations.compare(given, Durations.ZERO) == 0 ? otherwise : given;
    }

    private static Duration longer(Duration some, Duration other) {
        return Durations.compare(some, other) >= 0 ? some : other;
    }

    static List<Label> sorted(List<Label> labels) {
        return labels.stream().sorted(BY_KEY).toList();
    }
}
