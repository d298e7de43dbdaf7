package dev.mure.manager.planning.stack;

import dev.mure.v1.StackStep;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * The topological order of a stack's steps. Each service comes after the services that it depends on or takes over
 * from, and otherwise in declaration order. Removals come last, because other services may need the removed ones until
 * they are replaced.
 *
 * @param steps the steps that could be ordered
 * @param cycle services that wait for each other, as {@code a, b, a}; empty if there is no cycle
 */
public record StackOrder(List<StackStep> steps, List<String> cycle) {

    public static StackOrder of(List<StackStep> unordered) {
        Map<String, StackStep> remaining = new TreeMap<>();
        unordered.forEach(step -> remaining.put(step.getServiceName(), step));
        List<StackStep> ordered = new ArrayList<>();
        List<String> path = new ArrayList<>();
        for (StackStep root : unordered.stream().sorted(Comparator.comparing(StackStep::getGoes)).toList()) {
            if (remaining.containsKey(root.getServiceName())) {
                path.add(root.getServiceName());
            }
            while (!path.isEmpty()) {
                StackStep step = Objects.requireNonNull(remaining.get(path.getLast()));
                Optional<String> prerequisite =
                        Stream.concat(step.getDependsOnList().stream(), step.getTakesOverFromList().stream())
                                .filter(remaining::containsKey)
                                .findFirst();
                if (prerequisite.isEmpty()) {
                    remaining.remove(path.removeLast());
                    ordered.add(step);
                    continue;
                }
                int cycleStart = path.indexOf(prerequisite.get());
                path.add(prerequisite.get());
                if (cycleStart >= 0) {
                    return new StackOrder(ordered, path.subList(cycleStart, path.size()));
                }
            }
        }
        return new StackOrder(ordered, List.of());
    }

    /** Returns a step's transitive dependencies. One pass is enough, because each step comes after its dependencies. */
    public static Set<String> dependencies(List<StackStep> ordered, StackStep dependent) {
        Set<String> names = new TreeSet<>(dependent.getDependsOnList());
        for (StackStep step : ordered.reversed()) {
            if (names.contains(step.getServiceName())) {
                names.addAll(step.getDependsOnList());
            }
        }
        return names;
    }
}
