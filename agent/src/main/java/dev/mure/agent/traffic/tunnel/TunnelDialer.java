package dev.mure.agent.traffic.tunnel;

import dev.mure.agent.traffic.tunnel.ConnectionPool.Way;
import dev.mure.agent.traffic.connections.ProxyChannels;
import dev.mure.agent.traffic.connections.TcpKeepAlive;
import dev.mure.agent.traffic.connections.CloseOnFailure;
import dev.mure.agent.traffic.connections.SourcePorts;
import dev.mure.agent.traffic.datagrams.TunnelFrameDecoder;
import dev.mure.agent.traffic.datagrams.TunnelFrameEncoder;
import dev.mure.node.NodeAddress;
import dev.mure.v1.PassageAnswer;
import dev.mure.v1.PassageRequest;
import dev.mure.v1.RouteTarget;
import io.netty.bootstrap.Bootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoop;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.concurrent.Future;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.security.cert.CertificateException;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Connects to tasks on other nodes through the tunnel servers of their agents. Futures complete on the given event
 * loop.
 */
public final class TunnelDialer {

    /** The maximum time from the connection attempt to the response. Allows for a lost packet and a busy host. */
    private static final Duration LIMIT = Duration.ofSeconds(3);

    private final SslContext tls;
    private final Predicate<String> removed;
    private final ConnectionPool spares = new ConnectionPool();

    /**
     * @param isRemoved tests whether a node id was removed from the cluster
     */
    public TunnelDialer(SslContext tls, Predicate<String> removed) {
        this.tls = tls;
        this.removed = removed;
    }

    /** Opens a tunnelled TCP connection to a task. */
    public CompletableFuture<Channel> connect(EventLoop loop, RouteTarget target, int port) {
        return connect(loop, target, PassageRequest.newBuilder().setTargetPort(port));
    }

    /** Opens a tunnel for UDP flows to a task. */
    CompletableFuture<Channel> connectForDatagrams(EventLoop loop, RouteTarget target, int port) {
        return connect(loop, target, PassageRequest.newBuilder().setDatagramPort(port));
    }

    private CompletableFuture<Channel> connect(EventLoop loop, RouteTarget target, PassageRequest.Builder request) {
        Attempt attempt = new Attempt(new Way(loop, target.getNodeId(), target.getTrafficAddress()),
                request.setTaskId(target.getTaskId()).build());
        attempt.begin();
        return attempt.connection;
    }

    /** Releases a channel from {@link #connect} for reuse, after both sides have half-closed. */
    public static void giveBack(Channel connection) {
        Optional.ofNullable(connection.pipeline().get(TunnelConnection.class)).ifPresent(TunnelConnection::leave); // Absent if closed.
    }

    private final class Attempt {

        private final Way way;
        private final PassageRequest request;
        private final CompletableFuture<Channel> connection;

        Attempt(Way way, PassageRequest request) {
            this.way = way;
            this.request = request;
            connection = ProxyChannels.within(LIMIT, way.loop());
        }

        void begin() {
            Optional<TunnelConnection> spare = spares.take(way);
            if (spare.isPresent()) {
                // The pooled connection may have just been closed. The task has then not seen the request, so a retry
                // is safe.
                ask(spare.get(), _ -> lookUp());
            } else {
                lookUp();
            }
        }

        private void fail(Throwable why) {
            connection.completeExceptionally(why);
        }

        private void lookUp() {
            Optional<NodeAddress> address = NodeAddress.parse(way.address());
            if (address.isEmpty()) {
                fail(new IOException(way.address() + " is not HOST:PORT"));
                return;
            }
            Thread.ofVirtual().name("look-up-" + address.get().host()).start(() -> {
                try {
                    InetSocketAddress found = address.get().lookUp().getFirst();
                    way.loop().execute(() -> connect(found));
                } catch (IOException e) {
                    way.loop().execute(() -> fail(new IOException("unknown host " + address.get().host(), e)));
                }
            });
        }

        private void connect(InetSocketAddress address) {
            Bootstrap socket = new Bootstrap().group(way.loop())
                    .channel(NioSocketChannel.class)
                    .option(ChannelOption.CONNECT_TIMEOUT_MILLIS, Math.toIntExact(LIMIT.toMillis()))
                    .option(ChannelOption.ALLOCATOR, ProxyChannels.BUFFERS)
                    .handler(new ChannelInitializer<Channel>() {
                        @Override
                        protected void initChannel(Channel channel) {
                            SslHandler handshake = tls.newHandler(channel.alloc());
                            handshake.setHandshakeTimeout(LIMIT.toMillis(), TimeUnit.MILLISECONDS);
                            channel.pipeline().addLast(TcpKeepAlive.NOTICED, handshake,
                                    new TunnelFrameDecoder(PassageAnswer.parser()),
                                    new TunnelFrameEncoder(), CloseOnFailure.INSTANCE);
                            var _ = handshake.handshakeFuture().addListener(done -> greet(channel, done));
                        }
                    });
            SourcePorts.OF_THIS_MACHINE.connect(socket, address, connected -> {
                if (!connected.isSuccess()) {
                    fail(connected.cause());
                }
            });
        }

        private void greet(Channel channel, Future<?> handshake) {
            Optional<Throwable> objection = handshake.isSuccess()
                    ? objection(TunnelTls.peer(channel))
                    : Optional.of(reason(handshake.cause()));
            if (objection.isPresent() || connection.isDone()) {
                objection.ifPresent(this::fail);
                ProxyChannels.close(channel);
                return;
            }
            TunnelConnection line = new TunnelConnection(channel, free -> spares.put(way, free));
            channel.pipeline().addLast(line);
            ask(line, this::fail);
        }

        /** Unwraps a certificate error, because only that exception describes what is wrong with the certificate. */
        private static Throwable reason(Throwable failure) {
            return Stream.iterate(failure, Objects::nonNull, Throwable::getCause)
                    .filter(CertificateException.class::isInstance)
                    .findFirst()
                    .orElse(failure);
        }

        /**
         * Verifies the peer's node id, so that a node that took over another node's address receives none of its
         * connections.
         */
        private Optional<Throwable> objection(String peer) {
            return peer.equals(way.nodeId()) && !removed.test(peer)
                    ? Optional.empty()
                    : Optional.of(new IOException("node " + peer + " answers at " + way.address()));
        }

        /**
         * @param onClosed called if the connection turns out to be closed
         */
        private void ask(TunnelConnection line, Consumer<Throwable> broken) {
            CompletableFuture<Void> answer = line.ask(request);
            var _ = answer.whenComplete((_, refusal) -> {
                if (refusal == null) {
                    if (!connection.complete(line.channel())) {
                        ProxyChannels.close(line.channel()); // The attempt has timed out.
                    }
                } else if (line.channel().isActive()) {
                    fail(refusal);
                } else if (!connection.isDone()) {
                    broken.accept(refusal);
                }
            });
            var _ = connection.whenComplete((_, _) -> {
                if (!answer.isDone()) {
                    ProxyChannels.close(line.channel());
                }
            });
        }
    }
}
