package dev.mure.cli.command.service.flags;

import com.google.protobuf.Descriptors.FieldDescriptor;
import dev.mure.cli.command.FieldFlag;
import dev.mure.cli.command.Flags;
import dev.mure.cli.command.LabelEdits;
import dev.mure.cli.command.ListFlags;
import dev.mure.cli.process.CliEnvironment;
import dev.mure.docker.text.ShellWords;
import dev.mure.spec.ShellCommand;
import dev.mure.spec.host.DeviceText;
import dev.mure.v1.LifecycleHook;
import java.util.ArrayList;
import java.util.List;

/**
 * The table of flags that set a field of a service's spec, one row per flag. A row is all that the CLI needs to support
 * a field.
 */
public final class SpecTable {
    private static final long MIN_NANO_CPUS = 1_000_000;
    private static final long MIN_MEMORY_BYTES = 4L << 20;
    private static final String UNLIMITED = "-1";
    private static final String NEEDS_HOST_ACCESS = " Needs host access.";

    /** The single-value flags of {@code create} and {@code update}. */
    static final List<FieldFlag> FIELDS = List.of(
            FieldFlag.of("-w", "--workdir", "PATH", "Working directory inside the container.", "task.container.dir"),
            FieldFlag.of("-u", "--user", "USER[:GROUP]", "User that the task runs as.", "task.container.user"),
            FieldFlag.of("--hostname", "NAME",
                    "Host name of the container; templates such as {{.Task.Slot}} are expanded.",
                    "task.container.hostname"),
            new FieldFlag("", "--entrypoint", "COMMAND", "Override the image's entrypoint.", "task.container.command",
                    SpecTable::parseCommand),
            FieldFlag.of("--read-only", "", "Mount the container's root filesystem as read only.",
                    "task.container.read_only"),
            FieldFlag.of("--init", "", "Run an init inside each container that forwards signals and reaps processes.",
                    "task.container.init"),
            FieldFlag.of("-t", "--tty", "", "Allocate a pseudo-TTY.", "task.container.tty"),
            FieldFlag.of("--platform", "OS/ARCH", "Variant of the image to run, for example linux/amd64.",
                    "task.container.platform"),
            FieldFlag.of("--privileged", "", "Give the containers all capabilities and devices." + NEEDS_HOST_ACCESS,
                    "task.container.privileged"),
            FieldFlag.of("--pid", "MODE", "host = use the node's PID namespace." + NEEDS_HOST_ACCESS,
                    "task.container.pid_mode"),
            FieldFlag.of("--ipc", "MODE", "IPC namespace: private, shareable, none, or host, which needs host access.",
                    "task.container.ipc_mode"),
            FieldFlag.of("--runtime", "NAME", "OCI runtime of the containers, for example runsc." + NEEDS_HOST_ACCESS,
                    "task.container.runtime"),
            new FieldFlag("", "--gpus", "GPUS",
                    "GPUs that the containers can use: all, a count, device=ID[,ID], or none." + NEEDS_HOST_ACCESS,
                    "task.container.device_requests", SpecTable::parseGpus),
            new FieldFlag("", "--pre-stop", "COMMAND",
                    "Command to run in a task before its stop signal, without a shell, for at most one more grace"
                            + " period. Replaces all hooks; '' = none.",
                    "task.pre_stop", SpecTable::parseHook),
            FieldFlag.of("--stop-signal", "SIGNAL", "Signal to stop a task, for example SIGTERM.",
                    "task.container.stop_signal"),
            FieldFlag.of("--stop-grace-period", "DURATION", "Time between the stop signal and SIGKILL. Default 10s.",
                    "task.container.stop_grace_period"),
            new FieldFlag("", "--primary-cmd", "COMMAND",
                    "Shell command that succeeds in a task that leads, such as a database's primary. Updates replace"
                            + " that task last. Empty: none (default).",
                    "task.primary_command", SpecTable::parseShellCommand),
            FieldFlag.of("--unhealthy-action", "ACTION",
                    "What happens to an unhealthy task: replace (default), or keep it running without traffic until"
                            + " its check passes.",
                    "task.unhealthy_action"),
            FieldFlag.of("--drain-period", "DURATION",
                    "Maximum time to drain a task's open connections before its stop signal. Default 30s with a"
                            + " domain, else 5s with start-first, else 0s.",
                    "endpoint.drain_period"),
            FieldFlag.of("--shutdown-delay", "DURATION",
                    "How long a task keeps serving after it is removed from load balancing, for proxies that poll."
                            + " 0 = none; without the flag 20s if the labels show Traefik or Caddy.",
                    "endpoint.shutdown_delay"),
            FieldFlag.of("--volume-elsewhere", "",
                    "Let tasks start with an empty volume on a node other than the one that has their data.",
                    "task.placement.volumes_elsewhere"),
            FieldFlag.of("--replicas-max-per-node", "COUNT",
                    "Maximum number of tasks per node; 0 = no limit (default).",
                    "task.placement.max_replicas"),
            FieldFlag.of("--restart-condition", "CONDITION",
                    "When to restart a task that exited: none, on-failure or any (default).", "task.restart.condition"),
            FieldFlag.of("--restart-delay", "DURATION", "Initial delay before a restart. Default 5s.",
                    "task.restart.delay"),
            FieldFlag.of("--restart-max-delay", "DURATION",
                    "The delay doubles with each consecutive restart, up to this maximum; equal to the delay = no"
                            + " backoff. Default 5m.",
                    "task.restart.max_delay"),
            FieldFlag.of("--restart-max-attempts", "COUNT", "Restarts before giving up; 0 = no limit (default).",
                    "task.restart.max_attempts"),
            FieldFlag.of("--restart-window", "DURATION",
                    "Window in which restarts are counted; 0s = unlimited (default).", "task.restart.window"),
            new FieldFlag("", "--limit-cpu", "CPUS",
                    "CPUs that a task may use, for example 0.5; 0 = no limit (default).",
                    "task.resources.limits.nano_cpus", SpecTable::parseNanoCpus),
            new FieldFlag("", "--limit-memory", "BYTES",
                    "Memory that a task may use, for example 512M; 0 = no limit (default).",
                    "task.resources.limits.memory_bytes", SpecTable::parseMemoryBytes),
            new FieldFlag("", "--limit-pids", "COUNT",
                    "Processes and threads that a task may have; 0 = no limit (default).",
                    "task.resources.limits.pids", (flags, name, field) -> (long) flags.count(name, Integer.MAX_VALUE)),
            new FieldFlag("", "--memory-swap", "BYTES",
                    "Swap that a task may use in addition to its memory limit; -1 = no limit. Default: as much as"
                            + " the limit.",
                    "task.resources.swap_bytes", SpecTable::parseSwapBytes),
            new FieldFlag("", "--memory-swappiness", "PERCENT",
                    "Swappiness of a task's memory, 0 to 100; -1 = the node's setting (default).",
                    "task.resources.memory_swappiness", SpecTable::parseSigned),
            new FieldFlag("", "--oom-score-adj", "SCORE",
                    "OOM killer preference when a node runs out of memory, from -1000 (killed last) to 1000."
                            + " Default 0.",
                    "task.container.oom_score_adj", SpecTable::parseSigned),
            new FieldFlag("", "--reserve-cpu", "CPUS",
                    "CPUs reserved for a task on its node; 0 = none (default).",
                    "task.resources.reservations.nano_cpus", SpecTable::parseNanoCpus),
            new FieldFlag("", "--reserve-memory", "BYTES",
                    "Memory reserved for a task on its node; 0 = none (default).",
                    "task.resources.reservations.memory_bytes", SpecTable::parseMemoryBytes),
            FieldFlag.of("--endpoint-mode", "MODE",
                    "How the service name resolves in its networks: vip, one address for all tasks, or dnsrr, the"
                            + " address of each task. Default vip.",
                    "endpoint.mode"));

    /** The list flags of {@code create}; {@code update} has {@code --…-add} and {@code --…-rm} for each. */
    public static final List<ListFlags<?>> LISTS = List.of(
            new ListFlags<>("-e", "--env", "KEY=VALUE", "KEY", "an environment variable",
                    "KEY alone uses the local value.", "task.container.env",
                    new EnvEdits.Rule()),
            new ListFlags<>("-l", "--label", "KEY=VALUE", "KEY", "a service label", "", "labels",
                    LabelEdits.RULE),
            new ListFlags<>("", "--container-label", "KEY=VALUE", "KEY", "a container label", "",
                    "task.container.labels", LabelEdits.RULE),
            new ListFlags<>("", "--group", "GROUP", "GROUP", "a supplementary group of the task's user", "",
                    "task.container.groups", new StringSetEdits()),
            new ListFlags<>("", "--secret", "SECRET", "SECRET", "a secret that tasks get as a file in /run/secrets",
                    "Its name, or source=NAME with any of target, uid, gid, mode; env=VARIABLE makes it a variable.",
                    "task.container.secrets", FileEdits.SECRETS),
            new ListFlags<>("", "--config", "CONFIG", "CONFIG", "a config that tasks get as a file in /",
                    "Its name, or source=NAME with any of target, uid, gid, mode.", "task.container.configs",
                    FileEdits.CONFIGS),
            new ListFlags<>("", "--constraint", "KEY==VALUE", "KEY==VALUE", "a placement constraint",
                    "KEY!=VALUE excludes nodes. Keys: node.labels.LABEL, engine.labels.LABEL, node.hostname,"
                            + " node.id, node.role, node.ip, node.platform.os, node.platform.arch.",
                    "task.placement.constraints", new ConstraintEdits()),
            new ListFlags<>("", "--placement-pref", "PREFERENCE", "PREFERENCE",
                    "a placement preference that spreads tasks evenly",
                    "For example spread=node.labels.zone.", "task.placement.preferences", new PreferenceEdits()),
            new ListFlags<>("", "--generic-resource", "KIND=COUNT", "KIND",
                    "a reservation of a generic resource that nodes declare", "For example gpu=2.",
                    "task.resources.reservations.generic_resources", new GenericResourceEdits()),
            new ListFlags<>("", "--host", "NAME:IP", "NAME[:IP]", "an /etc/hosts entry",
                    "For example db:10.0.0.5.",
                    "task.container.hosts", new HostEdits()),
            new ListFlags<>("", "--dns", "IP", "IP", "a DNS server to use instead of the node's", "",
                    "task.container.dns.nameservers", new StringSetEdits()),
            new ListFlags<>("", "--dns-search", "DOMAIN", "DOMAIN", "a DNS search domain", "",
                    "task.container.dns.search", new StringSetEdits()),
            new ListFlags<>("", "--dns-option", "OPTION", "OPTION", "a resolv.conf option",
                    "For example timeout:2.", "task.container.dns.options", new StringSetEdits()),
            new ListFlags<>("", "--sysctl", "KEY=VALUE", "KEY", "a kernel parameter of the containers",
                    "For example net.core.somaxconn=1024.", "task.container.sysctls", LabelEdits.RULE),
            new ListFlags<>("", "--ulimit", "NAME=SOFT[:HARD]", "NAME", "a ulimit",
                    "For example nofile=1024:2048.", "task.container.ulimits", new UlimitEdits()),
            new ListFlags<>("", "--device", "PATH[:TARGET][:rwm]", "PATH", "a device of the node",
                    "Tasks run only on nodes that have it." + NEEDS_HOST_ACCESS, "task.container.devices",
                    new DeviceEdits()),
            new ListFlags<>("", "--security-opt", "OPTION", "OPTION", "a security option",
                    "For example no-new-privileges; all others, such as seccomp=FILE, need host access.",
                    "task.container.security_options", new SecurityOptionEdits()),
            new ListFlags<>("", "--mount", "MOUNT", "TARGET", "a volume, bind or tmpfs mount",
                    "For example type=volume,source=data,target=/data. Other keys: readonly, volume-driver,"
                            + " volume-opt, volume-label, volume-nocopy, volume-subpath; type=bind with"
                            + " bind-propagation, bind-recursive, bind-create-src, bind-selinux; type=tmpfs with"
                            + " tmpfs-size, tmpfs-mode.",
                    "task.container.mounts", new MountEdits()),
            new ListFlags<>("-p", "--publish", "PORT", "PORT[/PROTOCOL]", "a port published on every node",
                    "For example 8080:80, or 127.0.0.1:8080:80; mode=host,target=80,published=8080 opens it on the"
                            + " task's node only.",
                    PortEdits.IN_SPEC, new PortEdits()),
            new ListFlags<>("", "--domain", "DOMAIN", "NAME[/PATH]", "a domain that every node serves over HTTPS",
                    "NAME[/PATH]:PORT, for example shop.example.com:8080, or name=NAME with target=PORT or"
                            + " redirect=NAME. Other keys, after either form: path, tls=auto|internal|off,"
                            + " certificate=SECRET, protocol=http|h2c, basic-auth=SECRET, allow-preflight, sticky,"
                            + " timeout, access-log, http1-only, allow=CIDR, compress, strip-path, header=NAME:VALUE."
                            + " --domain-add replaces a domain of the same name and path, but keeps its allow list and"
                            + " password unless you give new ones, allow=none or basic-auth=none.",
                    "endpoint.domains", new DomainEdits()),
            new ListFlags<>("", "--network", "NETWORK", "NETWORK", "a network attachment",
                    "Its name, or name=NETWORK,alias=NAME to give the service an alias there; host uses the node's"
                            + " network, none disables networking.",
                    "task.networks", new NetworkEdits()));

    private SpecTable() {}

    public static String group(ListFlags<?> list) {
        return group(list.accessor().paths().getFirst());
    }

    /** Returns the help group of a flag, based on the field that it sets. */
    static String group(String path) {
        if (path.startsWith("task.resources.")) {
            return "Resources";
        } else if (path.startsWith("task.placement.")) {
            return "Placement";
        } else if (path.startsWith("endpoint.") || path.startsWith("task.ports") || path.startsWith("task.networks")) {
            return "Ports and networks";
        } else if (path.startsWith("task.restart.")) {
            return "Restarts";
        } else if (path.equals("task.primary_command")) {
            return SpecFlags.UPDATES_GROUP;
        } else if (path.equals("task.unhealthy_action")) {
            return "Health";
        }
        return path.endsWith(".mounts") || path.endsWith(".secrets") || path.endsWith(".configs")
                ? "Files"
                : path.startsWith("task.") ? "Container" : "";
    }

    private static Object parseCommand(Flags flags, String name, FieldDescriptor field) {
        return Flags.parse(name, String.valueOf(flags.value(name)), ShellWords::split);
    }

    private static Object parseHook(Flags flags, String name, FieldDescriptor field) {
        List<String> command = Flags.parse(name, String.valueOf(flags.value(name)), ShellWords::split);
        return command.isEmpty() ? List.of() : List.of(LifecycleHook.newBuilder().addAllCommand(command).build());
    }

    private static Object parseShellCommand(Flags flags, String name, FieldDescriptor field) {
        return ShellCommand.of(String.valueOf(flags.value(name)));
    }

    private static Object parseGpus(Flags flags, String name, FieldDescriptor field) {
        String text = String.valueOf(flags.value(name));
        return text.equals("none")
                ? List.of()
                : List.of(DeviceText.parseGpus(text)
                        .orElseThrow(() -> Flags.invalid(name, text, DeviceText.EXPECTED_GPUS)));
    }

    private static Object parseNanoCpus(Flags flags, String name, FieldDescriptor field) {
        long nanoCpus = flags.nanoCpus(name);
        if (nanoCpus != 0 && nanoCpus < MIN_NANO_CPUS) {
            throw Flags.invalid(name, String.valueOf(flags.value(name)), "at least 0.001 CPUs, or 0 for none");
        }
        return nanoCpus;
    }

    private static Object parseMemoryBytes(Flags flags, String name, FieldDescriptor field) {
        long bytes = flags.bytes(name);
        if (bytes != 0 && bytes < MIN_MEMORY_BYTES) {
            throw Flags.invalid(name, String.valueOf(flags.value(name)), "at least 4M, or 0 for none");
        }
        return bytes;
    }

    private static Object parseSwapBytes(Flags flags, String name, FieldDescriptor field) {
        return UNLIMITED.equals(flags.value(name)) ? -1L : flags.bytes(name);
    }

    private static Object parseSigned(Flags flags, String name, FieldDescriptor field) {
        String text = String.valueOf(flags.value(name));
        if (!text.matches("-?\\d{1,9}")) {
            throw Flags.invalid(name, text, "a number");
        }
        return Long.parseLong(text);
    }

    /** Applies flag changes to a list of strings without duplicates. */
    private static final class StringSetEdits implements ListFlags.Rule<String> {

        @Override
        public List<String> change(List<String> list, List<String> removed, List<String> added, String removeFlag,
                String addFlag, CliEnvironment environment) {
            List<String> result = new ArrayList<>(list);
            result.removeAll(removed);
            for (String text : added) {
                if (!result.contains(text)) {
                    result.add(text);
                }
            }
            return result;
        }

        @Override
        public boolean matchesAny(List<String> list, String removed, String removeFlag) {
            return list.contains(removed);
        }

        @Override
        public List<String> names(List<String> list) {
            return list;
        }
    }
}
