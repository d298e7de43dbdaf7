package dev.mure.manager.planning.images;

import dev.mure.manager.state.store.ClusterState;
import dev.mure.node.registry.ImageName;
import dev.mure.v1.ImageOrigin;
import dev.mure.v1.Release;
import dev.mure.v1.ReleaseChange;
import dev.mure.v1.Revision;
import java.util.Optional;

/** Joins a revision's digest and message with the commit of its image, by which users tell revisions apart. */
public final class Releases {

    private Releases() {}

    public static Release of(ClusterState state, Revision revision) {
        String digest = PushedImages.digest(revision);
        Release.Builder release = Release.newBuilder()
                .setDigest(digest.isEmpty()
                        ? ImageName.parse(revision.getTask().getContainer().getImage()).digest().orElse("")
                        : digest)
                .setPushed(!revision.getTask().getContainer().getPushedImage().isEmpty())
                .setMessage(revision.getMessage());
        PushedImages.pinnedBy(state, revision.getTask())
                .map(image -> image.getImage().getOrigin())
                .filter(ImageOrigin::hasCommit)
                .ifPresent(origin -> release.setCommit(origin.getCommit()));
        return release.build();
    }

    /** Compares a service's current revision in two states; empty if it is the same one, or the service is gone. */
    public static Optional<ReleaseChange> change(ClusterState before, ClusterState after, String serviceName) {
        Optional<Revision> from = before.serviceByName(serviceName).flatMap(before::currentRevision);
        Optional<Revision> to = after.serviceByName(serviceName).flatMap(after::currentRevision);
        if (to.isEmpty() || from.map(Revision::getNumber).equals(to.map(Revision::getNumber))) {
            return Optional.empty();
        }
        ReleaseChange.Builder change = ReleaseChange.newBuilder().setAfter(of(after, to.get()));
        from.ifPresent(revision -> change.setBefore(of(before, revision)));
        return Optional.of(change.build());
    }
}
