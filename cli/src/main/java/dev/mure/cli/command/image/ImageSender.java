package dev.mure.cli.command.image;

import dev.mure.cli.command.Invocation;
import dev.mure.cli.process.CommandException;
import dev.mure.cli.process.ExitCode;
import dev.mure.node.registry.ImageName;
import dev.mure.spec.ReleaseText;
import dev.mure.spec.placement.Platforms;
import dev.mure.v1.ImagePlatform;
import dev.mure.v1.PutImageRequest;
import dev.mure.v1.PutImageResponse;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Pushes images from the user's {@code docker} to the cluster in two steps: the upload changes nothing that services
 * can see, and the commit gives the content its name.
 */
record ImageSender(Invocation invocation, LocalDocker docker) {

    /** Returns the name with its tag, which defaults to {@code latest}. */
    static String withTag(String name) {
        return ImageName.parse(name).tag().isPresent() ? name : name + ":latest";
    }

    /**
     * Saves the platform of a local image that suits the nodes best.
     *
     * @param source the name or id of the image in the engine
     * @param requested the platform to save regardless of the nodes; null for none
     */
    SavedImage save(String name, String source, NodePlatforms nodes, @Nullable ImagePlatform requested) {
        return SavedImage.save(docker, name, source, images -> {
            List<ImagePlatform> available = images.stream().map(ImageArchive.Image::platform).toList();
            ImagePlatform platform = requested != null
                    ? requested
                    : nodes.best(available).orElseThrow(() -> wrongPlatform(name, available, nodes.platforms()));
            return images.stream().filter(image -> image.platform().equals(platform)).findFirst()
                    .orElseThrow(() -> wrongPlatform(name, available, List.of(platform)));
        });
    }

    private static CommandException wrongPlatform(String name, List<ImagePlatform> available,
            List<ImagePlatform> needed) {
        return new CommandException(ExitCode.FAILURE, name + " is for " + Platforms.format(available) + ", not for "
                + Platforms.format(needed) + ": build or pull it with --platform "
                + NodePlatforms.format(needed.getFirst()));
    }

    /** Uploads the content, and returns the request that commits it. */
    PutImageRequest upload(SavedImage image) {
        String name = image.description().getName();
        PushProgress progress = new PushProgress(invocation, name);
        List<String> nodeIds = new ImageUpload(invocation.client(), image, progress).run();
        progress.step(ReleaseText.shortDigest(image.description().getContent().getDigest()) + " is stored on "
                + nodeIds.size()
                + (nodeIds.size() == 1 ? " node" : " nodes"));
        PutImageRequest.Builder push = describe(image).toBuilder().addAllNodeIds(nodeIds);
        if (invocation.usesDeployCertificate()) {
            push.setConfig(image.config());
        }
        return push.build();
    }

    /** Returns the request that would commit the image, without the nodes that an upload adds. */
    static PutImageRequest describe(SavedImage image) {
        return PutImageRequest.newBuilder().setName(image.description().getName())
                .setContent(image.description().getContent()).build();
    }

    PutImageResponse commit(PutImageRequest request) {
        return invocation.client().call(request.toBuilder().setRequest(invocation.newRequestId(0)).build(),
                PutImageResponse.getDefaultInstance());
    }
}
