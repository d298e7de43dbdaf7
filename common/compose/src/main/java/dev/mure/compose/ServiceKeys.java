package dev.mure.compose;

import dev.mure.compose.yaml.Scalars;
import dev.mure.compose.yaml.YamlValue;
import dev.mure.docker.text.InvalidTextException;
import dev.mure.docker.text.ShellWords;
import dev.mure.v1.HealthConfig;
import dev.mure.v1.LogDriver;
import dev.mure.v1.Placement;
import dev.mure.v1.ResourceAmounts;
import dev.mure.v1.Resources;
import dev.mure.v1.RestartPolicy;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.UpdateConfig;
import java.util.List;
import java.util.Locale;

/**
 * Defines all keys of a service, in output order. {@link ServiceReader} interprets the keys that do not map directly to
 * a field.
 */
final class ServiceKeys {
    private static final String CONTAINER = "task.container.";

    private static final ValueSyntax RESTART_CONDITION =
            CommonSyntaxes.of(RestartPolicy.getDescriptor().findFieldByNumber(RestartPolicy.CONDITION_FIELD_NUMBER))
                    .withPreprocessor((condition, _) -> toSwarmCondition(condition));
    private static final KeyTable UPDATE = new KeyTable(UpdateConfig.getDescriptor())
            .fields("parallelism", "delay", "order", "failure_action", "monitor", "max_failure_ratio");
    private static final KeyTable DEPLOY = new KeyTable(ServiceSpec.getDescriptor())
            .key("mode", CommonSyntaxes.oneOf("replicated", "global", "replicated-job", "global-job"))
            .field("replicas", "replicated.replicas")
            .field("endpoint_mode", "endpoint.mode")
            .fields("labels")
            .field("placement", "task.placement", new KeyTable(Placement.getDescriptor())
                    .fields("constraints")
                    .key("preferences", CommonSyntaxes.list(new KeyTable().key("spread", CommonSyntaxes.STRING)))
                    .field("max_replicas_per_node", "max_replicas"))
            .field("resources", "task.resources", new KeyTable(Resources.getDescriptor())
                    .field("limits", "limits", resourceAmounts().fields("pids"))
                    .field("reservations", "reservations", resourceAmounts()
                            .field("generic_resources", "generic_resources", CommonSyntaxes.list(CommonSyntaxes.ANY))
                            .key("devices", HostKeys.DEVICE_REQUESTS)))
            .field("restart_policy", "task.restart", new KeyTable(RestartPolicy.getDescriptor())
                    .field("condition", "condition", RESTART_CONDITION)
                    .fields("delay", "max_attempts", "window"))
            .field("update_config", "update", UPDATE)
            .field("rollback_config", "rollback", UPDATE);

    static final KeyTable EXTENDS =
            new KeyTable().key("service", CommonSyntaxes.STRING).key("file", CommonSyntaxes.STRING);
    static final KeyTable KEYS = new KeyTable(ServiceSpec.getDescriptor())
            .field("image", CONTAINER + "image")
            .field("platform", CONTAINER + "platform")
            .key(BuildKeys.BUILD, BuildKeys.SYNTAX)
            .key("extends", CommonSyntaxes.ANY)
            .key("profiles", CommonSyntaxes.STRING_LIST)
            .field("entrypoint", CONTAINER + "command", ServiceKeys::readCommand)
            .field("command", CONTAINER + "args", ServiceKeys::readCommand)
            .key("depends_on", ServiceDependencies.SYNTAX)
            .key("environment", CommonSyntaxes.KEY_VALUES)
            .key("env_file", EnvironmentKeys.SYNTAX)
            .key("ports", PortKeys.SYNTAX)
            .key("networks", NetworkKeys.SYNTAX)
            .key("network_mode", CommonSyntaxes.STRING)
            .key("container_name", CommonSyntaxes.STRING)
            .key("links", CommonSyntaxes.STRING_LIST)
            .key("expose", CommonSyntaxes.ANY)
            .key("volumes", MountKeys.SYNTAX)
            .key("volumes_from", CommonSyntaxes.STRING_LIST)
            .key("tmpfs", CommonSyntaxes.STRING_LIST)
            .key("shm_size", CommonSyntaxes.SIZE)
            .key("secrets", SecretAndConfigKeys.SECRETS_SYNTAX)
            .key("configs", SecretAndConfigKeys.CONFIGS_SYNTAX)
            .field("labels", CONTAINER + "labels")
            .key("label_file", CommonSyntaxes.list(CommonSyntaxes.PATH))
            .field("hostname", CONTAINER + "hostname")
            .field("working_dir", CONTAINER + "dir")
            .field("user", CONTAINER + "user")
            .field("group_add", CONTAINER + "groups")
            .field("init", CONTAINER + "init", ServiceKeys::readInit)
            .field("tty", CONTAINER + "tty")
            .field("read_only", CONTAINER + "read_only")
            .key(HookKeys.PRE_STOP, HookKeys.SYNTAX)
            .field("stop_signal", CONTAINER + "stop_signal")
            .field("stop_grace_period", CONTAINER + "stop_grace_period")
            .field("healthcheck", CONTAINER + "health", new KeyTable(HealthConfig.getDescriptor())
                    .field("test", "test", ServiceKeys::readHealthTest)
                    .fields("interval", "timeout", "retries", "start_period", "start_interval")
                    .key("disable", CommonSyntaxes.BOOLEAN))
            .key("extra_hosts", CommonSyntaxes.HOSTS)
            .field("dns", CONTAINER + "dns.nameservers")
            .field("dns_search", CONTAINER + "dns.search")
            .field("dns_opt", CONTAINER + "dns.options")
            .field("cap_add", CONTAINER + "capability_add")
            .field("cap_drop", CONTAINER + "capability_drop")
            .field("sysctls", CONTAINER + "sysctls")
            .key("ulimits", CommonSyntaxes.ULIMITS)
            .field("oom_score_adj", CONTAINER + "oom_score_adj")
            .field("privileged", CONTAINER + "privileged")
            .field("pid", CONTAINER + "pid_mode", HostKeys.PID)
            .field("ipc", CONTAINER + "ipc_mode", HostKeys.IPC)
            .key("userns_mode", CommonSyntaxes.STRING)
            .field("runtime", CONTAINER + "runtime")
            .field("security_opt", CONTAINER + "security_options", HostKeys.SECURITY_OPTIONS)
            .field("devices", CONTAINER + "devices", HostKeys.DEVICES)
            .key("gpus", HostKeys.GPUS)
            .field("logging", "task.log_driver",
                    new KeyTable(LogDriver.getDescriptor()).field("driver", "name").fields("options"))
            .key("restart", CommonSyntaxes.STRING)
            .field("deploy", "", DEPLOY)
            .alias("scale", "replicated.replicas")
            .alias("cpus", "task.resources.limits.nano_cpus")
            .alias("mem_limit", "task.resources.limits.memory_bytes")
            .alias("pids_limit", "task.resources.limits.pids")
            .alias("mem_reservation", "task.resources.reservations.memory_bytes")
            .key("memswap_limit", CommonSyntaxes.SIZE)
            .field("mem_swappiness", "task.resources.memory_swappiness")
            .ignore("services in one network reach each other by name, on all ports", "external_links")
            .ignore("each node pulls the image when it needs it", "pull_policy", "pull_refresh_after")
            .ignore("set a limit with cpus", "cpu_count", "cpu_percent", "cpu_period", "cpu_quota", "cpu_rt_period",
                    "cpu_rt_runtime", "cpu_shares", "cpuset")
            .ignore("it is for Windows containers", "credential_spec", "isolation")
            .ignore("it is for docker compose", "attach", "develop", "models", "post_start", "pre_start", "provider",
                    "use_api_socket")
            .ignore("the container runs without these limits", "blkio_config", "cgroup_parent", "storage_opt")
            .ignore("the engine's default applies", "cgroup", "cgroupns_mode")
            .ignore("services have no such setting", "annotations", "device_cgroup_rules", "domainname",
                    "mac_address", "oom_kill_disable", "stdin_open", "uts", "volume_driver")
            .withExtension();
    static final ValueSyntax SYNTAX =
            KEYS.withPreprocessor((service, _) -> keepNullCommands(service)).withMerge(ServiceKeys::merge);

    private ServiceKeys() {}

    private static KeyTable resourceAmounts() {
        return new KeyTable(ResourceAmounts.getDescriptor()).field("cpus", "nano_cpus").field("memory", "memory_bytes");
    }

    /** Compose also accepts the values of {@code restart} as a condition. */
    private static YamlValue toSwarmCondition(YamlValue condition) {
        return switch (condition.text().toLowerCase(Locale.ROOT)) {
            case "always", "unless-stopped" -> condition.withContent("any");
            case "no" -> condition.withContent("none");
            default -> condition;
        };
    }

    /** Unlike other keys without a value, these replace the value of an earlier file. */
    private static YamlValue keepNullCommands(YamlValue service) {
        return service.mapEntries((key, value) -> List.of("command", "entrypoint").contains(key) && !value.isPresent()
                ? new YamlValue(value.location(), value.content(), YamlValue.MergeMode.OVERRIDE)
                : value);
    }

    private static YamlValue merge(YamlValue earlier, YamlValue later) {
        String driver = earlier.get("logging").get("driver").text();
        // The options of one log driver are invalid for another.
        boolean sameDriver = driver.isEmpty() || later.get("logging").get("driver").textOr(driver).equals(driver);
        YamlValue merged = KEYS.merge(sameDriver ? earlier : earlier.without("logging"), later);
        return earlier.has("volumes") && merged.has("volumes")
                ? merged.with("volumes", MountKeys.sortByTarget(merged.get("volumes")))
                : merged;
    }

    static YamlValue readCommand(YamlValue command, ReadContext context) {
        if (!command.isScalar()) {
            return command.mapItems(argument -> CommonSyntaxes.STRING.read(argument, context));
        }
        try {
            return context.isUnresolved(command)
                    ? command
                    : command.withContent(
                            ShellWords.splitComposeCommand(command.text()).stream().map(command::withContent)
                                    .map(context.budget()::charge).toList());
        } catch (InvalidTextException e) {
            throw command.error("expected " + e.expected());
        }
    }

    private static YamlValue readHealthTest(YamlValue test, ReadContext context) {
        return readCommand(test.isScalar() ? test.withContent(List.of(test.withContent("CMD-SHELL"), test)) : test,
                context);
    }

    /** A spec cannot tell an explicit {@code false} from the default. */
    private static YamlValue readInit(YamlValue value, ReadContext context) {
        YamlValue parsed = CommonSyntaxes.BOOLEAN.read(value, context);
        if (!context.isUnresolved(value) && !Scalars.parseBoolean(parsed)) {
            context.warnings().addNoEffect(value,
                    "it is the default, and does not override an engine that runs with --init");
        }
        return parsed;
    }
}
