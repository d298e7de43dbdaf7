package dev.mure.agent.dockerapi;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.netty.channel.unix.DomainSocketAddress;
import io.netty.channel.unix.Socket;
import java.io.BufferedReader;
import java.io.IOException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.Channels;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests the handover of the socket between agents, with a real holder process. */
@Timeout(60)
class DockerSocketTest {

    private static final int NOBODY_UID = 65_534;

    @TempDir
    private Path directory;

    private Path path;
    private ProcessHandle holder;

    @BeforeEach
    void startHolder() throws IOException {
        path = DockerSocket.open(directory, Map.of()).pathForContainer();
        holder = Awaitility.await().atMost(Duration.ofSeconds(30)).until(() -> ProcessHandle.current().children()
                .filter(child -> child.info().arguments().map(List::of).orElse(List.of()).contains(path.toString())
                        && holdsSocket(child))
                .findFirst(), Optional::isPresent).orElseThrow();
    }

    /** While the shell starts, its dynamic loader uses the same descriptor for libraries. */
    private static boolean holdsSocket(ProcessHandle process) {
        try {
            return Files.readSymbolicLink(Path.of("/proc/" + process.pid() + "/fd/3")).toString().startsWith("socket:");
        } catch (IOException e) {
            return false;
        }
    }

    @AfterEach
    void stopHolder() {
        List<ProcessHandle> sleepers = holder.descendants().toList();
        holder.destroy();
        sleepers.forEach(ProcessHandle::destroy);
    }

    @Test
    void nextAgentAdoptsTheSameFile() throws IOException {
        Object inode = Files.getAttribute(path, "unix:ino");
        assertThat(Files.getAttribute(DockerSocket.open(directory, Map.of()).path(), "unix:ino")).isEqualTo(inode);
        List<Socket> adopted = SocketHolder.adopt(path);
        assertThat(adopted).hasSize(1);
        adopted.getFirst().close();
    }

    @Test
    void bindsAgainWhenTheFileWasDeleted() throws IOException {
        Files.delete(path);
        assertThat(Files.exists(DockerSocket.open(directory, Map.of()).path())).isTrue();
    }

    /** The holder's socket has the same path string, but the file now belongs to another socket. */
    @Test
    void rejectsASocketThatTheFileNoLongerRefersTo() throws IOException {
        Files.delete(path);
        try (ServerSocketChannel other = ServerSocketChannel.open(StandardProtocolFamily.UNIX)) {
            other.bind(UnixDomainSocketAddress.of(path));
        }
        assertThat(SocketHolder.isBoundTo(path, SocketHolder.adopt(path).getFirst())).isFalse();
    }

    /** A hard link stands for a container's mount: both refer to the file's inode. */
    @Test
    void servesTheMountedSocketAfterSystemdHasBoundANewOne() throws Exception {
        Path mounted = Files.createLink(directory.resolve("mounted"), path);
        Files.delete(path);
        Socket ofSystemd = Socket.newSocketDomain();
        ofSystemd.bind(new DomainSocketAddress(path.toFile()));
        ofSystemd.listen(1);

        try (DockerSocketProxy proxy =
                new DockerSocketProxy(DockerSocket.inherit(ofSystemd), Optional.empty(), directory)) {
            proxy.start("n1", "n1", () -> "", List::of, new OverlayNetworks((id, _) -> id), names -> names);
            for (Path socket : List.of(mounted, path)) {
                try (SocketChannel client = SocketChannel.open(UnixDomainSocketAddress.of(socket))) {
                    client.write(StandardCharsets.UTF_8.encode("GET /_ping HTTP/1.1\r\nHost: docker\r\n\r\n"));
                    assertThat(new BufferedReader(Channels.newReader(client, StandardCharsets.UTF_8)).readLine())
                            .startsWith("HTTP/1.1 ");
                }
            }
        }
    }

    @Test
    void rejectsASocketOfAnotherUser() throws IOException {
        assumeTrue("root".equals(System.getProperty("user.name")), "changing owners needs root");
        Files.setAttribute(Path.of("/proc/" + holder.pid() + "/fd/3"), "unix:uid", NOBODY_UID);
        assertThat(SocketHolder.adopt(path)).isEmpty();
    }

    @Test
    void rejectsAFileOfAnotherUser() throws IOException {
        assumeTrue("root".equals(System.getProperty("user.name")), "changing owners needs root");
        Files.setAttribute(path, "unix:uid", NOBODY_UID, LinkOption.NOFOLLOW_LINKS);
        assertThat(SocketHolder.adopt(path)).isEmpty();
    }
}
