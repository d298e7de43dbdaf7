package dev.mure.agent.streams;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.mure.agent.runtime.ContainerRuntimeException;
import dev.mure.agent.runtime.ContainerState;
import dev.mure.agent.runtime.FakeRuntime;
import dev.mure.agent.runtime.NodeScope;
import dev.mure.agent.runtime.RunningCommand;
import dev.mure.node.ChunkSize;
import dev.mure.node.InputWindow;
import dev.mure.v1.AgentStreamMessage;
import dev.mure.v1.DispatchGrpc;
import dev.mure.v1.LogPart;
import dev.mure.v1.OpenStream;
import dev.mure.v1.TaskInput;
import dev.mure.v1.TaskOutput;
import io.grpc.ManagedChannel;
import io.grpc.Server;
import io.grpc.Status;
import io.grpc.inprocess.InProcessChannelBuilder;
import io.grpc.inprocess.InProcessServerBuilder;
import io.grpc.stub.StreamObserver;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

class TaskStreamsTest {

    @Test
    void closesTheConnectionToTheTaskIfTheManagerIsUnreachable() throws Exception {
        NodeScope scope = new NodeScope("cluster", "node");
        FakeRuntime runtime = new FakeRuntime();
        runtime.addContainer(scope, "task", new ContainerState.Created());
        try (ServerSocket task = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
                TaskStreams streams =
                        new TaskStreams(runtime, () -> scope, name -> InProcessChannelBuilder.forName(name).build())) {
            runtime.setEndpoint("task", 80, new InetSocketAddress(task.getInetAddress(), task.getLocalPort()));

            streams.open(OpenStream.newBuilder().setTaskId("task").setManagerAddress("absent").setPort(80).build());

            try (Socket connection = task.accept()) {
                connection.setSoTimeout(60_000);
                assertThat(connection.getInputStream().read()).isEqualTo(-1);
            }
        }
    }

    @Test
    @Timeout(60)
    void logsLeaveRoomForCommands() throws Exception {
        Manager manager = new Manager();
        String address = InProcessServerBuilder.generateName();
        Server server = InProcessServerBuilder.forName(address).addService(manager).build().start();
        try (TaskStreams streams = new TaskStreams(new FakeRuntime(), () -> new NodeScope("cluster", "node"),
                name -> InProcessChannelBuilder.forName(name).build())) {
            // A stream stays open until the manager ends it.
            OpenStream log =
                    OpenStream.newBuilder().setManagerAddress(address).setLog(LogPart.getDefaultInstance()).build();
            for (int i = 0; i < 1_000; i++) {
                streams.open(log);
            }
            assertThatExceptionOfType(ContainerRuntimeException.class).isThrownBy(() -> streams.open(log))
                    .withMessage("this node already serves 1000 logs: end some");

            OpenStream.Builder run = OpenStream.newBuilder().setStreamId("command").setManagerAddress(address);
            run.getRunBuilder();
            streams.openRun(run.build(), new SlowReader(0));

            await().until(() -> manager.received.stream().anyMatch(message -> message.getStreamId().equals("command")));
        } finally {
            server.shutdownNow();
        }
    }

    @Test
    @Timeout(60)
    void closesAConnectionThatTheTaskDoesNotReadOnceTheManagerIsLost() throws Exception {
        try (ForwardedPort port = new ForwardedPort(); Socket task = port.connect()) {
            port.manager.input.get()
                    .onNext(TaskInput.newBuilder().setData(ByteString.copyFrom(new byte[64 << 20])).build());
            await().until(() -> task.getInputStream().available() > 0);

            port.server.shutdownNow();

            assertThat(port.channel.awaitTermination(50, TimeUnit.SECONDS)).as("the stream has ended").isTrue();
        }
    }

    @Test
    @Timeout(60)
    void resetsTheConnectionToTheTaskIfItsInputIsCutOff() throws Exception {
        try (ForwardedPort port = new ForwardedPort(); Socket task = port.connect()) {
            StreamObserver<TaskInput> input = port.manager.input.get();
            input.onNext(TaskInput.newBuilder().setData(ByteString.copyFromUtf8("x")).build());
            assertThat(task.getInputStream().read()).isEqualTo('x');

            input.onError(Status.CANCELLED.asException());

            assertThatExceptionOfType(SocketException.class).isThrownBy(() -> task.getInputStream().read());
        }
    }

    @Test
    @Timeout(60)
    void deliversCompleteInputThatTheTaskReadsAfterTheStreamHasEnded() throws Exception {
        byte[] data = new byte[8 * ForwardedPort.RECEIVE_BUFFER_BYTES];
        try (ForwardedPort port = new ForwardedPort(); Socket task = port.connect()) {
            StreamObserver<TaskInput> input = port.manager.input.get();
            input.onNext(TaskInput.newBuilder().setData(ByteString.copyFrom(data)).build());
            input.onNext(TaskInput.newBuilder().setEnd(true).build());
            task.shutdownOutput();
            port.manager.halfClosed.await();

            assertThat(task.getInputStream().readAllBytes()).isEqualTo(data);
        }
    }

    @Test
    @Timeout(60)
    void closesAQuietConnectionIfTheCallEndsAfterTheInput() throws Exception {
        try (ForwardedPort port = new ForwardedPort(); Socket task = port.connect()) {
            StreamObserver<TaskInput> input = port.manager.input.get();
            input.onNext(TaskInput.newBuilder().setEnd(true).build());
            assertThat(task.getInputStream().read()).isEqualTo(-1);
            input.onError(Status.UNAVAILABLE.asException());
            assertThat(port.channel.awaitTermination(50, TimeUnit.SECONDS)).as("the stream has ended").isTrue();
        }
    }

    @Test
    @Timeout(60)
    void acknowledgesInputAndEndsACommandThatHasStoppedReadingIt() throws Exception {
        Manager manager = new Manager();
        String address = InProcessServerBuilder.generateName();
        Server server = InProcessServerBuilder.forName(address).addService(manager).build().start();
        SlowReader command = new SlowReader(2);
        try (TaskStreams streams = new TaskStreams(new FakeRuntime(), () -> new NodeScope("cluster", "node"),
                name -> InProcessChannelBuilder.forName(name).build())) {
            OpenStream.Builder request = OpenStream.newBuilder().setStreamId("s").setManagerAddress(address);
            request.getRunBuilder().getCommandBuilder().setAcknowledgeInput(true);
            streams.openRun(request.build(), command);
            assertThat(manager.received.take().getStreamId()).isEqualTo("s");

            StreamObserver<TaskInput> input = manager.input.get();
            for (int i = 0; i < 34; i++) {
                input.onNext(TaskInput.newBuilder().setData(ByteString.copyFromUtf8("x")).build());
            }
            AgentStreamMessage acknowledgement =
                    AgentStreamMessage.newBuilder().setOutput(TaskOutput.getDefaultInstance()).build();
            assertThat(manager.received.take()).isEqualTo(acknowledgement);
            assertThat(manager.received.take()).isEqualTo(acknowledgement);

            input.onError(Status.CANCELLED.asException());
            command.closed.await();
            assertThat(manager.received).isEmpty();
        } finally {
            server.shutdownNow();
        }
    }

    @Test
    @Timeout(60)
    void grantsAFewCommandsALargeWindowAndStillEndsThemWhenItIsFull() throws Exception {
        TaskInput chunk = TaskInput.newBuilder().setData(ByteString.copyFrom(new byte[16 << 10])).build();
        int chunksRead = 40;
        List<Server> servers = new ArrayList<>();
        Map<SlowReader, StreamObserver<TaskInput>> inputs = new HashMap<>();
        try (TaskStreams streams = new TaskStreams(new FakeRuntime(), () -> new NodeScope("cluster", "node"),
                name -> InProcessChannelBuilder.forName(name).build())) {
            for (int stream = 0; stream <= TaskStreams.MAX_BULK_STREAMS; stream++) {
                Manager manager = new Manager();
                String address = InProcessServerBuilder.generateName();
                servers.add(InProcessServerBuilder.forName(address).addService(manager).build().start());
                OpenStream.Builder request = OpenStream.newBuilder().setStreamId("s").setManagerAddress(address);
                request.getRunBuilder().getCommandBuilder().setAcknowledgeInput(true);
                SlowReader command = new SlowReader(chunksRead);
                streams.openRun(request.build(), command);
                assertThat(manager.received.take().getStreamId()).isEqualTo("s");
                StreamObserver<TaskInput> input = manager.input.get();
                inputs.put(command, input);

                InputWindow window = new InputWindow(32);
                int unread = -chunksRead;
                for (; !window.isFull(); unread++) {
                    window.add(chunk.getData().size());
                    input.onNext(chunk);
                    if (unread < 0) {
                        window.acknowledge(manager.received.take().getOutput().getInputWindowBytes());
                    }
                }
                input.onNext(TaskInput.newBuilder().setEnd(true).build());
                assertThat(unread).isEqualTo(stream < TaskStreams.MAX_BULK_STREAMS ? 256 : 32);
            }

            for (var entry : inputs.entrySet()) {
                entry.getValue().onError(Status.CANCELLED.asException());
                entry.getKey().closed.await();
            }
        } finally {
            servers.forEach(Server::shutdownNow);
        }
    }

    @Test
    @Timeout(60)
    void letsAFewCommandsSendLargeMessages() throws Exception {
        Manager manager = new Manager();
        String address = InProcessServerBuilder.generateName();
        Server server = InProcessServerBuilder.forName(address).addService(manager).build().start();
        try (TaskStreams streams = new TaskStreams(new FakeRuntime(), () -> new NodeScope("cluster", "node"),
                name -> InProcessChannelBuilder.forName(name).build())) {
            for (int stream = 0; stream <= TaskStreams.MAX_BULK_STREAMS; stream++) {
                streams.openRun(OpenStream.newBuilder().setManagerAddress(address).build(), new FastWriter());

                int size = 0;
                for (int message = 0; message <= FastWriter.CHUNKS; message++) {
                    size = manager.received.take().getOutput().getData().size();
                }

                assertThat(size).isEqualTo(stream < TaskStreams.MAX_BULK_STREAMS ? 255 << 10 : 32 << 10);
            }
        } finally {
            server.shutdownNow();
        }
    }

    /** A task's port, with the agent's streams and a manager that they call. */
    private static final class ForwardedPort implements AutoCloseable {
        /** Small, so that unread input stays in the agent's socket. */
        static final int RECEIVE_BUFFER_BYTES = 2_048;

        private final Manager manager = new Manager();
        private final String address = InProcessServerBuilder.generateName();
        private final Server server = InProcessServerBuilder.forName(address).addService(manager).build();
        private final NodeScope scope = new NodeScope("cluster", "node");
        private final FakeRuntime runtime = new FakeRuntime();
        private final ManagedChannel channel = InProcessChannelBuilder.forName(address).build();
        private final TaskStreams streams = new TaskStreams(runtime, () -> scope, _ -> channel);

        /** Opens a stream to the port, and returns the task's end of the connection. */
        Socket connect() throws Exception {
            server.start();
            try (ServerSocket listener = new ServerSocket()) {
                listener.setReceiveBufferSize(RECEIVE_BUFFER_BYTES);
                listener.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
                runtime.addContainer(scope, "task", new ContainerState.Created());
                runtime.setEndpoint("task", 80, (InetSocketAddress) listener.getLocalSocketAddress());
                streams.open(OpenStream.newBuilder().setTaskId("task").setManagerAddress(address).setPort(80).build());
                Socket task = listener.accept();
                task.setSoTimeout(60_000);
                return task;
            }
        }

        @Override
        public void close() {
            streams.close();
            server.shutdownNow();
        }
    }

    private static final class SlowReader implements RunningCommand {
        private final Semaphore chunks;
        private final CountDownLatch closed = new CountDownLatch(1);

        /** @param count the number of chunks after which the command stops reading */
        SlowReader(int count) {
            chunks = new Semaphore(count);
        }

        @Override
        public TaskOutput read() throws InterruptedException {
            closed.await();
            return TaskOutput.newBuilder().setExitCode(143).build();
        }

        @Override
        public void write(TaskInput input) throws InterruptedException {
            chunks.acquire();
        }

        @Override
        public void close() {
            closed.countDown();
        }
    }

    /** Outputs some chunks that are as large as its caller accepts, and keeps running. */
    private static final class FastWriter implements RunningCommand {

        static final int CHUNKS = 20;

        private final Semaphore chunks = new Semaphore(CHUNKS);

        @Override
        public TaskOutput read() throws InterruptedException {
            return read(ChunkSize.SMALL_BYTES);
        }

        @Override
        public TaskOutput read(int maxBytes) throws InterruptedException {
            chunks.acquire();
            return TaskOutput.newBuilder().setData(ByteString.copyFrom(new byte[maxBytes])).build();
        }

        @Override
        public void write(TaskInput input) {}

        @Override
        public void close() {}
    }

    static final class Manager extends DispatchGrpc.DispatchImplBase
            implements
                StreamObserver<AgentStreamMessage> {
        final CompletableFuture<StreamObserver<TaskInput>> input = new CompletableFuture<>();
        final BlockingQueue<AgentStreamMessage> received = new LinkedBlockingQueue<>();
        final CountDownLatch halfClosed = new CountDownLatch(1);

        @Override
        public StreamObserver<AgentStreamMessage> serveStream(StreamObserver<TaskInput> responses) {
            input.complete(responses);
            return this;
        }

        @Override
        public void onNext(AgentStreamMessage message) {
            received.add(message);
        }

        @Override
        public void onError(Throwable error) {
            // The test ends the call.
        }

        @Override
        public void onCompleted() {
            halfClosed.countDown();
        }
    }
}
