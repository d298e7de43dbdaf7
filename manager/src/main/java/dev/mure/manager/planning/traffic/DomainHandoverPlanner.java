package dev.mure.manager.planning.traffic;

import dev.mure.manager.planning.Changes;
import dev.mure.manager.planning.Plan;
import dev.mure.manager.planning.Planner;
import dev.mure.manager.state.spec.ServiceDomain;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.spec.domain.DomainText;
import dev.mure.v1.Domain;
import dev.mure.v1.Service;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Completes the handover of a domain once its new owner is ready, by removing the domain from the previous owner. That
 * one mutation switches the routes. The new owner's mark is cleared only afterwards, so that no partially applied plan
 * leaves a domain with two owners.
 */
public final class DomainHandoverPlanner implements Planner {

    @Override
    public Plan plan(ClusterState state, Changes changed, long nowMillis) {
        SortedMap<String, Service> previousOwners = new TreeMap<>();
        SortedMap<String, List<String>> changedMarks = new TreeMap<>();
        for (Service service : servicesToReconcile(state, changed)) {
            if (service.getPendingDomainsCount() == 0 || service.getRemoved()) {
                continue;
            }
            List<String> stillPending = new ArrayList<>();
            for (Domain domain : ServiceDomain.pendingFor(state, service)) {
                Service owner = ServiceDomain.ownerOf(state, domain).orElseThrow();
                Service edited = previousOwners.getOrDefault(owner.getId(), owner);
                // Of two services that are ready for the same domain, only the first gets it in this plan.
                if (new DomainReadiness(state, service).canTakeOver(domain) && hasDomain(edited, domain)) {
                    previousOwners.put(owner.getId(), DomainHandover.without(edited, domain));
                } else {
                    stillPending.add(DomainText.address(domain));
                }
            }
            if (stillPending.size() < service.getPendingDomainsCount()) {
                changedMarks.put(service.getId(), stillPending);
            }
        }
        Plan.Builder plan = new Plan.Builder();
        previousOwners.values().forEach(plan::put);
        changedMarks.forEach((id, pending) -> plan.put(previousOwners.getOrDefault(id, state.service(id).orElseThrow())
                .toBuilder().clearPendingDomains().addAllPendingDomains(pending).build()));
        return plan.build();
    }

    /** A service that has or had domains may have given up one that any other service is waiting for. */
    private static Collection<Service> servicesToReconcile(ClusterState state, Changes changed) {
        return changed.servicesIn(state).stream().anyMatch(service -> service.getEndpoint().getDomainsCount() > 0
                || service.getPrevious().getSpec().getEndpoint().getDomainsCount() > 0)
                        ? state.services()
                        : changed.affectedServicesIn(state);
    }

    private static boolean hasDomain(Service service, Domain domain) {
        return service.getEndpoint().getDomainsList().stream().map(DomainText::address)
                .anyMatch(DomainText.address(domain)::equals);
    }
}
