package dev.mure.agent.dockerapi;

import io.netty.channel.epoll.Epoll;
import io.netty.channel.epoll.EpollServerDomainSocketChannel;
import io.netty.channel.unix.DomainSocketAddress;
import io.netty.channel.unix.Socket;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The listening socket at which a node serves Docker's API. Containers mount the file's inode, not its path, so the
 * socket must outlive the agent: systemd holds it for the packaged unit, a {@link SocketHolder} otherwise.
 */
public final class DockerSocket {

    /** The file's name in the data directory of an agent that was started by hand. */
    public static final String NAME = "docker.sock";

    /** Clients wait here while no agent accepts. */
    static final int BACKLOG = 4_096;

    private static final Logger log = LoggerFactory.getLogger(DockerSocket.class);

    /** The kernel's limit, without the terminating zero. */
    private static final int MAX_PATH_BYTES = 107;
    private static final int FIRST_SYSTEMD_DESCRIPTOR = 3;

    private final Path path;
    /** Open until the process exits. */
    private final Socket socket;
    private boolean kept;

    private DockerSocket(Path path, Socket socket, boolean kept) {
        this.path = path;
        this.socket = socket;
        this.kept = kept;
    }

    /**
     * Takes the socket from systemd or from the previous agent's keeper, or else binds one in the directory.
     *
     * @throws IOException with a one-line reason
     */
    public static DockerSocket open(Path directory, Map<String, String> environment) throws IOException {
        if (!Epoll.isAvailable()) {
            throw new IOException("epoll is unavailable: " + Epoll.unavailabilityCause().getMessage());
        }
        if (isFromSystemd(environment)) {
            Socket inherited = new Socket(FIRST_SYSTEMD_DESCRIPTOR);
            DomainSocketAddress address = inherited.localDomainSocketAddress();
            if (address == null || !address.path().startsWith("/")) {
                throw new IOException("the socket of the agent's unit has to be a file");
            }
            return new DockerSocket(Path.of(address.path()), inherited, true);
        }
        Path path = directory.resolve(NAME);
        if (path.toString().getBytes(StandardCharsets.UTF_8).length > MAX_PATH_BYTES) {
            throw new IOException("the path of " + path + " is longer than " + MAX_PATH_BYTES + " characters");
        }
        Optional<Socket> adopted = SocketHolder.adopt(path);
        return new DockerSocket(path, adopted.isPresent() ? adopted.get() : bind(path), adopted.isPresent());
    }

    /** Whether systemd passed a socket to this process. */
    public static boolean isFromSystemd(Map<String, String> environment) {
        return "1".equals(environment.get("LISTEN_FDS"));
    }

    private static Socket bind(Path path) throws IOException {
        // This agent holds the directory's lock. The engine creates an empty directory for a missing mount source.
        Files.deleteIfExists(path);
        Socket socket = Socket.newSocketDomain();
        try {
            socket.bind(new DomainSocketAddress(path.toFile()));
            socket.listen(BACKLOG);
            return socket;
        } catch (IOException e) {
            socket.close();
            throw e;
        }
    }

    /** Returns the path for a container to mount, and makes the socket outlive this agent. */
    public synchronized Path forContainer() {
        if (!kept) {
            try {
                SocketHolder.start(path, socket);
                kept = true;
            } catch (IOException e) {
                log.warn("Cannot start the keeper of {}; containers lose the socket when this agent exits: {}", path,
                        e.getMessage());
            }
        }
        return path;
    }

    Path path() {
        return path;
    }

    /** An unregistered channel on a duplicate of the descriptor. Closing it leaves the socket and its file intact. */
    EpollServerDomainSocketChannel newListener() throws IOException {
        FileDescriptors.setNonBlocking(socket.intValue());
        return new EpollServerDomainSocketChannel(FileDescriptors.duplicate(socket.intValue()));
    }
}
