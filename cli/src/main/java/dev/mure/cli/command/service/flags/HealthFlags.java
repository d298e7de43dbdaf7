package dev.mure.cli.command.service.flags;

import com.google.protobuf.Descriptors.FieldDescriptor;
import dev.mure.cli.command.FieldFlag;
import dev.mure.cli.command.FlagSpecs;
import dev.mure.cli.command.Flags;
import dev.mure.cli.process.CliUsageException;
import dev.mure.docker.PortText;
import dev.mure.v1.ContainerSpec;
import dev.mure.v1.HealthConfig;
import dev.mure.v1.HealthProbe;
import dev.mure.v1.ServiceSpec;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The flags of the health check. */
final class HealthFlags {
    static final List<FieldFlag> FIELDS = List.of(
            new FieldFlag("", "--health-cmd", "COMMAND",
                    "Health check command, run by the image's shell; exit code 0 = healthy. Empty: the image's own"
                            + " check.",
                    "task.container.health.test", HealthFlags::shellCommand),
            new FieldFlag("", "--health-http", "PATH[:PORT]",
                    "Health check without a shell: the node requests this path and expects a status from 200 to 399."
                            + " Without a port: the target of the first domain or published port, or else 80.",
                    "task.container.health.probe", HealthFlags::httpProbe),
            new FieldFlag("", "--health-tcp", "PORT", "Health check without a shell: the node connects to this port.",
                    "task.container.health.probe", HealthFlags::tcpProbe),
            FieldFlag.of("--health-host", "HOST",
                    "Host header for --health-http, which then also sends 'X-Forwarded-Proto: https'. Empty:"
                            + " localhost:PORT (default).",
                    "task.container.health.probe.http_host"),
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
    private static final List<String> CHECK_FLAGS = List.of("--health-cmd", "--health-http", "--health-tcp");
    private static final Pattern PATH_AND_PORT = Pattern.compile("(.*):([0-9]*)");
    private static final String EXPECTED_HTTP = "a path with an optional port, such as /healthz or /healthz:8080";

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
            String host = container.getHealth().getProbe().getHttpHost();
            removeReplacedCheck(flags, container);
            FIELDS.forEach(flag -> flag.apply(flags, spec));
            if (flags.has("--health-host") && container.getHealth().getProbe().getHttpPath().isEmpty()) {
                throw new CliUsageException("health-host can only be used with an HTTP probe: add --health-http");
            }
            if (flags.has("--health-http") && !flags.has("--health-host")) {
                container.getHealthBuilder().getProbeBuilder().setHttpHost(host);
            }
        }
        boolean disabled =
                container.getHealth().getTestCount() > 0 && container.getHealth().getTest(0).equals(NO_CHECK);
        boolean empty = container.hasHealth() && container.getHealth().equals(HealthConfig.getDefaultInstance());
        if (empty || (flags.has("--no-healthcheck") && disabled)) {
            container.clearHealth();
        }
    }

    private static void removeReplacedCheck(Flags flags, ContainerSpec.Builder container) {
        List<String> checks = CHECK_FLAGS.stream().filter(flags::has).toList();
        if (checks.size() > 1) {
            throw new CliUsageException(checks.get(0) + " conflicts with " + checks.get(1)
                    + ": a service has one health check");
        }
        if ("".equals(flags.value("--health-cmd"))) {
            container.clearHealth();
        } else if (!checks.isEmpty()) {
            container.getHealthBuilder().clearTest().clearProbe();
        }
    }

    private static Object httpProbe(Flags flags, String name, FieldDescriptor field) {
        String text = String.valueOf(flags.value(name));
        if (!text.startsWith("/")) {
            throw Flags.invalid(name, text, EXPECTED_HTTP);
        }
        Matcher withPort = PATH_AND_PORT.matcher(text);
        return withPort.matches()
                ? HealthProbe.newBuilder().setHttpPath(withPort.group(1))
                        .setPort(Flags.parse(name, text, _ -> PortText.parsePort(withPort.group(2), EXPECTED_HTTP)))
                        .build()
                : HealthProbe.newBuilder().setHttpPath(text).build();
    }

    private static Object tcpProbe(Flags flags, String name, FieldDescriptor field) {
        return HealthProbe.newBuilder().setPort(Flags.parse(name, String.valueOf(flags.value(name)),
                text -> PortText.parsePort(text, "a port from 1 to 65535"))).build();
    }

    static String formatHttp(HealthProbe probe) {
        boolean withPort = !probe.getHttpPath().isEmpty() && probe.getPort() != 0;
        return withPort ? probe.getHttpPath() + ':' + probe.getPort() : probe.getHttpPath();
    }

    static String formatTcp(HealthProbe probe) {
        return probe.getHttpPath().isEmpty() ? String.valueOf(probe.getPort()) : "";
    }

    private static Object shellCommand(Flags flags, String name, FieldDescriptor field) {
        String line = String.valueOf(flags.value(name));
        return line.isEmpty() ? List.of() : List.of("CMD-SHELL", line);
    }
}
