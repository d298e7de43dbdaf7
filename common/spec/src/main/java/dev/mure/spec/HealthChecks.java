package dev.mure.spec;

import dev.mure.spec.domain.DomainDefaults;
import dev.mure.v1.Domain;
import dev.mure.v1.HealthConfig;
import dev.mure.v1.IngressPort;
import dev.mure.v1.LastCheck;
import dev.mure.v1.PortConfig;
import dev.mure.v1.PortConfig.Protocol;
import dev.mure.v1.Revision;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.TaskState;
import dev.mure.v1.TaskStatus;
import java.util.Set;
import java.util.stream.Stream;

/** Interprets the health check of a spec. */
public final class HealthChecks {

    private static final Set<String> COMMAND_KINDS = Set.of("CMD", "CMD-SHELL");
    private static final int HTTP_PORT = 80;

    private HealthChecks() {}

    /** True if the spec has a probe or its own command. Engines treat an unknown kind of command like {@code NONE}. */
    public static boolean isDefined(HealthConfig health) {
        return health.hasProbe() || (health.getTestCount() > 1 && COMMAND_KINDS.contains(health.getTest(0)));
    }

    /** True if the revision's spec defines a health check, or is known to inherit one from its image. */
    public static boolean isDefined(Revision revision) {
        HealthConfig health = revision.getTask().getContainer().getHealth();
        return isDefined(health) || (revision.getImageDetails().getHealthCheck() && health.getTestCount() == 0);
    }

    /** Gives a probe without a port the target of the first domain or published TCP port, or else port 80. */
    public static ServiceSpec withProbePort(ServiceSpec spec) {
        HealthConfig health = spec.getTask().getContainer().getHealth();
        if (!health.hasProbe() || health.getProbe().getPort() != 0) {
            return spec;
        }
        int port = Stream.of(
                DomainDefaults.complete(spec.getEndpoint().getDomainsList()).stream().map(Domain::getTarget),
                spec.getEndpoint().getPortsList().stream().filter(ingress -> ingress.getProtocol() != Protocol.UDP)
                        .map(IngressPort::getTargetPort),
                spec.getTask().getPortsList().stream().filter(host -> host.getProtocol() != Protocol.UDP)
                        .map(PortConfig::getTargetPort))
                .flatMap(targets -> targets).filter(target -> target != 0).findFirst().orElse(HTTP_PORT);
        ServiceSpec.Builder builder = spec.toBuilder();
        builder.getTaskBuilder().getContainerBuilder().getHealthBuilder().getProbeBuilder().setPort(port);
        return builder.build();
    }

    /** Returns, for example, {@code " (last result: status 500)"}; empty unless a starting task has reported one. */
    public static String describeLastResult(TaskStatus status) {
        LastCheck check = status.getContainer().getLastCheck();
        if (status.getState() != TaskState.TASK_STATE_STARTING || check.getOutcome().isEmpty()) {
            return "";
        }
        return " (last result: " + check.getOutcome() + (check.getOutput().isEmpty() ? "" : ": " + check.getOutput())
                + ")";
    }
}
