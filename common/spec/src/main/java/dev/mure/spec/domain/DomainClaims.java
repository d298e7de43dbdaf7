package dev.mure.spec.domain;

import dev.mure.v1.Domain;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;

/**
 * Tracks the domains that services use. A name and path belong to one service. Services may share a name, but must
 * agree on its TLS settings, because the handshake precedes the request's path. Expects normalized domains.
 */
public final class DomainClaims {

    /**
     * A domain that conflicts with one of another service.
     *
     * @param holder the name of that service
     * @param message the problem and its fix
     */
    public record Conflict(Domain domain, String holder, String message) {}

    private record Claim(String service, Domain domain) {}

    private final Map<String, Claim> byAddress = new HashMap<>();
    private final Map<String, Claim> byName = new HashMap<>();

    public void add(String service, List<Domain> domains) {
        for (Domain domain : domains) {
            Claim claim = new Claim(service, domain);
            byAddress.putIfAbsent(DomainText.address(domain), claim);
            byName.putIfAbsent(domain.getName(), claim);
        }
    }

    /** Returns the conflicts that an additional service with these domains would have. */
    public List<Conflict> conflicts(List<Domain> domains) {
        return domains.stream().flatMap(domain -> conflict(domain).stream()).toList();
    }

    private Optional<Conflict> conflict(Domain domain) {
        Claim sameAddress = byAddress.get(DomainText.address(domain));
        if (sameAddress != null) {
            return Optional.of(new Conflict(domain, sameAddress.service(), "domain " + DomainText.address(domain)
                    + " is already in use by service " + sameAddress.service() + ": choose another name or path"));
        }
        return Optional.ofNullable(byName.get(domain.getName()))
                .filter(claim -> !tlsSetting(claim.domain()).equals(tlsSetting(domain)))
                .map(claim -> new Conflict(domain, claim.service(), "domain " + domain.getName() + " has "
                        + tlsSetting(claim.domain()) + " in service " + claim.service()
                        + ": use the same for all paths of a name"));
    }

    /** Returns the setting that all paths of a name must share: {@code tls=MODE} or {@code certificate=SECRET}. */
    public static String tlsSetting(Domain domain) {
        return domain.getCertificate().isEmpty()
                ? "tls=" + domain.getTls().name().toLowerCase(Locale.ROOT)
                : "certificate=" + domain.getCertificate();
    }
}
