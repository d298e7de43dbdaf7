package dev.mure.manager.operations.service;

import dev.mure.manager.state.spec.TargetPorts;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.spec.ReleaseText;
import dev.mure.spec.SpecDefaults;
import dev.mure.spec.SpecDifference;
import dev.mure.v1.Difference;
import dev.mure.v1.Mutation;
import dev.mure.v1.Revision;
import dev.mure.v1.Service;
import dev.mure.v1.ServiceSpec;
import java.util.List;
import java.util.stream.Stream;

/**
 * Computes the changes that an update makes, field by field.
 *
 * @param showValues true only if the user has asked for the values of variables
 */
public record UpdateDifferences(boolean showValues) {

    public static final UpdateDifferences WITHOUT_VALUES = new UpdateDifferences(false);

    /**
     * Returns the differences of an update as human-readable lines.
     *
     * @param requested the new spec, with the ids of its secrets, configs and networks
     * @param mutations the update's mutations
     */
    public List<String> asLines(ClusterState state, Service service, ServiceSpec requested,
            List<Mutation> mutations) {
        String before = currentDigest(state, service);
        return Stream.concat(specDifferences(state, service, requested).map(SpecDifference::format),
                withMovedTag(mutations).map(revision -> "image: "
                        + revision.getTask().getContainer().getImage() + " was pushed again: "
                        + (before.isEmpty() ? "(no digest)" : ReleaseText.shortDigest(before)) + " -> "
                        + ReleaseText.shortDigest(revision.getImageDigest())))
                .toList();
    }

    /** Returns the differences between a service in one state and in a later one, as human-readable lines. */
    public List<String> asLines(ClusterState before, Service from, ClusterState after, Service to) {
        return Stream.concat(specDifferences(before, from, new ServiceViews(after).spec(to)),
                movedTag(before.currentRevision(from).orElseThrow(), after.currentRevision(to).orElseThrow()))
                .map(SpecDifference::format).toList();
    }

    /** Returns the differences of an update as structured data. */
    public List<Difference> asData(ClusterState state, Service service, ServiceSpec requested,
            List<Mutation> mutations) {
        return Stream.concat(specDifferences(state, service, requested),
                withMovedTag(mutations)
                        .map(revision -> digestDifference(currentDigest(state, service), revision.getImageDigest())))
                .toList();
    }

    /** Returns the differences between two revisions of a service; either may be the older one. */
    public List<Difference> between(ClusterState state, Revision from, Revision to) {
        return Stream.concat(compare(specWithNames(state, from), specWithNames(state, to)), movedTag(from, to))
                .toList();
    }

    private static Stream<Difference> movedTag(Revision from, Revision to) {
        boolean digestChanged = (from.getTagMoved() || to.getTagMoved())
                && !from.getImageDigest().equals(to.getImageDigest())
                && from.getTask().getContainer().getImage().equals(to.getTask().getContainer().getImage());
        return digestChanged ? Stream.of(digestDifference(from.getImageDigest(), to.getImageDigest())) : Stream.empty();
    }

    /** Returns the parts of the spec that a rollback to the revision restores. */
    private static ServiceSpec specWithNames(ClusterState state, Revision revision) {
        Service service = state.service(revision.getServiceId()).orElseGet(Service::getDefaultInstance);
        return PinnedNetworks.withNames(state, ServiceSpec.newBuilder().setTask(revision.getTask())
                .setEndpoint(TargetPorts.of(revision).applyTo(service.getEndpoint())).build());
    }

    private Stream<Difference> specDifferences(ClusterState state, Service service, ServiceSpec requested) {
        ServiceSpec before = SpecDefaults.complete(new ServiceViews(state).spec(service));
        return compare(PinnedNetworks.withNames(state, before),
                PinnedNetworks.withNames(state, SpecDefaults.complete(requested, before)));
    }

    private Stream<Difference> compare(ServiceSpec before, ServiceSpec after) {
        return (showValues ? SpecDifference.withValues(before, after) : SpecDifference.of(before, after)).stream();
    }

    /**
     * Returns the new revisions whose tag now resolves to another image, a change that no spec shows. A revision with
     * metadata is a stored one that the update only edits.
     */
    private static Stream<Revision> withMovedTag(List<Mutation> mutations) {
        return mutations.stream().map(Mutation::getPutRevision)
                .filter(revision -> !revision.hasMeta() && revision.getTagMoved());
    }

    private static String currentDigest(ClusterState state, Service service) {
        return state.currentRevision(service).map(Revision::getImageDigest).orElse("");
    }

    private static Difference digestDifference(String before, String after) {
        Difference.Builder difference = SpecDifference.ofField("image_digest");
        if (!before.isEmpty()) {
            difference.setBefore(before);
        }
        return (after.isEmpty() ? difference : difference.setAfter(after)).build();
    }
}
