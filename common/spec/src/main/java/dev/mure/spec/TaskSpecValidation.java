package dev.mure.spec;

import static dev.mure.spec.SpecValidation.checkDuration;
import static dev.mure.spec.SpecValidation.checkLabels;
import static dev.mure.spec.SpecValidation.checkText;
import static dev.mure.spec.SpecValidation.quoted;
import static dev.mure.spec.SpecValidation.require;

import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Duration;
import com.google.protobuf.util.Durations;
import dev.mure.v1.ContainerSpec;
import dev.mure.v1.GenericResource;
import dev.mure.v1.HealthConfig;
import dev.mure.v1.Placement;
import dev.mure.v1.PlacementPreference;
import dev.mure.v1.ResourceAmounts;
import dev.mure.v1.Resources;
import dev.mure.v1.RestartPolicy;
import dev.mure.v1.TaskSpec;
import java.math.BigDecimal;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;

/** Checks what each task of a service is to run. */
final class TaskSpecValidation {

    /** The kernel's limit. */
    private static final int MAX_HOSTNAME = 64;
    private static final long MIN_NANO_CPUS = 1_000_000;
    private static final long MIN_MEMORY_BYTES = 4L << 20;
    /** More is a mistake, and reservations that stay below can be added up. */
    private static final long MAX_NANO_CPUS = 1_000_000L * 1_000_000_000;
    private static final long MAX_MEMORY_BYTES = 1L << 50;
    private static final String NODE_LABEL = "node.labels.";
    private static final Pattern GENERIC_KIND = Pattern.compile("[A-Za-z0-9][A-Za-z0-9_.-]{0,62}");
    private static final Duration MIN_HEALTH_TIME = Durations.fromMillis(1);

    private static final Pattern HOSTNAME = Pattern.compile("[a-zA-Z0-9](?:[a-zA-Z0-9_.-]*[a-zA-Z0-9])?");
    private static final Pattern SIGNAL =
            Pattern.compile("(?:SIG)?(?:HUP|INT|QUIT|ILL|TRAP|ABRT|IOT|BUS|FPE|KILL|USR1|SEGV|USR2|PIPE"
                    + "|ALRM|TERM|STKFLT|CHLD|CLD|CONT|STOP|TSTP|TTIN|TTOU|URG|XCPU|XFSZ|VTALRM|PROF|WINCH|IO|POLL|PWR|SYS"
                    + "|RTMIN(?:\\+(?:[1-9]|1[0-5]))?|RTMAX(?:-(?:[1-9]|1[0-4]))?)|[1-9]|[1-5][0-9]|6[0-4]");

    private TaskSpecValidation() {}

    /**
     * Checks a task spec.
     *
     * @throws InvalidSpecException with the first fault found
     */
    static void check(TaskSpec task) throws InvalidSpecException {
        checkContainer(task.getContainer());
        checkRestart(task.getRestart());
        checkPlacement(task.getPlacement());
        checkResources(task.getResources());
        EngineValidation.check(task);
    }

    private static void checkContainer(ContainerSpec container) throws InvalidSpecException {
        SpecValidation.checkImage(container.getImage());
        for (String variable : container.getEnvList()) {
            require(variable.indexOf('=') > 0, "env: " + quoted(variable) + " is not of the form KEY=value");
        }
        require(container.getDir().isEmpty() || container.getDir().startsWith("/"),
                "dir: " + quoted(container.getDir()) + " must be an absolute path");
        require(container.getHostname().isEmpty()
                || (container.getHostname().length() <= MAX_HOSTNAME
                        && HOSTNAME.matcher(container.getHostname()).matches()),
                "hostname: " + quoted(container.getHostname()) + " is not a valid host name of at most " + MAX_HOSTNAME
                        + " characters");
        checkLabels("container labels", container.getLabelsList());
        require(container.getStopSignal().isEmpty() || SIGNAL.matcher(container.getStopSignal()).matches(),
                "stop-signal: " + quoted(container.getStopSignal())
                        + " is not a signal: use a name such as SIGTERM or a number");
        checkDuration("stop-grace-period", container.getStopGracePeriod());
        checkHealth(container.getHealth());
        FileTargets.check(container);
        MountValidation.check(container.getMountsList());
        checkTexts(container);
    }

    /** Whatever else a container has. */
    private static void checkTexts(ContainerSpec container) throws InvalidSpecException {
        for (FieldDescriptor field : ContainerSpec.getDescriptor().getFields()) {
            if (field.getJavaType() == FieldDescriptor.JavaType.STRING) {
                Object value = container.getField(field);
                List<?> texts = value instanceof List<?> list ? list : List.of(value);
                checkText(field.getName().replace('_', '-'), texts.stream().map(String.class::cast).toList());
            }
        }
    }

    private static void checkHealth(HealthConfig health) throws InvalidSpecException {
        checkText("health-cmd", health.getTestList());
        checkHealthTime("health-interval", health.getInterval());
        checkHealthTime("health-timeout", health.getTimeout());
        checkHealthTime("health-start-period", health.getStartPeriod());
        checkHealthTime("health-start-interval", health.getStartInterval());
        require(health.getRetries() >= 0, "health-retries: " + Integer.toUnsignedString(health.getRetries())
                + " is too many");
        String kind = health.getTestCount() == 0 ? "" : health.getTest(0);
        switch (kind) {
            case "" -> require(health.getTestCount() == 0, "health-cmd: the first word must be NONE, CMD or CMD-SHELL");
            case "NONE" -> require(health.equals(HealthConfig.newBuilder().addTest("NONE").build()),
                    "no-healthcheck: conflicts with every other health option: leave one of them out");
            case "CMD" -> require(health.getTestCount() > 1 && !health.getTest(1).isEmpty(),
                    "health-cmd: CMD needs the words of a command");
            case "CMD-SHELL" -> require(health.getTestCount() == 2 && !health.getTest(1).isBlank(),
                    "health-cmd: CMD-SHELL needs one line for the shell");
            default -> throw new InvalidSpecException(
                    "health-cmd: " + quoted(kind) + " is not a kind of check: use NONE, CMD or CMD-SHELL");
        }
    }

    private static void checkHealthTime(String where, Duration time) throws InvalidSpecException {
        checkDuration(where, time);
        require(Durations.compare(time, Durations.ZERO) == 0 || Durations.compare(time, MIN_HEALTH_TIME) >= 0,
                where + ": " + Durations.toString(time) + " is too short: use 0 or at least 1ms");
    }

    private static void checkRestart(RestartPolicy restart) throws InvalidSpecException {
        require(restart.getCondition() != RestartPolicy.Condition.UNRECOGNIZED,
                "restart condition: not known to this manager: use NONE, ON_FAILURE or ANY");
        checkDuration("restart-delay", restart.getDelay());
        checkDuration("restart-window", restart.getWindow());
        checkDuration("restart-max-delay", restart.getMaxDelay());
    }

    private static void checkPlacement(Placement placement) throws InvalidSpecException {
        require(placement.getConstraintsCount() <= SpecLimits.CONSTRAINTS, "constraint: "
                + placement.getConstraintsCount() + " are too many: at most " + SpecLimits.CONSTRAINTS);
        checkPreferences(placement.getPreferencesList());
        checkText("constraint", placement.getConstraintsList());
        for (String constraint : placement.getConstraintsList()) {
            Optional<String> fault = Constraints.fault(constraint);
            if (fault.isPresent()) {
                throw new InvalidSpecException("constraint: " + fault.get());
            }
        }
    }

    private static void checkPreferences(List<PlacementPreference> preferences) throws InvalidSpecException {
        require(preferences.size() <= SpecLimits.CONSTRAINTS,
                "placement-pref: " + preferences.size() + " are too many: at most " + SpecLimits.CONSTRAINTS);
        for (PlacementPreference preference : preferences) {
            String over = preference.getSpread().getSpreadDescriptor();
            checkText("placement-pref", List.of(over));
            require(over.startsWith(NODE_LABEL) && over.length() > NODE_LABEL.length(),
                    "placement-pref: tasks can't be spread over " + quoted(over) + ": use " + NODE_LABEL + "LABEL");
        }
    }

    private static void checkResources(Resources resources) throws InvalidSpecException {
        ResourceAmounts limits = resources.getLimits();
        ResourceAmounts reservations = resources.getReservations();
        checkAmounts("limit-", limits);
        checkAmounts("reserve-", reservations);
        require(limits.getPids() >= 0, "limit-pids: " + limits.getPids() + " is too few");
        require(reservations.getPids() == 0, "limit-pids: processes can be limited, not reserved");
        require(limits.getGenericResourcesCount() == 0,
                "generic-resource: what nodes declare can be reserved, not limited");
        checkGeneric(reservations.getGenericResourcesList());
        require(!resources.hasSwapBytes() || limits.getMemoryBytes() > 0,
                "memory-swap: swap is counted beside a memory limit: give limit-memory as well");
        require(resources.getSwapBytes() >= -1, "memory-swap: use a number of bytes, or -1 for no limit");
        require(resources.getMemorySwappiness() >= 0 && resources.getMemorySwappiness() <= 100,
                "memory-swappiness: " + resources.getMemorySwappiness() + " is not possible: use 0 to 100");
    }

    private static void checkGeneric(List<GenericResource> resources) throws InvalidSpecException {
        Set<String> kinds = new HashSet<>();
        for (GenericResource resource : resources) {
            String kind = resource.getDiscreteResourceSpec().getKind();
            require(!resource.hasNamedResourceSpec(),
                    "generic-resource: a service can ask for a number of a kind, not for certain ones");
            require(GENERIC_KIND.matcher(kind).matches(), "generic-resource: " + quoted(kind)
                    + " is not the name of a kind: use letters, digits, '-', '_' and '.'");
            require(resource.getDiscreteResourceSpec().getValue() > 0, "generic-resource: " + kind + " needs a number");
            require(kinds.add(kind), "generic-resource: " + kind + " is given twice");
        }
    }

    private static void checkAmounts(String flags, ResourceAmounts amounts) throws InvalidSpecException {
        long nanoCpus = amounts.getNanoCpus();
        require(nanoCpus == 0 || nanoCpus >= MIN_NANO_CPUS,
                flags + "cpu: invalid cpu value " + cpus(nanoCpus) + ": Must be at least 0.001");
        require(nanoCpus <= MAX_NANO_CPUS, flags + "cpu: invalid cpu value " + cpus(nanoCpus) + ": Must be at most "
                + cpus(MAX_NANO_CPUS));
        long bytes = amounts.getMemoryBytes();
        require(bytes == 0 || bytes >= MIN_MEMORY_BYTES,
                flags + "memory: invalid memory value " + bytes + ": Must be at least 4MiB");
        require(bytes <= MAX_MEMORY_BYTES, flags + "memory: invalid memory value " + bytes + ": Must be at most 1PiB");
    }

    private static String cpus(long nanoCpus) {
        return BigDecimal.valueOf(nanoCpus, 9).stripTrailingZeros().toPlainString();
    }
}
