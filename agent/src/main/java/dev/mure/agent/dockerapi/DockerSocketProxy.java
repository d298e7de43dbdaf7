package dev.mure.agent.dockerapi;

import dev.mure.agent.traffic.connections.ConnectionLimiter;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.epoll.EpollDomainSocketChannel;
import io.netty.channel.epoll.EpollIoHandler;
import io.netty.channel.epoll.EpollServerDomainSocketChannel;
import io.netty.handler.codec.http.HttpDecoderConfig;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpRequestDecoder;
import io.netty.handler.codec.http.HttpResponseEncoder;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFileAttributeView;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Accepts Docker clients at the node's socket and serves each on a virtual thread. Uses the epoll transport, because
 * Netty's NIO domain sockets lack half-close and delete the socket file when they close.
 */
public final class DockerSocketProxy implements AutoCloseable {

    private static final Logger log = LoggerFactory.getLogger(DockerSocketProxy.class);

    /** Each client uses up to two more connections, to the engine and to the manager. */
    private static final int MAX_CLIENTS = 4_096;
    private static final Duration ACCEPT_BACKOFF = Duration.ofSeconds(1);

    private final DockerSocket socket;
    private final Optional<Path> engine;
    private final Path dataDir;
    private final ProxyTimeouts timeouts;
    private final ConnectionLimiter limiter = new ConnectionLimiter(MAX_CLIENTS);
    private final Set<ClientConnection> clients = ConcurrentHashMap.newKeySet();
    private final EventLoopGroup loop = new MultiThreadIoEventLoopGroup(1,
            new DefaultThreadFactory("docker-socket", true), EpollIoHandler.newFactory());
    private List<EpollServerDomainSocketChannel> listeners = List.of();

    /**
     * Creates a proxy that does not accept clients yet.
     *
     * @param engine the engine's socket; empty if this node has none
     * @param dataDir the data directory, which contains the socket of the node's manager
     */
    public DockerSocketProxy(DockerSocket socket, Optional<Path> engine, Path dataDir) {
        this(socket, engine, dataDir, ProxyTimeouts.DEFAULT);
    }

    DockerSocketProxy(DockerSocket socket, Optional<Path> engine, Path dataDir, ProxyTimeouts timeouts) {
        this.socket = socket;
        this.engine = engine;
        this.dataDir = dataDir;
        this.timeouts = timeouts;
    }

    /**
     * Starts accepting clients, with the same permissions as the engine's socket.
     *
     * @param address the node's HOST:PORT for other agents
     * @param managers the addresses of all known managers
     */
    public void start(String nodeId, String nodeName, Supplier<String> address, Supplier<List<String>> managers,
            OverlayNetworks overlays, UsedVolumeLookup usedVolumes) {
        LocalNode node = new LocalNode(dataDir, nodeId, nodeName, address, managers);
        engine.ifPresent(this::copyPermissions);
        try {
            listeners = socket.newListeners();
        } catch (IOException e) {
            log.warn("Cannot listen on Docker socket {}: {}", socket.path(), e.getMessage());
            return;
        }
        Backends backends = new Backends(loop, Backend.engine(loop, engine), node, overlays, usedVolumes, timeouts);
        for (EpollServerDomainSocketChannel channel : listeners) {
            channel.config().setAutoRead(false);
            channel.pipeline().addLast(new Acceptor(backends));
            loop.register(channel).syncUninterruptibly();
            channel.config().setAutoRead(true);
        }
        log.info("Serving Docker's API at {}", socket.path());
    }

    private void copyPermissions(Path engineSocket) {
        try {
            var engineAttributes =
                    Files.getFileAttributeView(engineSocket, PosixFileAttributeView.class).readAttributes();
            var socketAttributes = Files.getFileAttributeView(socket.path(), PosixFileAttributeView.class);
            socketAttributes.setGroup(engineAttributes.group());
            socketAttributes.setPermissions(engineAttributes.permissions());
        } catch (IOException e) {
            log.warn("Only root may use {} until the agent is restarted: {} is missing", socket.path(),
                    engineSocket);
        }
    }

    private final class Acceptor extends ChannelInboundHandlerAdapter {

        private final Backends backends;

        Acceptor(Backends backends) {
            this.backends = backends;
        }

        @Override
        public void channelRead(ChannelHandlerContext context, Object accepted) {
            EpollDomainSocketChannel channel = (EpollDomainSocketChannel) accepted;
            BlockingChannel blocking = new BlockingChannel(channel, new HttpResponseEncoder(), new RequestDecoder());
            var _ = loop.register(channel);
            if (!limiter.tryAcquire()) {
                blocking.close();
                return;
            }
            limiter.onConnectFinished();
            ClientConnection client = new ClientConnection(blocking);
            clients.add(client);
            Thread thread = Thread.ofVirtual().name("docker-client").start(() -> serve(client, blocking));
            var _ = blocking.disconnected().thenRun(thread::interrupt);
        }

        private void serve(ClientConnection client, BlockingChannel channel) {
            try (channel; var dispatcher = new RequestDispatcher(client, backends, socket::pathForContainer)) {
                dispatcher.run();
            } catch (IOException e) {
                log.debug("Docker client disconnected", e);
            } finally {
                clients.remove(client);
                limiter.release();
            }
        }

        /**
         * Backs off, because a process that is out of file descriptors would otherwise retry the accept in a busy loop.
         */
        @Override
        public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
            log.warn("Cannot accept a client at {}: {}", socket.path(), cause.getMessage());
            context.channel().config().setAutoRead(false);
            var _ = loop.schedule(() -> context.channel().config().setAutoRead(true), ACCEPT_BACKOFF.toMillis(),
                    TimeUnit.MILLISECONDS);
        }
    }

    /** Returns the number of connected clients. */
    int clientCount() {
        return limiter.openCount();
    }

    /**
     * Stops accepting; new clients wait in the socket's backlog for the next agent. Requests in progress continue, but
     * idle connections and event streams are closed.
     */
    @Override
    public void close() {
        listeners.forEach(channel -> channel.close().awaitUninterruptibly());
        clients.forEach(ClientConnection::shutDown);
    }

    /** Waits at most for the timeout for the remaining clients to finish, then disconnects them. */
    public void awaitTermination(Duration timeout) throws InterruptedException {
        try {
            limiter.awaitDrained(timeout);
        } finally {
            var _ = loop.shutdownGracefully(0, 0, TimeUnit.SECONDS);
        }
    }

    /**
     * Decodes requests until one is routed to the engine. All bytes after that request's headers pass through undecoded.
     */
    private static final class RequestDecoder extends HttpRequestDecoder {

        /** The engine's limit. */
        private static final int MAX_HEAD_BYTES = 1 << 20;

        private boolean tunnelling;

        RequestDecoder() {
            super(new HttpDecoderConfig().setMaxInitialLineLength(MAX_HEAD_BYTES).setMaxHeaderSize(MAX_HEAD_BYTES));
        }

        @Override
        protected void decode(ChannelHandlerContext context, ByteBuf buffer, List<Object> out) throws Exception {
            if (tunnelling) {
                out.add(buffer.readRetainedSlice(buffer.readableBytes()));
                return;
            }
            super.decode(context, buffer, out);
            tunnelling = !out.isEmpty() && out.getFirst() instanceof HttpRequest head
                    && head.decoderResult().isSuccess()
                    && RequestRoute.of(ProxyRequest.of(head)) == RequestRoute.ENGINE;
        }

        @Override
        protected void decodeLast(ChannelHandlerContext context, ByteBuf buffer, List<Object> out) throws Exception {
            if (!tunnelling) {
                super.decodeLast(context, buffer, out);
            }
        }
    }
}
