package dev.mure.manager.operations.object;

import dev.mure.docker.text.ByteSize;
import dev.mure.manager.operations.RequestChecks;
import dev.mure.manager.planning.images.PushedImages;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.limits.Limits;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.node.registry.ImageLimits;
import dev.mure.node.registry.ImageName;
import dev.mure.spec.SpecValidation;
import dev.mure.spec.StackValidation;
import dev.mure.v1.Blob;
import dev.mure.v1.ImageContent;
import dev.mure.v1.ImageOrigin;
import dev.mure.v1.UploadStart;
import java.util.regex.Pattern;

/** Validates the requests that push an image. */
public final class ImageValidation {

    private static final Pattern DIGEST = Pattern.compile("sha256:[0-9a-f]{64}");
    private static final Pattern COMMIT = Pattern.compile("[0-9a-f]{40}|[0-9a-f]{64}");

    private ImageValidation() {}

    /** Checks everything that is known before the content is uploaded. */
    public static void checkUpload(ClusterState state, UploadStart start) throws RejectedException {
        checkImage(state, start.getName(), start.getContent());
        RequestChecks.require(start.getBlobsCount() - 1 <= ImageLimits.MAX_LAYERS, "image " + start.getName() + " has "
                + (start.getBlobsCount() - 1) + " layers: the limit is " + ImageLimits.MAX_LAYERS);
        for (Blob blob : start.getBlobsList()) {
            checkDigest("blobs.digest", blob.getDigest());
            checkSize(start.getName(), blob.getSizeBytes());
        }
        checkSize(start.getName(), start.getBlobsList().stream().distinct().mapToLong(Blob::getSizeBytes).sum());
        RequestChecks.require(
                start.getBlobsList().stream().anyMatch(blob -> blob.getDigest().equals(start.getContent().getDigest())),
                "blobs: the image's config is missing: list it with the layers");
    }

    static void checkImage(ClusterState state, String name, ImageContent content) throws RejectedException {
        checkName(name);
        checkDigest("content.digest", content.getDigest());
        checkSize(name, content.getSizeBytes());
        if (PushedImages.version(state, name, content.getDigest()).isEmpty()
                && PushedImages.all(state).size() >= Limits.IMAGE_VERSIONS) {
            throw new RejectedException(RejectedException.Kind.FAILED_PRECONDITION, "the cluster has "
                    + Limits.IMAGE_VERSIONS + " versions of pushed images, the limit:"
                    + " remove some with 'mure image prune' or 'mure image rm'");
        }
    }

    public static void checkOrigin(ImageOrigin origin) throws RejectedException {
        RequestChecks.require(!origin.hasCommit() || COMMIT.matcher(origin.getCommit().getId()).matches(),
                "origin.commit.id: expected 40 or 64 hexadecimal digits");
        for (String stack : origin.getStacksList()) {
            RequestChecks.require(StackValidation.isValidName(stack),
                    "origin.stacks: " + SpecValidation.quote(stack) + " is not the name of a stack");
        }
    }

    static void checkName(String name) throws RejectedException {
        RequestChecks.requireValid(() -> SpecValidation.checkImage(name));
        RequestChecks.require(ImageName.parse(name).digest().isEmpty(),
                "image " + name + ": specify NAME[:TAG], without a digest");
    }

    public static void checkDigest(String field, String digest) throws RejectedException {
        RequestChecks.require(DIGEST.matcher(digest).matches(), field + ": expected sha256: and 64 hexadecimal digits");
    }

    private static void checkSize(String name, long bytes) throws RejectedException {
        RequestChecks.require(bytes >= 0 && bytes <= ImageLimits.MAX_IMAGE_BYTES, "image " + name + " is larger than "
                + ByteSize.format(ImageLimits.MAX_IMAGE_BYTES) + ", the limit of a pushed image: use a registry");
    }
}
