package dev.mure.cli.command.importing.plan;

import dev.mure.docker.StackLabel;
import dev.mure.docker.swarm.SwarmNetwork;
import dev.mure.docker.swarm.SwarmService;
import dev.mure.docker.swarm.UnreadableService;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.TreeSet;

/** Groups the services that must move together, because the swarm's networks and Mure's are not connected. */
final class MigrationGroups {

    private MigrationGroups() {}

    /**
     * Returns the groups of services connected by overlay networks, sorted by name.
     *
     * @param requested names of services or stacks, at least one of which a group must contain; empty for all
     */
    static List<List<SwarmService>> of(SwarmInventory swarm, List<String> wanted, PlanFindings findings) {
        for (String name : wanted) {
            if (swarm.services().stream().noneMatch(service -> isMeant(service, name))
                    && swarm.unreadable().stream().noneMatch(service -> isMeant(service, name))) {
                findings.obstacle("the swarm has no service or stack " + name + ": " + swarm.docker("service ls"));
            }
        }
        return all(swarm).stream()
                .filter(group -> wanted.isEmpty()
                        || group.stream().anyMatch(service -> wanted.stream().anyMatch(name -> isMeant(service, name))))
                .toList();
    }

    static boolean isMeant(UnreadableService service, String name) {
        return service.name().equals(name) || service.stack().equals(name);
    }

    private static boolean isMeant(SwarmService service, String name) {
        return service.name().equals(name) || service.spec().getLabelsList().stream()
                .anyMatch(label -> label.getKey().equals(StackLabel.KEY) && label.getValue().equals(name));
    }

    private static List<List<SwarmService>> all(SwarmInventory swarm) {
        Map<String, List<SwarmService>> unvisited = new HashMap<>();
        NavigableSet<SwarmService> left = new TreeSet<>(Comparator.comparing(SwarmService::name));
        for (SwarmService service : swarm.services()) {
            left.add(service);
            swarm.overlaysOf(List.of(service))
                    .forEach(network -> unvisited.computeIfAbsent(network.name(), _ -> new ArrayList<>()).add(service));
        }
        List<List<SwarmService>> groups = new ArrayList<>();
        while (!left.isEmpty()) {
            List<SwarmService> group = new ArrayList<>(List.of(left.removeFirst()));
            for (int i = 0; i < group.size(); i++) {
                for (SwarmNetwork network : swarm.overlaysOf(List.of(group.get(i)))) {
                    unvisited.getOrDefault(network.name(), List.of()).stream().filter(left::remove).forEach(group::add);
                    unvisited.remove(network.name());
                }
            }
            group.sort(Comparator.comparing(SwarmService::name));
            groups.add(group);
        }
        return groups;
    }
}
