package dev.mure.manager.api.streams;

import dev.mure.v1.AgentStreamMessage;
import dev.mure.v1.Blob;
import dev.mure.v1.BlobChunk;
import dev.mure.v1.MissingBlobs;
import dev.mure.v1.Node;
import dev.mure.v1.OpenStream;
import dev.mure.v1.ReceiveImage;
import dev.mure.v1.TaskInput;
import io.grpc.StatusException;
import java.time.Duration;
import java.util.List;
import java.util.Set;

/** A node's part in an upload. While the stream is open, the agent retains the image's blobs that it has. */
final class ImageReceiver implements AutoCloseable {

    /** Covers verifying and syncing the last blob on a slow disk. */
    private static final Duration STORE_TIMEOUT = Duration.ofMinutes(1);

    private final Node node;
    private final BlockingCall<AgentStreamMessage, TaskInput> call;
    private final Set<String> missing;
    private final long missingBytes;
    private final long freeBytes;

    private ImageReceiver(Node node, BlockingCall<AgentStreamMessage, TaskInput> call, List<Blob> blobs,
            MissingBlobs response) {
        this.node = node;
        this.call = call;
        this.missing = Set.copyOf(response.getDigestsList());
        this.missingBytes =
                blobs.stream().filter(blob -> missing.contains(blob.getDigest())).mapToLong(Blob::getSizeBytes).sum();
        this.freeBytes = response.getFreeBytes();
    }

    /** Offers the image to a node, and waits for the list of blobs that it lacks. */
    static ImageReceiver open(AgentStreams agents, Node node, ReceiveImage image)
            throws StatusException, InterruptedException {
        var call = agents.open(node.getId(), OpenStream.newBuilder().setReceiveImage(image));
        try {
            return new ImageReceiver(node, call, image.getBlobsList(),
                    BlobSource.expect(call, AgentStreamMessage.KindCase.MISSING, BlobSource.STALL_TIMEOUT)
                            .getMissing());
        } catch (StatusException | InterruptedException e) {
            call.complete();
            throw e;
        }
    }

    Node node() {
        return node;
    }

    /** True if the node lacked the blob when the stream was opened. */
    boolean lacks(String digest) {
        return missing.contains(digest);
    }

    long missingBytes() {
        return missingBytes;
    }

    long freeBytes() {
        return freeBytes;
    }

    boolean hasSpace() {
        return missingBytes <= freeBytes;
    }

    void send(BlobChunk chunk) throws StatusException, InterruptedException {
        write(TaskInput.newBuilder().setBlob(chunk).build());
    }

    /** Best effort: a failure shows when the node is next sent or asked for data. */
    void keepAlive() throws InterruptedException {
        try {
            call.write(TaskInput.getDefaultInstance(), Duration.ZERO);
        } catch (StatusException e) {
            // The stream has ended, or still has unsent data.
        }
    }

    void endInput() throws StatusException, InterruptedException {
        write(TaskInput.newBuilder().setEnd(true).build());
    }

    /** An agent that has failed sends its error and discards all further input, so check for that error first. */
    private void write(TaskInput input) throws StatusException, InterruptedException {
        if (call.hasMessage()) {
            awaitStored();
        }
        call.write(input, BlobSource.STALL_TIMEOUT);
    }

    void awaitStored() throws StatusException, InterruptedException {
        BlobSource.expect(call, AgentStreamMessage.KindCase.IMAGE_STORED, STORE_TIMEOUT);
    }

    /** The agent discards an unfinished blob. */
    @Override
    public void close() {
        call.complete();
    }
}
