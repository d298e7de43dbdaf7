package dev.mure.manager.api.dispatcher;

import dev.mure.manager.api.common.Caller;
import dev.mure.manager.planning.storage.location.UsedVolumes;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.AgentMessage;
import dev.mure.v1.AgentStreamMessage;
import dev.mure.v1.BlobChunk;
import dev.mure.v1.DispatchGrpc;
import dev.mure.v1.FetchBlobsRequest;
import dev.mure.v1.FindUsedVolumesRequest;
import dev.mure.v1.FindUsedVolumesResponse;
import dev.mure.v1.ManagerMessage;
import dev.mure.v1.TaskInput;
import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.util.Set;
import java.util.function.Supplier;

/** The gRPC service of the dispatcher. */
public final class DispatchService extends DispatchGrpc.DispatchImplBase {

    private final Dispatcher dispatcher;
    private final Supplier<ClusterState> state;
    private final StreamAcceptor streams;
    private final BlobSupplier blobs;

    /** Accepts the calls with which agents serve a stream that a client requested. */
    @FunctionalInterface
    public interface StreamAcceptor {
        StreamObserver<AgentStreamMessage> accept(StreamObserver<TaskInput> out);
    }

    /** Serves the calls with which agents fetch the blobs of a pushed image. */
    @FunctionalInterface
    public interface BlobSupplier {
        void fetch(FetchBlobsRequest request, StreamObserver<BlobChunk> out);
    }

    DispatchService(Dispatcher dispatcher, Supplier<ClusterState> state, StreamAcceptor streams, BlobSupplier blobs) {
        this.dispatcher = dispatcher;
        this.state = state;
        this.streams = streams;
        this.blobs = blobs;
    }

    @Override
    public void fetchBlobs(FetchBlobsRequest request, StreamObserver<BlobChunk> out) {
        blobs.fetch(request, out);
    }

    @Override
    public void findUsedVolumes(FindUsedVolumesRequest request, StreamObserver<FindUsedVolumesResponse> out) {
        ClusterState current = state.get();
        String nodeId = Caller.current().nodeId();
        if (current.node(nodeId).isEmpty()) {
            // A manager that is still catching up would call every volume unused.
            out.onError(Status.UNAVAILABLE.withDescription("this manager does not know the node yet").asException());
            return;
        }
        Set<String> used = UsedVolumes.on(current, nodeId);
        out.onNext(FindUsedVolumesResponse.newBuilder()
                .addAllNames(request.getNamesList().stream().filter(used::contains).toList()).build());
        out.onCompleted();
    }

    @Override
    public StreamObserver<AgentStreamMessage> serveStream(StreamObserver<TaskInput> out) {
        return streams.accept(out);
    }

    @Override
    public StreamObserver<AgentMessage> connect(StreamObserver<ManagerMessage> out) {
        AgentStream stream = new AgentStream((ServerCallStreamObserver<ManagerMessage>) out);
        dispatcher.onConnected(stream, Caller.current());
        return stream;
    }
}
