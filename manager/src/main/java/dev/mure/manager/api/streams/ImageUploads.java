package dev.mure.manager.api.streams;

import dev.mure.manager.api.common.AppliedState;
import dev.mure.manager.api.common.Caller;
import dev.mure.manager.api.common.Statuses;
import dev.mure.manager.api.common.StreamThread;
import dev.mure.manager.operations.RequestChecks;
import dev.mure.manager.operations.object.ImageValidation;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.limits.Limits;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.node.Deadline;
import dev.mure.node.registry.ImageLimits;
import dev.mure.v1.Blob;
import dev.mure.v1.BlobChunk;
import dev.mure.v1.MissingBlobs;
import dev.mure.v1.Node;
import dev.mure.v1.ReceiveImage;
import dev.mure.v1.UploadImageRequest;
import dev.mure.v1.UploadImageResponse;
import dev.mure.v1.UploadResult;
import dev.mure.v1.UploadStart;
import io.grpc.Status;
import io.grpc.StatusException;
import io.grpc.stub.StreamObserver;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Semaphore;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Relays the blobs of an image from a client to up to three nodes, one chunk at a time. The client sends only the blobs
 * that none of the queried nodes has; the others are copied between nodes. Nothing is written to the state.
 */
public final class ImageUploads {

    private static final Logger log = LoggerFactory.getLogger(ImageUploads.class);
    /** A client may have to read a large archive between two blobs. */
    private static final Duration CLIENT_TIMEOUT = Duration.ofMinutes(2);
    private static final Duration PROGRESS_INTERVAL = Duration.ofSeconds(1);
    /** Even with {@link #CLIENT_TIMEOUT} added, far below the time after which agents end an idle stream. */
    private static final Duration KEEP_ALIVE_INTERVAL = Duration.ofMinutes(1);

    private final AppliedState state;
    private final AgentStreams agents;
    private final Duration keepAliveInterval;
    private final Semaphore permits = new Semaphore(Limits.IMAGE_UPLOADS);

    public ImageUploads(AppliedState state, AgentStreams agents) {
        this(state, agents, KEEP_ALIVE_INTERVAL);
    }

    ImageUploads(AppliedState state, AgentStreams agents, Duration keepAliveInterval) {
        this.state = state;
        this.agents = agents;
        this.keepAliveInterval = keepAliveInterval;
    }

    public StreamObserver<UploadImageRequest> accept(StreamObserver<UploadImageResponse> out) {
        BlockingCall<UploadImageRequest, UploadImageResponse> client = BlockingCall.bidirectional(out);
        if (!permits.tryAcquire()) {
            client.fail(Status.UNAVAILABLE
                    .withDescription("this manager is receiving " + Limits.IMAGE_UPLOADS + " other images; try again")
                    .asException());
            return client;
        }
        StreamThread.start("image-upload", () -> {
            try {
                upload(client);
                client.complete();
            } catch (RejectedException e) {
                client.fail(Statuses.of(e));
            } catch (StatusException e) {
                client.fail(e);
            } catch (InterruptedException e) {
                client.fail(Statuses.interrupted());
            } finally {
                permits.release();
            }
        });
        return client;
    }

    private void upload(BlockingCall<UploadImageRequest, UploadImageResponse> client)
            throws RejectedException, StatusException, InterruptedException {
        UploadImageRequest first = read(client);
        RequestChecks.require(first.hasStart(), "the first request must be a start message");
        UploadStart start = first.getStart();
        ClusterState snapshot = state.current();
        if (Caller.current().isDeployer()) {
            Caller.current().deployPolicy(snapshot).images().requirePushable(start.getName());
        }
        ImageValidation.checkUpload(snapshot, start);
        // An image may contain the same layer twice.
        Map<String, Blob> blobs = new LinkedHashMap<>();
        start.getBlobsList().forEach(blob -> blobs.putIfAbsent(blob.getDigest(), blob));
        try (UploadTargets targets = new UploadTargets(agents, start, keepAliveInterval)) {
            targets.select(snapshot, ReceiveImage.newBuilder().setDigest(start.getContent().getDigest())
                    .addAllBlobs(blobs.values()).build());
            Map<String, Blob> fromClient = new LinkedHashMap<>(blobs);
            fromClient.keySet().removeIf(digest -> targets.holderOf(digest).isPresent());
            List<String> fromNodes = blobs.keySet().stream().filter(digest -> !fromClient.containsKey(digest)).toList();
            receiveBlobs(client, fromClient, targets);
            copyBlobs(client, fromNodes, targets);
            UploadResult result = UploadResult.newBuilder().addAllNodeIds(targets.finish()).build();
            log.info("{} uploaded image {} ({}) to nodes {}", Caller.current().describe(), start.getName(),
                    start.getContent().getDigest(), result.getNodeIdsList());
            client.write(UploadImageResponse.newBuilder().setStored(result).build(), CLIENT_TIMEOUT);
        }
    }

    private static UploadImageRequest read(BlockingCall<UploadImageRequest, UploadImageResponse> client)
            throws StatusException, InterruptedException {
        return client.read(CLIENT_TIMEOUT).orElseThrow(
                () -> Status.INVALID_ARGUMENT.withDescription("the upload ended before its last blob").asException());
    }

    private static void receiveBlobs(BlockingCall<UploadImageRequest, UploadImageResponse> client,
            Map<String, Blob> blobs, UploadTargets targets)
            throws RejectedException, StatusException, InterruptedException {
        client.write(UploadImageResponse.newBuilder()
                .setMissing(MissingBlobs.newBuilder().addAllDigests(blobs.keySet())).build(), CLIENT_TIMEOUT);
        Map<String, Blob> awaited = new HashMap<>(blobs);
        while (!awaited.isEmpty()) {
            BlobChunk first = read(client).getBlob();
            Blob blob = awaited.remove(first.getDigest());
            if (blob == null) {
                throw new RejectedException(RejectedException.Kind.INVALID, "blob: send each missing blob once");
            }
            receiveBlob(client, blob, first, targets);
        }
    }

    private static void receiveBlob(BlockingCall<UploadImageRequest, UploadImageResponse> client, Blob blob,
            BlobChunk first, UploadTargets targets) throws RejectedException, StatusException, InterruptedException {
        long bytes = 0;
        for (BlobChunk chunk = first;; chunk = read(client).getBlob()) {
            bytes += chunk.getData().size();
            RequestChecks.require(chunk.getDigest().equals(blob.getDigest()),
                    "blob: finish each blob before the next one");
            RequestChecks.require(chunk.getData().size() <= ImageLimits.CHUNK_BYTES,
                    "blob: send at most " + ImageLimits.CHUNK_BYTES + " bytes per message");
            RequestChecks.require(bytes <= blob.getSizeBytes(), "blob: the data exceeds the declared size");
            targets.send(chunk);
            if (chunk.getLast()) {
                return;
            }
        }
    }

    private void copyBlobs(BlockingCall<UploadImageRequest, UploadImageResponse> client, List<String> digests,
            UploadTargets targets) throws StatusException, InterruptedException {
        long copiedBytes = 0;
        Deadline nextProgress = Deadline.after(Duration.ZERO);
        for (String digest : digests.stream().filter(targets::isNeeded).toList()) {
            Node holder = targets.holderOf(digest).orElseThrow(() -> copyFailure("the node that has it failed"));
            try (BlobSource source = openSource(holder, digest)) {
                while (source.hasNext()) {
                    BlobChunk chunk = nextChunk(holder, source);
                    targets.send(chunk);
                    copiedBytes += chunk.getData().size();
                    if (nextProgress.isExpired()) {
                        client.write(UploadImageResponse.newBuilder().setCopiedBytes(copiedBytes).build(),
                                CLIENT_TIMEOUT);
                        nextProgress = Deadline.after(PROGRESS_INTERVAL);
                    }
                }
            }
        }
    }

    private BlobSource openSource(Node holder, String digest) throws StatusException, InterruptedException {
        try {
            return BlobSource.open(agents, holder, List.of(digest));
        } catch (StatusException e) {
            throw copyFailure(holder.getName() + ": " + Statuses.message(e));
        }
    }

    private static BlobChunk nextChunk(Node holder, BlobSource source) throws StatusException, InterruptedException {
        try {
            return source.next();
        } catch (StatusException e) {
            throw copyFailure(holder.getName() + ": " + Statuses.message(e));
        }
    }

    /** A retry requests the layer from the client, or finds it on another node. */
    private static StatusException copyFailure(String reason) {
        return Status.UNAVAILABLE.withDescription("a layer could not be copied (" + reason + "); try again")
                .asException();
    }
}
