package dev.mure.manager.planning.explain;

import dev.mure.manager.planning.EffectiveTaskState;
import dev.mure.manager.planning.explain.Remediation.Advice;
import dev.mure.manager.planning.traffic.DomainReadiness;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.node.ShellQuoting;
import dev.mure.spec.domain.DomainLabels;
import dev.mure.spec.domain.DomainText;
import dev.mure.v1.Domain;
import dev.mure.v1.Service;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.Task;
import java.util.Map;
import java.util.Optional;

/** Finds and describes the domains on whose target port a task does not listen. */
public final class RefusedDomains {

    private RefusedDomains() {}

    static Optional<Cause.NotListening> of(ClusterState state, Task task) {
        if (task.getStatus().getContainer().getClosedPortsCount() == 0 || EffectiveTaskState.isLost(state, task)) {
            return Optional.empty();
        }
        return state.service(task.getServiceId()).flatMap(service -> new DomainReadiness(state, service)
                .refusedDomains(task).stream().findFirst()
                .map(domain -> new Cause.NotListening(service, task, domain)));
    }

    /** Describes the first task of the service that does not listen; empty if there is none. */
    public static String describe(ClusterState state, Service service) {
        if (service.getEndpoint().getDomainsCount() == 0) {
            return "";
        }
        return state.tasksOfService(service.getId()).stream().filter(TaskStates::isRunning)
                .flatMap(task -> of(state, task).stream()).findFirst()
                .map(cause -> SlotName.of(state, cause.task()) + ": " + summary(cause)).orElse("");
    }

    static String summary(Cause.NotListening cause) {
        return "nothing listens on port " + cause.domain().getTarget() + ", the target of "
                + DomainText.address(cause.domain());
    }

    static Advice advice(Cause.NotListening cause) {
        String address = DomainText.address(cause.domain());
        String domain = address + ":PORT"
                + DomainText.format(cause.domain().toBuilder().clearTarget().build()).substring(address.length());
        String flag = DomainLabels.domains(ServiceSpec.newBuilder().addAllLabels(cause.service().getLabelsList()))
                .entrySet().stream().filter(label -> DomainText.address(label.getValue()).equals(address))
                .map(Map.Entry<String, Domain>::getKey).findFirst()
                .map(key -> "--label-add " + ShellQuoting.quote(key + '=' + domain))
                .orElseGet(() -> "--domain-add " + ShellQuoting.quote(domain));
        return new Advice("unless the program is still starting, make it listen there on all addresses, not only on"
                + " 127.0.0.1, or give the domain the port that it uses",
                "mure service update " + flag + ' ' + cause.service().getName());
    }
}
