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
 * Snapshot of the swarm for planning an import.
 *
 * @param address the address of a manager's engine, as the user typed it
 * @param tasks the tasks, by service id
 * @param networks the networks, by the target with which services reference them
 * @param configs the configs, by name
 * @param secrets the secrets, by name, without their content
 * @param unreadable the services that could not be parsed, and so are missing from {@code services}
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

    /** Returns the overlay networks that any of the given services is attached to. */
    public List<SwarmNetwork> overlaysOf(List<SwarmService> members) {
        return members.stream().flatMap(service -> networksOf(service).stream()).filter(SwarmNetwork::isOverlay)
                .distinct()
                .toList();
    }

    /**
     * True if the placement of the service's tasks matters, because they have data on their nodes or clients connect to
     * those nodes directly.
     */
    public boolean isBoundToNodes(SwarmService service) {
        TaskSpec task = service.spec().getTask();
        return task.getPortsCount() > 0 || networksOf(service).stream().anyMatch(SwarmNetwork::isHost)
                || task.getContainer().getMountsList().stream().anyMatch(mount -> !mount.getSource().isEmpty());
    }

    /** Returns a Docker command line that addresses this swarm, regardless of the current {@code DOCKER_HOST}. */
    String dockerCommand(String command) {
        return "docker -H " + ShellQuoting.quote(address) + " " + command;
    }

    /** Returns the command line that rolls a service back to the swarm. */
    public String rollbackCommand(SwarmService service) {
        return "mure import --from " + ShellQuoting.quote(address) + " --back " + service.name();
    }
}
