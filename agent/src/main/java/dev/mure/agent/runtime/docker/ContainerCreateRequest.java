package dev.mure.agent.runtime.docker;

import com.github.dockerjava.api.command.CreateContainerCmd;
import com.github.dockerjava.api.model.ExposedPort;
import com.github.dockerjava.api.model.HealthCheck;
import com.github.dockerjava.api.model.HostConfig;
import com.github.dockerjava.api.model.InternetProtocol;
import com.github.dockerjava.api.model.LogConfig;
import com.github.dockerjava.api.model.Ports;
import dev.mure.agent.runtime.ContainerRequest;
import dev.mure.agent.runtime.NodeScope;
import dev.mure.features.ProtoTime;
import dev.mure.v1.ContainerSpec;
import dev.mure.v1.HealthConfig;
import dev.mure.v1.LogDriver;
import dev.mure.v1.PortConfig;
import dev.mure.v1.Resources;
import dev.mure.v1.TaskCommand;
import dev.mure.v1.TaskSpec;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Translates a task's spec into the engine's create request. Unset fields default to the values of the image and the
 * engine.
 */
final class ContainerCreateRequest {

    /** The spec fields that this translation implements. */
    static final Set<String> SUPPORTED_FIELDS = Set.of("container.image", "container.labels", "container.command",
            "container.args", "container.hostname", "container.env", "container.dir", "container.user",
            "container.groups", "container.init", "container.stop_signal", "container.tty", "container.read_only",
            "container.stop_grace_period", "container.health", "container.secrets", "container.configs",
            "container.mounts", "container.hosts", "container.dns", "container.sysctls", "container.capability_add",
            "container.capability_drop", "container.ulimits", "container.oom_score_adj", "container.privileged",
            "container.pid_mode", "container.ipc_mode", "container.runtime", "container.security_options",
            "container.devices", "container.device_requests", "container.platform", "log_driver",
            "resources.limits.nano_cpus", "resources.limits.memory_bytes", "resources.limits.pids",
            "resources.swap_bytes", "resources.memory_swappiness", "container.pushed_image");

    private static final long UNLIMITED = -1;

    private ContainerCreateRequest() {}

    /**
     * Populates the create command.
     *
     * @param logRotation log limits that keep the output from filling the disk; empty if the engine limits logs itself
     * @param rootless true if the engine is rootless, in which case the host reaches the container only at ports
     *     published on loopback
     */
    static CreateContainerCmd populate(CreateContainerCmd create, NodeScope scope, ContainerRequest request,
            Optional<LogConfig> logRotation, boolean rootless) {
        create.withName(request.name()).withLabels(ContainerLabels.of(scope, request));
        configureProcess(create, request.spec());
        if (request.spec().hasHealth()) {
            create.withHealthcheck(healthCheck(request.spec().getHealth()));
        }
        ExtendedHostConfig hostConfig = hostConfig(request.task());
        Ports ports = portBindings(request, rootless);
        if (!ports.getBindings().isEmpty()) {
            create.withExposedPorts(List.copyOf(ports.getBindings().keySet()));
            hostConfig.withPortBindings(ports);
        }
        if (request.attached().isPresent()) {
            configureStreams(create, hostConfig, request.attached().get());
        } else {
            hostConfig.logTo(request.task().getLogDriver(), logRotation);
        }
        ContainerNetworks.configure(create, hostConfig, request);
        return create.withHostConfig(hostConfig);
    }

    /** Rounds up to whole seconds, the engine's unit, so that the grace period is never shorter than requested. */
    private static int ceilSeconds(java.time.Duration grace) {
        return Math.toIntExact(grace.plusSeconds(1).minusNanos(1).toSeconds());
    }

    /** The output goes only to the client: it may be a dump of a database, and read-only users can read logs. */
    private static void configureStreams(CreateContainerCmd create, ExtendedHostConfig hostConfig,
            TaskCommand command) {
        create.withAttachStdin(command.getInput()).withStdinOpen(command.getInput()).withStdInOnce(command.getInput())
                .withAttachStdout(true).withAttachStderr(true);
        hostConfig.logTo(LogDriver.newBuilder().setName("none").build(), Optional.empty());
        if (command.getTerminal().getRows() > 0) {
            hostConfig.withConsoleSize(List.of(command.getTerminal().getRows(), command.getTerminal().getColumns()));
        }
    }

    static void configureProcess(CreateContainerCmd create, ContainerSpec spec) {
        if (!spec.getPlatform().isEmpty()) {
            create.withPlatform(spec.getPlatform());
        }
        if (spec.getCommandCount() > 0) {
            create.withEntrypoint(spec.getCommandList());
        }
        if (spec.getArgsCount() > 0) {
            create.withCmd(spec.getArgsList());
        }
        if (spec.getEnvCount() > 0) {
            create.withEnv(spec.getEnvList());
        }
        if (!spec.getDir().isEmpty()) {
            create.withWorkingDir(spec.getDir());
        }
        if (!spec.getUser().isEmpty()) {
            create.withUser(spec.getUser());
        }
        if (!spec.getHostname().isEmpty()) {
            create.withHostName(spec.getHostname());
        }
        if (spec.getTty()) {
            create.withTty(true);
        }
        if (!spec.getStopSignal().isEmpty()) {
            create.withStopSignal(spec.getStopSignal());
        }
        if (spec.hasStopGracePeriod()) {
            // Only for a manual stop; the agent passes the timeout with each stop request.
            create.withStopTimeout(ceilSeconds(ProtoTime.toDuration(spec.getStopGracePeriod())));
        }
    }

    /**
     * The engine uses the image's value for each field that is 0 or empty. Engines before API 1.44 ignore the start
     * interval.
     */
    private static HealthCheck healthCheck(HealthConfig config) {
        HealthCheck check = new HealthCheck()
                .withInterval(ProtoTime.toNanos(config.getInterval()))
                .withTimeout(ProtoTime.toNanos(config.getTimeout()))
                .withRetries(config.getRetries())
                .withStartPeriod(ProtoTime.toNanos(config.getStartPeriod()))
                .withStartInterval(ProtoTime.toNanos(config.getStartInterval()));
        return config.getTestCount() > 0 ? check.withTest(config.getTestList()) : check;
    }

    private static ExtendedHostConfig hostConfig(TaskSpec task) {
        ExtendedHostConfig hostConfig = new ExtendedHostConfig();
        hostConfig.add(task.getContainer());
        hostConfig.addConfinement(task.getContainer());
        hostConfig.addDevices(task.getContainer());
        applyResources(hostConfig, task.getResources());
        if (task.getContainer().getReadOnly()) {
            hostConfig.withReadonlyRootfs(true);
        }
        if (task.getContainer().getInit()) {
            hostConfig.withInit(true);
        }
        if (task.getContainer().getGroupsCount() > 0) {
            hostConfig.withGroupAdd(task.getContainer().getGroupsList());
        }
        if (task.getContainer().getMountsCount() > 0) {
            hostConfig.withMounts(EngineMounts.of(task.getContainer()));
            hostConfig.addBinds(EngineMounts.relabelledBinds(task.getContainer()));
        }
        return hostConfig;
    }

    private static void applyResources(HostConfig hostConfig, Resources resources) {
        long memory = resources.getLimits().getMemoryBytes();
        long reserved = resources.getReservations().getMemoryBytes();
        if (resources.getLimits().getNanoCpus() > 0) {
            hostConfig.withNanoCPUs(resources.getLimits().getNanoCpus());
        }
        if (memory > 0) {
            hostConfig.withMemory(memory);
        }
        if (reserved > 0) {
            // The soft limit that applies under memory pressure. Engines reject a reservation above the hard limit.
            hostConfig.withMemoryReservation(memory > 0 ? Math.min(reserved, memory) : reserved);
        }
        if (resources.getLimits().getPids() > 0) {
            hostConfig.withPidsLimit(resources.getLimits().getPids());
        }
        if (resources.hasSwapBytes() && memory > 0) {
            // The engine's value is the sum of memory and swap.
            hostConfig.withMemorySwap(resources.getSwapBytes() < 0 ? UNLIMITED : memory + resources.getSwapBytes());
        }
        if (resources.hasMemorySwappiness()) {
            hostConfig.withMemorySwappiness(resources.getMemorySwappiness());
        }
    }

    private static Ports portBindings(ContainerRequest request, boolean rootless) {
        Ports bindings = new Ports();
        for (PortConfig port : request.task().getPortsList()) {
            bindings.bind(exposedPort(port.getProtocol(), port.getTargetPort()), port.getPublishedPort() == 0
                    ? Ports.Binding.empty()
                    : Ports.Binding.bindPort(port.getPublishedPort()));
        }
        if (rootless) {
            request.endpointPorts().stream()
                    .map(port -> exposedPort(port.getProtocol(), port.getTargetPort()))
                    .distinct()
                    .forEach(port -> bindings.bind(port, Ports.Binding.bindIp(ContainerInspection.LOOPBACK)));
        }
        return bindings;
    }

    private static ExposedPort exposedPort(PortConfig.Protocol protocol, int port) {
        return new ExposedPort(port,
                protocol == PortConfig.Protocol.UDP ? InternetProtocol.UDP : InternetProtocol.TCP);
    }
}
