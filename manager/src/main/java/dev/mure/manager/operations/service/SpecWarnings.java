package dev.mure.manager.operations.service;

import dev.mure.manager.operations.domain.DomainChecks;
import dev.mure.manager.planning.rollback.RolledBackContent;
import dev.mure.manager.planning.storage.location.ReplicaVolumes;
import dev.mure.manager.planning.storage.location.VolumeClient;
import dev.mure.manager.state.spec.HostAccessPolicy;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.spec.SpecValidation;
import dev.mure.spec.placement.Constraints;
import dev.mure.v1.ImageDetails;
import dev.mure.v1.Node;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.ServiceVersion;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** Warns about effects of a spec that its author may not expect. */
final class SpecWarnings {

    private SpecWarnings() {}

    /** Returns the warnings, one line each. */
    static List<String> of(ClusterState state, ServiceSpec spec, ImageDetails image) {
        return Stream.of(SpecValidation.warnings(spec).stream(), HostAccessPolicy.warning(state, spec).stream(),
                DomainChecks.warning(state, spec).stream(), volumeCopies(state, spec, image).stream(),
                rolledBackContent(state, spec))
                .flatMap(warnings -> warnings).toList();
    }

    private static Stream<String> rolledBackContent(ClusterState state, ServiceSpec spec) {
        return RolledBackContent.in(state, spec.getTask()).stream().map(file -> "gets the current content of " + file
                + ", which was rolled back: if it is wrong, run '" + file.updateCommand() + "' first");
    }

    /**
     * Says where a request's new replicas run if they write one local volume. That goes without saying if they cannot
     * run on more than one node.
     */
    private static List<String> volumeCopies(ClusterState state, ServiceSpec spec, ImageDetails image) {
        int replicas = spec.getReplicated().getReplicas();
        if (replicas < 2 || state.nodes().stream().filter(node -> node.getAvailability() != Node.Availability.DRAIN)
                .filter(Constraints.of(spec.getTask().getPlacement())::isMetBy).limit(2).count() < 2) {
            return List.of();
        }
        VolumeClient next =
                VolumeClient.of(state, ServiceVersion.newBuilder().setSpec(spec).setImageDetails(image).build());
        List<String> volumes = new ArrayList<>(ReplicaVolumes.shared(state, next.service(), next.revision()));
        state.serviceByName(spec.getName()).filter(service -> service.getReplicated().getReplicas() >= replicas)
                .ifPresent(service -> state.currentRevision(service)
                        .ifPresent(revision -> volumes.removeAll(ReplicaVolumes.shared(state, service, revision))));
        return volumes.isEmpty()
                ? List.of()
                : List.of("new replicas run on the node that has volume " + String.join(", ", volumes)
                        + ", so that they share it; to run them on several nodes, use network storage, or ask for"
                        + " separate copies with a limit of replicas per node");
    }
}
