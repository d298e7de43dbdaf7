package dev.mure.manager.operations.object;

import dev.mure.manager.planning.images.ImageUsage;
import dev.mure.manager.planning.images.ImageUsers;
import dev.mure.manager.planning.images.PushedImages;
import dev.mure.manager.replication.leader.Decision;
import dev.mure.manager.replication.leader.DecisionResult;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.ImageView.Usage;
import dev.mure.v1.Mutation;
import dev.mure.v1.NamedObject;
import dev.mure.v1.RemoveImageResponse;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/**
 * Removes all versions of a pushed image, unless one is needed. The agents then delete their copies.
 *
 * @param prune true if a recent push protects the image too
 */
public record RemoveImage(String reference, boolean prune) implements Decision<RemoveImageResponse> {

    @Override
    public DecisionResult<RemoveImageResponse> decide(ClusterState pending, long nowMillis) throws RejectedException {
        ImageValidation.checkName(reference);
        String name = PushedImages.storedName(reference);
        List<NamedObject> versions =
                PushedImages.all(pending).stream().filter(image -> image.getName().equals(name)).toList();
        if (versions.isEmpty()) {
            throw new RejectedException(RejectedException.Kind.NOT_FOUND,
                    "no such image: " + name + ": 'mure image ls' lists the pushed ones");
        }
        ImageUsers users = new ImageUsers(pending);
        requireNone(versions, users::services, "a retained revision of service");
        requireNone(versions, users::stacks, "the deployment or rollback of stack");
        if (prune && new ImageUsage(pending, users).of(versions.getFirst(), nowMillis) != Usage.USAGE_UNUSED) {
            throw new RejectedException(RejectedException.Kind.FAILED_PRECONDITION,
                    "image " + name + " was pushed within the last hour");
        }
        List<Mutation> removals =
                versions.stream().map(image -> Mutation.newBuilder().setRemoveObject(image.getId()).build()).toList();
        return new DecisionResult<>(removals, Optional.empty(),
                RemoveImageResponse.newBuilder().setName(name).setIndex(pending.index() + 1).build());
    }

    private static void requireNone(List<NamedObject> versions, Function<NamedObject, List<String>> users, String kind)
            throws RejectedException {
        List<String> names = versions.stream().map(users).flatMap(List::stream).distinct().sorted().toList();
        if (!names.isEmpty()) {
            throw new RejectedException(RejectedException.Kind.FAILED_PRECONDITION,
                    "image " + versions.getFirst().getName() + " is needed by " + kind
                            + (names.size() == 1 ? " " : "s ") + String.join(", ", names));
        }
    }
}
