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
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/** Pins a spec's networks to their ids, and checks the names and aliases under which services are resolved in them. */
public final class PinnedNetworks {

    private PinnedNetworks() {}

    /**
     * Returns the spec with network names replaced by ids.
     *
     * @param serviceId the id of the spec's service
     * @throws RejectedException if a network does not exist or has no virtual IP left
     */
    public static ServiceSpec pin(ClusterState state, String serviceId, ServiceSpec spec) throws RejectedException {
        if (TaskNetworks.of(spec.getTask()).isEmpty()) {
            return spec;
        }
        ServiceSpec.Builder pinned = spec.toBuilder();
        for (NetworkAttachment.Builder network : pinned.getTaskBuilder().getNetworksBuilderList()) {
            if (BuiltInNetworks.contains(network.getTarget())) {
                continue;
            }
            String displayName = ObjectLookup.formatReference(network.getTarget());
            NamedObject found = ObjectLookup.exact(state, KindCase.NETWORK, network.getTarget())
                    .orElseThrow(() -> new RejectedException(RejectedException.Kind.NOT_FOUND,
                            "network " + displayName + " not found: 'mure network ls' lists the existing ones"));
            requireVirtualIp(state, serviceId, spec, found);
            network.setTarget(found.getId());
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
        if (state.services().size() < capacity) {
            return;
        }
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

    /** Returns a warning for each of the spec's names and aliases that also leads to another service. */
    static List<String> sharedAliases(ClusterState state, String serviceId, ServiceSpec spec) {
        List<String> warnings = new ArrayList<>();
        for (NetworkAttachment network : spec.getTask().getNetworksList()) {
            ObjectLookup.exact(state, KindCase.NETWORK, network.getTarget()).ifPresent(found -> {
                List<Member> others = otherMembers(state, serviceId, spec, network, found);
                warnings.addAll(aliasesThatAreNames(spec, network, found.getName(), others));
                warnings.addAll(aliasesTakenOutsideTheStack(spec, network, found.getName(), others));
            });
        }
        return warnings;
    }

    /** A service with its attachment to one network. */
    private record Member(Service service, NetworkAttachment attachment) {}

    /** Returns the other services of the network that share a name or an alias with the spec, sorted by name. */
    private static List<Member> otherMembers(ClusterState state, String serviceId, ServiceSpec spec,
            NetworkAttachment own, NamedObject network) {
        List<Member> members = new ArrayList<>();
        for (Service other : state.services()) {
            if (!other.getRemoved() && !other.getId().equals(serviceId)) {
                attachment(state, other, network.getId())
                        .filter(theirs -> hasAlias(own, other.getName()) || hasAlias(theirs, spec.getName())
                                || sharesAlias(own, theirs))
                        .ifPresent(theirs -> members.add(new Member(other, theirs)));
            }
        }
        members.sort(Comparator.comparing(member -> member.service.getName()));
        return members;
    }

    /** Warns if one of the spec's aliases is another service's name, or the reverse. */
    private static List<String> aliasesThatAreNames(ServiceSpec spec, NetworkAttachment attachment, String network,
            List<Member> others) {
        List<String> warnings = new ArrayList<>();
        others.stream().map(other -> other.service.getName()).filter(name -> hasAlias(attachment, name))
                .forEach(name -> warnings.add("alias " + name + " is also the name of service " + name + " in network "
                        + network + ": callers reach either: use another alias"));
        others.stream().filter(other -> hasAlias(other.attachment, spec.getName())).findFirst()
                .ifPresent(other -> warnings.add(spec.getName() + " is also an alias of service "
                        + other.service.getName() + " in network " + network
                        + ": callers reach either: use another name"));
        return warnings;
    }

    /** Warns about each alias that a service outside the spec's stack has as well. */
    private static List<String> aliasesTakenOutsideTheStack(ServiceSpec spec, NetworkAttachment attachment,
            String network, List<Member> others) {
        Optional<String> stack = StackLabel.stackOf(spec.getLabelsList());
        List<String> warnings = new ArrayList<>();
        for (String alias : attachment.getAliasesList()) {
            List<String> owners = others.stream()
                    .filter(other -> stack.isEmpty()
                            || !StackLabel.belongsTo(other.service.getLabelsList(), stack.get()))
                    .filter(other -> hasAlias(other.attachment, alias))
                    .map(other -> other.service.getName())
                    .toList();
            if (!owners.isEmpty()) {
                warnings.add("alias " + alias + " is taken in network " + network + " by " + owners.getFirst()
                        + (owners.size() > 1 ? " and " + (owners.size() - 1) + " more" : "")
                        + ": callers reach any of them unless their own stack has one: call this service "
                        + spec.getName());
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

    // These run for each pair of a stack's services, where streams cost several times as much as loops.

    private static Optional<NetworkAttachment> attachment(ClusterState state, Service service, String network) {
        for (NetworkAttachment attachment : state.currentRevision(service).orElseGet(Revision::getDefaultInstance)
                .getTask().getNetworksList()) {
            if (attachment.getTarget().equals(network)) {
                return Optional.of(attachment);
            }
        }
        return Optional.empty();
    }

    private static boolean sharesAlias(NetworkAttachment first, NetworkAttachment second) {
        for (String alias : first.getAliasesList()) {
            if (hasAlias(second, alias)) {
                return true;
            }
        }
        return false;
    }

    private static boolean hasAlias(NetworkAttachment network, String name) {
        for (String alias : network.getAliasesList()) {
            if (name.equalsIgnoreCase(alias)) {
                return true;
            }
        }
        return false;
    }

    private static String nameOf(ClusterState state, NetworkAttachmentOrBuilder network) {
        return TaskNetworks.find(state, network.getTarget()).map(NamedObject::getName).orElse(network.getTarget());
    }
}
