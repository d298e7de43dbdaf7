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
 * The agent's Unix socket in its data directory, for its operators: the command line finds it where no manager runs. It speaks as a
 * manager's door does, of which it knows one method, and says of the others where they belong.
 */
final class AgentAdminServer implements AutoCloseable {

    /** Has the agent leave. */
    interface Leaving {

        /**
         * Returns when the agent has left, or is about to.
         *
         * @throws IOException with one line that says why it stays
         */
        void leave(boolean force) throws IOException, InterruptedException;
    }

    private static final Logger log = LoggerFactory.getLogger(AgentAdminServer.class);

    private static final String SOCKET = "agent.sock";
    private static final String LEAVE = "/mure.v1.Control/LeaveSwarm";
    private static final int MAX_REQUEST_BYTES = 4 << 10;
    private static final int PLATFORM_THREADS = 8;
    private static final Duration IDLE = Duration.ofSeconds(60);
    /** In which the answer to whoever had the agent leave gets out. */
    private static final Duration LAST_ANSWER = Duration.ofSeconds(1);
    /** Of Jetty, for connections that are open when it shuts down: a short one would hold for those who wait for an answer, too. */
    private static final int KEEP_IDLE_TIMEOUTS = -1;
    /** Of the kernel; one byte ends it. */
    private static final int MAX_SOCKET_PATH = 107;
    private static final String NO_MANAGER =
            "This node is not a swarm manager. Worker nodes can't be used to view or modify"
                    + " cluster state: run this command on a manager node, or promote this node to a manager.";

    private final Path socket;
    private final Server server;

    /** A door that is not open yet. */
    AgentAdminServer(DataDirectory directory, Leaving leaving) {
        socket = directory.resolve(SOCKET);
        QueuedThreadPool threads = new QueuedThreadPool(PLATFORM_THREADS, 1);
        threads.setName("agent-door");
        threads.setDaemon(true);
        threads.setVirtualThreadsExecutor(
                Executors.newThreadPerTaskExecutor(Thread.ofVirtual().name("agent-door-", 0).factory()));
        server = new Server(threads);
        UnixDomainServerConnector connector = new UnixDomainServerConnector(server, 1, 1);
        connector.setIdleTimeout(IDLE.toMillis());
        connector.setShutdownIdleTimeout(KEEP_IDLE_TIMEOUTS);
        connector.setUnixDomainPath(socket);
        server.addConnector(connector);
        SizeLimitHandler limited = new SizeLimitHandler(MAX_REQUEST_BYTES, -1);
        limited.setHandler(new Answers(directory.path(), leaving));
        server.setHandler(limited);
        server.setStopTimeout(LAST_ANSWER.toMillis());
    }

    /** Opens it. An agent that can't do so runs all the same: it only can't be told to leave from here. */
    void start() {
        if (socket.toString().length() > MAX_SOCKET_PATH) {
            log.warn("No {}: its path is longer than {} characters", socket, MAX_SOCKET_PATH);
            return;
        }
        try {
            // The directory is locked by this agent, so whoever made the file is dead.
            Files.deleteIfExists(socket);
            server.start();
            Files.setPosixFilePermissions(socket, PosixFilePermissions.fromString("rw-rw----"));
        } catch (Exception e) {
            log.warn("Can't listen on {}: {}", socket, e.getMessage());
        }
    }

    @Override
    public void close() {
        boolean open = server.isStarted();
        try {
            stop();
            if (open) {
                Files.deleteIfExists(socket);
            }
        } catch (Exception e) {
            log.warn("{} can't be closed: {}", socket, e.getMessage());
        }
    }

    private void stop() throws Exception {
        try {
            server.stop();
        } catch (TimeoutException e) {
            log.debug("Somebody was connected to the end", e);
        }
    }

    private static final class Answers extends Handler.Abstract {

        private final Path directory;
        private final Leaving leaving;

        Answers(Path directory, Leaving leaving) {
            this.directory = directory;
            this.leaving = leaving;
        }

        @Override
        public boolean handle(Request request, Response response, Callback callback) throws Exception {
            if (!Request.getPathInContext(request).equals(LEAVE)) {
                Optional<String> silent = UnresponsiveManager.HERE.of(directory);
                if (silent.isPresent()) {
                    send(response, callback, 503, "application/json",
                            absent("This node is a swarm manager, and " + silent.get()));
                } else {
                    error(response, callback, 400, "failed_precondition", NO_MANAGER);
                }
                return true;
            }
            try {
                boolean force = LeaveSwarmRequest.parseFrom(Content.Source.asByteBuffer(request)).getForce();
                leaving.leave(force);
                send(response, callback, 200, "application/proto",
                        LeaveSwarmResponse.getDefaultInstance().toByteArray());
            } catch (InvalidProtocolBufferException e) {
                error(response, callback, 400, "invalid_argument", "the request can't be read");
            } catch (IOException e) {
                error(response, callback, 400, "failed_precondition",
                        Objects.requireNonNullElseGet(e.getMessage(), e::toString));
            }
            return true;
        }

        /** The detail says that asking again soon is in vain. */
        private static byte[] absent(String message) {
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

        private static void error(Response response, Callback callback, int status, String code, String message) {
            JsonObject error = new JsonObject();
            error.addProperty("code", code);
            error.addProperty("message", message);
            send(response, callback, status, "application/json", error.toString().getBytes(StandardCharsets.UTF_8));
        }

        private static void send(Response response, Callback callback, int status, String type, byte[] body) {
            response.setStatus(status);
            response.getHeaders().put(HttpHeader.CONTENT_TYPE, type);
            response.getHeaders().put(HttpHeader.CONTENT_LENGTH, body.length);
            response.write(true, ByteBuffer.wrap(body), callback);
        }
    }
}
