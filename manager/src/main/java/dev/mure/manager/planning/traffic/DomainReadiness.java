package dev.mure.manager.planning.traffic;

import dev.mure.manager.planning.service.RolloutStates;
import dev.mure.manager.planning.task.EffectiveTaskState;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.spec.domain.DomainText;
import dev.mure.v1.Domain;
import dev.mure.v1.Revision;
import dev.mure.v1.Service;
import dev.mure.v1.TargetPort;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import java.util.List;
import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.stream.Stream;

/** Determines whether a service's tasks accept connections for its domains, and whether they have to. */
public final class DomainReadiness {

    private final ClusterState state;
    private final Service service;
    private final TaskTargets targets;

    public DomainReadiness(ClusterState state, Service service) {
        this.state = state;
        this.service = service;
        this.targets = new TaskTargets(state, service);
    }

    /** Returns the ports that the task's agent probes, sorted. */
    public List<Integer> probedPorts(Task task) {
        return ports(domains(task));
    }

    /**
     * Returns the ports that must accept a connection before the task counts as running, sorted. Only rollouts wait,
     * and only for domains that the service has served, so that a domain that never worked blocks no update.
     */
    public List<Integer> awaitedPorts(Task task) {
        if (!awaitsPorts(state, service)
                || !TaskStates.isBefore(task.getStatus().getState(), TaskState.TASK_STATE_RUNNING)) {
            return List.of();
        }
        NavigableSet<String> served = recordedAsServed(task.getRevision());
        return ports(domains(task).filter(domain -> served.contains(DomainText.address(domain))));
    }

    /** True if the service's starting tasks may have awaited ports. */
    public static boolean awaitsPorts(ClusterState state, Service service) {
        return service.getEndpoint().getDomainsCount() > 0 && hasUnfinishedRollout(state, service);
    }

    /** Returns the name and path of each domain that a running task serves, or that the service served earlier. */
    public NavigableSet<String> servedDomains() {
        NavigableSet<String> served = recordedAsServed(service.getRevision());
        for (Task task : state.tasksOfService(service.getId())) {
            domains(task).filter(domain -> accepts(task, domain.getTarget())).map(DomainText::address)
                    .forEach(served::add);
        }
        return served;
    }

    /**
     * True if the service is stable, and all its running tasks accept connections for the domain. A redirect needs no
     * task, and a service that is scaled to 0 will never have one.
     */
    boolean canTakeOver(Domain domain) {
        if (!domain.getRedirect().isEmpty()
                || (service.hasReplicated() && service.getReplicated().getReplicas() == 0)) {
            return true;
        }
        if (hasUnfinishedRollout(state, service)
                || state.currentRevision(service).filter(Revision::getStable).isEmpty()) {
            return false;
        }
        List<Task> running = state.tasksOfService(service.getId()).stream()
                .filter(task -> TaskStates.isDesired(task) && EffectiveTaskState.isRunning(state, task)).toList();
        return !running.isEmpty() && running.stream().allMatch(task -> accepts(task, domain.getTarget()));
    }

    private static boolean hasUnfinishedRollout(ClusterState state, Service service) {
        return state.rollout(service.getId())
                .filter(RolloutStates::isUnfinished).isPresent();
    }

    /** True if the task runs and has accepted a connection at the port. */
    private boolean accepts(Task task, int port) {
        return TaskStates.isRunning(task) && task.getStatus().getContainer().getOpenPortsList().contains(port);
    }

    /** Returns the domains, with the task's targets, on whose port the task's agent finds nothing listening. */
    public List<Domain> refusedDomains(Task task) {
        List<Integer> closed = task.getStatus().getContainer().getClosedPortsList();
        return closed.isEmpty() || !TaskStates.isLive(task)
                ? List.of()
                : domains(task).filter(domain -> closed.contains(domain.getTarget())).toList();
    }

    private NavigableSet<String> recordedAsServed(long revision) {
        NavigableSet<String> served = new TreeSet<>();
        state.revision(service.getId(), revision).map(Revision::getTargetPortsList).orElse(List.of()).stream()
                .filter(TargetPort::getServed).map(TargetPort::getDomain).forEach(served::add);
        return served;
    }

    private Stream<Domain> domains(Task task) {
        return service.getEndpoint().getDomainsCount() == 0
                ? Stream.empty()
                : targets.endpointOf(task).getDomainsList().stream().filter(domain -> domain.getRedirect().isEmpty());
    }

    private static List<Integer> ports(Stream<Domain> domains) {
        return domains.map(Domain::getTarget).distinct().sorted().toList();
    }
}
