package dev.mure.spec;

import static dev.mure.spec.SpecValidation.quote;

import dev.mure.node.DeviceNames;
import dev.mure.node.NodeAddress;
import dev.mure.spec.host.DeviceText;
import dev.mure.spec.host.SecurityOptions;
import dev.mure.v1.ContainerSpec;
import dev.mure.v1.DeviceMapping;
import dev.mure.v1.DeviceRequest;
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
 * Validates the task settings that the engine and the kernel apply: name resolution, capabilities, limits, devices,
 * confinement and logging.
 */
final class EngineValidation {

    private static final int MAX_OOM_SCORE = 1000;
    /** A placeholder that the engine replaces with the host's address. */
    private static final String HOST_GATEWAY = "host-gateway";
    private static final Pattern DOMAIN = Pattern.compile("\\.|[A-Za-z0-9_-]+(?:\\.[A-Za-z0-9_-]+)*+\\.?");
    private static final Pattern SYSCTL = Pattern.compile("[A-Za-z0-9_-]+(?:[./][A-Za-z0-9_-]+)++");
    private static final Pattern RUNTIME = Pattern.compile("\\w[\\w.-]{0,127}");
    private static final Pattern PLATFORM = Pattern.compile("[\\w-]{1,32}(?:/[\\w.-]{1,32}){0,2}");
    private static final Set<String> CAPABILITIES = Set.of("ALL", "CAP_AUDIT_CONTROL", "CAP_AUDIT_READ",
            "CAP_AUDIT_WRITE", "CAP_BLOCK_SUSPEND", "CAP_BPF", "CAP_CHECKPOINT_RESTORE", "CAP_CHOWN",
            "CAP_DAC_OVERRIDE", "CAP_DAC_READ_SEARCH", "CAP_FOWNER", "CAP_FSETID", "CAP_IPC_LOCK", "CAP_IPC_OWNER",
            "CAP_KILL", "CAP_LEASE", "CAP_LINUX_IMMUTABLE", "CAP_MAC_ADMIN", "CAP_MAC_OVERRIDE", "CAP_MKNOD",
            "CAP_NET_ADMIN", "CAP_NET_BIND_SERVICE", "CAP_NET_BROADCAST", "CAP_NET_RAW", "CAP_PERFMON", "CAP_SETFCAP",
            "CAP_SETGID", "CAP_SETPCAP", "CAP_SETUID", "CAP_SYSLOG", "CAP_SYS_ADMIN", "CAP_SYS_BOOT", "CAP_SYS_CHROOT",
            "CAP_SYS_MODULE", "CAP_SYS_NICE", "CAP_SYS_PACCT", "CAP_SYS_PTRACE", "CAP_SYS_RAWIO", "CAP_SYS_RESOURCE",
            "CAP_SYS_TIME", "CAP_SYS_TTY_CONFIG", "CAP_WAKE_ALARM");
    private static final Set<String> ULIMITS = Set.of("as", "core", "cpu", "data", "fsize", "locks", "memlock",
            "msgqueue", "nice", "nofile", "nproc", "rss", "rtprio", "rttime", "sigpending", "stack");

    private EngineValidation() {}

    static void check(TaskSpec task, ProblemCollector parent) {
        ContainerSpec container = task.getContainer();
        ProblemCollector problems = parent.field("container");
        checkHosts(container.getHostsList(), problems.field("hosts", "host"));
        checkDns(task, problems.field("dns"));
        ProblemCollector sysctls = problems.field("sysctls", "sysctl");
        sysctls.checkOptions(container.getSysctlsList());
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
        checkConfinement(container, problems);
        checkDevices(container.getDevicesList(), problems.field("devices", "device"));
        checkDeviceRequests(container.getDeviceRequestsList(), problems.field("device_requests", "gpus"));
        problems.field("platform", "platform").require(isEmptyOrMatches(container.getPlatform(), PLATFORM),
                quote(container.getPlatform()) + " is not a platform: use one such as linux/amd64 or linux/arm/v7");
    }

    private static void checkHosts(List<String> hosts, ProblemCollector problems) {
        String example = problems.spelling("10.0.0.5 db", "db:10.0.0.5");
        for (String line : hosts) {
            List<String> words = ContainerSettings.words(line);
            if (words.size() < 2) {
                problems.warnIf(true, quote(line) + " is ignored: give an address and a name, for example " + example);
                continue;
            }
            String address = words.getFirst();
            problems.require(address.equals(HOST_GATEWAY) || NodeAddress.isIp(address),
                    quote(address) + " is not an IP address, nor " + HOST_GATEWAY);
            problems.require(!words.get(1).contains(":"),
                    quote(line) + " is not an address and a name, for example " + example);
            words.stream().skip(1).forEach(name -> problems.warnIf(!DOMAIN.matcher(name).matches(),
                    quote(name) + " may not resolve: use letters, digits, '-' and '.'"));
        }
    }

    private static void checkDns(TaskSpec task, ProblemCollector problems) {
        DnsConfig dns = task.getContainer().getDns();
        for (String server : dns.getNameserversList()) {
            problems.field("nameservers", "dns").entry(server).require(NodeAddress.isIp(server),
                    quote(server) + " is not an IP address");
        }
        for (String search : dns.getSearchList()) {
            ProblemCollector entry = problems.field("search", "dns-search").entry(search);
            checkOneWord(search, entry).forEach(domain -> entry.warnIf(!DOMAIN.matcher(domain).matches(),
                    quote(domain) + " is not a domain, so it matches nothing"));
        }
        for (String options : dns.getOptionsList()) {
            ProblemCollector entry = problems.field("options", "dns-option").entry(options);
            checkOneWord(options, entry).forEach(option -> entry.warnIf(breaksServiceDiscovery(option, task),
                    quote(option) + " is ignored: with it, tasks in networks could not resolve service names"));
        }
    }

    /** Warns unless a value for {@code resolv.conf} is a single word, and returns its words. */
    private static List<String> checkOneWord(String value, ProblemCollector problems) {
        List<String> words = ContainerSettings.words(value);
        problems.checkNoNul(List.of(value));
        problems.warnIf(words.isEmpty(), "an empty value is ignored");
        problems.warnIf(words.size() > 1, quote(value) + " counts as " + words.size() + " values: give each by itself");
        return words;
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
        for (Ulimit sent : limits) {
            Ulimit limit = ContainerSettings.ulimit(sent);
            String name = limit.getName();
            ProblemCollector problems = parent.entry(sent.getName());
            if (problems.require(ULIMITS.contains(name),
                    quote(name) + " is not a limit: use one such as nofile, nproc or memlock")) {
                problems.warnIf(!names.add(name), name + " is given twice: the last value applies");
                problems.require(limit.getHard() == -1 || (limit.getSoft() != -1 && limit.getSoft() <= limit.getHard()),
                        "the soft limit of " + name + " is more than its hard limit");
            }
        }
    }

    private static void checkLog(LogDriver driver, ProblemCollector problems) {
        ProblemCollector name = problems.field("name", "log-driver");
        name.checkNoNul(List.of(driver.getName()));
        name.require(driver.getName().length() <= SpecLimits.LABEL_KEY, "the name is too long");
        problems.field("options", "log-opt").checkOptions(driver.getOptionsList());
    }

    private static void checkConfinement(ContainerSpec container, ProblemCollector problems) {
        problems.field("pid_mode", "pid").require(Set.of("", "host").contains(container.getPidMode()),
                quote(container.getPidMode()) + " is not supported: use host, or leave it out");
        problems.field("ipc_mode", "ipc").require(
                Set.of("", "host", "private", "shareable", "none").contains(container.getIpcMode()),
                quote(container.getIpcMode()) + " is not supported: use host, private, shareable or none");
        problems.field("runtime", "runtime").require(isEmptyOrMatches(container.getRuntime(), RUNTIME),
                quote(container.getRuntime()) + " is not the name of a runtime: use one that 'docker info' lists");
        for (String option : container.getSecurityOptionsList()) {
            problems.field("security_options", "security-opt").entry(option).require(SecurityOptions.isValid(option),
                    quote(option) + " is not a security option: use " + SecurityOptions.EXPECTED);
        }
    }

    private static void checkDevices(List<DeviceMapping> devices, ProblemCollector all) {
        for (DeviceMapping device : devices.stream().map(DeviceText::withDefaults).toList()) {
            ProblemCollector problems = all.entry(device.getTarget());
            if (problems.checkNoNul(List.of(device.getSource(), device.getTarget()))
                    && !DeviceNames.isCdi(device.getSource())) {
                problems.require(device.getSource().startsWith("/") && device.getTarget().startsWith("/"),
                        quote(DeviceText.format(device)) + " needs absolute paths, for example /dev/ttyUSB0");
                problems.require(DeviceText.isPermissions(device.getPermissions()),
                        quote(device.getPermissions()) + " are not permissions: use any of r, w and m");
            }
        }
    }

    private static void checkDeviceRequests(List<DeviceRequest> requests, ProblemCollector problems) {
        for (DeviceRequest request : requests) {
            problems.checkNoNul(List.of(DeviceText.format(request)));
            problems.checkLabels(request.getOptionsList());
            problems.require(request.getCount() >= DeviceText.ALL,
                    request.getCount() + " is not a count: use a positive number, or all");
            problems.require(request.getCount() == 0 || request.getDeviceIdsCount() == 0,
                    "give either a count or " + problems.spelling("device=", "device_ids"));
            problems.require(request.getCapabilitiesCount() > 0 || request.getDriver().equals("cdi"),
                    "give the capabilities of the device, for example gpu");
        }
    }

    private static boolean isEmptyOrMatches(String text, Pattern pattern) {
        return text.isEmpty() || pattern.matcher(text).matches();
    }
}
