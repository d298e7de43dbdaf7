package dev.mure.manager.api.streams;

import static dev.mure.manager.planning.images.ImageScenario.digest;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.mure.features.FeatureLevel;
import dev.mure.manager.api.common.FakeState;
import dev.mure.manager.api.common.TestCallers;
import dev.mure.manager.planning.images.ImageCopies;
import dev.mure.manager.planning.images.PushedImages;
import dev.mure.node.registry.ImageLimits;
import dev.mure.v1.BlobChunk;
import dev.mure.v1.ControlGrpc;
import dev.mure.v1.DispatchGrpc;
import dev.mure.v1.ErrorReason;
import dev.mure.v1.FetchBlobsRequest;
import dev.mure.v1.ImageContent;
import dev.mure.v1.LoseSession;
import dev.mure.v1.Mutation;
import dev.mure.v1.NodeDescription;
import dev.mure.v1.NodeState;
import dev.mure.v1.OpenSession;
import dev.mure.v1.PutNode;
import dev.mure.v1.SetNodeState;
import dev.mure.v1.UploadImageRequest;
import dev.mure.v1.UploadImageResponse;
import dev.mure.v1.UploadStart;
import io.grpc.ManagedChannel;
import io.grpc.Server;
import io.grpc.ServerServiceDefinition;
import io.grpc.StatusException;
import io.grpc.inprocess.InProcessChannelBuilder;
import io.grpc.inprocess.InProcessServerBuilder;
import io.grpc.stub.BlockingClientCall;
import io.grpc.stub.ServerCalls;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests uploads and fetches through a manager. Blob N has the digest N; the config is blob 1. */
@Timeout(60)
class ImageTransferTest {

    private final FakeState state = new FakeState();
    private final FakeImageStores stores = new FakeImageStores(() -> this.channel);
    private Server server;
    private ManagedChannel channel;

    @BeforeEach
    void start() throws IOException {
        AtomicInteger lastId = new AtomicInteger();
        AgentStreams streams = new AgentStreams("m1", state, stores, () -> "stream" + lastId.incrementAndGet());
        ImageUploads uploads = new ImageUploads(state, streams, /* keepAliveInterval= */ Duration.ZERO);
        String name = InProcessServerBuilder.generateName();
        server = InProcessServerBuilder.forName(name)
                .addService(ServerServiceDefinition.builder(ControlGrpc.SERVICE_NAME)
                        .addMethod(ControlGrpc.getUploadImageMethod(),
                                ServerCalls.asyncBidiStreamingCall(uploads::accept))
                        .build())
                .addService(ServerServiceDefinition.builder(DispatchGrpc.SERVICE_NAME)
                        .addMethod(DispatchGrpc.getServeStreamMethod(),
                                ServerCalls.asyncBidiStreamingCall(streams::accept))
                        .addMethod(DispatchGrpc.getFetchBlobsMethod(),
                                ServerCalls.asyncServerStreamingCall(new BlobRelay(state, streams)::fetch))
                        .build())
                .intercept(TestCallers.fromHeaders(headers -> TestCallers
                        .worker(Objects.requireNonNullElse(headers.get(FakeImageStores.NODE_HEADER), ""))))
                .build()
                .start();
        channel = InProcessChannelBuilder.forName(name).build();
    }

    @AfterEach
    void stop() {
        channel.shutdownNow();
        server.shutdownNow();
    }

    private void addNodes(int count) {
        for (int i = 1; i <= count; i++) {
            String id = "n" + i;
            state.apply(Mutation.newBuilder().setPutNode(PutNode.newBuilder().setId(id).setName(id)).build(),
                    Mutation.newBuilder().setOpenSession(OpenSession.newBuilder().setNodeId(id).setDescription(
                            NodeDescription.newBuilder().setRuntime("docker").setFeatureLevel(FeatureLevel.CURRENT)))
                            .build());
        }
    }

    private static ByteString content(String digest) {
        return ByteString.copyFromUtf8("content of " + digest);
    }

    private static UploadStart.Builder image(int... blobs) {
        UploadStart.Builder start = UploadStart.newBuilder().setName("app:1")
                .setContent(ImageContent.newBuilder().setDigest(digest(1)));
        for (int blob : blobs) {
            start.addBlobsBuilder().setDigest(digest(blob)).setSizeBytes(content(digest(blob)).size());
        }
        return start;
    }

    /** The client's side of an upload. */
    private final class Upload {
        private final BlockingClientCall<UploadImageRequest, UploadImageResponse> call =
                ControlGrpc.newBlockingV2Stub(channel).uploadImage();
        private final List<String> missing;

        Upload(UploadStart.Builder start) throws StatusException, InterruptedException {
            call.write(UploadImageRequest.newBuilder().setStart(start).build());
            missing = call.read().getMissing().getDigestsList();
        }

        void send(String digest, ByteString data, boolean last) throws StatusException, InterruptedException {
            call.write(UploadImageRequest.newBuilder()
                    .setBlob(BlobChunk.newBuilder().setDigest(digest).setData(data).setLast(last)).build());
        }

        /** Sends the missing blobs in two chunks each, and returns the nodes that have stored the image. */
        List<String> finish() throws StatusException, InterruptedException {
            for (String digest : missing) {
                send(digest, content(digest).substring(0, 5), false);
                send(digest, content(digest).substring(5), true);
            }
            UploadImageResponse response = call.read();
            while (!response.hasStored()) {
                response = call.read();
            }
            return response.getStored().getNodeIdsList();
        }
    }

    private void store(String node, int... blobs) {
        IntStream.of(blobs).forEach(blob -> stores.of(node).blobs.put(digest(blob), content(digest(blob))));
    }

    private void assertStored(List<String> nodes, int... blobs) {
        nodes.forEach(node -> IntStream.of(blobs).forEach(
                blob -> assertThat(stores.of(node).blobs).containsEntry(digest(blob), content(digest(blob)))));
    }

    @Test
    void storesTheImageOnThreeNodesWithoutChangingTheState() throws Exception {
        addNodes(5);
        long index = state.current().index();
        Upload upload = new Upload(image(1, 2, 3, 2));
        assertThat(upload.missing).containsExactly(digest(1), digest(2), digest(3));
        List<String> nodes = upload.finish();
        assertThat(nodes).containsExactly("n1", "n2", "n3");
        assertStored(nodes, 1, 2, 3);
        assertThat(stores.of("n4").blobs).isEmpty();
        assertThat(state.current().index()).isEqualTo(index);
    }

    @Test
    void copiesLayersBetweenNodesInsteadOfRequestingThem() throws Exception {
        addNodes(5);
        store("n5", 2);
        store("n4", 3);
        Upload upload = new Upload(image(1, 2, 3));
        assertThat(upload.missing).containsExactly(digest(1));
        List<String> nodes = upload.finish();
        assertThat(nodes).containsExactlyInAnyOrder("n1", "n4", "n5");
        assertStored(nodes, 1, 2, 3);
    }

    @Test
    void sendsKeepAlivesToNodesThatNeedNoData() throws Exception {
        addNodes(4);
        store("n1", 1, 2);

        assertThat(new Upload(image(1, 2)).finish()).containsExactly("n1", "n2", "n3");

        await().until(() -> stores.of("n1").keepAlives.get() > 0 && stores.of("n4").keepAlives.get() > 0);
    }

    @Test
    void asksForARetryIfTheNodesAreBusyWithOtherUploads() {
        addNodes(2);
        stores.of("n2").rejection = "reworded";
        stores.of("n2").rejectionReason =
                ErrorReason.newBuilder().setCode(ErrorReason.Code.TOO_MANY_IMAGE_TRANSFERS).build();
        assertThatThrownBy(() -> new Upload(image(1))).hasMessageStartingWith("UNAVAILABLE");
    }

    @Test
    void aRepeatedUploadSkipsTheBlobsOfAnInterruptedOne() throws Exception {
        addNodes(1);
        Upload interrupted = new Upload(image(1, 2));
        interrupted.send(digest(1), content(digest(1)), true);
        interrupted.send(digest(2), ByteString.copyFromUtf8("part"), false);
        interrupted.call.halfClose();
        assertThatThrownBy(interrupted.call::read).hasMessageContaining("ended before its last blob");
        await().until(() -> stores.of("n1").blobs.containsKey(digest(1)));

        Upload repeated = new Upload(image(1, 2));
        assertThat(repeated.missing).containsExactly(digest(2));
        assertStored(repeated.finish(), 1, 2);
    }

    @Test
    void succeedsWithTwoCopiesButNotWithOne() throws Exception {
        addNodes(3);
        stores.of("n1").writeError = "input/output error";
        assertThat(new Upload(image(1, 2)).finish()).containsExactlyInAnyOrder("n2", "n3");

        stores.of("n2").writeError = "read-only file system";
        assertThatThrownBy(() -> new Upload(image(1, 3)).finish())
                .hasMessageStartingWith("FAILED_PRECONDITION: image app:1 could not be stored on 2 nodes")
                .hasMessageContainingAll("n1: input/output error", "n2: read-only file system");
    }

    @Test
    void asksForARetryIfTheSecondNodeDoesNotRespond() {
        addNodes(2);
        stores.of("n2").unreachable = true;
        assertThatThrownBy(() -> new Upload(image(1))).hasMessageStartingWith("UNAVAILABLE")
                .hasMessageContaining("n2: no session");
    }

    @Test
    void waitsForAReconnectingNodeButNotForOneThatIsDown() throws Exception {
        addNodes(2);
        state.apply(Mutation.newBuilder().setLoseSession(LoseSession.newBuilder().setNodeId("n2")).build());
        assertThatThrownBy(() -> new Upload(image(1))).hasMessageStartingWith("UNAVAILABLE")
                .hasMessageContaining("n2: its agent is reconnecting");
        state.apply(Mutation.newBuilder()
                .setSetNodeState(SetNodeState.newBuilder().setNodeId("n2").setState(NodeState.NODE_STATE_DOWN))
                .build());
        assertThat(new Upload(image(1)).finish()).containsExactly("n1");
    }

    @Test
    void checksTheFreeDiskSpaceBeforeAnyDataIsSent() throws Exception {
        addNodes(8);
        IntStream.rangeClosed(1, 8).forEach(i -> stores.of("n" + i).freeBytes = 0);
        assertThatThrownBy(() -> new Upload(image(1)))
                .hasMessageContaining("no node has the disk space for image app:1 (n1 needs 82B and has 0B");

        stores.of("n8").freeBytes = 1_000;
        assertThat(new Upload(image(1)).finish()).containsExactly("n8");
    }

    @Test
    void rejectsAnInvalidUploadBeforeAnyDataIsSent() {
        assertThatThrownBy(() -> new Upload(image(1))).hasMessageContaining("no node can store image app:1");
        addNodes(1);
        assertThatThrownBy(() -> new Upload(image(1).setName("App"))).hasMessageContaining("not a valid repository");
        assertThatThrownBy(() -> new Upload(image(2))).hasMessageContaining("config is missing");
        assertThatThrownBy(() -> new Upload(image(IntStream.rangeClosed(1, ImageLimits.MAX_LAYERS + 2).toArray())))
                .hasMessageContaining("has 257 layers");
        UploadStart.Builder large = image(1, 2);
        large.getBlobsBuilder(1).setSizeBytes(ImageLimits.MAX_IMAGE_BYTES);
        assertThatThrownBy(() -> new Upload(large)).hasMessageContaining("image app:1 is larger than 10");
    }

    @Test
    void rejectsDataThatWasNotDeclared() throws Exception {
        addNodes(1);
        Upload oversized = new Upload(image(1));
        oversized.send(digest(1), ByteString.copyFrom(new byte[1_000]), false);
        assertThatThrownBy(oversized.call::read).hasMessageContaining("exceeds the declared size");

        Upload unknown = new Upload(image(1));
        unknown.send(digest(2), ByteString.EMPTY, true);
        assertThatThrownBy(unknown.call::read).hasMessageContaining("send each missing blob once");
    }

    private void recordCopies(String... nodes) {
        state.apply(Mutation.newBuilder()
                .setPutObject(PushedImages.newVersion("app:1", image().getContent(), List.of(nodes))).build());
        for (String node : nodes) {
            store(node, 1, 2, 3);
            state.apply(ImageCopies.addCopy(state.current().node(node).orElseThrow(), digest(1)));
        }
    }

    private List<ByteString> fetch(String node) throws StatusException, InterruptedException {
        var call = stores.stub(node).fetchBlobs(
                FetchBlobsRequest.newBuilder().setImage(digest(1)).addDigests(digest(3)).addDigests(digest(1)).build());
        List<ByteString> data = new ArrayList<>();
        for (BlobChunk chunk = call.read(); chunk != null; chunk = call.read()) {
            data.add(chunk.getData());
        }
        return data;
    }

    @Test
    void relaysTheRequestedBlobsFromWhicheverCopyIsReachable() throws Exception {
        addNodes(3);
        recordCopies("n1", "n2");
        stores.of("n1").unreachable = true;
        for (int i = 0; i < 4; i++) {
            assertThat(fetch("n3")).containsExactly(content(digest(3)), content(digest(1)));
        }
    }

    @Test
    void distinguishesUnreachableCopiesFromBusyOnes() {
        addNodes(2);
        recordCopies("n1");
        stores.of("n1").rejection = "reworded";
        stores.of("n1").rejectionReason =
                ErrorReason.newBuilder().setCode(ErrorReason.Code.TOO_MANY_IMAGE_TRANSFERS).build();
        assertThatThrownBy(() -> fetch("n2")).hasMessageStartingWith("RESOURCE_EXHAUSTED");
        stores.of("n1").unreachable = true;
        assertThatThrownBy(() -> fetch("n2"))
                .hasMessage("UNAVAILABLE: no copy of image app:1 is reachable (n1: no session)");
    }
}
