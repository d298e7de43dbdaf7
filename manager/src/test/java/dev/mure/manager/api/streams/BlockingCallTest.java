package dev.mure.manager.api.streams;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import dev.mure.v1.AgentStreamMessage;
import dev.mure.v1.DispatchGrpc;
import dev.mure.v1.TaskInput;
import io.grpc.ManagedChannel;
import io.grpc.Server;
import io.grpc.Status;
import io.grpc.StatusException;
import io.grpc.inprocess.InProcessChannelBuilder;
import io.grpc.inprocess.InProcessServerBuilder;
import io.grpc.stub.BlockingClientCall;
import io.grpc.stub.StreamObserver;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(20)
class BlockingCallTest {

    private final BlockingQueue<BlockingCall<AgentStreamMessage, TaskInput>> served = new LinkedBlockingQueue<>();
    private Server server;
    private ManagedChannel channel;
    private BlockingClientCall<AgentStreamMessage, TaskInput> client;
    private BlockingCall<AgentStreamMessage, TaskInput> call;

    @BeforeEach
    void open() throws Exception {
        String name = InProcessServerBuilder.generateName();
        server = InProcessServerBuilder.forName(name).addService(new DispatchGrpc.DispatchImplBase() {
            @Override
            public StreamObserver<AgentStreamMessage> serveStream(StreamObserver<TaskInput> out) {
                BlockingCall<AgentStreamMessage, TaskInput> taken = BlockingCall.bidirectional(out);
                served.add(taken);
                return taken;
            }
        }).build().start();
        channel = InProcessChannelBuilder.forName(name).build();
        client = DispatchGrpc.newBlockingV2Stub(channel).serveStream();
        call = served.take();
    }

    @AfterEach
    void close() {
        channel.shutdownNow();
        server.shutdownNow();
    }

    /** Otherwise a thread would leak for each client that disconnects while its task produces no output. */
    @Test
    void whoReadsHearsThatAnotherThreadHasEndedTheCall() {
        CompletableFuture<Boolean> heard = new CompletableFuture<>();
        Thread.ofVirtual().start(() -> {
            try {
                heard.complete(call.read().isEmpty());
            } catch (StatusException | InterruptedException e) {
                heard.completeExceptionally(e);
            }
        });
        call.fail(Status.CANCELLED.asException());
        assertThat(heard.join()).isTrue();
        assertThatExceptionOfType(StatusException.class)
                .isThrownBy(() -> call.write(TaskInput.getDefaultInstance()));
    }

    @Test
    void whoReadsHearsThatTheOtherEndHasGone() {
        client.cancel("gone", null);
        assertThatExceptionOfType(StatusException.class).isThrownBy(() -> call.read());
    }
}
