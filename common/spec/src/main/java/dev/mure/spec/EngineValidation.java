package dev.mure.spec;

import static dev.mure.spec.SpecValidation.checkLabels;
import static dev.mure.spec.SpecValidation.checkText;
import static dev.mure.spec.SpecValidation.quoted;
import static dev.mure.spec.SpecValidation.require;

import dev.mure.node.NodeAddress;
import dev.mure.v1.ContainerSpec;
import dev.mure.v1.DnsConfig;
import dev.mure.v1.LogDriver;
import dev.mure.v1.TaskSpec;
import dev.mure.v1.Ulimit;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;

/** Checks what a task asks of its engine and of the kernel: names, rights, limits, logs. */
final class EngineValidation {

    private static final int MOST_OOM_SCORE = 1000;
    /** What the engine puts in for it is the address of the node. */
    private static final String NODES_OWN = "host-gateway";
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

    static void check(TaskSpec task) throws InvalidSpecException {
        ContainerSpec container = task.getContainer();
        checkHosts(container.getHostsList());
        checkDns(container.getDns(), task.getNetworksList().stream()
                .anyMatch(network -> !network.getTarget().equals(BuiltInNetworks.HOST)));
        checkLabels("sysctl", container.getSysctlsList());
        for (var setting : container.getSysctlsList()) {
            require(SYSCTL.matcher(setting.getKey()).matches(), "sysctl: " + quoted(setting.getKey())
                    + " is not the name of a setting, for example net.core.somaxconn");
        }
        checkCapabilities("cap-add", container.getCapabilityAddList());
        checkCapabilities("cap-drop", container.getCapabilityDropList());
        checkUlimits(container.getUlimitsList());
        require(Math.abs(container.getOomScoreAdj()) <= MOST_OOM_SCORE,
                "oom-score-adj: " + container.getOomScoreAdj() + " is not possible: use -1000 to 1000");
        checkLog(task.getLogDriver());
    }

    private static void checkHosts(List<String> hosts) throws InvalidSpecException {
        for (String line : hosts) {
            var matcher = HOST.matcher(line);
            require(matcher.matches(),
                    "host: " + quoted(line) + " is not an address and a name, for example 10.0.0.5 db");
            require(matcher.group(1).equals(NODES_OWN) || NodeAddress.isIp(matcher.group(1)), "host: "
                    + quoted(matcher.group(1)) + " is not an IP address, nor " + NODES_OWN);
        }
    }

    private static void checkDns(DnsConfig dns, boolean inNetworks) throws InvalidSpecException {
        for (String server : dns.getNameserversList()) {
            require(NodeAddress.isIp(server), "dns: " + quoted(server) + " is not an IP address");
        }
        for (String domain : dns.getSearchList()) {
            require(DOMAIN.matcher(domain).matches(), "dns-search: " + quoted(domain) + " is not a domain");
        }
        for (String option : dns.getOptionsList()) {
            require(!option.isBlank() && option.indexOf(' ') < 0,
                    "dns-option: " + quoted(option) + " is not an option of resolv.conf");
            // Engines then ask nobody for a name without a dot, and those of services have none.
            require(!inNetworks || !option.startsWith("ndots"), "dns-option: with " + quoted(option)
                    + " tasks in networks find no service by its name: leave it out");
        }
        checkText("dns-option", dns.getOptionsList());
    }

    private static void checkCapabilities(String where, List<String> names) throws InvalidSpecException {
        for (String name : names) {
            require(CAPABILITIES.contains(name), where + ": " + quoted(name)
                    + " is not a capability: use one such as CAP_NET_ADMIN, or ALL");
        }
    }

    private static void checkUlimits(List<Ulimit> limits) throws InvalidSpecException {
        Set<String> names = new HashSet<>();
        for (Ulimit limit : limits) {
            String name = limit.getName();
            require(ULIMITS.contains(name),
                    "ulimit: " + quoted(name) + " is not a limit: use one such as nofile, nproc or memlock");
            require(names.add(name), "ulimit: " + name + " is given twice");
            require(limit.getSoft() >= -1 && limit.getHard() >= -1, "ulimit: " + name + " can't be below -1");
            require(limit.getHard() == -1 || (limit.getSoft() != -1 && limit.getSoft() <= limit.getHard()),
                    "ulimit: the soft limit of " + name + " is more than its hard limit");
        }
    }

    private static void checkLog(LogDriver driver) throws InvalidSpecException {
        checkText("log-driver", List.of(driver.getName()));
        require(driver.getName().length() <= SpecLimits.LABEL_KEY, "log-driver: the name is too long");
        checkLabels("log-opt", driver.getOptionsList());
    }
}
