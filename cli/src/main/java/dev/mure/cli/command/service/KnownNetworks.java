package dev.mure.cli.command.service;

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
record KnownNetworks(List<NetworkView> networks) {

    static final KnownNetworks NONE = new KnownNetworks(List.of());

    private static final String REMOVE = "--network-rm";

    /** Fetches the networks if the spec references any. */
    static KnownNetworks of(ServiceSpec spec, Invocation invocation, Consistency consistency) {
        return spec.getTask().getNetworksCount() == 0
                ? NONE
                : new KnownNetworks(invocation.client()
                        .call(ListNetworksRequest.newBuilder().setConsistency(consistency).build(),
                                ListNetworksResponse.getDefaultInstance())
                        .getNetworksList());
    }

    /** Fetches the networks if the flags of {@code update} change the spec's networks. */
    static KnownNetworks forUpdate(ServiceSpec spec, Invocation invocation) {
        return invocation.flags().has("--network-add") || invocation.flags().has(REMOVE)
                ? of(spec, invocation, Consistency.CONSISTENCY_LINEARIZABLE)
                : NONE;
    }

    /**
     * Returns the spec with network names instead of ids. A network that is being removed gets the reference that the
     * user typed.
     */
    ServiceSpec named(ServiceSpec spec, Flags flags) {
        List<String> words = flags.values(REMOVE);
        return with(spec, target -> find(target)
                .map(network -> words.stream().filter(word -> find(word).equals(Optional.of(network))).findFirst()
                        .orElse(network.getName()))
                .orElse(target));
    }

    /** Returns the spec with network ids instead of names, in the stored order. */
    ServiceSpec pinned(ServiceSpec spec) {
        return with(spec, target -> find(target).map(NamedObject::getId).orElse(target));
    }

    /** Returns the names of the networks that a service is attached to. */
    List<String> namesOf(ServiceSpec spec) {
        return spec.getTask().getNetworksList().stream().map(NetworkAttachment::getTarget)
                .map(target -> find(target).map(NamedObject::getName).orElse(target)).toList();
    }

    /** Finds a network as the managers do: by id, then by name, then by id prefix. */
    private Optional<NamedObject> find(String word) {
        List<NamedObject> all = networks.stream().map(NetworkView::getNetwork).toList();
        List<NamedObject> byPrefix = all.stream().filter(network -> network.getId().startsWith(word)).toList();
        return all.stream().filter(network -> network.getId().equals(word)).findFirst()
                .or(() -> all.stream().filter(network -> network.getName().equalsIgnoreCase(word)).findFirst())
                .or(() -> byPrefix.size() == 1 ? Optional.of(byPrefix.getFirst()) : Optional.empty());
    }

    private ServiceSpec with(ServiceSpec spec, UnaryOperator<String> targets) {
        if (networks.isEmpty()) {
            return spec;
        }
        ServiceSpec.Builder changed = spec.toBuilder();
        List<NetworkAttachment> attachments = spec.getTask().getNetworksList().stream()
                .map(network -> network.toBuilder().setTarget(targets.apply(network.getTarget())).build())
                .sorted(Comparator.comparing(NetworkAttachment::getTarget))
                .toList();
        changed.getTaskBuilder().clearNetworks().addAllNetworks(attachments);
        return changed.build();
    }
}
