package dev.mure.cli.command.importing.plan;

import dev.mure.docker.swarm.SwarmNetwork;
import dev.mure.docker.swarm.SwarmNode;
import dev.mure.docker.swarm.SwarmService;
import dev.mure.docker.swarm.SwarmTask;
import dev.mure.docker.swarm.UnreadableService;
import dev.mure.node.ShellQuoting;
import dev.mure.v1.CreateFileRequest;
import dev.mure.v1.TaskSpec;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * What the swarm has.
 *
 * @param address of its manager's engine, as the user typed it
 * @param tasks by the id of their service
 * @param networks by what services call them
 * @param configs by name
 * @param secrets by name, without their content
 * @param unreadable those that are missing in {@code services}
 */
public record SwarmInventory(String address, List<SwarmNode> nodes, List<SwarmService> services,
        Map<String, List<SwarmTask>> tasks,
        Map<String, SwarmNetwork> networks, Map<String, CreateFileRequest> configs,
        Map<String, CreateFileRequest> secrets, List<UnreadableService> unreadable) {

    List<SwarmTask> tasksOf(SwarmService service) {
        return tasks.getOrDefault(service.id(), List.of());
    }

    SwarmNetwork network(String target) {
        return Objects.requireNonNull(networks.get(target));
    }

    List<SwarmNetwork> networksOf(SwarmService service) {
        return service.spec().getTask().getNetworksList().stream().map(network -> network(network.getTarget()))
                .toList();
    }

    /** The overlay networks that any of them is in. */
    public List<SwarmNetwork> overlaysOf(List<SwarmService> some) {
        return some.stream().flatMap(service -> networksOf(service).stream()).filter(SwarmNetwork::isOverlay).distinct()
                .toList();
    }

    /** Whether it matters on which nodes its tasks are: they have data there, or clients call them there. */
    public boolean isBoundToNodes(SwarmService service) {
        TaskSpec task = service.spec().getTask();
        return task.getPortsCount() > 0 || networksOf(service).stream().anyMatch(SwarmNetwork::isHost)
                || task.getContainer().getMountsList().stream().anyMatch(mount -> !mount.getSource().isEmpty());
    }

    /** A command of Docker's that reaches this swarm, whatever {@code DOCKER_HOST} is by now. */
    String docker(String command) {
        return "docker -H " + ShellQuoting.quoted(address) + " " + command;
    }

    /** The command that takes a service back. */
    public String wayBack(SwarmService service) {
        return "mure import --from " + ShellQuoting.quoted(address) + " --back " + service.name();
    }
}
