package dev.mure.manager.planning.stack;

import dev.mure.manager.planning.traffic.DomainHandover;
import dev.mure.manager.state.spec.DomainPorts;
import dev.mure.manager.state.spec.ServiceDomain;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.HostPort;
import dev.mure.spec.SpecDefaults;
import dev.mure.spec.domain.DomainText;
import dev.mure.v1.Mount;
import dev.mure.v1.Revision;
import dev.mure.v1.Service;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.StackStep;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Finds the resources that one service of a stack takes over from another, for example after a rename or when a proxy
 * is added in front: a published port, or the volume of a service that is being removed. The new owner must wait for
 * the resource regardless of the compose files, because two services cannot share a port and must not write to the same
 * database. A domain needs no wait, because it has a {@link DomainHandover}.
 */
public final class ResourceHandovers {

    private final SortedMap<HostPort, String> releasedPorts = new TreeMap<>();
    private final SortedMap<String, List<String>> releasedVolumes = new TreeMap<>();
    /** The services that give up their last domain, and with it their claim to the nodes' ports for domains. */
    private final List<String> releasingDomainPorts = new ArrayList<>();
    private final Set<HostPort> domainPorts;
    private final ClusterState state;

    private ResourceHandovers(ClusterState state) {
        this.state = state;
        this.domainPorts = DomainPorts.onNodes(state);
    }

    /** Returns the steps, each annotated with the services that it takes over from. */
    public static List<StackStep> annotate(ClusterState state, List<StackStep> steps) {
        ResourceHandovers handovers = new ResourceHandovers(state);
        steps.stream().filter(step -> step.getGoes() || step.hasNext()).forEach(handovers::recordReleases);
        return steps.stream()
                .map(step -> step.toBuilder().addAllTakesOverFrom(handovers.previousOwners(step)).build())
                .toList();
    }

    private void recordReleases(StackStep step) {
        ServiceSpec current = currentSpec(state, step.getServiceName());
        SortedSet<HostPort> retained = ports(step.getNext().getSpec());
        ports(current).stream().filter(port -> !retained.contains(port))
                .forEach(port -> releasedPorts.put(port, step.getServiceName()));
        if (domains(step.getNext().getSpec()).isEmpty() && !domains(current).isEmpty()) {
            releasingDomainPorts.add(step.getServiceName());
        }
        if (step.getGoes()) {
            writableVolumes(current).forEach(
                    volume -> releasedVolumes.computeIfAbsent(volume, _ -> new ArrayList<>())
                            .add(step.getServiceName()));
        }
    }

    private List<String> previousOwners(StackStep step) {
        ServiceSpec next = step.getNext().getSpec();
        List<String> alreadyMounted = writableVolumes(currentSpec(state, step.getServiceName()));
        SortedSet<HostPort> ports = ports(next);
        boolean publishesDomainPort = ports.stream().anyMatch(domainPorts::contains);
        if (!domains(next).isEmpty()) {
            ports.addAll(domainPorts);
        }
        return Stream.of(
                ports.stream().flatMap(port -> Optional.ofNullable(releasedPorts.get(port)).stream()),
                releasingDomainPorts.stream().filter(_ -> publishesDomainPort),
                writableVolumes(next).stream().filter(volume -> !alreadyMounted.contains(volume))
                        .flatMap(volume -> releasedVolumes.getOrDefault(volume, List.of()).stream()))
                .flatMap(owners -> owners)
                .filter(owner -> !owner.equals(step.getServiceName()))
                .distinct()
                .toList();
    }

    /** Returns the part of a service's current spec that contains its ports, domains and volumes. */
    public static ServiceSpec currentSpec(ClusterState state, String name) {
        ServiceSpec.Builder spec = ServiceSpec.newBuilder();
        Optional<Service> service = state.serviceByName(name);
        service.map(Service::getEndpoint).ifPresent(spec::setEndpoint);
        service.flatMap(state::currentRevision).map(Revision::getTask).ifPresent(spec::setTask);
        return spec.build();
    }

    public static SortedSet<HostPort> ports(ServiceSpec spec) {
        return Stream.concat(spec.getEndpoint().getPortsList().stream().map(HostPort::of),
                spec.getTask().getPortsList().stream().map(HostPort::of))
                .filter(port -> port.number() != 0)
                .collect(Collectors.toCollection(TreeSet::new));
    }

    /** Returns a spec without the ports that the owner publishes. */
    public static ServiceSpec withoutPortsOf(ServiceSpec owner, ServiceSpec spec) {
        Set<HostPort> taken = ports(owner);
        ServiceSpec.Builder rest = spec.toBuilder();
        rest.getEndpointBuilder().clearPorts().addAllPorts(
                spec.getEndpoint().getPortsList().stream().filter(port -> !taken.contains(HostPort.of(port))).toList());
        rest.getTaskBuilder().clearPorts().addAllPorts(
                spec.getTask().getPortsList().stream().filter(port -> !taken.contains(HostPort.of(port))).toList());
        return SpecDefaults.complete(rest.build());
    }

    /** Returns the name and path of each domain. */
    public static List<String> domains(ServiceSpec spec) {
        return ServiceDomain.requestedIn(spec).stream().map(DomainText::address).toList();
    }

    /** Returns the sources of the writable named volumes and bind mounts. */
    private static List<String> writableVolumes(ServiceSpec spec) {
        return spec.getTask().getContainer().getMountsList().stream()
                .filter(mount -> !mount.getSource().isEmpty() && !mount.getReadOnly())
                .map(Mount::getSource)
                .toList();
    }
}
