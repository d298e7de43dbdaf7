package dev.mure.compose;

import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/** Reads {@code depends_on} and {@code profiles}, which determine the active services and their startup order. */
final class ServiceDependencies {
    private static final String KEY = "depends_on";
    private static final String COMPLETED = "service_completed_successfully";
    private static final KeyTable KEYS = new KeyTable()
            .key("condition", CommonSyntaxes.word("service_started", "service_healthy", COMPLETED))
            .key("required", CommonSyntaxes.TRUTH)
            .idle("a service that is unchanged is not restarted", "restart");

    static final ValueSyntax FORM = CommonSyntaxes.namedOrListed(KEYS);

    private ServiceDependencies() {}

    /**
     * Returns the services that the profiles enable. Dependencies on inactive services are dropped, and reported as
     * errors unless they are optional.
     */
    static YamlValue active(YamlValue services, Set<String> profiles, ReadContext source, ErrorCollector errors) {
        YamlValue active = services.filter(service -> service.get("profiles").items().isEmpty() || profiles.contains("*")
                || !Collections.disjoint(profiles, service.get("profiles").texts()))
                .mapEntries((_, service) -> service.without("profiles"));
        if (!source.interpolates()) {
            return active;
        }
        return active.mapEntries((own, service) -> service.withAny(KEY, service.get(KEY).mapEntries((name, how) -> {
            KEYS.warn(how, source.warnings());
            if (!active.has(name) && !how.get("required").text().equals("false")) {
                errors.add(missing(name, how, services.without(own)));
            }
            return active.has(name) ? how : how.emptied();
        }).filter(YamlValue::isGiven)));
    }

    /**
     * @param services all services except the dependent one
     */
    private static ComposeException missing(String name, YamlValue how, YamlValue services) {
        return how.fault(services.has(name)
                ? InputQuoting.quoted(name) + " is turned off: add --profile "
                        + services.get(name).get("profiles").texts().getFirst()
                : "there is no service " + InputQuoting.quoted(name) + ": "
                        + InputQuoting.advice(name, services.entries().keySet(), "leave it out"));
    }

    private static Set<String> names(YamlValue service) {
        return service.get(KEY).entries().keySet();
    }

    /** Returns the services whose completion other services wait for. */
    static Set<String> awaited(YamlValue services) {
        return services.parts().stream().flatMap(service -> service.get(KEY).entries().entrySet().stream())
                .filter(entry -> entry.getValue().get("condition").text().equals(COMPLETED))
                .map(Map.Entry::getKey).collect(Collectors.toSet());
    }

    static List<String> of(YamlValue service, StackNamespace namespace) {
        return names(service).stream().map(namespace::serviceName).toList();
    }
}
