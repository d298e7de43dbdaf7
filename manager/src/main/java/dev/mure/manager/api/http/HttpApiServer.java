package dev.mure.manager.api.http;

import dev.mure.manager.state.limits.HttpTimeouts;
import dev.mure.manager.state.limits.Limits;
import dev.mure.trust.NodeTls;
import io.grpc.Status;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.StandardProtocolFamily;
import java.net.URI;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.SocketChannel;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.GroupPrincipal;
import java.nio.file.attribute.PosixFileAttributeView;
import java.nio.file.attribute.PosixFilePermissions;
import java.nio.file.attribute.UserPrincipalNotFoundException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import javax.net.ssl.SSLContext;
import org.eclipse.jetty.http.HttpCompliance;
import org.eclipse.jetty.http.HttpHeader;
import org.eclipse.jetty.http.HttpVersion;
import org.eclipse.jetty.server.AbstractConnector;
import org.eclipse.jetty.server.ConnectionFactory;
import org.eclipse.jetty.server.Connector;
import org.eclipse.jetty.server.Handler;
import org.eclipse.jetty.server.HttpConfiguration;
import org.eclipse.jetty.server.HttpConnectionFactory;
import org.eclipse.jetty.server.NetworkConnectionLimit;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.server.Server;
import org.eclipse.jetty.server.ServerConnector;
import org.eclipse.jetty.server.SslConnectionFactory;
import org.eclipse.jetty.unixdomain.server.UnixDomainServerConnector;
import org.eclipse.jetty.util.Callback;
import org.eclipse.jetty.util.component.Graceful;
import org.eclipse.jetty.util.ssl.SslContextFactory;
import org.eclipse.jetty.util.thread.QueuedThreadPool;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The HTTP server of a manager. Handlers run on virtual threads and may block. */
public final class HttpApiServer implements AutoCloseable {

    private static final Logger log = LoggerFactory.getLogger(HttpApiServer.class);

    /** Large enough that a burst of clients is queued instead of refused. */
    private static final int MAX_BACKLOG = 1_024;
    private static final int PLATFORM_THREADS = 16;
    /** Makes Jetty leave the idle timeouts of open connections unchanged at shutdown. */
    private static final int KEEP_IDLE_TIMEOUTS = -1;
    /** The kernel's limit, minus one byte for the terminator. */
    private static final int MAX_SOCKET_PATH = 107;

    /**
     * The Unix socket listener.
     *
     * @param path the socket file; anyone with write access to it is an operator
     * @param group the group that gets write access; if empty, the group of this process
     */
    public record Socket(Path path, Optional<String> group) {}

    /**
     * The TCP listener.
     *
     * @param address the listen address; port 0 picks a free port
     * @param tls this manager's certificate and trusted roots; a client certificate is required
     */
    public record Tcp(InetSocketAddress address, SSLContext tls) {}

    private final Path socket;
    private final Optional<String> group;
    private final Optional<Tcp> tcp;
    private final Server server;
    private final InFlightRequests inFlight;
    private final Optional<ServerConnector> tcpConnector;

    /**
     * Creates a server that is not listening yet.
     *
     * @param tcp the optional TCP listener
     * @param timeouts the time limits for clients
     * @param handlers tried in order; each declines the requests that are not its own
     */
    public HttpApiServer(Socket unixSocket, Optional<Tcp> tcp, HttpTimeouts timeouts, List<Handler> handlers) {
        socket = unixSocket.path();
        group = unixSocket.group();
        this.tcp = tcp;
        QueuedThreadPool threads = new QueuedThreadPool(PLATFORM_THREADS);
        threads.setName("http");
        threads.setDaemon(true);
        threads.setVirtualThreadsExecutor(
                Executors.newThreadPerTaskExecutor(Thread.ofVirtual().name("http-", 0).factory()));
        server = new Server(threads);
        List<Handler> chain = new ArrayList<>(handlers);
        chain.add(new NotFoundHandler());
        inFlight = new InFlightRequests(timeouts.idle(), new OriginCheck(new Handler.Sequence(chain)));
        server.setHandler(inFlight);
        UnixDomainServerConnector unix = new UnixDomainServerConnector(server, 1, 1, http());
        unix.setAcceptQueueSize(MAX_BACKLOG);
        server.addConnector(unix);
        if (socket.toString().length() <= MAX_SOCKET_PATH) {
            unix.setUnixDomainPath(socket);
        }
        tcpConnector = tcp.map(listener -> {
            ServerConnector connector = new ServerConnector(server, 1, 1, tls(listener.tls()), http());
            connector.setHost(listener.address().getHostString());
            connector.setPort(listener.address().getPort());
            connector.setAcceptQueueSize(MAX_BACKLOG);
            server.addConnector(connector);
            return connector;
        });
        server.addBean(new NetworkConnectionLimit(Limits.HTTP_CONNECTIONS, server));
        HeaderReadTimeout headerTimeout = new HeaderReadTimeout(timeouts.head(), server.getScheduler());
        server.addBean(headerTimeout);
        for (Connector connector : server.getConnectors()) {
            AbstractConnector configurable = (AbstractConnector) connector;
            configurable.addEventListener(headerTimeout);
            configurable.setIdleTimeout(timeouts.idle().toMillis());
            configurable.setShutdownIdleTimeout(KEEP_IDLE_TIMEOUTS);
        }
        server.setStopTimeout(0);
    }

    private static ConnectionFactory tls(SSLContext context) {
        SslContextFactory.Server tls = new SslContextFactory.Server();
        tls.setSslContext(context);
        tls.setIncludeProtocols(NodeTls.PROTOCOL);
        tls.setNeedClientAuth(true);
        tls.setRenegotiationAllowed(false);
        SslConnectionFactory factory = new SslConnectionFactory(tls, HttpVersion.HTTP_1_1.asString());
        // The customizer would check host names against the certificate, which contains only this manager's id.
        factory.setEnsureSecureRequestCustomizer(false);
        return factory;
    }

    private static ConnectionFactory http() {
        HttpConfiguration configuration = new HttpConfiguration();
        configuration.setSendServerVersion(false);
        configuration.setSendDateHeader(false);
        configuration.setRequestHeaderSize(Limits.HTTP_HEADER_BYTES);
        // The cache would take 100 KB on each connection that is reused.
        configuration.setHeaderCacheSize(0);
        configuration.setHttpCompliance(HttpCompliance.RFC7230);
        return new HttpConnectionFactory(configuration);
    }

    /**
     * Starts listening. A stale socket file left by a dead process is replaced.
     *
     * @throws IOException with a one-line reason if the server cannot listen
     */
    public void start() throws IOException {
        if (socket.toString().length() > MAX_SOCKET_PATH) {
            throw new IOException("the path of the socket " + socket + " is longer than " + MAX_SOCKET_PATH
                    + " characters: choose a shorter data directory");
        }
        Optional<GroupPrincipal> socketGroup =
                group.isPresent() ? Optional.of(resolveGroup(group.get())) : Optional.empty();
        removeStaleSocket();
        try {
            server.start();
        } catch (Exception e) {
            close();
            throw new IOException(
                    "can't listen on " + socket + tcp.map(listener -> " and " + listener.address()).orElse("") + ": "
                            + e.getMessage(),
                    e);
        }
        if (socketGroup.isPresent()) {
            Files.getFileAttributeView(socket, PosixFileAttributeView.class).setGroup(socketGroup.get());
        }
        Files.setPosixFilePermissions(socket, PosixFilePermissions.fromString("rw-rw----"));
    }

    private static GroupPrincipal resolveGroup(String group) throws IOException {
        try {
            return FileSystems.getDefault().getUserPrincipalLookupService().lookupPrincipalByGroupName(group);
        } catch (UserPrincipalNotFoundException e) {
            throw new IOException("there is no group " + group + " for the socket: create it or choose another", e);
        }
    }

    private void removeStaleSocket() throws IOException {
        if (!Files.exists(socket)) {
            return;
        }
        try (SocketChannel probe = SocketChannel.open(StandardProtocolFamily.UNIX)) {
            probe.connect(UnixDomainSocketAddress.of(socket));
        } catch (IOException e) {
            Files.deleteIfExists(socket);
            return;
        }
        throw new IOException("another process serves " + socket + ": stop it or use another data directory");
    }

    /** Returns the port of the TCP listener. */
    public int tcpPort() {
        return tcpConnector.orElseThrow().getLocalPort();
    }

    /** Stops accepting connections, waits up to {@code grace} for the requests in flight, then closes. */
    public void stop(Duration grace) throws InterruptedException {
        try {
            CompletableFuture<Void> closed = Graceful.shutdown(server);
            inFlight.closeWhenIdle(server.getConnectors());
            closed.get(grace.toNanos(), TimeUnit.NANOSECONDS);
        } catch (TimeoutException e) {
            log.info("HTTP requests still in flight after {} ms", grace.toMillis());
        } catch (ExecutionException e) {
            log.warn("Aborting in-flight HTTP requests", e);
        }
        close();
    }

    /** Closes all connections and removes the socket file. */
    @Override
    public void close() {
        boolean ownsSocket = server.isStarted();
        try {
            server.stop();
            if (ownsSocket) {
                Files.deleteIfExists(socket);
            }
        } catch (Exception e) {
            throw new IllegalStateException("can't stop the HTTP server", e);
        }
    }

    /** Responds with 404 to the requests that no other handler accepts. */
    private static final class NotFoundHandler extends Handler.Abstract {
        @Override
        public boolean handle(Request request, Response response, Callback callback) {
            JsonResponse.error(response, callback,
                    Status.NOT_FOUND.withDescription("there is nothing at " + Request.getPathInContext(request)));
            return true;
        }
    }

    /**
     * Rejects cross-origin requests on the TCP listener (CSRF protection). A foreign page can make a browser that holds
     * an operator's certificate send requests, with forms or scripts, but cannot forge the Origin header. Requests on
     * the Unix socket are not checked.
     */
    private static final class OriginCheck extends Handler.Wrapper {

        /** Wraps the server's handlers. */
        OriginCheck(Handler handler) {
            super(handler);
        }

        @Override
        public boolean handle(Request request, Response response, Callback callback) throws Exception {
            if (request.getConnectionMetaData().getLocalSocketAddress() instanceof InetSocketAddress
                    && isCrossOrigin(request.getHeaders().get(HttpHeader.HOST),
                            request.getHeaders().get(HttpHeader.ORIGIN))) {
                JsonResponse.error(response, callback, Status.PERMISSION_DENIED
                        .withDescription("cross-origin requests (Origin header) are not allowed"));
                return true;
            }
            return super.handle(request, response, callback);
        }

        private static boolean isCrossOrigin(@Nullable String host, @Nullable String origin) {
            return origin != null && (host == null || !authority(origin).equals(host.toLowerCase(Locale.ROOT)));
        }

        private static String authority(String origin) {
            try {
                String authority = URI.create(origin).getRawAuthority();
                return authority == null ? "" : authority.toLowerCase(Locale.ROOT);
            } catch (IllegalArgumentException e) {
                return "";
            }
        }
    }
}
