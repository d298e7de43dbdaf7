package dev.mure.lab;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(60)
@Tag("long")
@Tag("lab")
class RelayNetworkTest {
    private static final int SILENCE_MILLIS = 200;
    private static final int TIMEOUT_MILLIS = 30_000;

    @TempDir
    Path directory;
    private RelayNetwork network;
    private ServerSocket m1;

    @BeforeEach
    void open() throws IOException {
        network = new RelayNetwork(directory);
        m1 = new ServerSocket(FreePorts.next(), 5, InetAddress.getLoopbackAddress());
        network.host("early");
        network.host("m1");
        network.serve("m1", m1.getLocalPort());
        network.host("late");
    }

    @AfterEach
    void close() throws IOException {
        network.close();
        m1.close();
    }

    @Test
    void cutBuffersDataAndHalfCloseUntilHealed() throws IOException {
        try (Socket client = connectFrom("early"); Socket server = m1.accept()) {
            network.cut("early", "m1");
            server.getOutputStream().write(1);
            assertThat(client.getInputStream().read()).as("the return path").isEqualTo(1);

            client.getOutputStream().write(new byte[]{2, 3});
            client.shutdownOutput();
            server.setSoTimeout(SILENCE_MILLIS);
            assertThatThrownBy(() -> server.getInputStream().read()).isInstanceOf(SocketTimeoutException.class);

            network.heal();
            server.setSoTimeout(TIMEOUT_MILLIS);
            assertThat(server.getInputStream().readAllBytes()).containsExactly(2, 3);
        }
    }

    @Test
    void onlyUnpartitionedNodesCanConnect() throws IOException {
        network.separate("early", "m1");
        try (Socket early = connectFrom("early"); Socket late = connectFrom("late"); Socket server = m1.accept()) {
            early.getOutputStream().write(1);
            late.getOutputStream().write(2);

            assertThat(server.getInputStream().read()).isEqualTo(2);
            m1.setSoTimeout(SILENCE_MILLIS);
            assertThatThrownBy(m1::accept).isInstanceOf(SocketTimeoutException.class);
        }
    }

    @Test
    void connectionToADeadManagerClosesImmediately() throws IOException {
        m1.close();
        try (Socket client = connectFrom("late")) {
            assertThat(client.getInputStream().read()).isEqualTo(-1);
        }
    }

    /** Connects to m1 as the given node would, using that node's hosts file. */
    private Socket connectFrom(String node) throws IOException {
        String name = network.host("m1").address();
        String line =
                Files.readAllLines(directory.resolve(node)).stream().filter(entry -> entry.endsWith(name)).findFirst()
                        .orElseThrow();
        Socket socket = new Socket(line.split(" ")[0], m1.getLocalPort());
        socket.setSoTimeout(TIMEOUT_MILLIS);
        return socket;
    }
}
