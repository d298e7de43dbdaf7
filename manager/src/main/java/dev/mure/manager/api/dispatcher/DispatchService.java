package dev.mure.manager.api.dispatcher;

import dev.mure.manager.api.common.Caller;
import dev.mure.v1.AgentMessage;
import dev.mure.v1.AgentStreamMessage;
import dev.mure.v1.DispatchGrpc;
import dev.mure.v1.ManagerMessage;
import dev.mure.v1.TaskInput;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;

/** The gRPC service of the dispatcher. */
public final class DispatchService extends DispatchGrpc.DispatchImplBase {

    private final Dispatcher dispatcher;

    private final AgentCalls streams;

    /** Accepts the calls with which agents serve a stream that a client requested. */
    @FunctionalInterface
    public interface AgentCalls {
        StreamObserver<AgentStreamMessage> arrived(StreamObserver<TaskInput> out);
    }

    DispatchService(Dispatcher dispatcher, AgentCalls streams) {
        this.dispatcher = dispatcher;
        this.streams = streams;
    }

    @Override
    public StreamObserver<AgentStreamMessage> serveStream(StreamObserver<TaskInput> out) {
        return streams.arrived(out);
    }

    @Override
    public StreamObserver<AgentMessage> connect(StreamObserver<ManagerMessage> out) {
        AgentStream stream = new AgentStream((ServerCallStreamObserver<ManagerMessage>) out);
        dispatcher.connected(stream, Caller.current());
        return stream;
    }
}
