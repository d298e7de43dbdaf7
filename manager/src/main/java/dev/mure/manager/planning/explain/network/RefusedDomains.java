package dev.mure.manager.planning.explain.network;

import dev.mure.manager.planning.explain.model.Advice;
import dev.mure.manager.planning.explain.model.Cause;
import dev.mure.manager.planning.explain.model.ProblemKind;
import dev.mure.manager.planning.explain.model.SlotName;
import dev.mure.manager.planning.task.EffectiveTaskState;
import dev.mure.manager.planning.traffic.DomainReadiness;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.spec.domain.DomainLabels;
import dev.mure.spec.domain.DomainText;
import dev.mure.v1.Domain;
import dev.mure.v1.Service;
import dev.mure.v1.Task;
import dev.mure.v1.Urgency;
import java.util.Optional;

/** Finds and describes the domains on whose target port a task does not listen. */
public final class RefusedDomains {

    private RefusedDomains() {}

    public static Optional<Cause> of(ClusterState state, Task task) {
        if (task.getStatus().getContainer().getClosedPortsCount() == 0 || EffectiveTaskState.isLost(state, task)) {
            return Optional.empty();
        }
        return state.service(task.getServiceId()).flatMap(service -> new DomainReadiness(state, service)
                .refusedDomains(task).stream().findFirst()
                .map(domain -> notListening(service, task, domain)));
    }

    /** Describes the first task of the service that does not listen; empty if there is none. */
    public static String describe(ClusterState state, Service service) {
        if (service.getEndpoint().getDomainsCount() == 0) {
            return "";
        }
        return state.tasksOfService(service.getId()).stream().filter(TaskStates::isRunning)
                .flatMap(task -> of(state, task).map(cause -> SlotName.of(state, task) + ": " + cause.summary())
                        .stream())
                .findFirst().orElse("");
    }

    /** Takes the domain with the task's own target. */
    private static Cause notListening(Service service, Task task, Domain domain) {
        // A task that is still starting gets no requests, and its rollout has a deadline.
        Urgency urgency = TaskStates.isRunning(task) ? Urgency.URGENCY_BROKEN : Urgency.URGENCY_NOTE;
        String summary =
                "nothing listens on port " + domain.getTarget() + ", the target of " + DomainText.address(domain);
        return new Cause(ProblemKind.NOT_LISTENING, urgency, summary, () -> advice(service, domain))
                .setError(summary)
                .setSince(task.getStatus().getAt());
    }

    private static Advice advice(Service service, Domain refused) {
        String address = DomainText.address(refused);
        String domain = address + ":PORT"
                + DomainText.format(refused.toBuilder().clearTarget().build()).substring(address.length());
        String flag = DomainLabels.updateFlag(service.getLabelsList(), address, domain);
        return new Advice("unless the program is still starting, make it listen there on all addresses, not only on"
                + " 127.0.0.1, or give the domain the port that it uses",
                "mure service update " + flag + ' ' + service.getName());
    }
}
