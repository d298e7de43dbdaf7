package dev.mure.manager.api.peer;

import dev.mure.manager.api.common.Caller;
import dev.mure.manager.api.common.Statuses;
import dev.mure.manager.api.common.StreamThread;
import dev.mure.manager.api.streams.BlockingCall;
import dev.mure.manager.replication.raft.StateCopy;
import dev.mure.manager.state.history.History;
import dev.mure.v1.CopyStateRequest;
import dev.mure.v1.CopyStateResponse;
import dev.mure.v1.SnapshotRecord;
import io.grpc.Status;
import io.grpc.StatusException;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.time.Duration;
import java.util.Iterator;

/** Streams this manager's applied state to a diverged manager whose loss was accepted. Needs no leader. */
public final class StateCopySender {

    private static final Duration STALL_TIMEOUT = Duration.ofSeconds(30);

    /** Copies the state. */
    @FunctionalInterface
    public interface Source {
        /**
         * @param raftPeerId the member that will continue from the copy
         * @throws IOException if there is no copy for that member now
         */
        StateCopy copyFor(String raftPeerId) throws IOException;
    }

    private final Source source;

    public StateCopySender(Source source) {
        this.source = source;
    }

    /** Starts sending on a new thread, and returns immediately. */
    void open(CopyStateRequest request, StreamObserver<CopyStateResponse> out) {
        BlockingCall<CopyStateRequest, CopyStateResponse> call = BlockingCall.serverStreaming(out);
        if (!Caller.current().isNode(History.nodeIdOf(request.getRaftPeerId()))) {
            call.fail(Status.INVALID_ARGUMENT.withDescription("a manager may copy the state only for itself")
                    .asException());
            return;
        }
        StreamThread.start("state-copy", () -> send(request.getRaftPeerId(), call));
    }

    private void send(String raftPeerId, BlockingCall<CopyStateRequest, CopyStateResponse> call) {
        try {
            StateCopy copy = source.copyFor(raftPeerId);
            call.write(CopyStateResponse.newBuilder().setHeader(copy.header()).build(), STALL_TIMEOUT);
            for (Iterator<SnapshotRecord> records = copy.state().records().iterator(); records.hasNext();) {
                call.write(CopyStateResponse.newBuilder().setRecord(records.next()).build(), STALL_TIMEOUT);
            }
            call.complete();
        } catch (IOException e) {
            call.fail(Status.FAILED_PRECONDITION.withDescription(e.getMessage()).asException());
        } catch (StatusException e) {
            call.fail(e);
        } catch (InterruptedException e) {
            call.fail(Statuses.interrupted());
        }
    }
}
