package dev.mure.cli.command.lab.daemon;

import dev.mure.cli.process.CommandException;
import dev.mure.cli.process.ExitCode;
import dev.mure.lab.ClusterDirectory;
import dev.mure.lab.LabFailure;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.ConnectException;
import java.net.SocketException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.Channels;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;

/**
 * The Unix socket through which commands reach the lab daemon. It is in the lab's directory, which only the owner can
 * access.
 */
public record LabSocket(Path directory) {
    /** Long, because a request may have to wait for the lab to start. */
    private static final Duration TIMEOUT = Duration.ofMinutes(4);

    /**
     * Returns the name prefix of a lab's directories. Each start uses a new directory, so that cleanup of the previous
     * one cannot affect it.
     */
    static String prefix(String lab) {
        return "mure-lab-" + lab + ".";
    }

    /** Returns this user's labs of that name that accept connections. Removes the directories of abandoned labs. */
    public static List<LabSocket> find(String lab) {
        List<LabSocket> found = new ArrayList<>();
        try (DirectoryStream<Path> directories =
                Files.newDirectoryStream(ClusterDirectory.PARENT.toRealPath(), prefix(lab) + "*")) {
            for (Path directory : directories) {
                LabSocket socket = new LabSocket(directory);
                if (socket.isOwnedByCurrentUser() && socket.probeOrCleanUp()) {
                    found.add(socket);
                }
            }
        } catch (IOException | LabFailure e) {
            throw new CommandException(ExitCode.FAILURE,
                    "cannot look for labs in " + ClusterDirectory.PARENT + ": " + e.getMessage());
        }
        return found;
    }

    private boolean isOwnedByCurrentUser() throws IOException {
        try {
            return Files.isDirectory(directory, LinkOption.NOFOLLOW_LINKS)
                    && Files.getOwner(directory, LinkOption.NOFOLLOW_LINKS)
                            .equals(Files.getOwner(Path.of("/proc/self")));
        } catch (NoSuchFileException e) {
            return false;
        }
    }

    private boolean probeOrCleanUp() throws IOException {
        try (SocketChannel _ = SocketChannel.open(address())) {
            return true;
        } catch (ConnectException e) {
            ClusterDirectory.sweep(directory);
            return false;
        } catch (SocketException e) {
            // The socket does not exist yet, or no longer exists.
            return false;
        }
    }

    private UnixDomainSocketAddress address() {
        return UnixDomainSocketAddress.of(directory.resolve("lab.sock"));
    }

    /**
     * Binds the socket. It is moved to its final name only once it is listening, so that it is not mistaken for an
     * abandoned one.
     */
    ServerSocketChannel listen() throws IOException {
        Path temporary = directory.resolve("new.sock");
        ServerSocketChannel listener =
                ServerSocketChannel.open(StandardProtocolFamily.UNIX).bind(UnixDomainSocketAddress.of(temporary));
        Files.move(temporary, address().getPath());
        return listener;
    }

    /**
     * Sends a request, whose tokens must not contain spaces.
     *
     * @throws CommandException if the daemon rejects the request or does not respond
     */
    public LabResponse send(List<String> request) {
        FutureTask<LabResponse> exchange = new FutureTask<>(() -> exchange(request));
        Thread.ofPlatform().daemon().start(exchange);
        try {
            return exchange.get(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
        } catch (ExecutionException | TimeoutException e) {
            throw e.getCause() instanceof CommandException rejection
                    ? rejection
                    : new CommandException(ExitCode.OUTCOME_UNKNOWN, "the lab in " + directory + " did not respond");
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new CommandException(ExitCode.INTERRUPTED, "interrupted");
        }
    }

    private LabResponse exchange(List<String> request) throws IOException {
        try (SocketChannel connection = SocketChannel.open(address())) {
            new DataOutputStream(Channels.newOutputStream(connection)).writeUTF(String.join(" ", request));
            DataInputStream in = new DataInputStream(Channels.newInputStream(connection));
            if (!in.readBoolean()) {
                throw new CommandException(ExitCode.FAILURE, in.readUTF());
            }
            return new LabResponse(in.readUTF(), in.readUTF(), in.readUTF());
        }
    }

    /** Serves one connection: the server side of {@link #send}. */
    static void serve(SocketChannel connection, Function<List<String>, LabResponse> handler) {
        try (connection) {
            String request = new DataInputStream(Channels.newInputStream(connection)).readUTF();
            DataOutputStream out = new DataOutputStream(Channels.newOutputStream(connection));
            try {
                LabResponse response = handler.apply(List.of(request.split(" ")));
                out.writeBoolean(true);
                out.writeUTF(response.text());
                out.writeUTF(response.json());
                out.writeUTF(response.unmetExpectation());
            } catch (RuntimeException | LabFailure e) {
                out.writeBoolean(false);
                out.writeUTF(LabFailure.line(e));
            }
        } catch (IOException e) {
            // The client has disconnected, or was only checking that the daemon is alive.
        }
    }
}
