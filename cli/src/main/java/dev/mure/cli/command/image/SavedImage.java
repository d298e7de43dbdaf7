package dev.mure.cli.command.image;

import com.google.protobuf.ByteString;
import dev.mure.cli.process.CommandException;
import dev.mure.cli.process.ExitCode;
import dev.mure.docker.text.ByteSize;
import dev.mure.node.registry.ImageLimits;
import dev.mure.v1.Blob;
import dev.mure.v1.ImageContent;
import dev.mure.v1.UploadStart;
import java.io.IOException;
import java.io.InputStream;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;

/** One platform of a local image, saved to a temporary file and ready to be uploaded. */
final class SavedImage implements AutoCloseable {
    private final ImageArchive archive;
    private final ImageArchive.Image image;
    private final Map<String, ImageArchive.Layer> layers = new LinkedHashMap<>();
    private final Map<String, Long> transferSizes = new HashMap<>();
    private final Set<String> plainLayers = new HashSet<>();
    private final UploadStart description;

    private SavedImage(String name, ImageArchive archive, ImageArchive.Image image) throws IOException {
        this.archive = archive;
        this.image = image;
        image.layers().forEach(layer -> layers.putIfAbsent(layer.diffId(), layer));
        UploadStart.Builder start = UploadStart.newBuilder().setName(name)
                .addBlobs(Blob.newBuilder().setDigest(image.digest()).setSizeBytes(image.config().size()));
        for (ImageArchive.Layer layer : layers.values()) {
            ImageArchive.LayerSize size = archive.size(layer);
            start.addBlobs(Blob.newBuilder().setDigest(layer.diffId()).setSizeBytes(size.uncompressed()));
            transferSizes.put(layer.diffId(), size.transferred());
            if (!archive.isGzip(layer)) {
                plainLayers.add(layer.diffId());
            }
        }
        long size = start.getBlobsList().stream().mapToLong(Blob::getSizeBytes).sum();
        if (size > ImageLimits.MAX_IMAGE_BYTES) {
            throw new CommandException(ExitCode.FAILURE, name + " has " + ByteSize.format(size) + ", and the limit is "
                    + ByteSize.format(ImageLimits.MAX_IMAGE_BYTES) + ": make it smaller, or use a registry");
        }
        description = start.setContent(ImageContent.newBuilder().setDigest(image.digest()).setSizeBytes(size)
                .setPlatform(image.platform()).addAllVolumes(image.volumes()).setHealthCheck(image.healthCheck()))
                .build();
    }

    /**
     * Saves an image.
     *
     * @param source an id, or a name with a tag, because Docker would otherwise save all tags of the repository
     * @param selector picks one of the image's platforms, of which there is at least one
     */
    static SavedImage save(LocalDocker docker, String name, String source,
            Function<List<ImageArchive.Image>, ImageArchive.Image> selector) {
        try {
            ImageArchive archive = docker.save(source);
            try {
                List<ImageArchive.Image> images = archive.images();
                if (images.isEmpty()) {
                    // The containerd store does not pull a layer that it has unpacked for another image (moby#49473).
                    throw new IOException("it holds no complete image, and pulling again may not fetch the missing"
                            + " layers: deploy the image from its registry, or push it from another machine");
                }
                return new SavedImage(name, archive, selector.apply(images));
            } catch (IOException | RuntimeException e) {
                archive.close();
                throw e;
            }
        } catch (IOException e) {
            throw unreadable(name, e);
        }
    }

    static CommandException unreadable(String name, IOException cause) {
        return new CommandException(ExitCode.FAILURE,
                "cannot read the output of 'docker save " + name + "': " + cause.getMessage());
    }

    /** Returns the name, the content and the blobs: first the config, then each layer once. */
    UploadStart description() {
        return description;
    }

    ByteString config() {
        return image.config();
    }

    /** Returns the number of bytes that {@link #open} yields for these blobs. */
    long transferSize(List<Blob> blobs) {
        return blobs.stream().mapToLong(blob -> transferSizes.getOrDefault(blob.getDigest(), blob.getSizeBytes()))
                .sum();
    }

    /** True for a layer that {@link #open} returns uncompressed. */
    boolean isPlainLayer(String digest) {
        return plainLayers.contains(digest);
    }

    /** Opens one of the blobs of the {@link #description}. */
    InputStream open(String digest) throws IOException {
        ImageArchive.Layer layer = layers.get(digest);
        return layer == null ? image.config().newInput() : archive.open(layer);
    }

    @Override
    public void close() {
        try {
            archive.close();
        } catch (IOException e) {
            // The file was only read.
        }
    }
}
