package dev.mure.manager.doors.control.object;

import dev.mure.manager.doors.api.RequestChecks;
import dev.mure.manager.doors.control.Lookup;
import dev.mure.manager.planning.network.TakenRanges;
import dev.mure.manager.planning.network.TakenRanges.Taken;
import dev.mure.manager.replication.leader.Decided;
import dev.mure.manager.replication.leader.Decision;
import dev.mure.manager.replication.leader.Refusal;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.node.AddressRange;
import dev.mure.node.PacketSize;
import dev.mure.spec.ObjectValidation;
import dev.mure.v1.Cluster;
import dev.mure.v1.CreateNetworkRequest;
import dev.mure.v1.CreateNetworkResponse;
import dev.mure.v1.Label;
import dev.mure.v1.Mutation;
import dev.mure.v1.NamedObject;
import dev.mure.v1.NamedObject.KindCase;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** Makes a network with a range of its own; with the first one nodes get addresses at which they reach each other. */
public record CreateNetwork(String id, CreateNetworkRequest request) implements Decision<CreateNetworkResponse> {

    /** All networks are encrypted. */
    private static final Set<String> HEEDED = Set.of(PacketSize.OPTION, "encrypted");

    @Override
    public Decided<CreateNetworkResponse> decide(ClusterState pending, long nowMillis) throws Refusal {
        RequestChecks.requireValid(
                () -> ObjectValidation.checkNetwork(request.getName(), request.getLabelsList(), request.getNetwork()));
        Cluster cluster = pending.cluster()
                .orElseThrow(() -> new Refusal(Refusal.Kind.FAILED_PRECONDITION,
                        "this cluster is not initialised yet"));
        if (pending.objectNamed(KindCase.NETWORK, request.getName()).isPresent()) {
            throw new Refusal(Refusal.Kind.ALREADY_EXISTS,
                    "network " + request.getName() + " already exists: use another name");
        }
        TakenRanges taken = TakenRanges.of(pending);
        AddressRange range = range(taken);
        List<Mutation> mutations = new ArrayList<>();
        if (cluster.getMeshSubnet().isEmpty()) {
            AddressRange mesh =
                    taken.and(range, "").freeForMesh().orElseThrow(() -> full("by which nodes reach each other"));
            mutations.add(Mutation.newBuilder()
                    .setPutCluster(cluster.toBuilder().setMeshSubnet(mesh.toString()))
                    .build());
        }
        mutations.add(Mutation.newBuilder().setPutObject(NamedObject.newBuilder()
                .setId(id)
                .setName(request.getName())
                .addAllLabels(sorted(request.getLabelsList()))
                .setNetwork(request.getNetwork().toBuilder()
                        .setSubnet(range.toString())
                        .clearOptions()
                        .addAllOptions(sorted(request.getNetwork().getOptionsList()))))
                .build());
        return new Decided<>(mutations, Optional.empty(),
                CreateNetworkResponse.newBuilder()
                        .setId(id)
                        .setIndex(pending.index() + 1)
                        .addAllWarnings(warnings())
                        .build());
    }

    private List<String> warnings() {
        return sorted(request.getNetwork().getOptionsList()).stream()
                .map(Label::getKey)
                .filter(option -> !HEEDED.contains(option))
                .map(option -> "network " + request.getName() + ": option " + Lookup.plain(option)
                        + " is kept and has no effect")
                .toList();
    }

    private AddressRange range(TakenRanges taken) throws Refusal {
        String subnet = request.getNetwork().getSubnet();
        if (subnet.isEmpty()) {
            return taken.freeForNetwork().orElseThrow(() -> full("of 16384 addresses"));
        }
        String network = "network " + request.getName() + ": ";
        AddressRange range = AddressRange.parse(subnet).orElseThrow();
        Optional<Taken> other = taken.overlapping(range);
        if (other.isPresent()) {
            throw new Refusal(Refusal.Kind.INVALID, network + range + " overlaps " + other.get().words());
        }
        return range;
    }

    private Refusal full(String what) {
        return new Refusal(Refusal.Kind.FAILED_PRECONDITION, "network " + request.getName()
                + ": no range " + what
                + " is free on all nodes: remove networks that nobody uses, or give a smaller --subnet");
    }

    private static List<Label> sorted(List<Label> labels) {
        return labels.stream().sorted(Comparator.comparing(Label::getKey)).toList();
    }
}
