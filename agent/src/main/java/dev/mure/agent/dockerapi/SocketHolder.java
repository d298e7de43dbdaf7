package dev.mure.agent.dockerapi;

import io.netty.channel.unix.DomainSocketAddress;
import io.netty.channel.unix.Socket;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A shell process that holds the listening socket open between two agents. Needed because a socket
 * file cannot be bound a second time, and running containers have mounted that file.
 */
final class SocketHolder {

    private static final Logger log = LoggerFactory.getLogger(SocketHolder.class);

    /** The socket's descriptor in the holder process. */
    private static final int DESCRIPTOR = 3;
    /** Ignores the signals of the agent's terminal. Exits once the file is removed, or is replaced and mounted nowhere. */
    private static final String SCRIPT = "trap '' HUP INT QUIT; exec 3<&0 </dev/null; inode=$(ls -di -- \"$0\");"
            + " while [ -S \"$0\" ] && { [ \"$(ls -di -- \"$0\")\" = \"$inode\" ]"
            + " || grep -qsF \"/${0##*/}//deleted \" /proc/[0-9]*/mountinfo; }; do sleep 60; done";
    private static final String OWNER_ATTRIBUTE = "unix:uid";

    private SocketHolder() {}

    static void start(Path path, Socket socket) throws IOException {
        FileDescriptors.startWithStdin(socket.intValue(), new ProcessBuilder("sh", "-c", SCRIPT, path.toString())
                .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                .redirectError(ProcessBuilder.Redirect.DISCARD));
    }

    /**
     * Takes over the sockets of earlier agents' holders. A command line can be forged, so a socket is adopted only if
     * this user created it and bound it to the path.
     */
    static List<Socket> adopt(Path path) {
        if (!Files.exists(path, LinkOption.NOFOLLOW_LINKS)) {
            return List.of();
        }
        Map<Path, Socket> sockets = new HashMap<>();
        for (ProcessHandle candidate : ProcessHandle.allProcesses().filter(process -> isHolderOf(path, process))
                .toList()) {
            try {
                Optional<Socket> socket = copySocket(candidate, path);
                if (socket.isPresent() && sockets.putIfAbsent(identityOf(socket.get()), socket.get()) != null) {
                    socket.get().close();
                }
            } catch (IOException e) {
                log.warn("Cannot take {} from process {}; recreate the containers that mount it: {}", path,
                        candidate.pid(), e.getMessage());
            }
        }
        return List.copyOf(sockets.values());
    }

    /** Returns a value that is equal for all descriptors of one socket. */
    static Path identityOf(Socket socket) throws IOException {
        return Files.readSymbolicLink(Path.of("/proc/self/fd/" + socket.intValue()));
    }

    private static boolean isHolderOf(Path path, ProcessHandle process) {
        List<String> arguments = process.info().arguments().map(List::of).orElse(List.of());
        return arguments.size() == 3 && arguments.getFirst().equals("-c")
                && arguments.getLast().equals(path.toString());
    }

    private static Optional<Socket> copySocket(ProcessHandle holder, Path path) throws IOException {
        Object user = Files.getAttribute(Path.of("/proc/self"), OWNER_ATTRIBUTE);
        if (!user.equals(Files.getAttribute(Path.of("/proc/" + holder.pid()), OWNER_ATTRIBUTE))
                || !user.equals(Files.getAttribute(path, OWNER_ATTRIBUTE, LinkOption.NOFOLLOW_LINKS))) {
            return Optional.empty();
        }
        Socket socket = new Socket(FileDescriptors.copyFrom(holder.pid(), DESCRIPTOR));
        boolean verified = false;
        try {
            verified = user.equals(Files.getAttribute(Path.of("/proc/self/fd/" + socket.intValue()), OWNER_ATTRIBUTE))
                    && new DomainSocketAddress(path.toFile()).equals(socket.localDomainSocketAddress());
            return verified ? Optional.of(socket) : Optional.empty();
        } finally {
            if (!verified) {
                socket.close();
            }
        }
    }

    /**
     * Verifies the inode by connecting through the file. The kernel reports to a client which process last called
     * {@code listen}, so only the first result that is true means anything.
     */
    static boolean isBoundTo(Path path, Socket socket) throws IOException {
        socket.listen(DockerSocket.BACKLOG);
        Socket probe = Socket.newSocketDomain();
        try {
            return probe.connect(new DomainSocketAddress(path.toFile()))
                    && FileDescriptors.peerPid(probe.intValue()) == ProcessHandle.current().pid();
        } catch (IOException e) {
            log.debug("Nothing listens at {}", path, e);
            return false;
        } finally {
            probe.close();
        }
    }
}
