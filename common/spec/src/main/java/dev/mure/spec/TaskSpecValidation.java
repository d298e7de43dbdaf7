package dev.mure.spec;

import static dev.mure.spec.SpecValidation.quoted;

import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Duration;
import com.google.protobuf.util.Durations;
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
import java.math.BigDecimal;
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
    private static final Pattern GENERIC_KIND = Pattern.compile("[A-Za-z0-9][A-Za-z0-9_.-]{0,62}");
    private static final Duration MIN_HEALTH_TIME = Durations.fromMillis(1);

    private static final Pattern HOSTNAME = Pattern.compile("[a-zA-Z0-9](?:[a-zA-Z0-9_.-]*[a-zA-Z0-9])?");
    private static final Pattern SIGNAL =
            Pattern.compile("(?:SIG)?(?:HUP|INT|QUIT|ILL|TRAP|ABRT|IOT|BUS|FPE|KILL|USR1|SEGV|USR2|PIPE"
                    + "|ALRM|TERM|STKFLT|CHLD|CLD|CONT|STOP|TSTP|TTIN|TTOU|URG|XCPU|XFSZ|VTALRM|PROF|WINCH|IO|POLL|PWR|SYS"
                    + "|RTMIN(?:\\+(?:[1-9]|1[0-5]))?|RTMAX(?:-(?:[1-9]|1[0-4]))?)|[1-9]|[1-5][0-9]|6[0-4]",
                    Pattern.CASE_INSENSITIVE);

    private TaskSpecValidation() {}

    static void check(TaskSpec task, ProblemCollector check) {
        checkContainer(task.getContainer(), check.field("container"));
        checkRestart(task.getRestart(), check.field("restart"));
        checkPlacement(task.getPlacement(), check.field("placement"));
        checkResources(task.getResources(), check.field("resources"));
        EngineValidation.check(task, check);
    }

    static void checkImage(String image, ProblemCollector container) {
        container.field("image", "image").require(ImageReference.isValid(image), image.isEmpty()
                ? "image reference must be provided, for example redis:3.0.6"
                : quoted(image) + " is not a valid repository/tag: use [HOST[:PORT]/]NAME[:TAG][@DIGEST],"
                        + " the name in lower case");
    }

    private static void checkContainer(ContainerSpec container, ProblemCollector check) {
        checkImage(container.getImage(), check);
        for (String variable : container.getEnvList()) {
            check.field("env", "env").require(variable.indexOf('=') > 0,
                    quoted(variable) + " is not of the form KEY=value");
        }
        String dir = container.getDir();
        check.field("dir", "dir").require(dir.isEmpty() || dir.startsWith("/"),
                quoted(dir) + " must be an absolute path");
        String hostname = container.getHostname();
        check.field("hostname", "hostname").require(
                hostname.isEmpty() || (hostname.length() <= MAX_HOSTNAME && HOSTNAME.matcher(hostname).matches()),
                quoted(hostname) + " is not a valid host name of at most " + MAX_HOSTNAME + " characters");
        check.field("labels", "container labels").labels(container.getLabelsList());
        String signal = container.getStopSignal();
        check.field("stop_signal", "stop-signal").require(signal.isEmpty() || SIGNAL.matcher(signal).matches(),
                quoted(signal) + " is not a signal: use a name such as SIGTERM or a number");
        check.field("stop_grace_period", "stop-grace-period").duration(container.getStopGracePeriod());
        checkHealth(container.getHealth(), check.field("health"));
        FileTargets.check(container, check);
        MountValidation.check(container.getMountsList(), check.field("mounts", "mount"));
        checkTexts(container, check);
    }

    /** Rejects NUL characters in all string fields of the container. */
    private static void checkTexts(ContainerSpec container, ProblemCollector check) {
        for (FieldDescriptor field : ContainerSpec.getDescriptor().getFields()) {
            if (field.getJavaType() == FieldDescriptor.JavaType.STRING) {
                Object value = container.getField(field);
                List<?> texts = value instanceof List<?> list ? list : List.of(value);
                check.field(field.getName(), field.getName().replace('_', '-'))
                        .texts(texts.stream().map(String.class::cast).toList());
            }
        }
    }

    private static void checkHealth(HealthConfig health, ProblemCollector check) {
        ProblemCollector test = check.field("test", "health-cmd");
        test.texts(health.getTestList());
        checkHealthTime(health.getInterval(), check.field("interval", "health-interval"));
        checkHealthTime(health.getTimeout(), check.field("timeout", "health-timeout"));
        checkHealthTime(health.getStartPeriod(), check.field("start_period", "health-start-period"));
        checkHealthTime(health.getStartInterval(), check.field("start_interval", "health-start-interval"));
        check.field("retries", "health-retries").require(health.getRetries() >= 0,
                Integer.toUnsignedString(health.getRetries()) + " is too many");
        String kind = health.getTestCount() == 0 ? "" : health.getTest(0);
        switch (kind) {
            case "" -> test.require(health.getTestCount() == 0, "the first word must be NONE, CMD or CMD-SHELL");
            case "NONE" -> {
                // The other settings are ignored, for example when an override file disables a health check.
            }
            case "CMD" -> test.require(health.getTestCount() > 1 && !health.getTest(1).isEmpty(),
                    "CMD needs the words of a command");
            case "CMD-SHELL" -> {
                test.require(health.getTestCount() > 1 && !health.getTest(1).isBlank(),
                        "CMD-SHELL needs one line for the shell");
                test.warnIf(health.getTestCount() > 2, "the shell runs only the first word after CMD-SHELL and gets"
                        + " the others as $0, $1 …, as with Docker: write the command as one string, or use CMD");
            }
            default -> test.fail(quoted(kind) + " is not a kind of check: use NONE, CMD or CMD-SHELL");
        }
    }

    private static void checkHealthTime(Duration time, ProblemCollector check) {
        if (check.duration(time)) {
            check.require(Durations.compare(time, Durations.ZERO) == 0 || Durations.compare(time, MIN_HEALTH_TIME) >= 0,
                    Durations.toString(time) + " is too short: use 0 or at least 1ms");
        }
    }

    private static void checkRestart(RestartPolicy restart, ProblemCollector check) {
        check.field("condition", "restart condition").require(
                restart.getCondition() != RestartPolicy.Condition.UNRECOGNIZED,
                "not known to this manager: use NONE, ON_FAILURE or ANY");
        check.field("delay", "restart-delay").duration(restart.getDelay());
        check.field("window", "restart-window").duration(restart.getWindow());
        check.field("max_delay", "restart-max-delay").duration(restart.getMaxDelay());
    }

    private static void checkPlacement(Placement placement, ProblemCollector check) {
        ProblemCollector constraints = check.field("constraints", "constraint");
        constraints.atMost(placement.getConstraintsCount(), SpecLimits.CONSTRAINTS);
        checkPreferences(placement.getPreferencesList(), check.field("preferences", "placement-pref"));
        ProblemCollector platforms = check.field("platforms", "platforms");
        platforms.atMost(placement.getPlatformsCount(), SpecLimits.CONSTRAINTS);
        for (ImagePlatform platform : placement.getPlatformsList()) {
            platforms.texts(List.of(platform.getArchitecture(), platform.getOs()));
        }
        for (String constraint : placement.getConstraintsList()) {
            ProblemCollector entry = constraints.entry(constraint);
            if (entry.texts(List.of(constraint))) {
                Constraints.fault(constraint).ifPresent(entry::fail);
            }
        }
    }

    private static void checkPreferences(List<PlacementPreference> preferences, ProblemCollector check) {
        check.atMost(preferences.size(), SpecLimits.CONSTRAINTS);
        for (PlacementPreference preference : preferences) {
            String over = preference.getSpread().getSpreadDescriptor();
            ProblemCollector entry = check.entry(over);
            entry.texts(List.of(over));
            entry.warnIf(LabelKey.parse(over).isEmpty(), "spreading over " + quoted(over)
                    + " has no effect: tasks are spread over nodes in any case, and over groups of nodes with"
                    + " node.labels.LABEL");
        }
    }

    private static void checkResources(Resources resources, ProblemCollector check) {
        ResourceAmounts limits = resources.getLimits();
        ResourceAmounts reservations = resources.getReservations();
        checkAmounts("limit-", limits, check.field("limits"));
        checkAmounts("reserve-", reservations, check.field("reservations"));
        check.field("limits.pids", "limit-pids").require(limits.getPids() >= -1,
                limits.getPids() + " is too few: use 0 or -1 for no limit");
        check.field("reservations.pids", "limit-pids").require(reservations.getPids() == 0,
                "processes can be limited, not reserved");
        check.field("limits.generic_resources", "generic-resource").require(limits.getGenericResourcesCount() == 0,
                "what nodes declare can be reserved, not limited");
        checkGeneric(reservations.getGenericResourcesList(),
                check.field("reservations.generic_resources", "generic-resource"));
        ProblemCollector swap = check.field("swap_bytes", "memory-swap");
        swap.require(!resources.hasSwapBytes() || limits.getMemoryBytes() > 0,
                "swap is counted beside a memory limit: give " + check.term("limit-memory", "mem_limit") + " as well");
        swap.require(resources.getSwapBytes() >= -1, "use a number of bytes, or -1 for no limit");
        check.field("memory_swappiness", "memory-swappiness").require(
                resources.getMemorySwappiness() >= 0 && resources.getMemorySwappiness() <= 100,
                resources.getMemorySwappiness() + " is not possible: use 0 to 100");
    }

    private static void checkGeneric(List<GenericResource> resources, ProblemCollector check) {
        Set<String> counted = new HashSet<>();
        for (GenericResource resource : resources) {
            boolean named = resource.hasNamedResourceSpec();
            String kind = GenericResourceKind.of(resource);
            ProblemCollector entry = check.entry(kind);
            if (!entry.require(GENERIC_KIND.matcher(kind).matches(),
                    quoted(kind) + " is not the name of a kind: use letters, digits, '-', '_' and '.'")) {
                continue;
            }
            entry.warnIf(named, "a task gets any free " + kind + ", not necessarily "
                    + quoted(resource.getNamedResourceSpec().getValue()) + ": ask for a number of them");
            entry.require(named || resource.getDiscreteResourceSpec().getValue() > 0, kind + " needs a number");
            entry.require(named || counted.add(kind), kind + " is given twice");
        }
    }

    private static void checkAmounts(String flags, ResourceAmounts amounts, ProblemCollector check) {
        long nanoCpus = amounts.getNanoCpus();
        ProblemCollector cpu = check.field("nano_cpus", flags + "cpu");
        cpu.require(nanoCpus == 0 || nanoCpus >= MIN_NANO_CPUS,
                "invalid cpu value " + cpus(nanoCpus) + ": Must be at least 0.001");
        cpu.require(nanoCpus <= MAX_NANO_CPUS,
                "invalid cpu value " + cpus(nanoCpus) + ": Must be at most " + cpus(MAX_NANO_CPUS));
        long bytes = amounts.getMemoryBytes();
        ProblemCollector memory = check.field("memory_bytes", flags + "memory");
        memory.require(bytes == 0 || bytes >= MIN_MEMORY_BYTES,
                "invalid memory value " + bytes + ": Must be at least 4MiB");
        memory.require(bytes <= MAX_MEMORY_BYTES, "invalid memory value " + bytes + ": Must be at most 1PiB");
    }

    private static String cpus(long nanoCpus) {
        return BigDecimal.valueOf(nanoCpus, 9).stripTrailingZeros().toPlainString();
    }
}
