package dev.mure.spec.domain;

import dev.mure.v1.Domain;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/** Finds redirects that never reach a task. Follows them as the nodes route requests. Expects normalized domains. */
public final class RedirectLoops {

    private final Map<String, List<Domain>> byName;
    /** A redirect keeps the path, so the paths of all domains stand for every request. */
    private final List<String> paths;

    /** Of several domains with the same name and path, the first counts. */
    public RedirectLoops(List<Domain> domains) {
        byName = domains.stream().collect(Collectors.groupingBy(Domain::getName));
        paths = domains.stream().map(Domain::getPath).distinct().sorted().toList();
    }

    /** Describes a loop in which the domain redirects, as in {@code a.test -> b.test -> a.test}. */
    public Optional<String> findThrough(Domain domain) {
        if (domain.getRedirect().isEmpty()) {
            return Optional.empty();
        }
        for (String path : paths) {
            List<String> steps = new ArrayList<>(List.of(domain.getName() + path));
            Set<Domain> visited = new HashSet<>();
            Optional<Domain> next = Optional.of(domain);
            while (next.isPresent() && !next.get().getRedirect().isEmpty() && visited.add(next.get())) {
                steps.add(next.get().getRedirect() + path);
                next = route(next.get().getRedirect(), path);
            }
            if (next.equals(Optional.of(domain))) {
                return Optional.of(String.join(" -> ", steps));
            }
        }
        return Optional.empty();
    }

    private Optional<Domain> route(String name, String path) {
        String wildcard = "*." + name.substring(name.indexOf('.') + 1);
        List<Domain> candidates =
                byName.getOrDefault(byName.containsKey(name) || !name.contains(".") ? name : wildcard, List.of());
        return candidates.stream().filter(domain -> (path + '/').startsWith(domain.getPath() + '/'))
                .max(Comparator.comparingInt(domain -> domain.getPath().length()));
    }
}
