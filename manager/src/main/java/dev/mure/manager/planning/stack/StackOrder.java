package dev.mure.manager.planning.stack;

import dev.mure.v1.StackStep;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * The topological order of a stack's steps. Each service comes after the services that it depends on or takes over
 * from, and otherwise in declaration order. Removals come last, because other services may need the removed ones until
 * they are replaced.
 *
 * @param steps the steps that could be ordered
 * @param cycle services that wait for each other, as {@code a, b, a}; empty if there is no cycle
 */
public record StackOrder(List<StackStep> steps, List<String> circle) {

    public static StackOrder of(List<StackStep> unordered) {
        Map<String, StackStep> open = new TreeMap<>();
        unordered.forEach(step -> open.put(step.getServiceName(), step));
        List<StackStep> ordered = new ArrayList<>();
        List<String> path = new ArrayList<>();
        for (StackStep first : unordered.stream().sorted(Comparator.comparing(StackStep::getGoes)).toList()) {
            if (open.containsKey(first.getServiceName())) {
                path.add(first.getServiceName());
            }
            while (!path.isEmpty()) {
                StackStep step = Objects.requireNonNull(open.get(path.getLast()));
                Optional<String> earlier =
                        Stream.concat(step.getDependsOnList().stream(), step.getTakesOverFromList().stream())
                                .filter(open::containsKey)
                                .findFirst();
                if (earlier.isEmpty()) {
                    open.remove(path.removeLast());
                    ordered.add(step);
                    continue;
                }
                int again = path.indexOf(earlier.get());
                path.add(earlier.get());
                if (again >= 0) {
                    return new StackOrder(ordered, path.subList(again, path.size()));
                }
            }
        }
        return new StackOrder(ordered, List.of());
    }
}
