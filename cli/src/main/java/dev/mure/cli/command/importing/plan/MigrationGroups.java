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
    static List<List<SwarmService>> of(SwarmInventory swarm, List<String> requested, PlanFindings findings) {
        for (String name : requested) {
            if (swarm.services().stream().noneMatch(service -> matchesName(service, name))
                    && swarm.unreadable().stream().noneMatch(service -> matchesName(service, name))) {
                findings.addError(
                        "the swarm has no service or stack " + name + ": " + swarm.dockerCommand("service ls"));
            }
        }
        return allGroups(swarm).stream()
                .filter(group -> requested.isEmpty()
                        || group.stream()
                                .anyMatch(service -> requested.stream().anyMatch(name -> matchesName(service, name))))
                .toList();
    }

    static boolean matchesName(UnreadableService service, String name) {
        return service.name().equals(name) || service.stack().equals(name);
    }

    private static boolean matchesName(SwarmService service, String name) {
        return service.name().equals(name) || service.spec().getLabelsList().stream()
                .anyMatch(label -> label.getKey().equals(StackLabel.KEY) && label.getValue().equals(name));
    }

    private static List<List<SwarmService>> allGroups(SwarmInventory swarm) {
        Map<String, List<SwarmService>> unvisited = new HashMap<>();
        NavigableSet<SwarmService> ungrouped = new TreeSet<>(Comparator.comparing(SwarmService::name));
        for (SwarmService service : swarm.services()) {
            ungrouped.add(service);
            swarm.overlaysOf(List.of(service))
                    .forEach(network -> unvisited.computeIfAbsent(network.name(), _ -> new ArrayList<>()).add(service));
        }
        List<List<SwarmService>> groups = new ArrayList<>();
        while (!ungrouped.isEmpty()) {
            List<SwarmService> group = new ArrayList<>(List.of(ungrouped.removeFirst()));
            for (int i = 0; i < group.size(); i++) {
                for (SwarmNetwork network : swarm.overlaysOf(List.of(group.get(i)))) {
                    for (SwarmService member : unvisited.getOrDefault(network.name(), List.of())) {
                        if (ungrouped.remove(member)) {
                            group.add(member);
                        }
                    }
                    unvisited.remove(network.name());
                }
            }
            group.sort(Comparator.comparing(SwarmService::name));
            groups.add(group);
        }
        return groups;
    }
}
