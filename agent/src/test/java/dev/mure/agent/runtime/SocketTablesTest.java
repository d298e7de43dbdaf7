package dev.mure.agent.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.agent.runtime.SocketTables.State;
import dev.mure.node.CommandResult;
import dev.mure.v1.PortConfig.Protocol;
import java.io.IOException;
import java.io.Writer;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** A named pipe stands in for a table that the kernel is slow to print. */
@EnabledOnOs(OS.LINUX)
@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class SocketTablesTest {

    private static final InetAddress LOOPBACK = InetAddress.getLoopbackAddress();
    private static final String LISTENER_AND_CONNECTION = """
              sl  local_address rem_address   st tx_queue rx_queue tr tm->when retrnsmt   uid  timeout inode
               0: 00000000:18EB 00000000:0000 0A 00000000:00000000 00:00000000 00000000     0        0 4711 1
               1: 0200A8C0:18EB 0300A8C0:A0F2 01 00000000:00000000 00:00000000 00000000     0        0 4712 1
            """;

    private final SocketTables own = new SocketTables(Path.of("/proc/self/net"));

    @TempDir
    private Path directory;

    @Test
    void readsTheKernelsTables() throws Exception {
        try (ServerSocket server = new ServerSocket(0, 5, LOOPBACK);
                Socket client = new Socket(LOOPBACK, server.getLocalPort());
                Socket _ = server.accept();
                DatagramSocket datagrams = new DatagramSocket(0, LOOPBACK)) {
            assertThat(own.listeners()).anyMatch(socket -> isAt(socket, server.getLocalPort()))
                    .noneMatch(socket -> isAt(socket, client.getLocalPort()));
            assertThat(own.sockets(Protocol.TCP))
                    .anyMatch(socket -> isAt(socket, client.getLocalPort()) && socket.state() == State.OPEN);
            assertThat(own.sockets(Protocol.UDP))
                    .anyMatch(socket -> isAt(socket, datagrams.getLocalPort()) && socket.inode() != 0);
        }
    }

    @Test
    void findsTheListenersWithoutWaitingForTheConnections() throws Exception {
        Future<List<SocketTables.Socket>> listeners = startReading(directory);
        try (Writer table = awaitReader(directory)) {
            table.append(LISTENER_AND_CONNECTION).flush();

            assertThat(listeners.get()).extracting(SocketTables.Socket::port).containsExactly(6379);
        }
    }

    @Test
    void slowTablesDoNotStarveVirtualThreads() throws Exception {
        List<Writer> tables = new ArrayList<>();
        List<Future<List<SocketTables.Socket>>> results = new ArrayList<>();
        int carriers = Runtime.getRuntime().availableProcessors();
        for (int i = 0; i <= carriers; i++) {
            Path procNet = Files.createDirectory(directory.resolve("net-" + i));
            results.add(startReading(procNet));
            tables.add(awaitReader(procNet));
        }
        assertThat(results).noneMatch(Future::isDone);

        for (Writer table : tables) {
            table.append(LISTENER_AND_CONNECTION).close();
        }
        for (Future<List<SocketTables.Socket>> result : results) {
            assertThat(result.get()).hasSize(1);
        }
    }

    private static boolean isAt(SocketTables.Socket socket, int port) {
        return socket.address().equals(LOOPBACK) && socket.port() == port;
    }

    private static Future<List<SocketTables.Socket>> startReading(Path procNet) throws Exception {
        CommandResult created = CommandResult.run(new ProcessBuilder("mkfifo", procNet.resolve("tcp").toString()));
        assertThat(created.exitCode()).isZero();
        FutureTask<List<SocketTables.Socket>> result = new FutureTask<>(new SocketTables(procNet)::listeners);
        Thread.startVirtualThread(result);
        return result;
    }

    /** Opening a pipe blocks until its other end is open. */
    private static Writer awaitReader(Path procNet) throws IOException {
        return Files.newBufferedWriter(procNet.resolve("tcp"));
    }
}
