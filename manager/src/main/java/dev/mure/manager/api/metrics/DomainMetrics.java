package dev.mure.manager.api.metrics;

import dev.mure.manager.planning.certificates.DomainViews;
import dev.mure.manager.state.spec.ServiceDomain;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.Domain;
import dev.mure.v1.DomainProblem;
import dev.mure.v1.DomainView;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Metrics of the certificates of the domain names that are in use. */
public final class DomainMetrics {

    private DomainMetrics() {}

    public static void register(Metrics metrics, Supplier<ClusterState> state, InstantSource clock) {
        metrics.gauges("mure_domain_certificate_expiry_timestamp_seconds",
                "When the certificate of a domain name expires, Unix time.", "domain",
                callback -> viewsByName(state.get(), clock.instant()).forEach((name, view) -> {
                    if (view.hasCertificate()) {
                        callback.call((double) view.getCertificate().getNotAfter().getSeconds(), name);
                    }
                }));
        metrics.gauges("mure_domain_problem", "1 for each problem that the certificate of a domain name has.",
                List.of("domain", "problem"),
                callback -> viewsByName(state.get(), clock.instant()).forEach((name, view) -> problems(view)
                        .forEach(kind -> callback.call(1, name, ServiceDomain.problemCode(kind)))));
    }

    private static Map<String, DomainView> viewsByName(ClusterState state, Instant now) {
        DomainViews views = new DomainViews(state, now);
        return ServiceDomain.all(state).filter(served -> served.domain().getTls() != Domain.Tls.OFF)
                .collect(Collectors.toMap(served -> served.domain().getName(), views::of, (first, _) -> first));
    }

    /** A certificate is usually expiring because of another problem, and both are reported. */
    private static Stream<DomainProblem.Kind> problems(DomainView view) {
        return Stream.concat(Stream.of(view.getProblem().getKind()).filter(_ -> view.hasProblem()),
                Stream.of(DomainProblem.Kind.EXPIRING).filter(_ -> view.getCertificate().getExpiring())).distinct();
    }
}
