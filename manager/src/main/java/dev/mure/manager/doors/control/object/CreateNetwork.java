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
import dev.mure.node.NetworkParts;
import dev.mure.node.PacketSize;
import dev.mure.spec.SpecValidation;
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
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;

/** Makes a network with a range of its own; with the first one nodes get addresses at which they reach each other. */
public record CreateNetwork(String id, CreateNetworkRequest request) implements Decision<CreateNetworkResponse> {

    private static final Pattern NAME = Pattern.compile("[a-zA-Z0-9](?:[a-zA-Z0-9_.-]{0,61}[a-zA-Z0-9])?");
    /** What every Docker engine has, or makes by itself. */
    private static final Set<String> OF_DOCKER = Set.of("host", "none", "bridge", "ingress", "docker_gwbridge");
    private static final int SHORTEST_PREFIX = 8;
    /** All networks are encrypted. */
    private static final Set<String> HEEDED = Set.of(PacketSize.OPTION, "encrypted");

    @Override
    public Decided<CreateNetworkResponse> decide(ClusterState pending, long nowMillis) throws Refusal {
        checkName();
        RequestChecks.requireValid(() -> SpecValidation.checkLabels("labels", request.getLabelsList()));
        RequestChecks.requireValid(() -> SpecValidation.checkLabels("options", request.getNetwork().getOptionsList()));
        checkPacketSize();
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

    private void checkPacketSize() throws Refusal {
        for (Label option : request.getNetwork().getOptionsList()) {
            RequestChecks.require(
                    !option.getKey().equals(PacketSize.OPTION) || PacketSize.parse(option.getValue()).isPresent(),
                    "network " + request.getName() + ": option " + PacketSize.OPTION + ": "
                            + SpecValidation.quoted(option.getValue()) + " is no size of packets: use a number from "
                            + PacketSize.SMALLEST + " to " + PacketSize.LARGEST);
        }
    }

    private List<String> warnings() {
        return sorted(request.getNetwork().getOptionsList()).stream()
                .map(Label::getKey)
                .filter(option -> !HEEDED.contains(option))
                .map(option -> "network " + request.getName() + ": option " + Lookup.plain(option)
                        + " is kept and has no effect")
                .toList();
    }

    private void checkName() throws Refusal {
        String name = request.getName();
        RequestChecks.require(NAME.matcher(name).matches(), "network: " + SpecValidation.quoted(name)
                + " is not a valid name: use 1 to 63 letters, digits and -_., first and last a letter or digit");
        RequestChecks.require(!OF_DOCKER.contains(name.toLowerCase(Locale.ROOT)),
                "network " + name + ": Docker has a network of that name on every node: use another name");
    }

    private AddressRange range(TakenRanges taken) throws Refusal {
        String subnet = request.getNetwork().getSubnet();
        if (subnet.isEmpty()) {
            return taken.freeForNetwork().orElseThrow(() -> full("of 16384 addresses"));
        }
        String network = "network " + request.getName() + ": ";
        String given = Lookup.plain(subnet);
        RequestChecks.require(subnet.indexOf(':') < 0,
                network + given + ": networks have IPv4 addresses only: give a range such as 10.80.0.0/16");
        AddressRange range = AddressRange.parse(subnet).filter(_ -> subnet.indexOf('/') > 0)
                .orElseThrow(() -> new Refusal(Refusal.Kind.INVALID,
                        network + given + " is no range of addresses: write it like 10.80.0.0/16"));
        RequestChecks.require(range.prefix() >= SHORTEST_PREFIX && range.prefix() <= NetworkParts.LONGEST_PREFIX,
                network + given + " is too " + (range.prefix() < SHORTEST_PREFIX ? "large" : "small")
                        + ": use one from /" + SHORTEST_PREFIX + " to /" + NetworkParts.LONGEST_PREFIX);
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
