package dev.mure.manager.state.spec;

import dev.mure.manager.state.store.ClusterState;
import dev.mure.spec.domain.DomainDefaults;
import dev.mure.spec.domain.DomainLabels;
import dev.mure.v1.Domain;
import dev.mure.v1.DomainProblem;
import dev.mure.v1.Service;
import dev.mure.v1.ServiceSpec;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;

/** A domain with the service that it belongs to. */
public record ServiceDomain(Service service, Domain domain) {

    /** Returns the domains of all services that are not removed, ordered by service id. */
    public static Stream<ServiceDomain> all(ClusterState state) {
        return state.services().stream().filter(service -> !service.getRemoved())
                .flatMap(service -> service.getEndpoint().getDomainsList().stream()
                        .map(domain -> new ServiceDomain(service, domain)));
    }

    /** Returns the domains of a spec as they would be stored, including those of its labels. */
    public static List<Domain> requestedIn(ServiceSpec spec) {
        return DomainDefaults.complete(DomainLabels.apply(spec).getEndpoint().getDomainsList());
    }

    /** Returns the name of a kind of problem in events and metrics, such as {@code points-elsewhere}. */
    public static String problemCode(DomainProblem.Kind kind) {
        return kind.name().toLowerCase(Locale.ROOT).replace('_', '-');
    }

    /** True if the domain takes its certificate or its passwords from the secret. */
    public boolean usesSecret(String name) {
        return domain.getCertificate().equalsIgnoreCase(name) || domain.getBasicAuth().equalsIgnoreCase(name);
    }
}
