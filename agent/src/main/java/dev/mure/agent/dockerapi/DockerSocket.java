package dev.mure.agent.dockerapi;

import com.google.common.collect.Iterables;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.epoll.EpollServerDomainSocketChannel;
import io.netty.channel.unix.DomainSocketAddress;
import io.netty.channel.unix.Socket;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The listening socket at which a node serves Docker's API. Containers mount the file's inode, not its path, so the
 * socket must outlive the agent: a {@link SocketHolder} keeps it open once a container has it. If systemd has
 * bound a new socket since, the agent serves both.
 */
public final class DockerSocket {

    /** The file name in the data directory of a manually started agent. */
    public static final String FILE_NAME = "docker.sock";

    /** Clients queue in the backlog while no agent is accepting. */
    static final int BACKLOG = 4_096;

    private static final Logger log = LoggerFactory.getLogger(DockerSocket.class);

    /** The kernel's limit, without the terminating zero. */
    private static final int MAX_PATH_BYTES = 107;
    private static final int FIRST_SYSTEMD_DESCRIPTOR = 3;

    private final Path path;
    /** Open until the process exits. */
    private final Socket socket;
    /** The earlier sockets at this path, which running containers may have mounted. */
    private final List<Socket> replaced = new ArrayList<>();
    private boolean hasHolder;

    /** @param held the sockets that were taken from holders, which may include the current one */
    private DockerSocket(Path path, Socket socket, List<Socket> held) throws IOException {
        this.path = path;
        this.socket = socket;
        for (Socket other : held) {
            if (SocketHolder.identityOf(other).equals(SocketHolder.identityOf(socket))) {
                hasHolder = true;
            } else {
                replaced.add(other);
            }
        }
    }

    /**
     * Inherits the socket from systemd or from the previous agent's {@link SocketHolder}, or else binds a new one in
     * the directory.
     *
     * @throws IOException with a one-line reason
     */
    public static DockerSocket open(Path directory, Map<String, String> environment) throws IOException {
        if (!Epoll.isAvailable()) {
            throw new IOException("epoll is unavailable: " + Epoll.unavailabilityCause().getMessage());
        }
        if (isFromSystemd(environment)) {
            return inherit(new Socket(FIRST_SYSTEMD_DESCRIPTOR));
        }
        Path path = directory.resolve(FILE_NAME);
        if (path.toString().getBytes(StandardCharsets.UTF_8).length > MAX_PATH_BYTES) {
            throw new IOException("the path of " + path + " is longer than " + MAX_PATH_BYTES + " characters");
        }
        List<Socket> held = SocketHolder.adopt(path);
        for (Socket candidate : held) {
            if (SocketHolder.isBoundTo(path, candidate)) {
                return new DockerSocket(path, candidate, held);
            }
        }
        return new DockerSocket(path, bind(path), held);
    }

    static DockerSocket inherit(Socket inherited) throws IOException {
        DomainSocketAddress address = inherited.localDomainSocketAddress();
        if (address == null || !address.path().startsWith("/")) {
            throw new IOException("the socket of the agent's unit has to be a file");
        }
        Path path = Path.of(address.path());
        return new DockerSocket(path, inherited, SocketHolder.adopt(path));
    }

    /** True if systemd passed a socket to this process. */
    public static boolean isFromSystemd(Map<String, String> environment) {
        return "1".equals(environment.get("LISTEN_FDS"));
    }

    private static Socket bind(Path path) throws IOException {
        // Safe because this agent holds the directory's lock. The path may be an empty directory, which the engine
        // creates for a missing mount source.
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

    /** Returns the path for a container to mount, and ensures that the socket outlives this agent. */
    public synchronized Path pathForContainer() {
        if (!hasHolder) {
            try {
                SocketHolder.start(path, socket);
                hasHolder = true;
            } catch (IOException e) {
                log.warn("Cannot start the holder process for {}; containers lose the socket when this agent exits:"
                        + " {}", path,
                        e.getMessage());
            }
        }
        return path;
    }

    Path path() {
        return path;
    }

    /**
     * Returns unregistered channels on duplicates of the descriptors. Closing a channel leaves its socket and the file
     * intact.
     */
    List<EpollServerDomainSocketChannel> newListeners() throws IOException {
        List<EpollServerDomainSocketChannel> listeners = new ArrayList<>();
        for (Socket listening : Iterables.concat(List.of(socket), replaced)) {
            FileDescriptors.setNonBlocking(listening.intValue());
            listeners.add(new EpollServerDomainSocketChannel(FileDescriptors.duplicate(listening.intValue())));
        }
        return listeners;
    }
}
