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

    private final BlockingQueue<BlockingCall<AgentStreamMessage, TaskInput>> serverCalls = new LinkedBlockingQueue<>();
    private Server server;
    private ManagedChannel channel;
    private BlockingClientCall<AgentStreamMessage, TaskInput> client;
    private BlockingCall<AgentStreamMessage, TaskInput> call;

    @BeforeEach
    void setUp() throws Exception {
        String name = InProcessServerBuilder.generateName();
        server = InProcessServerBuilder.forName(name).addService(new DispatchGrpc.DispatchImplBase() {
            @Override
            public StreamObserver<AgentStreamMessage> serveStream(StreamObserver<TaskInput> out) {
                BlockingCall<AgentStreamMessage, TaskInput> accepted = BlockingCall.bidirectional(out);
                serverCalls.add(accepted);
                return accepted;
            }
        }).build().start();
        channel = InProcessChannelBuilder.forName(name).build();
        client = DispatchGrpc.newBlockingV2Stub(channel).serveStream();
        call = serverCalls.take();
    }

    @AfterEach
    void tearDown() {
        channel.shutdownNow();
        server.shutdownNow();
    }

    /** Otherwise a thread would leak for each client that disconnects while its task produces no output. */
    @Test
    void aReadReturnsWhenAnotherThreadFailsTheCall() {
        CompletableFuture<Boolean> endOfStream = new CompletableFuture<>();
        Thread.ofVirtual().start(() -> {
            try {
                endOfStream.complete(call.read().isEmpty());
            } catch (StatusException | InterruptedException e) {
                endOfStream.completeExceptionally(e);
            }
        });
        call.fail(Status.CANCELLED.asException());
        assertThat(endOfStream.join()).isTrue();
        assertThatExceptionOfType(StatusException.class)
                .isThrownBy(() -> call.write(TaskInput.getDefaultInstance()));
    }

    @Test
    void aReadFailsWhenTheClientCancels() {
        client.cancel("gone", null);
        assertThatExceptionOfType(StatusException.class).isThrownBy(() -> call.read());
    }
}
