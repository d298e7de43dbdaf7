package dev.mure.agent.task.probe;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

/** A server on loopback that sends a fixed text in response to each HTTP request, and records the requests. */
public final class ScriptedServer implements AutoCloseable {

    public static final String OK = "HTTP/1.1 200 OK\r\n\r\n";
    public static final String UNAVAILABLE = "HTTP/1.1 503 Service Unavailable\r\n\r\n";

    private final ServerSocket listener = new ServerSocket(0, 0, InetAddress.getLoopbackAddress());
    private final List<List<String>> requests = new CopyOnWriteArrayList<>();
    private volatile String response;

    public ScriptedServer(String response) throws IOException {
        this.response = response;
        Thread.ofVirtual().start(this::serve);
    }

    public InetSocketAddress address() {
        return (InetSocketAddress) listener.getLocalSocketAddress();
    }

    public void respondWith(String text) {
        response = text;
    }

    /** Returns the lines of each request. */
    public List<List<String>> requests() {
        return List.copyOf(requests);
    }

    private void serve() {
        while (!listener.isClosed()) {
            try (Socket client = listener.accept()) {
                BufferedReader in =
                        new BufferedReader(new InputStreamReader(client.getInputStream(), StandardCharsets.ISO_8859_1));
                List<String> request = new ArrayList<>();
                for (String line = in.readLine(); line != null && !line.isEmpty(); line = in.readLine()) {
                    request.add(line);
                }
                requests.add(request);
                client.getOutputStream().write(response.getBytes(StandardCharsets.ISO_8859_1));
            } catch (IOException _) {
                // The client has gone, or the listener is closed.
            }
        }
    }

    @Override
    public void close() throws IOException {
        listener.close();
    }
}
