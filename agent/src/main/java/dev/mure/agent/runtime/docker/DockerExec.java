package dev.mure.agent.runtime.docker;

import com.google.protobuf.ByteString;
import dev.mure.agent.runtime.ContainerRuntimeException;
import dev.mure.agent.runtime.FailedCommand;
import dev.mure.agent.runtime.RunningCommand;
import dev.mure.agent.runtime.docker.engine.ApiVersion;
import dev.mure.agent.runtime.docker.engine.EngineConnection;
import dev.mure.agent.runtime.docker.engine.EngineConnection.EngineApiException;
import dev.mure.agent.runtime.docker.engine.InspectedExec;
import dev.mure.node.ChunkReader;
import dev.mure.node.ChunkSize;
import dev.mure.v1.TaskCommand;
import dev.mure.v1.TaskInput;
import dev.mure.v1.TaskOutput;
import dev.mure.v1.TerminalSize;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.URLEncoder;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A command executed in a container, or the main process of one. Uses a raw connection for input and output, because the Docker library cannot
 * half-close to signal the end of input.
 */
final class DockerExec implements RunningCommand {

    private static final Logger log = LoggerFactory.getLogger(DockerExec.class);

    private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(20);
    private static final int MAX_HEAD_BYTES = 16 << 10;
    private static final Pattern STATUS_LINE = Pattern.compile("HTTP/1\\.[01] (\\d{3})");
    /** Detaching cannot be turned off, and the default keys begin with Ctrl-P, which shells use. */
    static final String DETACH_KEYS = "ctrl-^,ctrl-_,ctrl-^,ctrl-@";
    private static final int SIGKILL_EXIT_CODE = 137;
    /** Prefix of the error that the engine sends in place of the output if it cannot start the command. */
    private static final ByteString START_ERROR_PREFIX = ByteString.copyFromUtf8("OCI runtime exec failed: ");

    private final EngineConnection engine;
    private final String id;
    private final boolean terminal;
    /** True if the id is that of a container, whose exit code the task's supervision observes. */
    private final boolean mainProcess;
    private final SocketChannel channel;
    private final InputStream in;
    private final ExecOutput output;
    private final ChunkReader chunks;
    private Optional<String> startError = Optional.empty();

    private DockerExec(EngineConnection engine, String id, boolean terminal, boolean mainProcess,
            SocketChannel channel) {
        this.mainProcess = mainProcess;
        this.engine = engine;
        this.id = id;
        this.terminal = terminal;
        this.channel = channel;
        this.in = new BufferedInputStream(Channels.newInputStream(channel));
        this.output = new ExecOutput(in, terminal);
        this.chunks = new ChunkReader(output);
    }

    /**
     * Starts an exec instance that has already been created.
     *
     * @param id the engine's id of the exec instance
     */
    static DockerExec start(EngineConnection engine, String address, String id, TaskCommand command)
            throws EngineApiException, ContainerRuntimeException, InterruptedException {
        Optional<ApiVersion> version = engine.call("version", REQUEST_TIMEOUT, _ -> engine.version());
        TerminalSize size = command.getTerminal();
        boolean sendSize = size.getRows() > 0 && InitialTerminalSize.isSupportedBy(version);
        try {
            SocketChannel channel = connect(address);
            DockerExec exec = new DockerExec(engine, id, command.hasTerminal(), false, channel);
            try {
                exec.upgrade(version.map(apiVersion -> "/v" + apiVersion).orElse("") + "/exec/" + id + "/start",
                        "{\"Detach\":false,\"Tty\":" + command.hasTerminal()
                                + (sendSize
                                        ? ",\"ConsoleSize\":[" + size.getRows() + "," + size.getColumns() + "]"
                                        : "")
                                + "}");
                if (size.getRows() > 0 && !sendSize) {
                    exec.resize(size);
                }
                return exec;
            } catch (Exception e) {
                exec.close();
                throw e;
            }
        } catch (IOException e) {
            throw new ContainerRuntimeException(ContainerRuntimeException.Kind.UNREACHABLE,
                    "container engine at " + address + " does not answer (exec): " + e.getMessage(), e);
        }
    }

    /** Connects to the main process of a container that has not started yet. */
    static DockerExec attach(EngineConnection engine, String address, String containerId, TaskCommand command)
            throws ContainerRuntimeException, InterruptedException {
        try {
            Optional<ApiVersion> version = engine.call("version", REQUEST_TIMEOUT, _ -> engine.version());
            DockerExec attached = new DockerExec(engine, containerId, command.hasTerminal(), true, connect(address));
            try {
                attached.upgrade(version.map(apiVersion -> "/v" + apiVersion).orElse("") + "/containers/" + containerId
                        + "/attach?stream=1&stdout=1&stderr=1&stdin=" + command.getInput() + "&detachKeys="
                        + URLEncoder.encode(DETACH_KEYS, StandardCharsets.US_ASCII), "");
                return attached;
            } catch (Exception e) {
                attached.close();
                throw e;
            }
        } catch (IOException | EngineApiException e) {
            throw new ContainerRuntimeException(ContainerRuntimeException.Kind.INFRASTRUCTURE,
                    "cannot attach to the container: " + e.getMessage(), e);
        }
    }

    private static SocketChannel connect(String address) throws IOException {
        if (address.startsWith("unix:")) {
            return SocketChannel.open(UnixDomainSocketAddress.of(URI.create(address).getPath()));
        }
        URI uri = URI.create(address);
        return SocketChannel.open(new InetSocketAddress(uri.getHost(), uri.getPort()));
    }

    private void upgrade(String path, String body)
            throws IOException, EngineApiException, ContainerRuntimeException, InterruptedException {
        write(ByteBuffer.wrap(("POST " + path + " HTTP/1.1\r\nHost: docker\r\nContent-Type: application/json\r\n"
                + "Connection: Upgrade\r\nUpgrade: tcp\r\nContent-Length: " + body.length() + "\r\n\r\n" + body)
                .getBytes(StandardCharsets.US_ASCII)));
        // Only the response has a timeout: the command may then be silent for any time.
        Matcher statusLine =
                STATUS_LINE.matcher(engine.call(mainProcess ? "attach" : "exec", REQUEST_TIMEOUT, _ -> readHead()));
        if (!statusLine.lookingAt()) {
            throw new IOException("its response is not HTTP");
        }
        int status = Integer.parseInt(statusLine.group(1));
        if (status != 101 && status != 200) {
            throw EngineConnection.parseError(status,
                    new String(in.readNBytes(in.available()), StandardCharsets.UTF_8));
        }
    }

    /** Returns the head of the response; empty if it is incomplete. */
    private String readHead() {
        StringBuilder head = new StringBuilder();
        try {
            for (int next = in.read(); next >= 0 && head.length() <= MAX_HEAD_BYTES; next = in.read()) {
                if (head.append((char) next).indexOf("\r\n\r\n") >= 0) {
                    return head.toString();
                }
            }
            return "";
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public TaskOutput read() throws IOException, ContainerRuntimeException, InterruptedException {
        return read(ChunkSize.SMALL_BYTES);
    }

    @Override
    public TaskOutput read(int maxBytes) throws IOException, ContainerRuntimeException, InterruptedException {
        ByteString chunk = ByteString.copyFrom(chunks.read(maxBytes));
        if (chunk.isEmpty()) {
            return mainProcess ? TaskOutput.newBuilder().setExitCode(0).build() : readExitCode();
        }
        if (chunk.startsWith(START_ERROR_PREFIX)) {
            startError = Optional.of(chunk.toStringUtf8());
        }
        return output.isStderr()
                ? TaskOutput.newBuilder().setErrorData(chunk).build()
                : TaskOutput.newBuilder().setData(chunk).build();
    }

    /**
     * Returns the exit code. The connection closes when the command exits, but the engine may record the exit slightly
     * later.
     */
    private TaskOutput readExitCode() throws ContainerRuntimeException, InterruptedException {
        ExecStatus status = inspect();
        for (int polls = 0; status.running() && polls < 100; polls++) {
            Thread.sleep(20);
            status = inspect();
        }
        if (status.running()) {
            throw new ContainerRuntimeException(ContainerRuntimeException.Kind.APPLICATION,
                    "the command closed its output but is still running: its exit code is unknown");
        }
        // Older engines report every start failure as not executable, even if the command was not found.
        return TaskOutput.newBuilder()
                .setExitCode(startError.isPresent() && status.exitCode() == FailedCommand.NOT_EXECUTABLE
                        ? FailedCommand.exitCode(startError.get())
                        : status.exitCode())
                .build();
    }

    private record ExecStatus(boolean running, int exitCode) {}

    private ExecStatus inspect() throws ContainerRuntimeException, InterruptedException {
        try {
            InspectedExec exec = engine.query(REQUEST_TIMEOUT).exec(id);
            return new ExecStatus(exec.running(), exec.exitCode().orElse(0));
        } catch (EngineApiException e) {
            // The container is gone, and the command with it.
            return new ExecStatus(false, SIGKILL_EXIT_CODE);
        }
    }

    @Override
    public void write(TaskInput input) throws IOException, ContainerRuntimeException, InterruptedException {
        switch (input.getKindCase()) {
            case DATA -> write(input.getData().asReadOnlyByteBuffer());
            case END -> {
                // The engine would end the output of a terminal too.
                if (!(mainProcess && terminal)) {
                    channel.shutdownOutput();
                }
            }
            case SIZE -> resize(input.getSize());
            case BLOB, KIND_NOT_SET -> log.debug("Ignoring an input type that commands do not accept");
        }
    }

    private void write(ByteBuffer data) throws IOException {
        while (data.hasRemaining()) {
            channel.write(data);
        }
    }

    private void resize(TerminalSize size) throws ContainerRuntimeException, InterruptedException {
        try {
            engine.run("resize terminal", REQUEST_TIMEOUT, docker -> mainProcess
                    ? docker.resizeContainerCmd(id).withSize(size.getRows(), size.getColumns()).exec()
                    : docker.resizeExecCmd(id).withSize(size.getRows(), size.getColumns()).exec());
        } catch (EngineApiException e) {
            log.debug("Cannot resize the terminal: {}", e.reason());
        }
    }

    @Override
    public void close() {
        try {
            channel.close();
        } catch (IOException e) {
            log.debug("Closing the connection of a command failed", e);
        }
    }
}
