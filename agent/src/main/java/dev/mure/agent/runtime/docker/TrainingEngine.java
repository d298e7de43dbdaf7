package dev.mure.agent.runtime.docker;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.Writer;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.Channels;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Serves fixed responses of Docker's API on a Unix socket, describing an engine with one running container. */
final class TrainingEngine implements AutoCloseable {

    private static final Logger log = LoggerFactory.getLogger(TrainingEngine.class);

    private static final String VERSION = """
            {"Version": "28.0.0", "ApiVersion": "1.41", "Components": [{"Name": "Engine", "Details": {}}]}""";
    private static final String INFO = """
            {"OSType": "linux", "SecurityOptions": [], "Labels": [], "Swarm": {"LocalNodeState": "inactive"}}""";
    private static final String CONTAINER = """
            {"Id": "training", "Config": {"Image": "training", "Labels": {}, "ExposedPorts": {"80/tcp": {}}},
             "State": {"Status": "running", "Running": true, "Pid": 0, "StartedAt": "2000-01-01T00:00:00Z"},
             "HostConfig": {"LogConfig": {"Type": "json-file", "Config": {}}, "RestartPolicy": {"Name": "no"}},
             "NetworkSettings": {"Ports": {}, "Networks": {}}, "Mounts": []}""";
    private static final String IMAGE = """
            {"Id": "training", "RepoTags": ["training:latest"], "RepoDigests": [], "Config": {}}""";

    private final Path socket;
    private final ServerSocketChannel server = ServerSocketChannel.open(StandardProtocolFamily.UNIX);

    /** Starts listening on the socket, which must not exist. */
    TrainingEngine(Path socket) throws IOException {
        this.socket = socket;
        server.bind(UnixDomainSocketAddress.of(socket));
        Thread.ofVirtual().name("training-engine").start(this::serve);
    }

    String address() {
        return "unix://" + socket;
    }

    private void serve() {
        try {
            while (true) {
                SocketChannel connection = server.accept();
                Thread.ofVirtual().name("training-request").start(() -> respond(connection));
            }
        } catch (IOException e) {
            log.debug("Training engine stopped", e);
        }
    }

    private static void respond(SocketChannel connection) {
        try (connection) {
            BufferedReader request = new BufferedReader(Channels.newReader(connection, StandardCharsets.UTF_8));
            String body = responseTo(String.valueOf(request.readLine()));
            Writer response = Channels.newWriter(connection, StandardCharsets.UTF_8);
            response.write("HTTP/1.1 200 OK\r\nApi-Version: 1.41\r\nContent-Type: application/json\r\n"
                    + "Connection: close\r\nContent-Length: " + body.length() + "\r\n\r\n" + body);
            response.flush();
            // Closing with unread input would reset the connection.
            long _ = request.transferTo(Writer.nullWriter());
        } catch (IOException e) {
            log.debug("Training request failed", e);
        }
    }

    private static String responseTo(String requestLine) {
        String path = requestLine.replaceFirst("^\\S+ (/v[0-9.]+)?([^ ?]*).*", "$2");
        return switch (path) {
            case "/version" -> VERSION;
            case "/info" -> INFO;
            case "/containers/json" -> "[{\"Id\": \"training\", \"Labels\": {}}]";
            case "/containers/create", "/containers/training/json" -> CONTAINER;
            case "/containers/training/wait" -> "{\"StatusCode\": 0}";
            case "/networks", "/networks/" -> "[{\"Id\": \"training\", \"Name\": \"bridge\"}]";
            default -> path.startsWith("/images/") ? IMAGE : "{}";
        };
    }

    @Override
    public void close() throws IOException {
        server.close();
        Files.deleteIfExists(socket);
    }
}
