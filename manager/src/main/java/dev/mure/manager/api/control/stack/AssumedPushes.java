package dev.mure.manager.api.control.stack;

import dev.mure.manager.operations.NextState;
import dev.mure.manager.operations.object.ImageValidation;
import dev.mure.manager.operations.service.PinnedImage;
import dev.mure.manager.planning.images.ImageOrigins;
import dev.mure.manager.planning.images.PushedImages;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.ContainerSpec;
import dev.mure.v1.ImageContent;
import dev.mure.v1.Mutation;
import dev.mure.v1.NamedObject;
import dev.mure.v1.PutImageRequest;
import dev.mure.v1.StackService;
import dev.mure.v1.StackSpec;
import dev.mure.v1.TaskSpec;
import java.util.ArrayList;
import java.util.List;

/** Simulates the pushes of the images that a client has built for a plan, but will push only if it deploys. */
final class AssumedPushes {

    private AssumedPushes() {}

    /** Returns a state that has every version that the stack pins, with the origins that the pushes would record. */
    static ClusterState apply(ClusterState state, StackSpec stack, List<PutImageRequest> pushes, long nowMillis)
            throws RejectedException {
        for (PutImageRequest push : pushes) {
            ImageValidation.checkOrigin(push.getOrigin());
        }
        List<Mutation> mutations = new ArrayList<>();
        for (StackService service : stack.getServicesList()) {
            TaskSpec task = service.getSpec().getTask();
            if (PinnedImage.isPinned(task)) {
                mutations.add(Mutation.newBuilder().setPutObject(pushedVersion(state, task, pushes)).build());
            }
        }
        return NextState.of(state, mutations, nowMillis);
    }

    private static NamedObject pushedVersion(ClusterState state, TaskSpec task, List<PutImageRequest> pushes) {
        ContainerSpec container = task.getContainer();
        NamedObject version = PushedImages.pinnedBy(state, task).orElseGet(() -> PushedImages.newVersion(
                container.getImage(), ImageContent.newBuilder().setDigest(container.getPushedImage()).build(),
                List.of()));
        for (PutImageRequest push : pushes) {
            if (PushedImages.id(push.getName(), push.getContent().getDigest()).equals(version.getId())) {
                version = ImageOrigins.withBuild(version, push.getOrigin());
            }
        }
        return version;
    }
}
