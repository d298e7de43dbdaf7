package dev.mure.manager.operations.service;

import dev.mure.manager.planning.node.ReservedPorts;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.spec.DomainPorts;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.HostPort;
import dev.mure.spec.PortClaims;
import dev.mure.spec.ServiceMessage;
import dev.mure.v1.IngressPort;
import dev.mure.v1.PortConfig;
import dev.mure.v1.Service;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.TaskSpec;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Validates and assigns a service's published ports, so that every node can open them without conflicting with another
 * service. As in Docker, an ingress port cannot also be a host port of a task. Conflicts between the host ports of
 * tasks are left to the scheduler.
 */
public final class IngressPorts {

    /** Docker's range for automatically assigned ports. */
    private static final int MIN_DYNAMIC_PORT = 30_000;
    private static final int MAX_DYNAMIC_PORT = 32_767;

    private final PortClaims claims = new PortClaims();
    /** Ports that other processes on the nodes are using, or that agents would use for domains. */
    private final Set<HostPort> usedByOtherProcesses = new HashSet<>();

    private final Map<Integer, String> reserved;

    private IngressPorts(ClusterState state, String serviceId) {
        reserved = ReservedPorts.of(state);
        usedByOtherProcesses.addAll(DomainPorts.onNodes(state));
        state.nodes().stream()
                .flatMap(node -> node.getDescription().getClosedPortsList().stream())
                .forEach(closed -> usedByOtherProcesses.add(new HostPort(closed.getProtocol(), closed.getNumber())));
        for (Service service : state.services()) {
            if (!service.getRemoved() && !service.getId().equals(serviceId)) {
                claims.add(service.getName(), service.getEndpoint().getPortsList(), state.currentRevision(service)
                        .map(revision -> revision.getTask().getPortsList()).orElse(List.of()));
            }
        }
    }

    /**
     * Returns the spec with a number for each ingress port. A port without a number keeps the one that it was assigned
     * before.
     *
     * @param serviceId the id of the spec's service
     * @throws RejectedException if another service has one of the ports
     */
    public static ServiceSpec assign(ClusterState state, String serviceId, ServiceSpec spec) throws RejectedException {
        if (spec.getEndpoint().getPortsCount() == 0 && spec.getTask().getPortsCount() == 0) {
            return spec;
        }
        IngressPorts ports = new IngressPorts(state, serviceId);
        Optional<String> conflict = ports.findConflict(spec);
        if (conflict.isPresent()) {
            throw new RejectedException(RejectedException.Kind.INVALID,
                    ServiceMessage.aboutPorts(conflict.get() + ": choose another one"));
        }
        ports.rejectReservedPorts(state, serviceId, spec);
        if (spec.getEndpoint().getPortsCount() == 0) {
            return spec;
        }
        List<IngressPort> previous = state.service(serviceId).map(service -> service.getEndpoint().getPortsList())
                .orElse(List.of());
        return ports.assignNumbers(spec, previous);
    }

    /**
     * Rejects ports that Mure itself uses. A service may keep one that it already has, because earlier versions allowed
     * them.
     */
    private void rejectReservedPorts(ClusterState state, String serviceId, ServiceSpec spec) throws RejectedException {
        Set<HostPort> alreadyPublished = new HashSet<>();
        state.service(serviceId).ifPresent(service -> {
            service.getEndpoint().getPortsList().forEach(port -> alreadyPublished.add(HostPort.of(port)));
            state.currentRevision(service).ifPresent(
                    revision -> revision.getTask().getPortsList()
                            .forEach(port -> alreadyPublished.add(HostPort.of(port))));
        });
        Optional<Integer> claimed = Stream.concat(
                spec.getEndpoint().getPortsList().stream().map(HostPort::of)
                        .filter(port -> reserved.containsKey(port.number())),
                spec.getTask().getPortsList().stream().map(HostPort::of)
                        .filter(port -> ReservedPorts.EVERY_NODE.equals(reserved.get(port.number()))))
                .filter(port -> !alreadyPublished.contains(port))
                .map(HostPort::number)
                .findFirst();
        if (claimed.isPresent()) {
            throw new RejectedException(RejectedException.Kind.INVALID,
                    ServiceMessage.aboutPorts(ServiceMessage.port(claimed.get()) + " is reserved by Mure on "
                            + reserved.get(claimed.get()) + ": choose another one"));
        }
    }

    /**
     * Describes the conflict if one of the task spec's host ports is another service's ingress port; empty if there is
     * none.
     */
    static Optional<String> findConflict(ClusterState state, String serviceId, TaskSpec task) {
        return task.getPortsCount() == 0
                ? Optional.empty()
                : new IngressPorts(state, serviceId).findConflict(ServiceSpec.newBuilder().setTask(task).build());
    }

    private Optional<String> findConflict(ServiceSpec spec) {
        return claims.conflicts(spec.getEndpoint().getPortsList(), spec.getTask().getPortsList()).stream()
                .map(PortClaims.Conflict::message).findFirst();
    }

    private ServiceSpec assignNumbers(ServiceSpec spec, List<IngressPort> previous) throws RejectedException {
        Set<HostPort> claimed = new HashSet<>();
        spec.getTask().getPortsList().forEach(port -> claimed.add(HostPort.of(port)));
        spec.getEndpoint().getPortsList().forEach(port -> claimed.add(HostPort.of(port)));
        ServiceSpec.Builder builder = spec.toBuilder();
        List<IngressPort.Builder> unassigned = builder.getEndpointBuilder().getPortsBuilderList()
                .stream()
                .filter(port -> port.getPublishedPort() == 0)
                .toList();
        for (IngressPort.Builder port : unassigned) {
            previous.stream()
                    .filter(old -> old.getTargetPort() == port.getTargetPort()
                            && HostPort.of(old).protocol() == HostPort.of(port.build()).protocol()
                            && claimed.add(HostPort.of(old)))
                    .findFirst()
                    .ifPresent(old -> port.setPublishedPort(old.getPublishedPort()));
        }
        for (IngressPort.Builder port : unassigned) {
            if (port.getPublishedPort() == 0) {
                HostPort free = findFreePort(port.build(), claimed)
                        .orElseThrow(() -> new RejectedException(RejectedException.Kind.INVALID,
                                ServiceMessage.aboutPorts("no port from "
                                        + MIN_DYNAMIC_PORT + " to " + MAX_DYNAMIC_PORT + " is free for port "
                                        + port.getTargetPort()
                                        + " of service " + spec.getName() + ": choose one")));
                claimed.add(free);
                port.setPublishedPort(free.number());
            }
        }
        return builder.build();
    }

    private Optional<HostPort> findFreePort(IngressPort port, Set<HostPort> claimed) {
        PortConfig.Protocol protocol = HostPort.of(port).protocol();
        return IntStream.rangeClosed(MIN_DYNAMIC_PORT, MAX_DYNAMIC_PORT)
                .mapToObj(number -> new HostPort(protocol, number))
                .filter(free -> !claimed.contains(free) && !claims.contains(protocol, free.number())
                        && !usedByOtherProcesses.contains(free) && !reserved.containsKey(free.number()))
                .findFirst();
    }
}
