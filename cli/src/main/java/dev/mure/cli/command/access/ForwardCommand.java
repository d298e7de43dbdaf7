package dev.mure.cli.command.access;

import com.google.protobuf.ByteString;
import dev.mure.cli.command.Command;
import dev.mure.cli.command.FlagSpecs;
import dev.mure.cli.command.Flags;
import dev.mure.cli.command.Invocation;
import dev.mure.cli.connect.ControlClient;
import dev.mure.cli.connect.DuplexStream;
import dev.mure.cli.process.CliUsageException;
import dev.mure.cli.process.CommandException;
import dev.mure.cli.process.ExitCode;
import dev.mure.node.ChunkReader;
import dev.mure.node.ChunkSize;
import dev.mure.v1.ForwardRequest;
import dev.mure.v1.StartForward;
import dev.mure.v1.TaskInput;
import dev.mure.v1.TaskOutput;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.Semaphore;
import picocli.CommandLine.Model.CommandSpec;

/** {@code mure forward}: forwards a local port to a port of a task. */
public final class ForwardCommand implements Command {
    private static final int MAX_PORT = 65_535;
    /** The number of connections that may send large messages, which the manager and the agent buffer. */
    private static final int MAX_BULK_CONNECTIONS = 4;

    private final Semaphore largeChunks = new Semaphore(MAX_BULK_CONNECTIONS);

    @Override
    public CommandSpec spec() {
        return FlagSpecs.command("[OPTIONS] SERVICE|TASK [LOCAL:]PORT", "Forward a local port to a running task.", "",
                "Listens on 127.0.0.1 and forwards each connection to the task, even if the port is not published,"
                        + " as with a private database. For a service, each connection goes to the longest-running"
                        + " task. Press Ctrl-C to stop.",
                "", "Requires the admin role. Managers log who connected.")
                .build();
    }

    @Override
    public ExitCode run(Invocation invocation) {
        List<String> arguments = invocation.flags().requireArguments("SERVICE|TASK");
        if (arguments.size() != 2) {
            throw new CliUsageException(arguments.size() < 2
                    ? "missing argument: [LOCAL:]PORT"
                    : "unexpected argument \"" + arguments.get(2) + "\"");
        }
        String ports = arguments.get(1);
        int colon = ports.lastIndexOf(':');
        int port = parsePort(ports.substring(colon + 1), 1);
        int localPort = colon < 0 ? port : parsePort(ports.substring(0, colon), 0);
        ForwardRequest startRequest = ForwardRequest.newBuilder()
                .setStart(StartForward.newBuilder().setTarget(arguments.getFirst()).setPort(port))
                .build();
        // Connect once up front; otherwise a wrong name or port would surface only when a client connects.
        connect(invocation.client(), startRequest).close();
        try (ServerSocket server = new ServerSocket()) {
            server.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), localPort));
            invocation.out().append("Forwarding from 127.0.0.1:").append(Integer.toString(server.getLocalPort()))
                    .append(" to port ").append(Integer.toString(port)).append(" of ").append(arguments.getFirst())
                    .append('\n').flush();
            while (true) {
                Socket socket = server.accept();
                Thread.ofVirtual().name("mure-forward").start(() -> serve(invocation, startRequest, socket));
            }
        } catch (IOException e) {
            throw new CommandException(ExitCode.FAILURE,
                    "can't listen on 127.0.0.1:" + localPort + " (" + e.getMessage()
                            + "): choose another one, " + (localPort + 1) % MAX_PORT + ":" + port + " for example");
        }
    }

    private static int parsePort(String text, int min) {
        int port = Flags.count("PORT", text, MAX_PORT);
        if (port < min) {
            throw Flags.invalid("PORT", text, "a number from 1 to " + MAX_PORT);
        }
        return port;
    }

    /** Blocks until the first response, which arrives once the task has accepted the connection. */
    private static DuplexStream<TaskOutput> connect(ControlClient client, ForwardRequest startRequest) {
        DuplexStream<TaskOutput> stream = client.streams().duplex(startRequest, TaskOutput.getDefaultInstance());
        try {
            if (stream.next() != null) {
                return stream;
            }
            throw new IOException("it was closed immediately");
        } catch (IOException e) {
            stream.close();
            throw new CommandException(ExitCode.UNREACHABLE, "no connection to the task: " + e.getMessage());
        } catch (RuntimeException e) {
            stream.close();
            throw e;
        }
    }

    private void serve(Invocation invocation, ForwardRequest startRequest, Socket socket) {
        try (socket; DuplexStream<TaskOutput> stream = connect(invocation.client(), startRequest)) {
            Thread input = Thread.ofVirtual().name("mure-forward-input").start(() -> forwardInput(socket, stream));
            for (TaskOutput output = stream.next(); output != null; output = stream.next()) {
                if (output.getEnd()) {
                    socket.shutdownOutput();
                } else {
                    output.getData().writeTo(socket.getOutputStream());
                }
            }
            input.join();
        } catch (CommandException e) {
            invocation.err().append("mure: ").append(e.getMessage()).append('\n').flush();
        } catch (IOException e) {
            // One side has closed the connection, which closes the other side too.
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private void forwardInput(Socket socket, DuplexStream<TaskOutput> stream) {
        try (ChunkSize size = new ChunkSize(largeChunks)) {
            ChunkReader chunks = new ChunkReader(socket.getInputStream());
            ByteBuffer chunk = chunks.read(size.maxBytes());
            for (; chunk.hasRemaining(); chunk = chunks.read(size.maxBytes())) {
                size.onMessage(chunk.remaining());
                send(stream, TaskInput.newBuilder().setData(ByteString.copyFrom(chunk)).build());
            }
            send(stream, TaskInput.newBuilder().setEnd(true).build());
            stream.halfClose();
        } catch (IOException e) {
            stream.close();
        }
    }

    private static void send(DuplexStream<TaskOutput> stream, TaskInput input) throws IOException {
        stream.send(ForwardRequest.newBuilder().setInput(input).build());
    }
}
