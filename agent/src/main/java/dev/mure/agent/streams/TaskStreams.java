package dev.mure.agent.streams;

import dev.mure.agent.logs.ContextFilter;
import dev.mure.agent.logs.LogSearch;
import dev.mure.agent.logs.SavedLogs;
import dev.mure.agent.logs.TailLimit;
import dev.mure.agent.runtime.CommandProcesses;
import dev.mure.agent.runtime.ContainerRef;
import dev.mure.agent.runtime.ContainerRuntime;
import dev.mure.agent.runtime.ContainerRuntimeException;
import dev.mure.agent.runtime.ExistingContainer;
import dev.mure.agent.runtime.NodeScope;
import dev.mure.agent.runtime.RunningCommand;
import dev.mure.agent.runtime.TaskAccess;
import dev.mure.node.ChunkSize;
import dev.mure.trust.grpc.BulkCalls;
import dev.mure.v1.AgentStreamMessage;
import dev.mure.v1.DispatchGrpc;
import dev.mure.v1.ListSavedLogs;
import dev.mure.v1.LogPart;
import dev.mure.v1.OpenStream;
import dev.mure.v1.PortConfig;
import dev.mure.v1.SavedLogsListed;
import dev.mure.v1.TaskCommand;
import dev.mure.v1.TaskInput;
import dev.mure.v1.TaskOutput;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.StatusException;
import io.grpc.stub.BlockingClientCall;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Serves the log, exec, run and port-forward streams that clients open to this node's tasks. Each stream is a separate call
 * to the client's manager, on a different connection from the session, so that no stream blocks another. Everything
 * that a stream starts ends with the stream.
 */
public final class TaskStreams implements AutoCloseable {

    private static final Logger log = LoggerFactory.getLogger(TaskStreams.class);
    /** The number of streams that may buffer megabytes of input, and of those that may send large messages. */
    public static final int MAX_BULK_STREAMS = 8;
    /** As many as a manager allows on one connection. Each stream uses up to four threads and some buffers. */
    private static final int MAX_STREAMS = 1_000;

    private final ContainerRuntime runtime;
    private final Supplier<NodeScope> scope;
    private final Pool logStreams;
    private final Pool otherStreams;
    private final Optional<SavedLogs> savedLogs;
    private final Semaphore largeInputWindows = new Semaphore(MAX_BULK_STREAMS);
    private final Semaphore largeOutputChunks = new Semaphore(MAX_BULK_STREAMS);
    /** The connections to ports, by the ids of their streams. */
    private final Map<String, PortConnection> connections = new ConcurrentHashMap<>();
    private final ExecutorService executor =
            Executors.newThreadPerTaskExecutor(Thread.ofVirtual().name("task-stream-", 0).factory());

    /** Streams with their own limit and connections, so that followed logs cannot lock an operator out. */
    private record Pool(String name, Semaphore permits, SharedChannels channels) {}

    /** Creates an instance for a node that saves no logs. */
    public TaskStreams(ContainerRuntime runtime, Supplier<NodeScope> scope, Function<String, ManagedChannel> dial) {
        this(runtime, scope, dial, Optional.empty());
    }

    /**
     * Creates an instance with no open streams.
     *
     * @param scope the node whose containers are accessible
     * @param dial opens a channel to a manager; this class closes the channel
     */
    public TaskStreams(ContainerRuntime runtime, Supplier<NodeScope> scope, Function<String, ManagedChannel> dial,
            Optional<SavedLogs> savedLogs) {
        this.runtime = runtime;
        this.savedLogs = savedLogs;
        this.scope = scope;
        this.logStreams = new Pool("logs", new Semaphore(MAX_STREAMS), new SharedChannels(dial));
        this.otherStreams =
                new Pool("commands and forwarded connections", new Semaphore(MAX_STREAMS), new SharedChannels(dial));
    }

    /** Kills the exec commands that an earlier agent of this node left behind when it was killed. */
    public void killLeftovers() throws InterruptedException {
        CommandProcesses.ofNode(scope.get().nodeId()).terminate();
    }

    /**
     * Opens a stream; the call to the manager is made asynchronously.
     *
     * @throws ContainerRuntimeException if the task cannot provide the requested stream
     */
    public void open(OpenStream request) throws ContainerRuntimeException, InterruptedException {
        open(request, () -> createHandler(request));
    }

    /** Opens the stream of a one-off task's main process, which is closed when the stream ends or cannot be opened. */
    public void openRun(OpenStream request, RunningCommand run) throws ContainerRuntimeException, InterruptedException {
        try {
            open(request, () -> relay(run, request.getRun().getCommand(), run::close, false));
        } catch (ContainerRuntimeException | RuntimeException e) {
            run.close();
            throw e;
        }
    }

    public SavedLogsListed listSavedLogs(ListSavedLogs query) {
        return savedLogs.map(logs -> logs.list(query)).orElseGet(SavedLogsListed::getDefaultInstance);
    }

    /** Closes a stream's connection to a port, if it is still open, and thereby ends the stream. */
    public void abortConnection(String streamId) {
        PortConnection connection = connections.get(streamId);
        if (connection != null) {
            try {
                connection.close();
            } catch (IOException e) {
                log.debug("The connection of stream {} is already closed", streamId, e);
            }
        }
    }

    private interface HandlerFactory {
        StreamHandler create() throws ContainerRuntimeException, InterruptedException;
    }

    private void open(OpenStream request, HandlerFactory factory)
            throws ContainerRuntimeException, InterruptedException {
        Pool pool = request.hasLog() ? logStreams : otherStreams;
        if (!pool.permits().tryAcquire()) {
            throw new ContainerRuntimeException(ContainerRuntimeException.Kind.INFRASTRUCTURE,
                    "this node already serves " + MAX_STREAMS + " " + pool.name() + ": end some");
        }
        boolean started = false;
        try {
            StreamHandler handler = factory.create();
            try {
                executor.execute(() -> {
                    try (handler) {
                        serve(request, handler, pool.channels());
                    } finally {
                        pool.permits().release();
                    }
                });
            } catch (RejectedExecutionException e) {
                handler.close();
                throw e;
            }
            started = true;
        } finally {
            if (!started) {
                pool.permits().release();
            }
        }
    }

    /**
     * Serves one stream while its call is open.
     *
     * @param resource the command or connection, which must be released even if the body never runs
     */
    private record StreamHandler(StreamResource resource, StreamBody body) implements AutoCloseable {
        @Override
        public void close() {
            try {
                resource.release();
            } catch (IOException e) {
                log.debug("Cannot close the connection of a stream", e);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        }
    }

    private interface StreamResource {
        /** Idempotent. */
        void release() throws IOException, InterruptedException;
    }

    private interface StreamBody {
        void run(BlockingClientCall<AgentStreamMessage, TaskInput> call)
                throws IOException, ContainerRuntimeException, StatusException, InterruptedException;
    }

    private StreamHandler createHandler(OpenStream request) throws ContainerRuntimeException, InterruptedException {
        String taskId = request.getTaskId();
        // A saved log is searched much faster than the engine's.
        boolean prefersSaved =
                request.getLog().getSearch() && savedLogs.filter(logs -> logs.hasWhole(taskId)).isPresent();
        Optional<ExistingContainer> existing = prefersSaved ? Optional.empty() : runtime.find(scope.get(), taskId);
        if (existing.isEmpty()) {
            ContainerRuntimeException missing = new ContainerRuntimeException(
                    ContainerRuntimeException.Kind.NO_SUCH_CONTAINER, "task " + taskId + " has no container");
            if (!request.hasLog()) {
                throw missing;
            }
            // A log reports this within its stream, which carries the kind of error.
            return new StreamHandler(() -> {}, call -> savedLogs.filter(logs -> logs.has(taskId))
                    .orElseThrow(() -> missing).read(taskId, request.getLog(), logSink(request.getLog(), call)));
        }
        ContainerRef container = existing.get().container();
        return switch (request.getKindCase()) {
            case LOG -> new StreamHandler(() -> {},
                    call -> runUntilCallEnds(call, _ -> readLog(container, request.getLog(),
                            TailLimit.of(request.getLog(), logSink(request.getLog(), call)))));
            case COMMAND -> run(container, request.getStreamId(), request.getCommand());
            case PORT -> connect(container, request.getStreamId(), request.getPort());
            case RECEIVE_IMAGE, SEND_BLOBS, RUN, KIND_NOT_SET ->
                    throw new ContainerRuntimeException(ContainerRuntimeException.Kind.INFRASTRUCTURE,
                            "this agent is too old for the request");
        };
    }

    private void readLog(ContainerRef container, LogPart part, TaskAccess.LogSink sink)
            throws ContainerRuntimeException, IOException, InterruptedException {
        LogSearch.Source source = savedLogs.isPresent()
                ? (wanted, lines) -> savedLogs.get().hookLogs().readLog(container, wanted, lines)
                : (wanted, lines) -> runtime.access().readLog(container, wanted, lines);
        if (part.getSearch()) {
            LogSearch.ofContainer(source, part, sink);
        } else {
            source.read(part, sink);
        }
    }

    private void serve(OpenStream request, StreamHandler handler, SharedChannels channels) {
        try (SharedChannels.Lease lease =
                channels.lease(request.getManagerAddress(), () -> abortConnection(request.getStreamId()))) {
            var stub = DispatchGrpc.newBlockingV2Stub(lease.channel());
            // One client that follows the logs of many tasks would hold all of the manager's large windows.
            serve(request, handler,
                    (request.hasLog() ? stub : stub.withInterceptors(BulkCalls.interceptor())).serveStream());
        }
    }

    private static void serve(OpenStream request, StreamHandler handler,
            BlockingClientCall<AgentStreamMessage, TaskInput> call) {
        try {
            call.write(AgentStreamMessage.newBuilder().setStreamId(request.getStreamId()).build());
            try {
                handler.body().run(call);
            } catch (ContainerRuntimeException | IOException e) {
                sendError(call, e);
            }
            call.halfClose();
            // Wait until the manager has received everything and closes the call.
            awaitEnd(call);
        } catch (StatusException e) {
            log.debug("Stream of task {} cancelled", request.getTaskId(), e);
        } catch (InterruptedException e) {
            call.cancel("the agent is shutting down", e); // Or the call has already ended.
        }
    }

    private static void awaitEnd(BlockingClientCall<AgentStreamMessage, TaskInput> call)
            throws StatusException, InterruptedException {
        while (call.read() != null) {
            log.debug("Ignoring an unexpected message from the manager");
        }
    }

    /**
     * Runs a body that does not read the call, and interrupts it when the call ends. By itself it would notice that only
     * at its next write, which a quiet task never causes.
     */
    private static void runUntilCallEnds(BlockingClientCall<AgentStreamMessage, TaskInput> call, StreamBody body)
            throws IOException, ContainerRuntimeException, StatusException, InterruptedException {
        Thread serving = Thread.currentThread();
        Thread watcher = Thread.ofVirtual().name("stream-end").start(() -> {
            try {
                awaitEnd(call);
            } catch (StatusException e) {
                log.debug("Stream cancelled", e);
            } catch (InterruptedException _) {
                return; // The body has finished.
            }
            serving.interrupt();
        });
        try {
            body.run(call);
        } finally {
            watcher.interrupt();
            watcher.join(); // A call allows only one reader at a time.
        }
    }

    private static TaskAccess.LogSink logSink(LogPart part, BlockingClientCall<AgentStreamMessage, TaskInput> call) {
        return ContextFilter.of(part, lines -> {
            try {
                send(call, TaskOutput.newBuilder().setLog(lines).build());
            } catch (StatusException e) {
                throw new IOException("the manager closed the stream", e);
            }
        });
    }

    private static void sendError(BlockingClientCall<AgentStreamMessage, TaskInput> call, Exception cause)
            throws StatusException, InterruptedException {
        boolean noContainer = cause instanceof ContainerRuntimeException failure
                && failure.kind() == ContainerRuntimeException.Kind.NO_SUCH_CONTAINER;
        send(call, TaskOutput.newBuilder().setTrouble(String.valueOf(cause.getMessage())).setNoContainer(noContainer)
                .build());
    }

    static void send(BlockingClientCall<AgentStreamMessage, TaskInput> call, TaskOutput output)
            throws StatusException, InterruptedException {
        if (!call.write(AgentStreamMessage.newBuilder().setOutput(output).build())) {
            throw Status.CANCELLED.withDescription("the manager closed the stream").asException();
        }
    }

    /** Starts the command before the manager is called, so that a failure to start is returned immediately. */
    private StreamHandler run(ContainerRef container, String id, TaskCommand request)
            throws ContainerRuntimeException, InterruptedException {
        CommandProcesses processes = CommandProcesses.of(scope.get().nodeId(), id);
        RunningCommand command =
                runtime.access().exec(container, request.toBuilder().addEnv(processes.variable()).build());
        return relay(command, request, () -> {
            command.close();
            processes.terminate();
        }, request.getAcknowledgeInput());
    }

    /** @param announces true to send the empty first output; a one-off task sends its own once it has started */
    private StreamHandler relay(RunningCommand command, TaskCommand request, StreamResource resource,
            boolean announces) {
        return new StreamHandler(resource, call -> {
            try {
                if (announces) {
                    send(call, TaskOutput.getDefaultInstance());
                }
                new CommandRelay(command, call, request.getAcknowledgeInput(), largeInputWindows, largeOutputChunks)
                        .run();
            } finally {
                resource.release();
            }
        });
    }

    /** Connects before the manager is called, so that a refused connection is returned immediately. */
    private StreamHandler connect(ContainerRef container, String id, int port)
            throws ContainerRuntimeException, InterruptedException {
        InetSocketAddress address = runtime.endpoint(container, PortConfig.Protocol.TCP, port)
                .orElseThrow(() -> new ContainerRuntimeException(ContainerRuntimeException.Kind.APPLICATION,
                        "port " + port + " of the task can't be reached from its node"));
        PortConnection connection;
        try {
            connection = PortConnection.open(address);
        } catch (IOException e) {
            throw new ContainerRuntimeException(ContainerRuntimeException.Kind.APPLICATION,
                    "port " + port + " of the task: " + e.getMessage(), e);
        }
        connections.put(id, connection);
        StreamResource resource = () -> {
            connections.remove(id);
            connection.close();
        };
        return new StreamHandler(resource, call -> {
            try (connection) {
                send(call, TaskOutput.getDefaultInstance());
                AtomicBoolean complete = new AtomicBoolean();
                Thread output = Thread.ofVirtual().name("forward-output")
                        .start(() -> complete.set(forwardPortOutput(connection, call)));
                forwardInput(connection, call);
                runUntilCallEnds(call, _ -> output.join());
                if (!complete.get()) {
                    throw Status.CANCELLED.asException(); // A cancelled call cannot be half-closed.
                }
            }
        });
    }

    /** Forwards input until the client half-closes or the task closes the connection. */
    private static void forwardInput(PortConnection connection, BlockingClientCall<AgentStreamMessage, TaskInput> call)
            throws StatusException, InterruptedException {
        try {
            for (Optional<TaskInput> input = Optional.ofNullable(call.read()); input.isPresent(); input =
                    Optional.ofNullable(call.read())) {
                connection.write(input.get());
                if (input.get().getEnd()) {
                    return;
                }
            }
        } catch (IOException e) {
            log.debug("The task no longer accepts input", e);
        }
    }

    /** Returns false if the call was cancelled before the end of the output. */
    private boolean forwardPortOutput(PortConnection connection,
            BlockingClientCall<AgentStreamMessage, TaskInput> call) {
        try (ChunkSize size = new ChunkSize(largeOutputChunks)) {
            TaskOutput output = connection.read(size.maxBytes());
            for (; !output.getEnd(); output = connection.read(size.maxBytes())) {
                size.onMessage(output.getSerializedSize());
                send(call, output);
            }
            send(call, output);
            return true;
        } catch (IOException e) {
            call.cancel("the connection to the task broke", e);
        } catch (StatusException | InterruptedException e) {
            log.debug("Connection to the task cancelled", e);
        }
        return false;
    }

    /** Closes all streams. */
    @Override
    public void close() {
        executor.shutdownNow();
    }
}
