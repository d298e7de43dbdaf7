package dev.mure.spec;

import static java.util.Map.entry;

import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Names the settings of a service with the words of their flags, for plans, histories and events. */
public final class SettingNames {

    /** The name of the counter that {@code service restart} and {@code --force} increase. */
    public static final String RESTART = "restart";
    /** The name of the digest to which an image's tag refers. */
    public static final String IMAGE_DIGEST = "image digest";

    /** Matches the path of one variable, label or option in its list. */
    private static final Pattern KEYED = Pattern.compile(
            "(labels|task\\.container\\.(?:env|labels|sysctls)|task\\.log_driver\\.options)\\.(.*)", Pattern.DOTALL);
    private static final Pattern SILENT_PREFIX =
            Pattern.compile("^(task\\.(container\\.|placement\\.|resources\\.)?|endpoint\\.|replicated(_job)?\\.)");

    /** The fields whose flag is not named after them. */
    private static final Map<String, String> IRREGULAR = Map.ofEntries(
            entry("image_digest", IMAGE_DIGEST),
            entry("labels", "label"),
            entry("replicated_job.total_completions", "replicas"),
            entry("shared_targets", "share-volumes"),
            entry("schedule.cron", "schedule"),
            entry("schedule.time_zone", "schedule-timezone"),
            entry("endpoint.mode", "endpoint-mode"),
            entry("endpoint.ports", "publish"),
            entry("endpoint.domains", "domain"),
            entry("task.force_update", RESTART),
            entry("task.ports", "publish"),
            entry("task.networks", "network"),
            entry("task.primary_command", "primary-cmd"),
            entry("task.log_driver.name", "log-driver"),
            entry("task.log_driver.options", "log-opt"),
            entry("task.placement.constraints", "constraint"),
            entry("task.placement.preferences", "placement-pref"),
            entry("task.placement.max_replicas", "replicas-max-per-node"),
            entry("task.placement.volumes_elsewhere", "volume-elsewhere"),
            entry("task.resources.limits.nano_cpus", "limit-cpu"),
            entry("task.resources.limits.memory_bytes", "limit-memory"),
            entry("task.resources.limits.pids", "limit-pids"),
            entry("task.resources.reservations.nano_cpus", "reserve-cpu"),
            entry("task.resources.reservations.memory_bytes", "reserve-memory"),
            entry("task.resources.reservations.generic_resources", "generic-resource"),
            entry("task.resources.swap_bytes", "memory-swap"),
            entry("task.container.pushed_image", IMAGE_DIGEST),
            entry("task.container.labels", "container-label"),
            entry("task.container.command", "entrypoint"),
            entry("task.container.dir", "workdir"),
            entry("task.container.groups", "group"),
            entry("task.container.mounts", "mount"),
            entry("task.container.hosts", "host"),
            entry("task.container.secrets", "secret"),
            entry("task.container.configs", "config"),
            entry("task.container.sysctls", "sysctl"),
            entry("task.container.ulimits", "ulimit"),
            entry("task.container.capability_add", "cap-add"),
            entry("task.container.capability_drop", "cap-drop"),
            entry("task.container.pid_mode", "pid"),
            entry("task.container.ipc_mode", "ipc"),
            entry("task.container.security_options", "security-opt"),
            entry("task.container.devices", "device"),
            entry("task.container.device_requests", "gpus"),
            entry("task.container.dns.nameservers", "dns"),
            entry("task.container.dns.options", "dns-option"),
            entry("task.container.health.test", "health-cmd"),
            entry("task.container.health.probe.http_path", "health-http"),
            entry("task.container.health.probe.http_host", "health-host"),
            // Both --health-http and --health-tcp set it.
            entry("task.container.health.probe.port", "health port"));

    private SettingNames() {}

    /**
     * Returns the name of a field, such as {@code limit-memory}. A key follows the name of its list: {@code env PORT}.
     *
     * @param path as in {@code Difference.field}
     */
    public static String of(String path) {
        Matcher keyed = KEYED.matcher(path);
        if (keyed.matches()) {
            return of(keyed.group(1)) + ' ' + keyed.group(2);
        }
        return IRREGULAR.getOrDefault(path,
                SILENT_PREFIX.matcher(path).replaceFirst("").replace('.', '-').replace('_', '-'));
    }
}
