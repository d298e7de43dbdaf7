package dev.mure.compose;

import dev.mure.compose.yaml.ComposeException;
import dev.mure.compose.yaml.ErrorCollector;
import dev.mure.compose.yaml.InputQuoting;
import dev.mure.compose.yaml.YamlValue;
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
            .key("condition", CommonSyntaxes.oneOf("service_started", "service_healthy", COMPLETED))
            .key("required", CommonSyntaxes.BOOLEAN)
            .ignore("a service that is unchanged is not restarted", "restart");

    static final ValueSyntax SYNTAX = CommonSyntaxes.mappingOrKeyList(KEYS);

    private ServiceDependencies() {}

    /**
     * Returns the services that the profiles enable. Dependencies on inactive services are dropped, and reported as
     * errors unless they are optional.
     */
    static YamlValue activeServices(YamlValue services, Set<String> profiles, ReadContext context,
            ErrorCollector errors) {
        YamlValue active = services
                .filter(service -> service.get("profiles").items().isEmpty() || profiles.contains("*")
                        || !Collections.disjoint(profiles, service.get("profiles").strings()))
                .mapEntries((_, service) -> service.without("profiles"));
        if (!context.interpolates()) {
            return active;
        }
        return active.mapEntries(
                (dependent, service) -> service.withUnlessEmpty(KEY, service.get(KEY).mapEntries((name, dependency) -> {
                    KEYS.warnAboutIgnored(dependency, context.warnings());
                    if (!active.has(name) && !dependency.get("required").text().equals("false")) {
                        errors.add(missingDependency(name, dependency, services.without(dependent)));
                    }
                    return active.has(name) ? dependency : dependency.withNull();
                }).filter(YamlValue::isPresent)));
    }

    /**
     * @param services all services except the dependent one
     */
    private static ComposeException missingDependency(String name, YamlValue dependency, YamlValue services) {
        return dependency.error(services.has(name)
                ? InputQuoting.quote(name) + " is disabled: add --profile "
                        + services.get(name).get("profiles").strings().getFirst()
                : "there is no service " + InputQuoting.quote(name) + ": "
                        + InputQuoting.suggest(name, services.entries().keySet(), "leave it out"));
    }

    private static Set<String> names(YamlValue service) {
        return service.get(KEY).entries().keySet();
    }

    /** Returns the services whose completion other services wait for. */
    static Set<String> awaitedToComplete(YamlValue services) {
        return services.children().stream().flatMap(service -> service.get(KEY).entries().entrySet().stream())
                .filter(entry -> entry.getValue().get("condition").text().equals(COMPLETED))
                .map(Map.Entry::getKey).collect(Collectors.toSet());
    }

    static List<String> of(YamlValue service, StackNamespace namespace) {
        return names(service).stream().map(namespace::serviceName).toList();
    }
}
