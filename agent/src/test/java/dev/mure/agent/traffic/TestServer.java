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

    public interface Handler {
        void handle(Socket client) throws Exception;
    }

    private final ServerSocket socket = new ServerSocket(0, 1_000, InetAddress.getLoopbackAddress());
    private final AtomicInteger requestCount = new AtomicInteger();

    public TestServer(Handler handler) throws IOException {
        Thread.ofVirtual().name("server").start(() -> {
            while (!socket.isClosed()) {
                try {
                    Socket client = socket.accept();
                    Thread.ofVirtual().start(() -> {
                        try (client) {
                            handler.handle(client);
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
        TestServer[] holder = new TestServer[1];
        holder[0] = new TestServer(client -> {
            String request = new String(client.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
            if (!request.isEmpty()) {
                holder[0].requestCount.incrementAndGet();
            }
            client.getOutputStream().write((name + ": " + request).getBytes(StandardCharsets.UTF_8));
        });
        return holder[0];
    }

    public InetSocketAddress address() {
        return (InetSocketAddress) socket.getLocalSocketAddress();
    }

    /** Returns the number of non-empty requests received. */
    int requestCount() {
        return requestCount.get();
    }

    @Override
    public void close() throws IOException {
        socket.close();
    }

    /** Sends a request, half-closes the socket, and returns the whole response. */
    static String request(Socket server, String message) throws IOException {
        try (server) {
            server.getOutputStream().write(message.getBytes(StandardCharsets.UTF_8));
            server.shutdownOutput();
            return new String(server.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        }
    }
}
