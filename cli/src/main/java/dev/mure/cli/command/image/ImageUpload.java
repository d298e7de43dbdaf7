package dev.mure.cli.command.image;

import dev.mure.cli.connect.ControlClient;
import dev.mure.cli.connect.DuplexStream;
import dev.mure.cli.connect.Endpoint;
import dev.mure.cli.process.CommandException;
import dev.mure.cli.process.ExitCode;
import dev.mure.client.transport.FailureKind;
import dev.mure.client.transport.Retries;
import dev.mure.client.transport.RetryBudget;
import dev.mure.client.transport.RpcException;
import dev.mure.docker.text.ByteSize;
import dev.mure.v1.Blob;
import dev.mure.v1.UploadImageRequest;
import dev.mure.v1.UploadImageResponse;
import dev.mure.v1.UploadStart;
import java.io.EOFException;
import java.io.IOException;
import java.time.Duration;
import java.util.List;

/**
 * Sends the blobs of an image that the nodes lack. An upload that breaks starts over at the next manager, and skips the
 * blobs that have arrived.
 */
final class ImageUpload {
    /** After a manager has died, its agents need some seconds to connect to another. */
    private static final RetryBudget RESUME_BUDGET = RetryBudget.waitForReady(Duration.ofSeconds(30));
    /** Each broken transfer renews the retry budget, so their number needs its own limit. */
    private static final int MAX_BROKEN_TRANSFERS = 5;

    private final ControlClient client;
    private final SavedImage image;
    private final UploadStart description;
    private final PushProgress progress;
    private int transfers;

    ImageUpload(ControlClient client, SavedImage image, PushProgress progress) {
        this.client = client;
        this.image = image;
        this.description = image.description();
        this.progress = progress;
    }

    /** Uploads the image, and returns the ids of the nodes that have stored it. */
    List<String> run() {
        Retries<Endpoint> retries = client.newRetries(ControlClient.DEFAULT_BUDGET);
        IOException reason = null;
        while (true) {
            int transfersBefore = transfers;
            boolean compress = !(retries.manager() instanceof Endpoint.UnixSocket);
            UploadImageRequest start = UploadImageRequest.newBuilder()
                    .setStart(compress ? BlobSender.withGzipOverhead(image) : description).build();
            try (DuplexStream<UploadImageResponse> stream =
                    client.streams().openDuplex(start, UploadImageResponse.getDefaultInstance(), retries)) {
                List<String> nodeIds = transfer(stream, compress);
                retries.onSuccess();
                return nodeIds;
            } catch (IOException e) {
                // The response of a live manager is more informative than the connection error of a dead one.
                reason = e instanceof RpcException || !(reason instanceof RpcException) ? e : reason;
                if (transfers > transfersBefore) {
                    progress.step("interrupted: " + e.getMessage());
                    retries.setBudget(RESUME_BUDGET);
                    retries.onMessage();
                }
                if (transfers >= MAX_BROKEN_TRANSFERS || !retries.shouldRetry(FailureKind.of(e))) {
                    throw new CommandException(ExitCode.UNREACHABLE, "cannot send " + description.getName() + ": "
                            + reason.getMessage() + "; nothing was changed, and the next push skips the layers that"
                            + " have arrived");
                }
            }
        }
    }

    private List<String> transfer(DuplexStream<UploadImageResponse> stream, boolean compress) throws IOException {
        List<String> digests = next(stream).getMissing().getDigestsList();
        List<Blob> missing =
                description.getBlobsList().stream().filter(blob -> digests.contains(blob.getDigest())).toList();
        transfers++;
        progress.step(describe(missing));
        BlobSender sender = new BlobSender(stream, image, missing, compress, progress);
        Thread thread = Thread.ofPlatform().daemon().name("image-upload").start(sender);
        try {
            UploadImageResponse response = next(stream);
            while (!response.hasStored()) {
                progress.copied(response.getCopiedBytes());
                response = next(stream);
            }
            return response.getStored().getNodeIdsList();
        } finally {
            stream.close();
            awaitExit(thread);
            sender.throwIfFailed();
        }
    }

    private String describe(List<Blob> missing) {
        long layers = missing.stream().filter(blob -> !blob.getDigest().equals(description.getContent().getDigest()))
                .count();
        int allLayers = description.getBlobsCount() - 1;
        return missing.isEmpty()
                ? "the cluster has all layers"
                : "sending " + layers + " of " + allLayers + (allLayers == 1 ? " layer (" : " layers (")
                        + ByteSize.format(image.transferSize(missing)) + ")";
    }

    private static UploadImageResponse next(DuplexStream<UploadImageResponse> stream) throws IOException {
        UploadImageResponse response = stream.next();
        if (response == null) {
            throw new EOFException("the manager ended the upload early");
        }
        return response;
    }

    /** The sender is not interrupted, because that would close the archive's channel; a closed stream stops it. */
    private static void awaitExit(Thread sender) {
        try {
            sender.join();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

}
