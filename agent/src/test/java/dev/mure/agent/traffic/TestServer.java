package dev.mure.agent.traffic;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.atomic.AtomicInteger;

/** A TCP server on the loopback interface, with a thread per connection. */
public final class TestServer implements AutoCloseable {

    interface Talk {
        void with(Socket client) throws Exception;
    }

    private final ServerSocket socket = new ServerSocket(0, 1_000, InetAddress.getLoopbackAddress());
    private final AtomicInteger heard = new AtomicInteger();

    TestServer(Talk talk) throws IOException {
        Thread.ofVirtual().name("server").start(() -> {
            while (!socket.isClosed()) {
                try {
                    Socket client = socket.accept();
                    Thread.ofVirtual().start(() -> {
                        try (client) {
                            talk.with(client);
                        } catch (Exception e) {
                            // The test observes the failure on its side of the connection.
                        }
                    });
                } catch (IOException e) {
                    return; // The server socket was closed.
                }
            }
        });
    }

    /** Starts a server that reads until end of stream, and then responds with its name and the request. */
    public static TestServer named(String name) throws IOException {
        TestServer[] made = new TestServer[1];
        made[0] = new TestServer(client -> {
            String said = new String(client.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
            if (!said.isEmpty()) {
                made[0].heard.incrementAndGet();
            }
            client.getOutputStream().write((name + ": " + said).getBytes(StandardCharsets.UTF_8));
        });
        return made[0];
    }

    public InetSocketAddress address() {
        return (InetSocketAddress) socket.getLocalSocketAddress();
    }

    /** Returns the number of non-empty requests received. */
    int heard() {
        return heard.get();
    }

    @Override
    public void close() throws IOException {
        socket.close();
    }

    /** Sends a request, half-closes the socket, and returns the whole response. */
    static String ask(Socket server, String question) throws IOException {
        try (server) {
            server.getOutputStream().write(question.getBytes(StandardCharsets.UTF_8));
            server.shutdownOutput();
            return new String(server.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        }
    }
}
