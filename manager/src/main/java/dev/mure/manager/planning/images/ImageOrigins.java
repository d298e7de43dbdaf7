package dev.mure.manager.planning.images;

import dev.mure.docker.StackLabel;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.spec.ReleaseText;
import dev.mure.v1.GitCommit;
import dev.mure.v1.ImageOrigin;
import dev.mure.v1.NamedObject;
import dev.mure.v1.Revision;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.TaskSpec;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Records the commit from which a pushed image was built, and the stacks for which it was. Both are stored beside the
 * content and outside every spec, so that a new commit with the same content replaces no task.
 */
public final class ImageOrigins {

    /** A stack that drops out of the list is added again by its next build. */
    static final int MAX_STACKS = 10;

    private ImageOrigins() {}

    /** Returns the version with one more build recorded. */
    public static NamedObject withBuild(NamedObject image, ImageOrigin build) {
        ImageOrigin recorded = image.getImage().getOrigin();
        List<String> stacks = new ArrayList<>(recorded.getStacksList());
        for (String stack : build.getStacksList()) {
            if (!stacks.contains(stack)) {
                stacks.add(stack);
            }
        }
        ImageOrigin.Builder merged = recorded.toBuilder().clearStacks()
                .addAllStacks(stacks.subList(Math.max(0, stacks.size() - MAX_STACKS), stacks.size()));
        if (build.hasCommit() && (!recorded.hasCommit() || isMoreExact(build.getCommit(), recorded.getCommit()))) {
            merged.setCommit(build.getCommit());
        }
        if (merged.build().equals(recorded)) {
            return image;
        }
        return image.toBuilder().setImage(image.getImage().toBuilder().setOrigin(merged)).build();
    }

    /** The first commit stays, so that history does not change, unless the changes were only committed later. */
    private static boolean isMoreExact(GitCommit candidate, GitCommit recorded) {
        return recorded.getDirty() && !candidate.getDirty();
    }

    /**
     * Returns a warning if a stack's service follows a name to an image that was built only for other stacks.
     *
     * @param before the task spec that the service runs; the default instance for a new service
     */
    public static Optional<String> otherStackWarning(ClusterState state, TaskSpec before, ServiceSpec after) {
        Optional<String> stack = StackLabel.stackOf(after.getLabelsList());
        Optional<NamedObject> image = PushedImages.pinnedBy(state, after.getTask());
        if (stack.isEmpty() || image.isEmpty() || PushedImages.isNamedByDigest(after.getTask())
                || PushedImages.digest(image.get()).equals(before.getContainer().getPushedImage())) {
            return Optional.empty();
        }
        List<String> builtFor = image.get().getImage().getOrigin().getStacksList();
        if (builtFor.isEmpty() || builtFor.contains(stack.get())) {
            return Optional.empty();
        }
        String build = ReleaseText.withImage(after.getTask().getContainer().getImage(),
                Releases.of(state, Revision.newBuilder().setTask(after.getTask()).build()));
        return Optional.of("image " + build + " was built for "
                + (builtFor.size() == 1 ? "stack " : "stacks ") + String.join(", ", builtFor) + ", not for "
                + stack.get() + ": if that is unintended, deploy with --build, or give each stack its own image name;"
                + " otherwise specify it as " + image.get().getId() + ", or no deploy certificate can push that name");
    }
}
