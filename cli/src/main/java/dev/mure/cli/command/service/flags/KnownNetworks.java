package dev.mure.cli.command.service.flags;

import dev.mure.cli.command.Flags;
import dev.mure.cli.command.Invocation;
import dev.mure.v1.Consistency;
import dev.mure.v1.ListNetworksRequest;
import dev.mure.v1.ListNetworksResponse;
import dev.mure.v1.NamedObject;
import dev.mure.v1.NetworkAttachment;
import dev.mure.v1.NetworkView;
import dev.mure.v1.ServiceSpec;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.UnaryOperator;

/** Translates between the network ids in stored specs and the network names that users type. */
public record KnownNetworks(List<NetworkView> networks) {

    static final KnownNetworks NONE = new KnownNetworks(List.of());

    private static final String REMOVE_FLAG = "--network-rm";

    /** Fetches the networks if the spec references any, and the caller may list them. */
    public static KnownNetworks of(ServiceSpec spec, Invocation invocation, Consistency consistency) {
        return spec.getTask().getNetworksCount() == 0 || invocation.usesDeployCertificate()
                ? NONE
                : new KnownNetworks(invocation.client()
                        .call(ListNetworksRequest.newBuilder().setConsistency(consistency).build(),
                                ListNetworksResponse.getDefaultInstance())
                        .getNetworksList());
    }

    /** Fetches the networks if the flags of {@code update} change the spec's networks. */
    public static KnownNetworks forUpdate(ServiceSpec spec, Invocation invocation) {
        return invocation.flags().has("--network-add") || invocation.flags().has(REMOVE_FLAG)
                ? of(spec, invocation, Consistency.CONSISTENCY_LINEARIZABLE)
                : NONE;
    }

    /**
     * Returns the spec with network names instead of ids. A network that is being removed gets the reference that the
     * user typed.
     */
    public ServiceSpec withNames(ServiceSpec spec, Flags flags) {
        List<String> removed = flags.values(REMOVE_FLAG);
        return mapTargets(spec, target -> find(target)
                .map(network -> removed.stream().filter(reference -> find(reference).equals(Optional.of(network)))
                        .findFirst()
                        .orElse(network.getName()))
                .orElse(target));
    }

    /** Returns the spec with network ids instead of names, in the stored order. */
    public ServiceSpec withIds(ServiceSpec spec) {
        return mapTargets(spec, target -> find(target).map(NamedObject::getId).orElse(target));
    }

    /** Returns the names of the networks that a service is attached to. */
    public List<String> namesOf(ServiceSpec spec) {
        return spec.getTask().getNetworksList().stream().map(NetworkAttachment::getTarget)
                .map(target -> find(target).map(NamedObject::getName).orElse(target)).toList();
    }

    /** Finds a network as the managers do: by id, then by name, then by id prefix. */
    private Optional<NamedObject> find(String reference) {
        List<NamedObject> all = networks.stream().map(NetworkView::getNetwork).toList();
        List<NamedObject> byPrefix = all.stream().filter(network -> network.getId().startsWith(reference)).toList();
        return all.stream().filter(network -> network.getId().equals(reference)).findFirst()
                .or(() -> all.stream().filter(network -> network.getName().equalsIgnoreCase(reference)).findFirst())
                .or(() -> byPrefix.size() == 1 ? Optional.of(byPrefix.getFirst()) : Optional.empty());
    }

    private ServiceSpec mapTargets(ServiceSpec spec, UnaryOperator<String> mapper) {
        if (networks.isEmpty()) {
            return spec;
        }
        ServiceSpec.Builder changed = spec.toBuilder();
        List<NetworkAttachment> attachments = spec.getTask().getNetworksList().stream()
                .map(network -> network.toBuilder().setTarget(mapper.apply(network.getTarget())).build())
                .sorted(Comparator.comparing(NetworkAttachment::getTarget))
                .toList();
        changed.getTaskBuilder().clearNetworks().addAllNetworks(attachments);
        return changed.build();
    }
}
