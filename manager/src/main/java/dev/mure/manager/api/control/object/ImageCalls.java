package dev.mure.manager.api.control.object;

import dev.mure.manager.api.common.AppliedState;
import dev.mure.manager.api.common.Caller;
import dev.mure.manager.api.common.PageCursor;
import dev.mure.manager.api.common.ResultPage;
import dev.mure.manager.api.control.ControlMethods;
import dev.mure.manager.api.streams.AgentStreams;
import dev.mure.manager.api.streams.ImageUploads;
import dev.mure.manager.operations.object.PutImage;
import dev.mure.manager.operations.object.RemoveImage;
import dev.mure.manager.planning.images.ImageCopies;
import dev.mure.manager.planning.images.ImageUsage;
import dev.mure.manager.planning.images.ImageUsers;
import dev.mure.manager.planning.images.PushedImages;
import dev.mure.manager.replication.leader.Decision;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.ControlGrpc;
import dev.mure.v1.ImageView;
import dev.mure.v1.ListImagesRequest;
import dev.mure.v1.NamedObject;
import dev.mure.v1.Node;
import dev.mure.v1.PutImageRequest;
import dev.mure.v1.PutImageResponse;
import io.grpc.stub.ServerCalls;

/** Handles the Control API calls for pushed images. */
public final class ImageCalls implements ControlMethods.MethodGroup {

    private final AppliedState applied;
    private final ImageUploads uploads;

    public ImageCalls(AppliedState state, AgentStreams agents) {
        this.applied = state;
        this.uploads = new ImageUploads(state, agents);
    }

    @Override
    public void addTo(ControlMethods methods) {
        methods.add(ControlGrpc.getUploadImageMethod(), ServerCalls.asyncBidiStreamingCall(uploads::accept));
        methods.write(ControlGrpc.getPutImageMethod(), ImageCalls::put);
        methods.write(ControlGrpc.getRemoveImageMethod(),
                request -> new RemoveImage(request.getName(), request.getPrune()));
        methods.list(ControlGrpc.getListImagesMethod(), this::list);
    }

    private static Decision<PutImageResponse> put(PutImageRequest request) {
        Caller caller = Caller.current();
        if (!caller.isDeployer()) {
            return new PutImage(request);
        }
        return (pending, nowMillis) -> new PutImage(caller.deployPolicy(pending).images().checkPush(request))
                .decide(pending, nowMillis);
    }

    private ResultPage<ImageView> list(ListImagesRequest request, ClusterState state) throws RejectedException {
        ImageUsers users = new ImageUsers(state);
        ImageUsage usage = new ImageUsage(state, users);
        long nowMillis = applied.nowMillis();
        return ResultPage.of(PushedImages.all(state).stream(), ImageCalls::cursor,
                image -> view(state, image, users, usage.of(image, nowMillis)),
                new ResultPage.PageRequest(request.getPageSize(), request.getPageToken()));
    }

    /** Orders the versions of a name like the tasks of two slots: the current version, then the others by age. */
    private static PageCursor cursor(NamedObject image) {
        return new PageCursor(image.getName(), image.getName(), image.getSuperseded() ? 1 : 0,
                image.getMeta().getCreatedVersion(), image.getId());
    }

    private static ImageView view(ClusterState state, NamedObject image, ImageUsers users, ImageView.Usage usage) {
        String digest = PushedImages.digest(image);
        long capableNodes = state.nodes().stream().filter(node -> ImageCopies.canKeep(node, digest))
                .limit(ImageCopies.DESIRED).count();
        return ImageView.newBuilder()
                .setImage(image)
                .addAllNodeNames(ImageCopies.sources(state, digest).stream().map(Node::getName).sorted().toList())
                .setDesiredCopies((int) capableNodes)
                .addAllServiceNames(users.services(image))
                .setUsage(usage)
                .build();
    }
}
