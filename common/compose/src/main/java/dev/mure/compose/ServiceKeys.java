package dev.mure.compose;

import dev.mure.docker.InvalidTextException;
import dev.mure.docker.ShellWords;
import dev.mure.v1.HealthConfig;
import dev.mure.v1.LogDriver;
import dev.mure.v1.Placement;
import dev.mure.v1.ResourceAmounts;
import dev.mure.v1.Resources;
import dev.mure.v1.RestartPolicy;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.Ulimit;
import dev.mure.v1.UpdateConfig;
import java.util.Comparator;
import java.util.List;

/**
 * Defines all keys of a service, in output order. {@link ServiceReader} interprets the keys that do not map directly to
 * a field.
 */
final class ServiceKeys {
    private static final String CONTAINER = "task.container.";
    private static final String GPUS = "reserve GPUs with generic_resources";

    private static final KeyTable UPDATE = new KeyTable(UpdateConfig.getDescriptor())
            .fields("parallelism", "delay", "order", "failure_action", "monitor", "max_failure_ratio");
    private static final KeyTable DEPLOY = new KeyTable(ServiceSpec.getDescriptor())
            .key("mode", CommonSyntaxes.word("replicated", "global", "replicated-job", "global-job"))
            .field("replicas", "replicated.replicas")
            .field("endpoint_mode", "endpoint.mode")
            .fields("labels")
            .field("placement", "task.placement", new KeyTable(Placement.getDescriptor())
                    .fields("constraints")
                    .key("preferences", CommonSyntaxes.list(new KeyTable().key("spread", CommonSyntaxes.TEXT)))
                    .field("max_replicas_per_node", "max_replicas"))
            .field("resources", "task.resources", new KeyTable(Resources.getDescriptor())
                    .field("limits", "limits", amounts().fields("pids"))
                    .field("reservations", "reservations", amounts()
                            .field("generic_resources", "generic_resources", CommonSyntaxes.list(CommonSyntaxes.ANY))
                            .idle(GPUS, "devices")))
            .field("restart_policy", "task.restart", new KeyTable(RestartPolicy.getDescriptor())
                    .fields("condition", "delay", "max_attempts", "window"))
            .field("update_config", "update", UPDATE)
            .field("rollback_config", "rollback", UPDATE);
    private static final KeyTable ULIMIT = new KeyTable(Ulimit.getDescriptor()).fields("soft", "hard");

    static final KeyTable EXTENDS = new KeyTable().key("service", CommonSyntaxes.TEXT).key("file", CommonSyntaxes.TEXT);
    static final KeyTable KEYS = new KeyTable(ServiceSpec.getDescriptor())
            .field("image", CONTAINER + "image")
            .key("extends", CommonSyntaxes.ANY)
            .key("profiles", CommonSyntaxes.TEXTS)
            .field("entrypoint", CONTAINER + "command", ServiceKeys::words)
            .field("command", CONTAINER + "args", ServiceKeys::words)
            .key("depends_on", ServiceDependencies.FORM)
            .key("environment", CommonSyntaxes.PAIRS)
            .key("env_file", EnvironmentKeys.FILES)
            .key("ports", PortKeys.FORM)
            .key("networks", NetworkKeys.FORM)
            .key("network_mode", CommonSyntaxes.TEXT)
            .key("volumes", MountKeys.FORM)
            .key("tmpfs", CommonSyntaxes.TEXTS)
            .key("shm_size", CommonSyntaxes.SIZE)
            .key("secrets", SecretAndConfigKeys.FORM)
            .key("configs", SecretAndConfigKeys.FORM)
            .field("labels", CONTAINER + "labels")
            .key("label_file", CommonSyntaxes.list(CommonSyntaxes.PATH))
            .field("hostname", CONTAINER + "hostname")
            .field("working_dir", CONTAINER + "dir")
            .field("user", CONTAINER + "user")
            .field("group_add", CONTAINER + "groups")
            .field("init", CONTAINER + "init")
            .field("tty", CONTAINER + "tty")
            .field("read_only", CONTAINER + "read_only")
            .field("stop_signal", CONTAINER + "stop_signal")
            .field("stop_grace_period", CONTAINER + "stop_grace_period")
            .field("healthcheck", CONTAINER + "health", new KeyTable(HealthConfig.getDescriptor())
                    .field("test", "test", ServiceKeys::test)
                    .fields("interval", "timeout", "retries", "start_period", "start_interval")
                    .key("disable", CommonSyntaxes.TRUTH))
            .key("extra_hosts", CommonSyntaxes.TEXTS.after((hosts, source) -> hosts.isMapping() ? listed(hosts, source) : hosts))
            .field("dns", CONTAINER + "dns.nameservers")
            .field("dns_search", CONTAINER + "dns.search")
            .field("dns_opt", CONTAINER + "dns.options")
            .field("cap_add", CONTAINER + "capability_add")
            .field("cap_drop", CONTAINER + "capability_drop")
            .field("sysctls", CONTAINER + "sysctls")
            .key("ulimits",
                    CommonSyntaxes.named(ULIMIT
                            .after((limit, _) -> limit.isText() ? limit.orUnder("soft").with("hard", limit) : limit)))
            .field("oom_score_adj", CONTAINER + "oom_score_adj")
            .field("logging", "task.log_driver",
                    new KeyTable(LogDriver.getDescriptor()).field("driver", "name").fields("options"))
            .key("restart", CommonSyntaxes.TEXT)
            .field("deploy", "", DEPLOY)
            .synonym("scale", "replicated.replicas")
            .synonym("cpus", "task.resources.limits.nano_cpus")
            .synonym("mem_limit", "task.resources.limits.memory_bytes")
            .synonym("pids_limit", "task.resources.limits.pids")
            .synonym("mem_reservation", "task.resources.reservations.memory_bytes")
            .key("memswap_limit", CommonSyntaxes.SIZE)
            .field("mem_swappiness", "task.resources.memory_swappiness")
            .idle("build and push the image first", "build")
            .idle("tasks are called after their service", "container_name")
            .idle("services in one network reach each other by name, on all ports", "expose", "links", "external_links")
            .idle("name what it needs with cap_add", "privileged")
            .idle("mount the volumes by their names", "volumes_from")
            .idle("each node pulls the image for its own platform when it needs it", "platform", "pull_policy",
                    "pull_refresh_after")
            .idle("set a limit with cpus", "cpu_count", "cpu_percent", "cpu_period", "cpu_quota", "cpu_rt_period",
                    "cpu_rt_runtime", "cpu_shares", "cpuset")
            .idle(GPUS, "gpus")
            .idle("it is for containers of Windows", "credential_spec", "isolation")
            .idle("it is for docker compose", "attach", "develop", "models", "post_start", "pre_start", "pre_stop",
                    "provider", "use_api_socket")
            .idle(IsolationWarnings::reason, IsolationWarnings.keys())
            .idle(IsolationWarnings.NO_SUCH_SETTING, "annotations", "device_cgroup_rules", "devices", "domainname",
                    "mac_address", "oom_kill_disable", "pid", "stdin_open", "uts", "volume_driver")
            .extended();
    static final ValueSyntax FORM = KEYS.merged(ServiceKeys::merge);

    private ServiceKeys() {}

    private static KeyTable amounts() {
        return new KeyTable(ResourceAmounts.getDescriptor()).field("cpus", "nano_cpus").field("memory", "memory_bytes");
    }

    private static YamlValue merge(YamlValue earlier, YamlValue later) {
        String driver = earlier.get("logging").get("driver").text();
        // The options of one log driver are invalid for another.
        boolean sameDriver = driver.isEmpty() || later.get("logging").get("driver").textOr(driver).equals(driver);
        YamlValue merged = KEYS.merge(sameDriver ? earlier : earlier.without("logging"), later);
        return earlier.has("volumes") && merged.has("volumes")
                ? merged.with("volumes", MountKeys.sorted(merged.get("volumes")))
                : merged;
    }

    private static YamlValue words(YamlValue command, ReadContext source) {
        if (!command.isText()) {
            return command.mapItems(word -> CommonSyntaxes.TEXT.read(word, source));
        }
        try {
            return source.isOpen(command)
                    ? command
                    : command.as(ShellWords.splitAsInComposeFiles(command.text()).stream().map(command::as)
                            .map(source.budget()::spend).toList());
        } catch (InvalidTextException e) {
            throw command.fault("expected " + e.expected());
        }
    }

    private static YamlValue test(YamlValue test, ReadContext source) {
        return words(test.isText() ? test.as(List.of(test.as("CMD-SHELL"), test)) : test, source);
    }

    /** Converts the mapping form of {@code extra_hosts} to a list. A host name may have several addresses. */
    private static YamlValue listed(YamlValue hosts, ReadContext source) {
        return hosts.as(hosts.entries().entrySet().stream()
                .flatMap(host -> host.getValue().items().stream()
                        .map(address -> address.as(host.getKey() + ':' + address.text())))
                .map(source.budget()::spend).sorted(Comparator.comparing(YamlValue::text)).toList());
    }
}
