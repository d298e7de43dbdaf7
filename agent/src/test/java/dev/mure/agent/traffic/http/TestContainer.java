package dev.mure.agent.traffic.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.mure.agent.network.CommandRunner;
import dev.mure.agent.network.HostCommandRunner;
import dev.mure.agent.network.NetworkNamespace;
import dev.mure.agent.runtime.SocketTables;
import java.io.EOFException;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.channels.ServerSocketChannel;
import java.nio.file.Path;

/** A process with a network namespace and a link to the host. The test holds the sockets of its server. */
final class TestContainer implements AutoCloseable {

    private static final String HOST_SETUP = """
            ip link add $1 type veth peer name eth0 netns $2
            ip address add $3 peer $4 dev $1; ip link set $1 up""";

    final Path procNet;
    final InetSocketAddress address;
    private final Process process;
    private final CommandRunner host = HostCommandRunner.onHost();
    private final ServerSocketChannel server;

    TestContainer() throws IOException, InterruptedException {
        assumeTrue(System.getProperty("user.name").equals("root") && host.isInstalled("ip"), "needs root and ip");
        process = new ProcessBuilder("unshare", "--net", "sh", "-c", "echo ready; exec cat").start();
        assertThat(process.inputReader().readLine()).isEqualTo("ready");
        long pid = process.pid();
        procNet = Path.of("/proc/" + pid + "/net");
        String link = "mtest" + pid;
        // From the range that is reserved for benchmarks.
        String outer = "198.18." + (pid >> 8 & 255) + '.' + (pid & 255);
        String inner = outer.replace("198.18.", "198.19.");
        address = new InetSocketAddress(InetAddress.ofLiteral(inner), 80);
        String _ = host.run("sh", "-ec", HOST_SETUP, "sh", link, Long.toString(pid), outer, inner);
        try (NetworkNamespace namespace = NetworkNamespace.ofProcess(pid)) {
            String _ = namespace.commands().run("ip", "address", "add", inner, "peer", outer, "dev", "eth0");
            String _ = namespace.commands().run("ip", "link", "set", "eth0", "up");
            server = namespace.openSocket(ServerSocketChannel::open).bind(address);
        }
    }

    /** Returns the next connection that carries a request, after the request's head. */
    Socket acceptRequest() throws IOException {
        while (true) {
            Socket socket = server.accept().socket();
            try {
                HttpProxyFixture.readHead(socket);
                return socket;
            } catch (EOFException e) {
                socket.close(); // A probe of the port.
            }
        }
    }

    /** Returns the number of written bytes that the proxy's kernel has not acknowledged. */
    long unacknowledged() throws IOException, InterruptedException {
        return new SocketTables(procNet).connections(_ -> true).stream()
                .mapToLong(SocketTables.Socket::unacknowledged).sum();
    }

    /** Lets no more packets in or out. The host keeps its route, as to an engine's bridge. */
    void disconnect() throws IOException, InterruptedException {
        try (NetworkNamespace namespace = NetworkNamespace.ofProcess(process.pid())) {
            String _ = namespace.commands().run("ip", "address", "flush", "dev", "eth0");
        }
    }

    void exit() {
        process.destroyForcibly().onExit().join();
    }

    /** The link disappears with the namespace's last socket. */
    @Override
    public void close() throws IOException {
        exit();
        server.close();
    }
}
