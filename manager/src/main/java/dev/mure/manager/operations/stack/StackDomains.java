package dev.mure.manager.operations.stack;

import dev.mure.docker.StackLabel;
import dev.mure.manager.planning.traffic.DomainHandover;
import dev.mure.manager.state.spec.ServiceDomain;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.spec.domain.DomainText;
import dev.mure.v1.Domain;
import dev.mure.v1.Mutation;
import dev.mure.v1.Service;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.StackStep;
import dev.mure.v1.StackStep.Progress;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Hands domains over between the services of a stack. The two steps need no order: the new owner's step adds the domain
 * as pending, and the previous owner keeps the domain through its own step, until the handover removes it.
 */
record StackDomains(TransactionBuilder transaction, boolean rollingBack) {

    /** True if other services have some of the spec's domains, and all of those services are in the spec's stack. */
    static boolean takesOver(ClusterState state, ServiceSpec spec) {
        Optional<String> stack = StackLabel.stackOf(spec.getLabelsList());
        List<Service> owners = ServiceDomain.requestedIn(spec).stream()
                .flatMap(domain -> ServiceDomain.ownerOf(state, domain).stream())
                .filter(owner -> !owner.getName().equals(spec.getName())).toList();
        return !owners.isEmpty() && stack.isPresent()
                && owners.stream().allMatch(owner -> StackLabel.belongsTo(owner.getLabelsList(), stack.get()));
    }

    /** Cancels the unfinished handovers of a deployment that is rolled back or replaced. */
    static void cancelHandovers(TransactionBuilder transaction, List<StackStep> steps) {
        for (StackStep step : steps) {
            Optional<Service> service = transaction.state().serviceByName(step.getServiceName());
            if (service.isPresent() && (step.getTouched() || step.getKept()) && !step.getFilesOnly()) {
                Service cancelled = service.get();
                for (Domain domain : ServiceDomain.pendingFor(transaction.state(), service.get())) {
                    cancelled = DomainHandover.without(cancelled, domain);
                }
                if (!cancelled.equals(service.get())) {
                    put(transaction, cancelled);
                }
            }
        }
    }

    /** Returns the domains that the service of a waiting step serves, and that the step takes from it. */
    List<Domain> released(StackStep step) {
        List<String> kept = claimedAddresses(step);
        return transaction.state().serviceByName(step.getServiceName()).stream()
                .flatMap(service -> ServiceDomain.servedBy(transaction.state(), service).stream())
                .filter(domain -> !kept.contains(DomainText.address(domain))).toList();
    }

    /** Returns those of a step's {@linkplain #released released} domains that the other step gives to its service. */
    List<Domain> passing(List<Domain> released, StackStep other) {
        List<String> claimed = claimedAddresses(other);
        return released.stream().filter(domain -> claimed.contains(DomainText.address(domain))).toList();
    }

    /** Gives a service back the domains that its step has just removed, because their new owners are not ready. */
    void retain(String serviceName, List<Domain> domains) {
        Optional<Service> service = transaction.state().serviceByName(serviceName);
        if (service.isPresent() && !domains.isEmpty()) {
            put(transaction, DomainHandover.with(service.get(), domains));
        }
    }

    /** Returns the names of the services from which this one is taking domains over. */
    List<String> previousOwners(String serviceName) {
        ClusterState state = transaction.state();
        return state.serviceByName(serviceName).stream()
                .flatMap(service -> ServiceDomain.pendingFor(state, service).stream())
                .flatMap(domain -> ServiceDomain.ownerOf(state, domain).stream()).map(Service::getName).toList();
    }

    /** Returns the name and path of each domain that the step's service has once the step is applied. */
    private List<String> claimedAddresses(StackStep step) {
        if (step.getGoes()) {
            return List.of();
        }
        Stream<Domain> domains = step.getProgress() == Progress.WAITING && !step.getFilesOnly()
                ? ServiceDomain.requestedIn((rollingBack ? step.getBefore() : step.getNext()).getSpec()).stream()
                : transaction.state().serviceByName(step.getServiceName()).stream()
                        .flatMap(service -> service.getEndpoint().getDomainsList().stream());
        return domains.map(DomainText::address).toList();
    }

    private static void put(TransactionBuilder transaction, Service service) {
        transaction.add(List.of(Mutation.newBuilder().setPutService(service).build()));
    }
}
