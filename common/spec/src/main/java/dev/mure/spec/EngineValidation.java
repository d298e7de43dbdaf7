package dev.mure.spec;

import static dev.mure.spec.SpecValidation.quote;

import dev.mure.node.NodeAddress;
import dev.mure.v1.ContainerSpec;
import dev.mure.v1.DnsConfig;
import dev.mure.v1.LogDriver;
import dev.mure.v1.TaskSpec;
import dev.mure.v1.Ulimit;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * Validates the task settings that the engine and the kernel apply: name resolution, capabilities, limits and logging.
 */
final class EngineValidation {

    private static final int MAX_OOM_SCORE = 1000;
    /** A placeholder that the engine replaces with the host's address. */
    private static final String HOST_GATEWAY = "host-gateway";
    private static final Pattern HOST = Pattern.compile("(\\S+)((?: +[A-Za-z0-9._-]+)+)");
    private static final Pattern DOMAIN = Pattern.compile("\\.|[A-Za-z0-9_-]+(?:\\.[A-Za-z0-9_-]+)*+\\.?");
    private static final Pattern SYSCTL = Pattern.compile("[A-Za-z0-9_-]+(?:[./][A-Za-z0-9_-]+)++");
    private static final Set<String> CAPABILITIES = Set.of("ALL", "CAP_AUDIT_CONTROL", "CAP_AUDIT_READ",
            "CAP_AUDIT_WRITE", "CAP_BLOCK_SUSPEND", "CAP_BPF", "CAP_CHECKPOINT_RESTORE", "CAP_CHOWN",
            "CAP_DAC_OVERRIDE", "CAP_DAC_READ_SEARCH", "CAP_FOWNER", "CAP_FSETID", "CAP_IPC_LOCK", "CAP_IPC_OWNER",
            "CAP_KILL", "CAP_LEASE", "CAP_LINUX_IMMUTABLE", "CAP_MAC_ADMIN", "CAP_MAC_OVERRIDE", "CAP_MKNOD",
            "CAP_NET_ADMIN", "CAP_NET_BIND_SERVICE", "CAP_NET_BROADCAST", "CAP_NET_RAW", "CAP_PERFMON", "CAP_SETFCAP",
            "CAP_SETGID", "CAP_SETPCAP", "CAP_SETUID", "CAP_SYSLOG", "CAP_SYS_ADMIN", "CAP_SYS_BOOT", "CAP_SYS_CHROOT",
            "CAP_SYS_MODULE", "CAP_SYS_NICE", "CAP_SYS_PACCT", "CAP_SYS_PTRACE", "CAP_SYS_RAWIO", "CAP_SYS_RESOURCE",
            "CAP_SYS_TIME", "CAP_SYS_TTY_CONFIG", "CAP_WAKE_ALARM");
    private static final Set<String> ULIMITS = Set.of("core", "cpu", "data", "fsize", "locks", "memlock", "msgqueue",
            "nice", "nofile", "nproc", "rss", "rtprio", "rttime", "sigpending", "stack");

    private EngineValidation() {}

    static void check(TaskSpec task, ProblemCollector parent) {
        ContainerSpec container = task.getContainer();
        ProblemCollector problems = parent.field("container");
        checkHosts(container.getHostsList(), problems.field("hosts", "host"));
        checkDns(task, problems.field("dns"));
        ProblemCollector sysctls = problems.field("sysctls", "sysctl");
        sysctls.checkLabels(container.getSysctlsList());
        for (var setting : container.getSysctlsList()) {
            sysctls.entry(setting.getKey()).require(SYSCTL.matcher(setting.getKey()).matches(),
                    quote(setting.getKey()) + " is not the name of a setting, for example net.core.somaxconn");
        }
        checkCapabilities(container.getCapabilityAddList(), problems.field("capability_add", "cap-add"));
        checkCapabilities(container.getCapabilityDropList(), problems.field("capability_drop", "cap-drop"));
        checkUlimits(container.getUlimitsList(), problems.field("ulimits", "ulimit"));
        problems.field("oom_score_adj", "oom-score-adj").require(
                container.getOomScoreAdj() >= -MAX_OOM_SCORE && container.getOomScoreAdj() <= MAX_OOM_SCORE,
                container.getOomScoreAdj() + " is out of range: use -1000 to 1000");
        checkLog(task.getLogDriver(), parent.field("log_driver"));
    }

    private static void checkHosts(List<String> hosts, ProblemCollector problems) {
        for (String line : hosts) {
            var matcher = HOST.matcher(line);
            if (problems.require(matcher.matches(), quote(line) + " is not an address and a name, for example "
                    + problems.spelling("10.0.0.5 db", "db:10.0.0.5"))) {
                problems.require(matcher.group(1).equals(HOST_GATEWAY) || NodeAddress.isIp(matcher.group(1)),
                        quote(matcher.group(1)) + " is not an IP address, nor " + HOST_GATEWAY);
            }
        }
    }

    private static void checkDns(TaskSpec task, ProblemCollector problems) {
        DnsConfig dns = task.getContainer().getDns();
        for (String server : dns.getNameserversList()) {
            problems.field("nameservers", "dns").entry(server).require(NodeAddress.isIp(server),
                    quote(server) + " is not an IP address");
        }
        for (String domain : dns.getSearchList()) {
            problems.field("search", "dns-search").entry(domain).require(DOMAIN.matcher(domain).matches(),
                    quote(domain) + " is not a domain");
        }
        for (String option : dns.getOptionsList()) {
            ProblemCollector entry = problems.field("options", "dns-option").entry(option);
            entry.require(!option.isBlank() && option.indexOf(' ') < 0,
                    quote(option) + " is not an option of resolv.conf");
            entry.warnIf(breaksServiceDiscovery(option, task),
                    quote(option) + " is ignored: with it, tasks in networks could not resolve service names");
            entry.checkNoNul(List.of(option));
        }
    }

    /**
     * True if the DNS option would break service discovery. With any {@code ndots}, engines do not forward queries for
     * names without a dot, and service names have none.
     */
    static boolean breaksServiceDiscovery(String dnsOption, TaskSpec task) {
        return dnsOption.startsWith("ndots")
                && !task.getNetworksList().stream().allMatch(network -> BuiltInNetworks.contains(network.getTarget()));
    }

    /** Engines accept these names in any case, with or without the prefix. */
    private static void checkCapabilities(List<String> names, ProblemCollector problems) {
        for (String name : names) {
            String upper = name.toUpperCase(Locale.ROOT);
            problems.entry(name).require(
                    CAPABILITIES.contains(upper) || CAPABILITIES.contains("CAP_" + upper),
                    quote(name) + " is not a capability: use one such as CAP_NET_ADMIN, or ALL");
        }
    }

    private static void checkUlimits(List<Ulimit> limits, ProblemCollector parent) {
        Set<String> names = new HashSet<>();
        for (Ulimit limit : limits) {
            String name = limit.getName();
            ProblemCollector problems = parent.entry(name);
            if (problems.require(ULIMITS.contains(name),
                    quote(name) + " is not a limit: use one such as nofile, nproc or memlock")
                    && problems.require(names.add(name), name + " is given twice")
                    && problems.require(limit.getSoft() >= -1 && limit.getHard() >= -1, name + " can't be below -1")) {
                problems.require(limit.getHard() == -1 || (limit.getSoft() != -1 && limit.getSoft() <= limit.getHard()),
                        "the soft limit of " + name + " is more than its hard limit");
            }
        }
    }

    private static void checkLog(LogDriver driver, ProblemCollector problems) {
        ProblemCollector name = problems.field("name", "log-driver");
        name.checkNoNul(List.of(driver.getName()));
        name.require(driver.getName().length() <= SpecLimits.LABEL_KEY, "the name is too long");
        problems.field("options", "log-opt").checkLabels(driver.getOptionsList());
    }
}
