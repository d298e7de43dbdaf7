package dev.mure.manager.operations.service;

import dev.mure.manager.planning.task.EffectiveTaskState;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.spec.DomainPorts;
import dev.mure.manager.state.spec.FileReference;
import dev.mure.manager.state.spec.HostAccessPolicy;
import dev.mure.manager.state.spec.TaskNetworks;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.spec.host.HostAccess;
import dev.mure.spec.placement.Constraints;
import dev.mure.spec.placement.Platforms;
import dev.mure.spec.placement.RequiredDevices;
import dev.mure.v1.Node;
import dev.mure.v1.NodeDescription;
import dev.mure.v1.PortConfig;
import dev.mure.v1.ResourceAmounts;
import dev.mure.v1.Revision;
import dev.mure.v1.Service;
import dev.mure.v1.Task;
import dev.mure.v1.TaskSpec;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/**
 * Checks that the cluster can still run an older revision. Since it was current, labels and nodes may have been
 * removed, and other services may have taken its ports.
 */
final class RevisionRequirements {

    private final ClusterState state;
    private final Service service;
    private final TaskSpec spec;
    private final Platforms platforms;

    private RevisionRequirements(ClusterState state, Service service, Revision revision) {
        this.state = state;
        this.service = service;
        this.spec = revision.getTask();
        this.platforms = Platforms.of(revision);
    }

    /**
     * Checks all requirements of the revision.
     *
     * @throws RejectedException with the first requirement that is not met
     */
    static void require(ClusterState state, Service service, Revision revision) throws RejectedException {
        Optional<String> unmet = new RevisionRequirements(state, service, revision).firstUnmetRequirement();
        if (unmet.isPresent()) {
            throw new RejectedException(RejectedException.Kind.FAILED_PRECONDITION,
                    "revision " + revision.getNumber() + " of service "
                            + service.getName() + " can't run any more: " + unmet.get());
        }
    }

    private Optional<String> firstUnmetRequirement() {
        Optional<String> removed =
                FileReference.firstMissing(state, spec)
                        .map(reference -> reference + ", which it refers to, was removed");
        return removed
                .or(this::disabledHostAccess)
                .or(() -> TaskNetworks.firstMissing(state, spec)
                        .map(id -> "its network with id " + id + " was removed"))
                .or(() -> IngressPorts.findConflict(state, service.getId(), spec))
                .or(() -> DomainPorts.findConflict(state, spec))
                .or(this::unmetNodeRequirement);
    }

    private Optional<String> disabledHostAccess() {
        return HostAccessPolicy.allows(state, spec)
                ? Optional.empty()
                : Optional.of("it has " + String.join(", ", HostAccess.settings(spec))
                        + ", and host access is disabled: an admin enables it with '" + HostAccess.ENABLE_COMMAND
                        + "'");
    }

    private Optional<String> unmetNodeRequirement() {
        List<Node> allowed = state.nodes()
                .stream()
                .filter(node -> node.hasDescription() && Constraints.areMet(spec.getPlacement(), node))
                .toList();
        if (allowed.isEmpty()) {
            return spec.getPlacement().getConstraintsCount() == 0
                    ? Optional.empty()
                    : Optional.of("no node meets its constraints: "
                            + String.join(", ", spec.getPlacement().getConstraintsList()));
        }
        List<Node> compatible = allowed.stream().filter(platforms::isMetBy).toList();
        if (compatible.isEmpty()) {
            return platforms.firstUnmetBy(allowed.getFirst())
                    .map(text -> text + ", the nodes are " + Platforms.formatNodePlatforms(allowed));
        }
        RequiredDevices devices = RequiredDevices.of(spec);
        List<Node> equipped = compatible.stream().filter(node -> !devices.isKnownToBeUnmetBy(node)).toList();
        if (equipped.isEmpty()) {
            return devices.firstUnmetBy(compatible.getFirst()).map(text -> "no node has its devices: " + text);
        }
        List<Node> largeEnough = equipped.stream().filter(node -> isLargeEnough(node.getDescription())).toList();
        return largeEnough.isEmpty()
                ? Optional.of("no node is large enough for its reservations")
                : portConflictOnAll(largeEnough);
    }

    private boolean isLargeEnough(NodeDescription node) {
        ResourceAmounts reserved = spec.getResources().getReservations();
        return reserved.getNanoCpus() <= node.getNanoCpus() && reserved.getMemoryBytes() <= node.getMemoryBytes();
    }

    /** Describes a conflict if the host ports are in use on every node; empty if they are free on at least one. */
    private Optional<String> portConflictOnAll(List<Node> nodes) {
        Optional<String> example = Optional.empty();
        for (Node node : nodes) {
            Optional<String> conflict = portConflictOn(node);
            if (conflict.isEmpty()) {
                return Optional.empty();
            }
            example = conflict;
        }
        return example.map(conflict -> "its host ports are in use on every node that it may run on: " + conflict);
    }

    private Optional<String> portConflictOn(Node node) {
        List<PortConfig> requested =
                spec.getPortsList().stream().filter(port -> port.getPublishedPort() != 0).toList();
        if (requested.isEmpty()) {
            return Optional.empty();
        }
        return state.tasksOnNode(node.getId())
                .stream()
                .filter(task -> !task.getServiceId().equals(service.getId())
                        && EffectiveTaskState.fillsSlot(state, task))
                .flatMap(task -> requested.stream()
                        .filter(port -> publishes(task, port))
                        .map(port -> port.getPublishedPort() + "/"
                                + port.getProtocol().name().toLowerCase(Locale.ROOT) + " on " + node.getName()
                                + " by service " + serviceName(task)))
                .findFirst();
    }

    private boolean publishes(Task task, PortConfig requested) {
        return state.revision(task.getServiceId(), task.getRevision())
                .stream()
                .flatMap(revision -> revision.getTask().getPortsList().stream())
                .anyMatch(port -> port.getPublishedPort() == requested.getPublishedPort()
                        && port.getProtocol() == requested.getProtocol());
    }

    private String serviceName(Task task) {
        return state.service(task.getServiceId()).map(Service::getName).orElse(task.getServiceId());
    }
}
