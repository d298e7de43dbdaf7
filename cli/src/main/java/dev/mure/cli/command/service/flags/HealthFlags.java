package dev.mure.cli.command.service.flags;

import com.google.protobuf.Descriptors.FieldDescriptor;
import dev.mure.cli.command.FieldFlag;
import dev.mure.cli.command.FlagSpecs;
import dev.mure.cli.command.Flags;
import dev.mure.cli.process.CliUsageException;
import dev.mure.v1.ContainerSpec;
import dev.mure.v1.HealthConfig;
import dev.mure.v1.ServiceSpec;
import java.util.List;

/** The flags of the health check. */
final class HealthFlags {
    static final List<FieldFlag> FIELDS = List.of(
            new FieldFlag("", "--health-cmd", "COMMAND",
                    "Health check command, run by the image's shell; exit code 0 = healthy. Empty: the image's own"
                            + " check.",
                    "task.container.health.test", HealthFlags::shellCommand),
            FieldFlag.of("--health-interval", "DURATION", "Time between two checks. Default 30s.",
                    "task.container.health.interval"),
            FieldFlag.of("--health-retries", "COUNT", "Consecutive failures that make a task unhealthy. Default 3.",
                    "task.container.health.retries"),
            FieldFlag.of("--health-timeout", "DURATION", "Timeout of each check. Default 30s.",
                    "task.container.health.timeout"),
            FieldFlag.of("--health-start-period", "DURATION",
                    "Time after the start in which failures don't count. Default 0s.",
                    "task.container.health.start_period"),
            FieldFlag.of("--health-start-interval", "DURATION",
                    "Time between two checks in the start period. Default 5s.",
                    "task.container.health.start_interval"));
    private static final String NO_CHECK = "NONE";

    private HealthFlags() {}

    static void declare(FlagSpecs specs) {
        FIELDS.forEach(flag -> flag.declare(specs));
        specs.flag("--no-healthcheck", "Disable health checks, including the image's own.");
    }

    static void apply(Flags flags, ServiceSpec.Builder spec) {
        ContainerSpec.Builder container = spec.getTaskBuilder().getContainerBuilder();
        boolean anyGiven = FIELDS.stream().anyMatch(flag -> flags.has(flag.name()));
        if (flags.isSet("--no-healthcheck")) {
            if (anyGiven) {
                throw new CliUsageException("--no-healthcheck conflicts with --health-* options");
            }
            container.setHealth(HealthConfig.newBuilder().addTest(NO_CHECK));
            return;
        }
        if (anyGiven) {
            if ("".equals(flags.value("--health-cmd"))) {
                container.clearHealth();
            }
            FIELDS.forEach(flag -> flag.apply(flags, spec));
        }
        boolean disabled =
                container.getHealth().getTestCount() > 0 && container.getHealth().getTest(0).equals(NO_CHECK);
        boolean empty = container.hasHealth() && container.getHealth().equals(HealthConfig.getDefaultInstance());
        if (empty || (flags.has("--no-healthcheck") && disabled)) {
            container.clearHealth();
        }
    }

    private static Object shellCommand(Flags flags, String name, FieldDescriptor field) {
        String line = String.valueOf(flags.value(name));
        return line.isEmpty() ? List.of() : List.of("CMD-SHELL", line);
    }
}
