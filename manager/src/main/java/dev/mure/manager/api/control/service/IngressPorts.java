package dev.mure.manager.api.control.service;

import dev.mure.manager.planning.ReservedPorts;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.HostPort;
import dev.mure.spec.PortClaims;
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
final class IngressPorts {

    /** Docker's range for automatically assigned ports. */
    private static final int FIRST_FREE = 30_000;
    private static final int LAST_FREE = 32_767;

    private final PortClaims claims = new PortClaims();
    /** Ports that other processes on the nodes are using. */
    private final Set<HostPort> others = new HashSet<>();

    private final Map<Integer, String> ofMure;

    private IngressPorts(ClusterState state, String serviceId) {
        ofMure = ReservedPorts.of(state);
        state.nodes().stream()
                .flatMap(node -> node.getDescription().getClosedPortsList().stream())
                .forEach(closed -> others.add(new HostPort(closed.getProtocol(), closed.getNumber())));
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
    static ServiceSpec settle(ClusterState state, String serviceId, ServiceSpec spec) throws RejectedException {
        if (spec.getEndpoint().getPortsCount() == 0 && spec.getTask().getPortsCount() == 0) {
            return spec;
        }
        IngressPorts ports = new IngressPorts(state, serviceId);
        Optional<String> taken = ports.taken(spec);
        if (taken.isPresent()) {
            throw new RejectedException(RejectedException.Kind.INVALID, "publish: " + taken.get() + ": choose another one");
        }
        ports.refuseThoseOfMure(state, serviceId, spec);
        if (spec.getEndpoint().getPortsCount() == 0) {
            return spec;
        }
        List<IngressPort> before = state.service(serviceId).map(service -> service.getEndpoint().getPortsList())
                .orElse(List.of());
        return ports.numbered(spec, before);
    }

    /**
     * Rejects ports that Mure itself uses. A service may keep one that it already has, because earlier versions allowed
     * them.
     */
    private void refuseThoseOfMure(ClusterState state, String serviceId, ServiceSpec spec) throws RejectedException {
        Set<HostPort> had = new HashSet<>();
        state.service(serviceId).ifPresent(service -> {
            service.getEndpoint().getPortsList().forEach(port -> had.add(HostPort.of(port)));
            state.currentRevision(service).ifPresent(
                    revision -> revision.getTask().getPortsList().forEach(port -> had.add(HostPort.of(port))));
        });
        Optional<Integer> own = Stream.concat(
                spec.getEndpoint().getPortsList().stream().map(HostPort::of)
                        .filter(port -> ofMure.containsKey(port.number())),
                spec.getTask().getPortsList().stream().map(HostPort::of)
                        .filter(port -> ReservedPorts.EVERY_NODE.equals(ofMure.get(port.number()))))
                .filter(port -> !had.contains(port))
                .map(HostPort::number)
                .findFirst();
        if (own.isPresent()) {
            throw new RejectedException(RejectedException.Kind.INVALID, "publish: port " + own.get() + " is Mure's own on "
                    + ofMure.get(own.get()) + ": choose another one");
        }
    }

    /**
     * Describes the conflict if one of the task spec's host ports is another service's ingress port; empty if there is
     * none.
     */
    static Optional<String> taken(ClusterState state, String serviceId, TaskSpec task) {
        return task.getPortsCount() == 0
                ? Optional.empty()
                : new IngressPorts(state, serviceId).taken(ServiceSpec.newBuilder().setTask(task).build());
    }

    private Optional<String> taken(ServiceSpec spec) {
        return claims.conflicts(spec.getEndpoint().getPortsList(), spec.getTask().getPortsList()).stream()
                .map(PortClaims.Conflict::text).findFirst();
    }

    private ServiceSpec numbered(ServiceSpec spec, List<IngressPort> before) throws RejectedException {
        Set<HostPort> own = new HashSet<>();
        spec.getTask().getPortsList().forEach(port -> own.add(HostPort.of(port)));
        spec.getEndpoint().getPortsList().forEach(port -> own.add(HostPort.of(port)));
        ServiceSpec.Builder numbered = spec.toBuilder();
        List<IngressPort.Builder> open = numbered.getEndpointBuilder().getPortsBuilderList()
                .stream()
                .filter(port -> port.getPublishedPort() == 0)
                .toList();
        for (IngressPort.Builder port : open) {
            before.stream()
                    .filter(old -> old.getTargetPort() == port.getTargetPort()
                            && HostPort.of(old).protocol() == HostPort.of(port.build()).protocol()
                            && own.add(HostPort.of(old)))
                    .findFirst()
                    .ifPresent(old -> port.setPublishedPort(old.getPublishedPort()));
        }
        for (IngressPort.Builder port : open) {
            if (port.getPublishedPort() == 0) {
                HostPort free = free(port.build(), own).orElseThrow(() -> new RejectedException(RejectedException.Kind.INVALID,
                        "publish: no port from "
                                + FIRST_FREE + " to " + LAST_FREE + " is free for port " + port.getTargetPort()
                                + " of service " + spec.getName() + ": choose one"));
                own.add(free);
                port.setPublishedPort(free.number());
            }
        }
        return numbered.build();
    }

    private Optional<HostPort> free(IngressPort port, Set<HostPort> own) {
        PortConfig.Protocol protocol = HostPort.of(port).protocol();
        return IntStream.rangeClosed(FIRST_FREE, LAST_FREE)
                .mapToObj(number -> new HostPort(protocol, number))
                .filter(free -> !own.contains(free) && !claims.contains(protocol, free.number())
                        && !others.contains(free) && !ofMure.containsKey(free.number()))
                .findFirst();
    }
}
