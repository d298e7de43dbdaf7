package dev.mure.agent;

import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import com.google.protobuf.InvalidProtocolBufferException;
import dev.mure.node.DataDirectory;
import dev.mure.node.UnresponsiveManager;
import dev.mure.v1.LeaveSwarmRequest;
import dev.mure.v1.LeaveSwarmResponse;
import dev.mure.v1.QuorumLost;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeoutException;
import org.eclipse.jetty.http.HttpHeader;
import org.eclipse.jetty.io.Content;
import org.eclipse.jetty.server.Handler;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.server.Server;
import org.eclipse.jetty.server.handler.SizeLimitHandler;
import org.eclipse.jetty.unixdomain.server.UnixDomainServerConnector;
import org.eclipse.jetty.util.Callback;
import org.eclipse.jetty.util.thread.QueuedThreadPool;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Serves operators at a Unix socket in the agent's data directory, which the CLI uses on nodes without a manager. Uses
 * the same protocol as a manager's HTTP server but implements only {@code LeaveSwarm}; other methods get an error that
 * points to the managers.
 */
final class AgentAdminServer implements AutoCloseable {

    /** Makes the agent leave the swarm. */
    interface LeaveHandler {

        /**
         * Returns when the agent has left, or after a few seconds. Idempotent.
         *
         * @throws IOException with a one-line reason if the agent stays in the swarm
         */
        LeaveSwarmResponse leave(LeaveSwarmRequest request) throws IOException, InterruptedException;
    }

    private static final Logger log = LoggerFactory.getLogger(AgentAdminServer.class);

    private static final String LEAVE_PATH = "/mure.v1.Control/LeaveSwarm";
    private static final int MAX_REQUEST_BYTES = 4 << 10;
    private static final int PLATFORM_THREADS = 8;
    private static final Duration IDLE_TIMEOUT = Duration.ofSeconds(60);
    /** Time at shutdown in which the response to the leave request can still be sent. */
    private static final Duration STOP_TIMEOUT = Duration.ofSeconds(1);
    /**
     * Disables Jetty's short idle timeout during shutdown, which would also apply to clients that are waiting for a
     * response.
     */
    private static final int KEEP_IDLE_TIMEOUTS = -1;
    /** The kernel's limit, without the terminating zero. */
    private static final int MAX_SOCKET_PATH = 107;
    private static final String NOT_A_MANAGER =
            "This node is not a swarm manager. Worker nodes can't be used to view or modify"
                    + " cluster state: run this command on a manager node, or promote this node to a manager.";

    private final Path socket;
    private final Server server;

    /** Creates the server without starting it. */
    AgentAdminServer(DataDirectory directory, LeaveHandler leaveHandler) {
        socket = directory.resolve(DataDirectory.AGENT_SOCKET);
        QueuedThreadPool threads = new QueuedThreadPool(PLATFORM_THREADS, 1);
        threads.setName("agent-admin");
        threads.setDaemon(true);
        threads.setVirtualThreadsExecutor(
                Executors.newThreadPerTaskExecutor(Thread.ofVirtual().name("agent-admin-", 0).factory()));
        server = new Server(threads);
        UnixDomainServerConnector connector = new UnixDomainServerConnector(server, 1, 1);
        connector.setIdleTimeout(IDLE_TIMEOUT.toMillis());
        connector.setShutdownIdleTimeout(KEEP_IDLE_TIMEOUTS);
        connector.setUnixDomainPath(socket);
        server.addConnector(connector);
        SizeLimitHandler sizeLimit = new SizeLimitHandler(MAX_REQUEST_BYTES, -1);
        sizeLimit.setHandler(new RequestHandler(directory.path(), leaveHandler));
        server.setHandler(sizeLimit);
        server.setStopTimeout(STOP_TIMEOUT.toMillis());
    }

    /**
     * Starts listening. Best effort: without the socket the agent still runs, but cannot receive a local leave request.
     */
    void start() {
        if (socket.toString().length() > MAX_SOCKET_PATH) {
            log.warn("Cannot create socket {}: its path is longer than {} characters", socket, MAX_SOCKET_PATH);
            return;
        }
        try {
            // This agent holds the directory's lock, so an existing file is stale.
            Files.deleteIfExists(socket);
            server.start();
            Files.setPosixFilePermissions(socket, PosixFilePermissions.fromString("rw-rw----"));
        } catch (Exception e) {
            log.warn("Can't listen on {}: {}", socket, e.getMessage());
        }
    }

    @Override
    public void close() {
        boolean wasStarted = server.isStarted();
        try {
            stop();
            if (wasStarted) {
                Files.deleteIfExists(socket);
            }
        } catch (Exception e) {
            log.warn("Cannot close {}: {}", socket, e.getMessage());
        }
    }

    private void stop() throws Exception {
        try {
            server.stop();
        } catch (TimeoutException e) {
            log.debug("Admin server stopped with clients still connected", e);
        }
    }

    private static final class RequestHandler extends Handler.Abstract {

        private final Path directory;
        private final LeaveHandler leaveHandler;

        RequestHandler(Path directory, LeaveHandler leaveHandler) {
            this.directory = directory;
            this.leaveHandler = leaveHandler;
        }

        @Override
        public boolean handle(Request request, Response response, Callback callback) throws Exception {
            if (!Request.getPathInContext(request).equals(LEAVE_PATH)) {
                Optional<String> unresponsiveReason = UnresponsiveManager.LOCAL.diagnose(directory);
                if (unresponsiveReason.isPresent()) {
                    send(response, callback, 503, "application/json",
                            unavailableError("This node is a swarm manager, and " + unresponsiveReason.get()));
                } else {
                    sendError(response, callback, 400, "failed_precondition", NOT_A_MANAGER);
                }
                return true;
            }
            try {
                LeaveSwarmRequest leave = LeaveSwarmRequest.parseFrom(Content.Source.asByteBuffer(request));
                send(response, callback, 200, "application/proto", leaveHandler.leave(leave).toByteArray());
            } catch (InvalidProtocolBufferException e) {
                sendError(response, callback, 400, "invalid_argument", "the request can't be read");
            } catch (IOException e) {
                sendError(response, callback, 400, "failed_precondition",
                        Objects.requireNonNullElseGet(e.getMessage(), e::toString));
            }
            return true;
        }

        /**
         * Builds the error for an unresponsive manager. The {@code QuorumLost} detail signals to the client that a
         * quick retry is pointless.
         */
        private static byte[] unavailableError(String message) {
            JsonObject detail = new JsonObject();
            detail.addProperty("type", QuorumLost.getDescriptor().getFullName());
            detail.addProperty("value", "");
            JsonArray details = new JsonArray();
            details.add(detail);
            JsonObject error = new JsonObject();
            error.addProperty("code", "unavailable");
            error.addProperty("message", message);
            error.add("details", details);
            return error.toString().getBytes(StandardCharsets.UTF_8);
        }

        private static void sendError(Response response, Callback callback, int status, String code, String message) {
            JsonObject error = new JsonObject();
            error.addProperty("code", code);
            error.addProperty("message", message);
            send(response, callback, status, "application/json", error.toString().getBytes(StandardCharsets.UTF_8));
        }

        private static void send(Response response, Callback callback, int status, String contentType, byte[] body) {
            response.setStatus(status);
            response.getHeaders().put(HttpHeader.CONTENT_TYPE, contentType);
            response.getHeaders().put(HttpHeader.CONTENT_LENGTH, body.length);
            response.write(true, ByteBuffer.wrap(body), callback);
        }
    }
}
