package dev.mure.manager.operations.domain;

import dev.mure.manager.planning.network.AllocatedRanges;
import dev.mure.manager.state.spec.ServiceDomain;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.spec.domain.DomainText;
import dev.mure.spec.domain.ProtectionBypass;
import dev.mure.spec.domain.ProtectionChange;
import dev.mure.v1.Domain;
import dev.mure.v1.Mutation;
import dev.mure.v1.Service;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/** Warns about the addresses that a request leaves served without their protection. */
public final class ProtectionWarnings {
    private ProtectionWarnings() {}

    /** Returns the warnings for the result of a request's mutations. */
    public static List<String> of(ClusterState state, List<Mutation> mutations) {
        Map<String, Service> after = new TreeMap<>();
        boolean affectsDomains = false;
        for (Mutation mutation : mutations) {
            if (mutation.hasPutService()) {
                Service service = mutation.getPutService();
                after.put(service.getId(), service);
                affectsDomains |= ServiceDomain.differ(state.service(service.getId()), Optional.of(service));
            }
        }
        if (!affectsDomains) {
            return List.of();
        }
        Map<String, String> byAddress = new LinkedHashMap<>();
        Set<String> warnings = new LinkedHashSet<>();
        for (Service service : after.values()) {
            warnings.addAll(allowedTasks(state, service));
            List<ProtectionBypass> added = ProtectionBypass.among(service.getEndpoint().getDomainsList());
            state.service(service.getId())
                    .ifPresent(old -> added.removeAll(ProtectionBypass.among(old.getEndpoint().getDomainsList())));
            added.forEach(bypass -> byAddress.put(DomainText.address(bypass.open()),
                    bypass.summary() + ": " + bypass.advice()));
        }
        state.services().forEach(service -> after.putIfAbsent(service.getId(), service));
        ProtectionChange.losses(afterHandovers(state.services()), afterHandovers(after.values()))
                .forEach(loss -> byAddress.putIfAbsent(loss.address(), loss.warning()));
        warnings.addAll(byAddress.values());
        return List.copyOf(warnings);
    }

    /** Warns about each range that is new in the service's allow lists and includes tasks. */
    private static List<String> allowedTasks(ClusterState state, Service service) {
        Set<String> known = new HashSet<>();
        state.service(service.getId()).ifPresent(
                old -> old.getEndpoint().getDomainsList().forEach(domain -> known.addAll(domain.getAllowList())));
        List<String> warnings = new ArrayList<>();
        for (Domain domain : service.getEndpoint().getDomainsList()) {
            for (String range : domain.getAllowList()) {
                if (known.add(range) && AllocatedRanges.of(state).includesTasks(range)) {
                    warnings.add("allow=" + range + " of domain " + DomainText.address(domain)
                            + " includes addresses of tasks, so it admits containers of any stack:"
                            + " narrow the range unless that is meant");
                }
            }
        }
        return warnings;
    }

    /** Returns the domains that the services have once each pending one has passed to its new owner. */
    private static List<Domain> afterHandovers(Collection<Service> services) {
        Map<String, Domain> byAddress = new TreeMap<>();
        for (Service service : services) {
            for (Domain domain : service.getEndpoint().getDomainsList()) {
                String address = DomainText.address(domain);
                if (!service.getRemoved()
                        && (service.getPendingDomainsList().contains(address) || !byAddress.containsKey(address))) {
                    byAddress.put(address, domain);
                }
            }
        }
        return List.copyOf(byAddress.values());
    }
}
