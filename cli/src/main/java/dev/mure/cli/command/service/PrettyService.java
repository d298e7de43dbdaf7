package dev.mure.cli.command.service;

import dev.mure.cli.command.plan.MountClassText;
import dev.mure.cli.command.policy.PolicyText;
import dev.mure.cli.command.service.flags.KnownNetworks;
import dev.mure.cli.command.service.flags.PreferenceEdits;
import dev.mure.cli.format.HumanDuration;
import dev.mure.docker.DockerText;
import dev.mure.docker.EndpointDocument;
import dev.mure.docker.PortEntry;
import dev.mure.docker.text.ByteSize;
import dev.mure.docker.text.CpuAmount;
import dev.mure.docker.text.ShareText;
import dev.mure.features.ProtoTime;
import dev.mure.node.template.GoDuration;
import dev.mure.spec.LifecycleHooks;
import dev.mure.spec.ScheduleText;
import dev.mure.spec.ShareVolumes;
import dev.mure.spec.ShellCommand;
import dev.mure.spec.ShutdownDelay;
import dev.mure.spec.domain.DomainText;
import dev.mure.spec.domain.DrainPeriod;
import dev.mure.spec.host.DeviceText;
import dev.mure.spec.host.HostAccess;
import dev.mure.spec.host.SecurityOptions;
import dev.mure.spec.placement.GenericResourceKind;
import dev.mure.v1.ConfigReference;
import dev.mure.v1.ContainerSpec;
import dev.mure.v1.GenericResource;
import dev.mure.v1.HealthConfig;
import dev.mure.v1.HealthProbe;
import dev.mure.v1.Label;
import dev.mure.v1.LogDriver;
import dev.mure.v1.Mount;
import dev.mure.v1.PlacementPreference;
import dev.mure.v1.ResourceAmounts;
import dev.mure.v1.Resources;
import dev.mure.v1.Rollout;
import dev.mure.v1.RolloutState;
import dev.mure.v1.SecretReference;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.ServiceView;
import dev.mure.v1.TaskSpec;
import dev.mure.v1.Ulimit;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Locale;

/**
 * Formats a service for {@code inspect --pretty}: Docker's exact layout, including tabs, plus lines for Mure-specific
 * settings.
 */
final class PrettyService {
    private PrettyService() {}

    static String print(ServiceView service, KnownNetworks networks, Instant now) {
        ServiceSpec spec = service.getSpec();
        StringBuilder text = new StringBuilder();
        text.append("\nID:\t\t").append(service.getId());
        text.append("\nName:\t\t").append(spec.getName());
        appendLabels(text, spec.getLabelsList());
        switch (spec.getModeCase()) {
            case REPLICATED, MODE_NOT_SET -> text.append("\nService Mode:\tReplicated")
                    .append("\n Replicas:\t").append(spec.getReplicated().getReplicas());
            case GLOBAL -> text.append("\nService Mode:\tGlobal");
            case REPLICATED_JOB -> text.append("\nService Mode:\tReplicated job")
                    .append("\n Completions:\t").append(spec.getReplicatedJob().getTotalCompletions())
                    .append("\n Max concurrent:\t").append(spec.getReplicatedJob().getMaxConcurrent());
            case GLOBAL_JOB -> text.append("\nService Mode:\tGlobal job");
        }
        if (spec.hasSchedule()) {
            ScheduleText schedule = new ScheduleText(spec.getSchedule());
            text.append("\n Schedule:\t").append(schedule.expression()).append(", ")
                    .append(schedule.nextRun(service.getScheduleStatus()));
        }
        if (spec.hasJobTimeout()) {
            text.append("\n Job timeout:\t").append(GoDuration.format(ProtoTime.toDuration(spec.getJobTimeout())));
        }
        if (spec.hasMaxUnavailable()) {
            text.append("\n Max unavailable:\t").append(ShareText.format(spec.getMaxUnavailable()));
        }
        if (spec.getTask().getPrimaryCommandCount() > 0) {
            text.append("\n Primary command:\t").append(ShellCommand.format(spec.getTask().getPrimaryCommandList()));
        }
        if (spec.getTask().getUnhealthyAction() == TaskSpec.UnhealthyAction.KEEP) {
            text.append("\n Unhealthy action:\tkeep");
        }
        if (spec.hasShareVolumes() || spec.getSharedTargetsCount() > 0) {
            text.append("\n Share volumes:\t").append(ShareVolumes.of(spec).format());
        }
        MountClassText.describe(service.getExclusiveMountsList(), service.getMountClassesList())
                .forEach((name, mounts) -> text.append("\n ").append(name).append(":\t").append(mounts));
        if (service.hasRollout()) {
            appendUpdateStatus(text, service.getRollout(), now);
        }
        text.append("\nPlacement:");
        text.append("\n Strategy:\tSpread");
        if (spec.getTask().getPlacement().getConstraintsCount() > 0) {
            text.append("\n Constraints:\t[")
                    .append(String.join(" ", spec.getTask().getPlacement().getConstraintsList())).append(']');
        }
        List<PlacementPreference> preferences = spec.getTask().getPlacement().getPreferencesList();
        if (!preferences.isEmpty()) {
            text.append("\n Preferences:   [").append(String.join(" ", new PreferenceEdits().names(preferences)))
                    .append(']');
        }
        if (spec.getTask().getPlacement().getMaxReplicas() != 0) {
            text.append("\n Max Replicas Per Node:   ").append(spec.getTask().getPlacement().getMaxReplicas());
        }
        if (spec.hasUpdate()) { // Jobs have no update or rollback policy.
            text.append(PolicyText.lines("UpdateConfig", "Update", spec.getUpdate()));
            text.append(PolicyText.lines("RollbackConfig", "Rollback", spec.getRollback()));
        }
        appendContainer(text, spec.getTask().getContainer());
        spec.getTask().getPreStopList()
                .forEach(hook -> text.append("\nPre Stop:\t").append(LifecycleHooks.format(hook)));
        appendHostSettings(text, spec.getTask());
        appendFiles(text, spec.getTask().getContainer());
        if (spec.getTask().hasLogDriver()) {
            appendLogDriver(text, spec.getTask().getLogDriver());
        }
        appendResources(text, spec.getTask().getResources());
        appendValues(text, "\nNetworks: ", networks.namesOf(spec));
        text.append("\nEndpoint Mode:\t").append(EndpointDocument.mode(spec));
        if (spec.getEndpoint().hasDrainPeriod() || spec.getEndpoint().getDomainsCount() > 0) {
            text.append("\nDrain Period:\t")
                    .append(GoDuration.format(ProtoTime.toDuration(DrainPeriod.of(spec.getEndpoint()))))
                    .append(spec.getEndpoint().hasDrainPeriod() ? "" : " (default with a domain)");
        }
        long delay = ShutdownDelay.millis(spec.getEndpoint(), spec.getLabelsList());
        if (delay > 0 || spec.getEndpoint().hasShutdownDelay()) {
            text.append("\nShutdown Delay:\t").append(GoDuration.format(Duration.ofMillis(delay)))
                    .append(spec.getEndpoint().hasShutdownDelay() ? "" : " (default for its proxy labels)");
        }
        if (spec.getEndpoint().getDomainsCount() > 0) {
            text.append("\nDomains:");
            spec.getEndpoint().getDomainsList().forEach(domain -> text.append("\n ").append(DomainText.format(domain)));
        }
        appendPorts(text, PortEntry.of(spec));
        appendHealth(text, spec.getTask().getContainer().getHealth());
        if (service.getWarningsCount() > 0) {
            text.append("\nWarnings:");
            service.getWarningsList().forEach(warning -> text.append("\n ").append(warning));
        }
        return text.append("\n\n").toString();
    }

    private static void appendLabels(StringBuilder text, List<Label> labels) {
        if (labels.isEmpty()) {
            return;
        }
        text.append("\nLabels:");
        for (Label label : labels) {
            text.append("\n ").append(label.getKey());
            if (!label.getValue().isEmpty()) {
                text.append('=').append(label.getValue());
            }
        }
    }

    private static void appendUpdateStatus(StringBuilder text, Rollout rollout, Instant now) {
        text.append("\nUpdateStatus:");
        text.append("\n State:\t\t").append(DockerText.of(rollout.getState()));
        text.append("\n Started:\t").append(HumanDuration.ago(DockerText.since(rollout.getStartedAt(), now)));
        if (rollout.getState() == RolloutState.ROLLOUT_STATE_COMPLETED && rollout.hasCompletedAt()) {
            text.append("\n Completed:\t").append(HumanDuration.ago(DockerText.since(rollout.getCompletedAt(), now)));
        }
        text.append("\n Message:\t").append(rollout.getMessage());
    }

    private static void appendContainer(StringBuilder text, ContainerSpec container) {
        text.append("\nContainerSpec:");
        text.append("\n Image:\t\t").append(container.getImage());
        appendValues(text, "\n Args:\t\t", container.getArgsList());
        appendValues(text, "\n Env:\t\t", container.getEnvList());
        if (!container.getDir().isEmpty()) {
            text.append("\n Dir:\t\t").append(container.getDir());
        }
        text.append("\n Init:\t\t").append(container.getInit());
        if (!container.getUser().isEmpty()) {
            text.append("\n User: ").append(container.getUser());
        }
        appendKernelSettings(text, container);
        appendMounts(text, container.getMountsList());
    }

    private static void appendHostSettings(StringBuilder text, TaskSpec task) {
        ContainerSpec container = task.getContainer();
        if (!container.getPlatform().isEmpty()) {
            text.append("\nPlatform:\t").append(container.getPlatform());
        }
        if (!container.getIpcMode().isEmpty()) {
            text.append("\nIPC Mode:\t").append(container.getIpcMode());
        }
        appendValues(text, "\nSecurity Options:\t",
                container.getSecurityOptionsList().stream().map(SecurityOptions::abbreviate).toList());
        appendValues(text, "\nDevices:\t", container.getDevicesList().stream().map(DeviceText::format).toList());
        appendValues(text, "\nDevice Requests:\t",
                container.getDeviceRequestsList().stream().map(DeviceText::format).toList());
        if (HostAccess.isRequested(task)) {
            text.append("\nHost Access:\t").append(String.join(", ", HostAccess.settings(task)));
        }
    }

    private static void appendKernelSettings(StringBuilder text, ContainerSpec container) {
        if (container.getCapabilityAddCount() > 0 || container.getCapabilityDropCount() > 0) {
            text.append("\nCapabilities:");
            if (container.getCapabilityAddCount() > 0) {
                text.append("\n Add: ").append(String.join(", ", container.getCapabilityAddList()));
            }
            if (container.getCapabilityDropCount() > 0) {
                text.append("\n Drop: ").append(String.join(", ", container.getCapabilityDropList()));
            }
        }
        text.append(container.getSysctlsCount() > 0 ? "\nSysCtls:" : "");
        for (Label setting : container.getSysctlsList()) {
            text.append("\n ").append(setting.getKey()).append(": ").append(setting.getValue());
        }
        text.append(container.getUlimitsCount() > 0 ? "\nUlimits:" : "");
        for (Ulimit limit : container.getUlimitsList()) {
            text.append("\n ").append(limit.getName()).append(": ").append(limit.getSoft()).append(':')
                    .append(limit.getHard());
        }
    }

    /** Ends with an empty line, as in Docker. */
    private static void appendLogDriver(StringBuilder text, LogDriver driver) {
        text.append("\nLog Driver:");
        if (!driver.getName().isEmpty()) {
            text.append("\n Name:\t\t").append(driver.getName());
        }
        text.append(driver.getOptionsCount() > 0 ? "\n LogOpts:" : "");
        for (Label option : driver.getOptionsList()) {
            text.append("\n  ").append(option.getKey()).append(":       ").append(option.getValue());
        }
        text.append('\n');
    }

    private static void appendMounts(StringBuilder text, List<Mount> mounts) {
        if (mounts.isEmpty()) {
            return;
        }
        text.append("\nMounts:");
        for (Mount mount : mounts) {
            text.append("\n Target:\t").append(mount.getTarget());
            text.append("\n  Source:\t").append(mount.getSource());
            text.append("\n  ReadOnly:\t").append(mount.getReadOnly());
            text.append("\n  Type:\t\t").append(mount.getType().name().toLowerCase(Locale.ROOT));
        }
    }

    private static void appendFiles(StringBuilder text, ContainerSpec container) {
        text.append(container.getConfigsCount() > 0 ? "\nConfigs:" : "");
        for (ConfigReference config : container.getConfigsList()) {
            text.append("\n Target:\t").append(config.getFile().getName());
            text.append("\n  Source:\t").append(config.getConfigName());
        }
        text.append(container.getSecretsCount() > 0 ? "\nSecrets:" : "");
        for (SecretReference secret : container.getSecretsList()) {
            if (secret.hasFile()) {
                text.append("\n Target:\t").append(secret.getFile().getName());
            }
            if (!secret.getEnv().isEmpty()) {
                text.append("\n Env:\t\t").append(secret.getEnv());
            }
            text.append("\n  Source:\t").append(secret.getSecretName());
        }
    }

    /** Appends the values, each followed by a space, including the last. */
    private static void appendValues(StringBuilder text, String heading, List<String> values) {
        if (values.isEmpty()) {
            return;
        }
        text.append(heading);
        for (String value : values) {
            text.append(value).append(' ');
        }
    }

    private static void appendResources(StringBuilder text, Resources resources) {
        text.append("\nResources:");
        appendAmounts(text, "\n Reservations:", resources.getReservations());
        appendAmounts(text, "\n Limits:", resources.getLimits());
    }

    private static void appendAmounts(StringBuilder text, String heading, ResourceAmounts amounts) {
        if (amounts.equals(ResourceAmounts.getDefaultInstance())) {
            return;
        }
        text.append(heading);
        if (amounts.getNanoCpus() != 0) {
            text.append("\n  CPU:\t\t").append(CpuAmount.format(amounts.getNanoCpus()));
        }
        if (amounts.getMemoryBytes() != 0) {
            text.append("\n  Memory:\t").append(ByteSize.format(amounts.getMemoryBytes()));
        }
        if (amounts.getPids() != 0) {
            text.append("\n  PIDs:\t\t").append(amounts.getPids());
        }
        for (GenericResource resource : amounts.getGenericResourcesList()) {
            text.append("\n  ").append(GenericResourceKind.of(resource)).append(":\t\t")
                    .append(GenericResourceKind.count(resource));
        }
    }

    /** The space after the mode matches Docker's output. */
    private static void appendPorts(StringBuilder text, List<PortEntry> ports) {
        if (ports.isEmpty()) {
            return;
        }
        text.append("\nPorts:");
        for (PortEntry port : ports) {
            text.append("\n PublishedPort = ").append(port.published());
            text.append("\n  Protocol = ").append(DockerText.of(port.protocol()));
            text.append("\n  TargetPort = ").append(port.target());
            text.append("\n  PublishMode = ").append(port.mode()).append(' ');
            if (!port.onlyAt().isEmpty()) {
                text.append("\n  OnlyAt = ").append(port.onlyAt());
            }
            if (port.clientAddressKept()) {
                text.append("\n  ClientAddress = kept");
            }
        }
    }

    /** Matches Docker's output, including its tabs and trailing space. */
    private static void appendHealth(StringBuilder text, HealthConfig health) {
        if (health.equals(HealthConfig.getDefaultInstance())) {
            return;
        }
        text.append("\n Healthcheck:");
        text.append("\n  Interval = ").append(GoDuration.format(ProtoTime.toDuration(health.getInterval())));
        text.append("\n  Retries = ").append(health.getRetries());
        text.append("\n  StartPeriod =\t").append(GoDuration.format(ProtoTime.toDuration(health.getStartPeriod())));
        text.append("\n  Timeout =\t").append(GoDuration.format(ProtoTime.toDuration(health.getTimeout())));
        if (health.hasProbe()) {
            HealthProbe probe = health.getProbe();
            text.append("\n  Probe =\t").append(probe.getHttpPath().isEmpty() ? "TCP" : "GET " + probe.getHttpPath())
                    .append(" on port ").append(probe.getPort())
                    .append(probe.getHttpHost().isEmpty() ? "" : ", Host: " + probe.getHttpHost());
        }
        if (health.getTestCount() > 0) {
            text.append("\n  Tests:");
            for (String value : health.getTestList()) {
                text.append("\n\t Test = ").append(value);
            }
            text.append(' ');
        }
    }
}
