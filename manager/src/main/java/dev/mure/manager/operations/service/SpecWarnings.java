package dev.mure.manager.operations.service;

import dev.mure.manager.operations.domain.DomainChecks;
import dev.mure.manager.planning.service.RolledBackContent;
import dev.mure.manager.planning.storage.location.LocalVolumes;
import dev.mure.manager.state.spec.HostAccessPolicy;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.spec.SpecValidation;
import dev.mure.spec.placement.Constraints;
import dev.mure.v1.Node;
import dev.mure.v1.Placement;
import dev.mure.v1.ServiceSpec;
import java.util.List;
import java.util.stream.Stream;

/** Warns about effects of a spec that its author may not expect. */
final class SpecWarnings {

    private SpecWarnings() {}

    /** Returns the warnings, one line each. */
    static List<String> of(ClusterState state, ServiceSpec spec) {
        return Stream.of(SpecValidation.warnings(spec).stream(), HostAccessPolicy.warning(state, spec).stream(),
                DomainChecks.warning(state, spec).stream(), volumeCopies(state, spec).stream(),
                rolledBackContent(state, spec))
                .flatMap(warnings -> warnings).toList();
    }

    private static Stream<String> rolledBackContent(ClusterState state, ServiceSpec spec) {
        return RolledBackContent.in(state, spec.getTask()).stream().map(file -> "gets the current content of " + file
                + ", which was rolled back: if it is wrong, run '" + file.updateCommand() + "' first");
    }

    /** Replicas share a local volume only if they cannot run on more than one node. */
    private static List<String> volumeCopies(ClusterState state, ServiceSpec spec) {
        int replicas = spec.getReplicated().getReplicas();
        Placement placement = spec.getTask().getPlacement();
        List<String> volumes = LocalVolumes.writtenByAllSlots(spec.getTask());
        if (replicas < 2 || volumes.isEmpty() || placement.getVolumesElsewhere()) {
            return List.of();
        }
        long eligibleNodes = state.nodes().stream().filter(node -> node.getAvailability() != Node.Availability.DRAIN)
                .filter(Constraints.of(placement)::isMetBy).count();
        if (eligibleNodes < 2) {
            return List.of();
        }
        return volumes.stream().map(volume -> "the " + replicas + " replicas do not share volume " + volume
                + ": each node has its own copy. Run one replica, constrain the service to one node, or use network"
                + " storage. If each replica should have its own data, put {{.Task.Slot}} in the volume's name")
                .toList();
    }
}
