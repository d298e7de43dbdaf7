package dev.mure.manager.planning.traffic;

import com.google.protobuf.util.Durations;
import dev.mure.manager.state.spec.ServiceDomain;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.spec.SpecDefaults;
import dev.mure.spec.domain.DomainLabels;
import dev.mure.spec.domain.DomainText;
import dev.mure.v1.Domain;
import dev.mure.v1.Service;
import dev.mure.v1.ServiceSpec;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableSet;
import java.util.TreeSet;

/**
 * Edits services for the handover of a domain. Meanwhile both services have the domain, and the new owner marks it as
 * pending: its tasks have the port, but get no requests. {@link DomainHandoverPlanner} completes the handover.
 */
public final class DomainHandover {

    private DomainHandover() {}

    /** Marks as pending those domains of a service that is about to be stored which another service serves. */
    public static Service.Builder markPending(ClusterState state, Service.Builder service) {
        service.clearPendingDomains();
        if (service.getEndpoint().getDomainsCount() == 0) {
            return service;
        }
        NavigableSet<String> servedByOthers = new TreeSet<>();
        ServiceDomain.all(state).filter(served -> !served.service().getId().equals(service.getId()))
                .forEach(served -> servedByOthers.add(DomainText.address(served.domain())));
        return service.addAllPendingDomains(service.getEndpoint().getDomainsList().stream().map(DomainText::address)
                .filter(servedByOthers::contains).toList());
    }

    /** Returns the service with additional domains. */
    public static Service with(Service service, List<Domain> added) {
        List<Domain> domains = new ArrayList<>(service.getEndpoint().getDomainsList());
        domains.addAll(added);
        return withDomains(service, domains).build();
    }

    /**
     * Returns the service without the domain of this name and path, and without the settings that would make its spec
     * invalid: a label that declares the domain, and shares of requests if it gets none any more.
     */
    public static Service without(Service service, Domain domain) {
        String address = DomainText.address(domain);
        List<Domain> remaining = service.getEndpoint().getDomainsList().stream()
                .filter(other -> !DomainText.address(other).equals(address)).toList();
        Service.Builder changed = withDomains(service, remaining).clearPendingDomains().addAllPendingDomains(
                service.getPendingDomainsList().stream().filter(other -> !other.equals(address)).toList());
        NavigableSet<String> obsoleteLabels = new TreeSet<>();
        DomainLabels.domains(ServiceSpec.newBuilder().addAllLabels(service.getLabelsList())).forEach((key, other) -> {
            if (DomainText.address(other).equals(address)) {
                obsoleteLabels.add(key);
            }
        });
        if (service.getUpdate().getSharesCount() > 0
                && remaining.stream().noneMatch(other -> other.getRedirect().isEmpty())) {
            changed.getUpdateBuilder().clearShares();
            obsoleteLabels.addAll(List.of(DomainLabels.SHARES, DomainLabels.CANARY_WAIT));
            if (!service.getUpdate().hasCanary()) {
                changed.getUpdateBuilder().setCanaryWait(Durations.ZERO);
            }
        }
        return changed.clearLabels().addAllLabels(
                service.getLabelsList().stream().filter(label -> !obsoleteLabels.contains(label.getKey())).toList())
                .build();
    }

    /** Stores the endpoint as an update would, so that the next update finds no difference. */
    private static Service.Builder withDomains(Service service, List<Domain> domains) {
        ServiceSpec completed = SpecDefaults.complete(ServiceSpec.newBuilder()
                .setEndpoint(service.getEndpoint().toBuilder().clearDomains().addAllDomains(domains)).build());
        return completed.hasEndpoint()
                ? service.toBuilder().setEndpoint(completed.getEndpoint())
                : service.toBuilder().clearEndpoint();
    }
}
