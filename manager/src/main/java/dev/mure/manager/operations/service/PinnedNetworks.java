package dev.mure.manager.operations.service;

import dev.mure.docker.StackLabel;
import dev.mure.manager.operations.ObjectLookup;
import dev.mure.manager.planning.network.NetworkLayouts;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.spec.TaskNetworks;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.node.SubnetLayout;
import dev.mure.spec.BuiltInNetworks;
import dev.mure.v1.EndpointSpec;
import dev.mure.v1.NamedObject;
import dev.mure.v1.NamedObject.KindCase;
import dev.mure.v1.NetworkAttachment;
import dev.mure.v1.NetworkAttachmentOrBuilder;
import dev.mure.v1.Revision;
import dev.mure.v1.Service;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.TaskSpec;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** Pins a spec's networks to their ids, and checks the names and aliases under which services are resolved in them. */
public final class PinnedNetworks {

    private PinnedNetworks() {}

    /**
     * Returns the spec with network names replaced by ids.
     *
     * @param serviceId the id of the spec's service
     * @throws RejectedException if a network does not exist, or a name or alias conflicts with another service's in
     *     that network
     */
    static ServiceSpec pin(ClusterState state, String serviceId, ServiceSpec spec) throws RejectedException {
        if (TaskNetworks.of(spec.getTask()).isEmpty()) {
            return spec;
        }
        ServiceSpec.Builder pinned = spec.toBuilder();
        Set<String> seenIds = new HashSet<>();
        for (NetworkAttachment.Builder network : pinned.getTaskBuilder().getNetworksBuilderList()) {
            if (BuiltInNetworks.contains(network.getTarget())) {
                continue;
            }
            String displayName = ObjectLookup.formatReference(network.getTarget());
            NamedObject found = ObjectLookup.exact(state, KindCase.NETWORK, network.getTarget())
                    .orElseThrow(() -> new RejectedException(RejectedException.Kind.NOT_FOUND,
                            "network " + displayName + " not found: 'mure network ls' lists the existing ones"));
            if (!seenIds.add(found.getId())) {
                throw new RejectedException(RejectedException.Kind.INVALID,
                        "network " + found.getName() + " is given twice: give all its aliases at once");
            }
            requireVirtualIp(state, serviceId, spec, found);
            network.setTarget(found.getId());
        }
        Optional<String> conflict = findNameConflict(state, serviceId, spec.getName(), pinned.getTask());
        if (conflict.isPresent()) {
            throw new RejectedException(RejectedException.Kind.INVALID, conflict.get() + ": use another name");
        }
        return pinned.build();
    }

    /**
     * Rejects the spec if the network has no virtual IP left. Otherwise the service would silently be resolved without
     * one.
     */
    private static void requireVirtualIp(ClusterState state, String serviceId, ServiceSpec spec, NamedObject network)
            throws RejectedException {
        int capacity = NetworkLayouts.subnetLayout(network.getNetwork()).map(SubnetLayout::maxServices).orElse(0);
        long others = state.services()
                .stream()
                .filter(other -> !other.getId().equals(serviceId) && !other.getRemoved()
                        && other.getEndpoint().getMode() != EndpointSpec.Mode.DNSRR
                        && attachment(state, other, network.getId()).isPresent())
                .count();
        if (spec.getEndpoint().getMode() != EndpointSpec.Mode.DNSRR && others >= capacity) {
            throw new RejectedException(RejectedException.Kind.FAILED_PRECONDITION,
                    "network " + network.getName() + " has virtual IPs for "
                            + capacity
                            + " services, and all are in use: use the endpoint mode dnsrr, or another network");
        }
    }

    /**
     * Describes the conflict if one of this service's aliases would shadow another service in the same network, or the
     * reverse.
     */
    static Optional<String> findNameConflict(ClusterState state, String serviceId, String name, TaskSpec spec) {
        for (NetworkAttachment network : spec.getNetworksList()) {
            for (Service other : state.services()) {
                if (!other.getRemoved() && !other.getId().equals(serviceId)) {
                    Optional<NetworkAttachment> otherAttachment = attachment(state, other, network.getTarget());
                    if (otherAttachment.isPresent() && hasAlias(network, other.getName())) {
                        return Optional.of("alias " + other.getName() + " would hide service " + other.getName()
                                + " in network " + nameOf(state, network));
                    }
                    if (otherAttachment.isPresent() && hasAlias(otherAttachment.get(), name)) {
                        return Optional.of("service " + name + " would be hidden in network " + nameOf(state, network)
                                + ", where service " + other.getName() + " has that alias");
                    }
                }
            }
        }
        return Optional.empty();
    }

    /** Returns a warning for each alias that a service outside the spec's stack has in the same network. */
    static List<String> sharedAliases(ClusterState state, String serviceId, ServiceSpec spec) {
        Optional<String> stack = StackLabel.stackOf(spec.getLabelsList());
        List<String> warnings = new ArrayList<>();
        for (NetworkAttachment network : spec.getTask().getNetworksList()) {
            Optional<NamedObject> found = ObjectLookup.exact(state, KindCase.NETWORK, network.getTarget());
            if (found.isEmpty()) {
                continue;
            }
            for (String alias : network.getAliasesList()) {
                List<String> others = state.services().stream()
                        .filter(other -> !other.getRemoved() && !other.getId().equals(serviceId))
                        .filter(other -> stack.isEmpty() || !StackLabel.belongsTo(other.getLabelsList(), stack.get()))
                        .filter(other -> attachment(state, other, found.get().getId())
                                .filter(otherAttachment -> hasAlias(otherAttachment, alias)).isPresent())
                        .map(Service::getName)
                        .sorted()
                        .toList();
                if (!others.isEmpty()) {
                    warnings.add("alias " + alias + " is taken in network " + found.get().getName() + " by "
                            + others.getFirst() + (others.size() > 1 ? " and " + (others.size() - 1) + " more" : "")
                            + ": callers reach any of them unless their own stack has one: call this service "
                            + spec.getName());
                }
            }
        }
        return warnings;
    }

    /** Returns the spec with network ids replaced by human-readable names. */
    public static ServiceSpec withNames(ClusterState state, ServiceSpec spec) {
        if (spec.getTask().getNetworksCount() == 0) {
            return spec;
        }
        ServiceSpec.Builder builder = spec.toBuilder();
        builder.getTaskBuilder().getNetworksBuilderList().forEach(network -> network.setTarget(nameOf(state, network)));
        return builder.build();
    }

    private static Optional<NetworkAttachment> attachment(ClusterState state, Service service, String network) {
        return state.currentRevision(service)
                .map(Revision::getTask)
                .stream()
                .flatMap(task -> task.getNetworksList().stream())
                .filter(attachment -> attachment.getTarget().equals(network))
                .findFirst();
    }

    private static boolean hasAlias(NetworkAttachment network, String name) {
        return network.getAliasesList().stream().anyMatch(name::equalsIgnoreCase);
    }

    private static String nameOf(ClusterState state, NetworkAttachmentOrBuilder network) {
        return TaskNetworks.find(state, network.getTarget()).map(NamedObject::getName).orElse(network.getTarget());
    }
}
