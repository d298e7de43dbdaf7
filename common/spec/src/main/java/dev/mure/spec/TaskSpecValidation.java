package dev.mure.spec;

import static dev.mure.spec.SpecValidation.quote;

import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Duration;
import com.google.protobuf.util.Durations;
import dev.mure.spec.placement.Constraints;
import dev.mure.spec.placement.GenericResourceKind;
import dev.mure.spec.placement.LabelKey;
import dev.mure.v1.ContainerSpec;
import dev.mure.v1.GenericResource;
import dev.mure.v1.HealthConfig;
import dev.mure.v1.ImagePlatform;
import dev.mure.v1.Placement;
import dev.mure.v1.PlacementPreference;
import dev.mure.v1.ResourceAmounts;
import dev.mure.v1.Resources;
import dev.mure.v1.RestartPolicy;
import dev.mure.v1.TaskSpec;
import java.nio.charset.StandardCharsets;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;

/** Validates the task spec of a service. */
final class TaskSpecValidation {

    /** The kernel's limit. */
    private static final int MAX_HOSTNAME = 64;
    private static final long MIN_NANO_CPUS = 1_000_000;
    private static final long MIN_MEMORY_BYTES = 4L << 20;
    /** Larger values are certainly mistakes, and reservations below this limit can be summed without overflow. */
    private static final long MAX_NANO_CPUS = 1_000_000L * 1_000_000_000;
    private static final long MAX_MEMORY_BYTES = 1L << 50;
    /** Any kind that a node can declare as {@code KIND=VALUE}, such as {@code nvidia.com/gpu}. */
    private static final Pattern GENERIC_KIND = Pattern.compile("[^=\\p{Cntrl}]{1," + SpecLimits.LABEL_KEY + "}");
    private static final Duration MIN_HEALTH_DURATION = Durations.fromMillis(1);

    /** Goes into the request line as it is. */
    private static final Pattern PROBE_PATH = Pattern.compile("/[\\p{Graph}&&[^#]]*");
    private static final Pattern HOSTNAME = Pattern.compile("[a-zA-Z0-9](?:[a-zA-Z0-9_.-]*[a-zA-Z0-9])?");
    private static final Pattern PROBE_HOST = Pattern.compile("[\\w.-]{1,253}(?::[0-9]{1,5})?");
    private static final Pattern SIGNAL =
            Pattern.compile("(?:SIG)?(?:HUP|INT|QUIT|ILL|TRAP|ABRT|IOT|BUS|FPE|KILL|USR1|SEGV|USR2|PIPE"
                    + "|ALRM|TERM|STKFLT|CHLD|CLD|CONT|STOP|TSTP|TTIN|TTOU|URG|XCPU|XFSZ|VTALRM|PROF|WINCH|IO|POLL|PWR|SYS"
                    + "|RTMIN(?:\\+(?:[1-9]|1[0-5]))?|RTMAX(?:-(?:[1-9]|1[0-4]))?)|[1-9]|[1-5][0-9]|6[0-4]",
                    Pattern.CASE_INSENSITIVE);

    private TaskSpecValidation() {}

    static void check(TaskSpec task, ProblemCollector problems) {
        checkContainer(task.getContainer(), problems.field("container"));
        LifecycleHooks.check(task.getPreStopList(), problems.field("pre_stop", "pre-stop"));
        checkRestart(task.getRestart(), problems.field("restart"));
        checkPlacement(task.getPlacement(), problems.field("placement"));
        checkResources(task.getResources(), problems.field("resources"));
        checkPrimaryCommand(task.getPrimaryCommandList(), problems.field("primary_command", "primary-cmd"));
        problems.field("unhealthy_action", "unhealthy-action").require(
                task.getUnhealthyAction() != TaskSpec.UnhealthyAction.UNRECOGNIZED,
                "the action is not known to this manager: use replace or keep");
        EngineValidation.check(task, problems);
    }

    private static void checkPrimaryCommand(List<String> command, ProblemCollector problems) {
        problems.checkNoNul(command);
        problems.require(command.isEmpty() || !command.getFirst().isBlank(),
                "the program's name is empty: give a command, or none");
    }

    static void checkImage(String image, ProblemCollector container) {
        container.field("image", "image").require(ImageReference.isValid(image), image.isEmpty()
                ? "image reference must be provided, for example redis:3.0.6"
                : quote(image) + " is not a valid repository/tag: use [HOST[:PORT]/]NAME[:TAG][@DIGEST],"
                        + " the name in lower case");
    }

    private static void checkContainer(ContainerSpec container, ProblemCollector problems) {
        checkImage(container.getImage(), problems);
        Variables.check(container.getEnvList(), "", problems.field("env", "env"));
        String dir = container.getDir();
        problems.field("dir", "dir").require(dir.isEmpty() || dir.startsWith("/"),
                quote(dir) + " must be an absolute path");
        checkHostname(container.getHostname(), problems.field("hostname", "hostname"));
        problems.field("labels", "container labels").checkLabels(container.getLabelsList());
        checkStopSignal(container.getStopSignal(), problems.field("stop_signal", "stop-signal"));
        problems.field("stop_grace_period", "stop-grace-period").checkDuration(container.getStopGracePeriod());
        checkHealth(container.getHealth(), problems.field("health"));
        FileTargets.check(container, problems);
        MountValidation.check(container.getMountsList(), problems.field("mounts", "mount"));
        checkStrings(container, problems);
    }

    private static void checkStopSignal(String sent, ProblemCollector problems) {
        String signal = ContainerSettings.stopSignal(sent);
        if (problems.require(signal.isEmpty() || SIGNAL.matcher(signal).matches(),
                quote(sent) + " is not a signal: use a name such as SIGTERM or a number")) {
            problems.warnIf(!signal.equals(sent), quote(sent) + " is applied as " + signal);
        }
    }

    private static void checkHostname(String sent, ProblemCollector problems) {
        String hostname = ContainerSettings.hostname(sent);
        if (problems.require(hostname.getBytes(StandardCharsets.UTF_8).length <= MAX_HOSTNAME,
                quote(sent) + " is not a valid host name of at most " + MAX_HOSTNAME + " characters")) {
            problems.warnIf(!hostname.equals(sent), quote(sent) + " is applied as " + quote(hostname));
            problems.warnIf(!hostname.isEmpty() && !HOSTNAME.matcher(hostname).matches(), quote(hostname)
                    + " is set, but programs may fail to resolve it: use letters, digits and '-'");
        }
    }

    /** Rejects NUL characters in all string fields of the container. */
    private static void checkStrings(ContainerSpec container, ProblemCollector problems) {
        for (FieldDescriptor field : ContainerSpec.getDescriptor().getFields()) {
            if (field.getJavaType() == FieldDescriptor.JavaType.STRING
                    && field.getNumber() != ContainerSpec.ENV_FIELD_NUMBER) {
                Object value = container.getField(field);
                List<?> strings = value instanceof List<?> list ? list : List.of(value);
                problems.field(field.getName(), field.getName().replace('_', '-'))
                        .checkNoNul(strings.stream().map(String.class::cast).toList());
            }
        }
    }

    private static void checkHealth(HealthConfig health, ProblemCollector problems) {
        ProblemCollector test = problems.field("test", "health-cmd");
        test.checkNoNul(health.getTestList());
        checkHealthDuration(health.getInterval(), problems.field("interval", "health-interval"));
        checkHealthDuration(health.getTimeout(), problems.field("timeout", "health-timeout"));
        checkHealthDuration(health.getStartPeriod(), problems.field("start_period", "health-start-period"));
        checkHealthDuration(health.getStartInterval(), problems.field("start_interval", "health-start-interval"));
        problems.field("retries", "health-retries").require(health.getRetries() >= 0,
                Integer.toUnsignedString(health.getRetries()) + " is too many");
        if (health.hasProbe()) {
            checkProbe(health, problems);
        }
        String kind = health.getTestCount() == 0 ? "NONE" : health.getTest(0);
        switch (kind) {
            case "NONE" -> {
                // The other settings are ignored, for example when an override file disables a health check.
            }
            case "CMD" -> test.require(health.getTestCount() > 1 && !health.getTest(1).isEmpty(),
                    "CMD needs a command and its arguments");
            case "CMD-SHELL" -> {
                test.require(health.getTestCount() > 1, "CMD-SHELL needs one line for the shell");
                test.warnIf(health.getTestCount() == 2 && health.getTest(1).isBlank(),
                        "the command is empty, so the check always passes");
                test.warnIf(health.getTestCount() > 2, "the shell runs only the first word after CMD-SHELL and gets"
                        + " the others as $0, $1 …, as with Docker: write the command as one string, or use CMD");
            }
            default -> test.warnIf(true,
                    quote(kind) + " is not a valid health check type, so no check runs: use NONE, CMD or CMD-SHELL");
        }
    }

    private static void checkProbe(HealthConfig health, ProblemCollector problems) {
        String path = health.getProbe().getHttpPath();
        int port = health.getProbe().getPort();
        String flag = path.isEmpty() ? "health-tcp" : "health-http";
        problems.field("probe", flag).require(health.getTestCount() == 0, "a probe replaces "
                + problems.spelling("health-cmd", "test and disable of healthcheck") + ": keep one of the two");
        problems.field("probe.port", flag).require(port >= 0 && port <= PortValidation.MAX_PORT, "the port "
                + Integer.toUnsignedString(port) + " is out of range: use 1 to " + PortValidation.MAX_PORT);
        problems.field("probe.http_path", flag).require(path.isEmpty() || PROBE_PATH.matcher(path).matches(),
                quote(path) + " is not a path such as /healthz: start with a slash, and percent-encode spaces, '#'"
                        + " and characters outside of ASCII");
        String host = health.getProbe().getHttpHost();
        if (!host.isEmpty()) {
            ProblemCollector hostProblems = problems.field("probe.http_host", "health-host");
            hostProblems.require(!path.isEmpty(),
                    "only an HTTP probe sends a host: add " + problems.spelling("--health-http", "health-http"));
            hostProblems.require(PROBE_HOST.matcher(host).matches(),
                    quote(host)
                            + " is not a host name such as shop.example.com: use ASCII, and no scheme or path");
        }
    }

    private static void checkHealthDuration(Duration duration, ProblemCollector problems) {
        if (problems.checkDuration(duration)) {
            problems.require(
                    Durations.compare(duration, Durations.ZERO) == 0
                            || Durations.compare(duration, MIN_HEALTH_DURATION) >= 0,
                    Durations.toString(duration) + " is too short: use 0 or at least 1ms");
        }
    }

    private static void checkRestart(RestartPolicy restart, ProblemCollector problems) {
        problems.field("condition", "restart condition").require(
                restart.getCondition() != RestartPolicy.Condition.UNRECOGNIZED,
                "not known to this manager: use NONE, ON_FAILURE or ANY");
        problems.field("delay", "restart-delay").checkDuration(restart.getDelay());
        problems.field("window", "restart-window").checkDuration(restart.getWindow());
        problems.field("max_delay", "restart-max-delay").checkDuration(restart.getMaxDelay());
    }

    private static void checkPlacement(Placement placement, ProblemCollector problems) {
        ProblemCollector constraints = problems.field("constraints", "constraint");
        constraints.requireAtMost(placement.getConstraintsCount(), SpecLimits.CONSTRAINTS);
        checkPreferences(placement.getPreferencesList(), problems.field("preferences", "placement-pref"));
        ProblemCollector platforms = problems.field("platforms", "platforms");
        platforms.requireAtMost(placement.getPlatformsCount(), SpecLimits.CONSTRAINTS);
        for (ImagePlatform platform : placement.getPlatformsList()) {
            platforms.checkNoNul(List.of(platform.getArchitecture(), platform.getOs()));
        }
        for (String constraint : placement.getConstraintsList()) {
            ProblemCollector entry = constraints.entry(constraint);
            if (entry.checkNoNul(List.of(constraint))) {
                Constraints.findError(constraint).ifPresent(entry::fail);
                Constraints.findWarning(constraint).ifPresent(warning -> entry.warnIf(true, warning));
            }
        }
    }

    private static void checkPreferences(List<PlacementPreference> preferences, ProblemCollector problems) {
        problems.requireAtMost(preferences.size(), SpecLimits.CONSTRAINTS);
        for (PlacementPreference preference : preferences) {
            String spreadKey = preference.getSpread().getSpreadDescriptor();
            ProblemCollector entry = problems.entry(spreadKey);
            entry.checkNoNul(List.of(spreadKey));
            entry.warnIf(LabelKey.parse(spreadKey).isEmpty(), "spreading over " + quote(spreadKey)
                    + " has no effect: tasks are spread over nodes in any case, and over groups of nodes with"
                    + " node.labels.LABEL");
        }
    }

    private static void checkResources(Resources resources, ProblemCollector problems) {
        ResourceAmounts limits = resources.getLimits();
        ResourceAmounts reservations = resources.getReservations();
        checkAmounts("limit-", limits, problems.field("limits"));
        checkAmounts("reserve-", reservations, problems.field("reservations"));
        problems.field("limits.pids", "limit-pids").warnIf(limits.getPids() < -1,
                limits.getPids() + " means no limit: use 0 or -1 for that");
        problems.field("reservations.pids", "limit-pids").require(reservations.getPids() == 0,
                "processes can be limited, not reserved");
        problems.field("limits.generic_resources", "generic-resource").require(limits.getGenericResourcesCount() == 0,
                "generic resources can be reserved, not limited");
        checkGenericResources(reservations.getGenericResourcesList(),
                problems.field("reservations.generic_resources", "generic-resource"));
        ProblemCollector swap = problems.field("swap_bytes", "memory-swap");
        swap.require(!resources.hasSwapBytes() || limits.getMemoryBytes() > 0,
                "swap requires a memory limit: give " + problems.spelling("limit-memory", "mem_limit")
                        + " as well");
        swap.require(resources.getSwapBytes() >= -1, "use a number of bytes, or -1 for no limit");
        problems.field("memory_swappiness", "memory-swappiness").require(
                resources.getMemorySwappiness() >= 0 && resources.getMemorySwappiness() <= 100,
                resources.getMemorySwappiness() + " is out of range: use 0 to 100");
    }

    private static void checkGenericResources(List<GenericResource> resources, ProblemCollector problems) {
        Set<String> countedKinds = new HashSet<>();
        for (GenericResource resource : resources) {
            boolean named = resource.hasNamedResourceSpec();
            String kind = GenericResourceKind.of(resource);
            ProblemCollector entry = problems.entry(kind);
            if (!entry.require(GENERIC_KIND.matcher(kind).matches(),
                    quote(kind) + " is not a valid resource kind: use a name that nodes declare, such as gpu")) {
                continue;
            }
            entry.warnIf(named, "a task gets any free " + kind + ", not necessarily "
                    + quote(resource.getNamedResourceSpec().getValue()) + ": request a count instead");
            entry.warnIf(GenericResourceKind.count(resource) <= 0, kind + " is ignored: reserve at least 1");
            entry.warnIf(!named && !countedKinds.add(kind), kind + " is given twice: the counts add up");
        }
    }

    private static void checkAmounts(String flagPrefix, ResourceAmounts amounts, ProblemCollector problems) {
        long nanoCpus = amounts.getNanoCpus();
        ProblemCollector cpu = problems.field("nano_cpus", flagPrefix + "cpu");
        cpu.require(nanoCpus == 0 || nanoCpus >= MIN_NANO_CPUS,
                "invalid cpu value " + SpecValueText.formatCpus(nanoCpus) + ": Must be at least 0.001");
        cpu.require(nanoCpus <= MAX_NANO_CPUS,
                "invalid cpu value " + SpecValueText.formatCpus(nanoCpus) + ": Must be at most "
                        + SpecValueText.formatCpus(MAX_NANO_CPUS));
        long bytes = amounts.getMemoryBytes();
        ProblemCollector memory = problems.field("memory_bytes", flagPrefix + "memory");
        memory.require(bytes == 0 || bytes >= MIN_MEMORY_BYTES,
                "invalid memory value " + bytes + ": Must be at least 4MiB");
        memory.require(bytes <= MAX_MEMORY_BYTES, "invalid memory value " + bytes + ": Must be at most 1PiB");
    }
}
