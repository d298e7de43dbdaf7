package dev.mure.manager.planning.traffic;

import com.google.protobuf.ByteString;
import dev.mure.manager.planning.certificates.CertificateObjects;
import dev.mure.manager.planning.certificates.CertificateSource;
import dev.mure.manager.state.spec.ServiceDomain;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.Domain;
import dev.mure.v1.DomainCertificate;
import dev.mure.v1.HostRoute;
import dev.mure.v1.NamedObject.KindCase;
import dev.mure.v1.PasswordSecret;
import dev.mure.v1.Route;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * Builds the routes that carry certificates, challenges and passwords to agents. There is one route per domain name, so
 * that a renewal affects only that name's route.
 */
final class HostRoutes {

    private static final String PREFIX = "host:";

    private HostRoutes() {}

    /** Returns the routes of all names, by route id. The ids cannot collide with service ids. */
    static Map<String, Route> of(ClusterState state) {
        Map<String, CertificateSource> sources = CertificateSource.byName(state);
        Map<String, Route> routes = new HashMap<>();
        ServiceDomain.all(state).map(ServiceDomain::domain).collect(Collectors.groupingBy(Domain::getName))
                .forEach((name, domains) -> {
                    HostRoute.Builder host = HostRoute.newBuilder().setName(name)
                            .addAllPasswords(passwords(state, domains))
                            .addAllTrustedProxies(CertificateSource.settings(state).getTrustedProxiesList())
                            .setProxyProtocol(CertificateSource.settings(state).getProxyProtocol());
                    Optional.ofNullable(sources.get(name)).ifPresent(source -> addTls(host, state, source));
                    routes.put(PREFIX + name, Route.newBuilder().setServiceId(PREFIX + name).setHost(host).build());
                });
        return routes;
    }

    /** A name whose source has changed keeps its certificate until the new source has issued one. */
    private static void addTls(HostRoute.Builder host, ClusterState state, CertificateSource source) {
        DomainCertificate record = CertificateObjects.record(state, host.getName());
        host.setCertificate(CertificateSource.secretContent(state, source.id())
                .or(() -> CertificateSource.secretContent(state, record.getCurrent().getSource()))
                .orElse(record.getCurrent().getPem()));
        if (!record.getProbeToken().isEmpty()) {
            host.addChallengesBuilder().setToken(record.getProbeToken()).setResponse(record.getProbeToken());
        }
        if (record.getOrder().hasChallenge()) {
            host.addChallenges(record.getOrder().getChallenge());
        }
    }

    private static List<PasswordSecret> passwords(ClusterState state, List<Domain> domains) {
        return domains.stream().map(Domain::getBasicAuth).filter(name -> !name.isEmpty()).distinct().sorted()
                .map(name -> PasswordSecret.newBuilder().setName(name)
                        .setData(state.objectNamed(KindCase.SECRET, name).map(secret -> secret.getSecret().getData())
                                .orElse(ByteString.EMPTY))
                        .build())
                .toList();
    }
}
