package dev.mure.agent.traffic.http;

import dev.mure.agent.routes.RouteTable;
import dev.mure.agent.traffic.connections.ConnectionLimiter;
import dev.mure.agent.traffic.connections.FileDescriptorBudget;
import dev.mure.agent.traffic.connections.ProxyChannels;
import dev.mure.agent.traffic.connections.TcpKeepAlive;
import dev.mure.agent.traffic.ports.BindAddresses;
import dev.mure.agent.traffic.ports.HttpPorts;
import dev.mure.agent.traffic.ports.LoadBalancer;
import dev.mure.agent.traffic.ports.TaskDialer;
import dev.mure.v1.CountRequests;
import dev.mure.v1.RequestsCounted;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFactory;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import java.nio.channels.spi.SelectorProvider;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/** Serves the cluster's domains on this node's HTTP and HTTPS ports. Thread-safe. */
public final class HttpProxy implements AutoCloseable {
    private final EventLoopGroup loops;
    private final HttpPorts ports;
    private final ProxyContext context;
    private final Set<Channel> clients = ConcurrentHashMap.newKeySet();

    /**
     * Creates the proxy without opening a port.
     *
     * @param connectionLimiter counts the clients together with those of published ports
     * @param stallTimeout for a client that reads nothing
     */
    public HttpProxy(String nodeId, EventLoopGroup loops, HttpPorts ports, LoadBalancer loadBalancer,
            TaskDialer dialer, ConnectionLimiter connectionLimiter, FileDescriptorBudget descriptors,
            Duration stallTimeout) {
        this.loops = loops;
        this.ports = ports;
        context = new ProxyContext(loops, new RequestRouter(nodeId, ports.https()),
                new HttpBudget(descriptors, connectionLimiter), loadBalancer, dialer, stallTimeout);
    }

    /** Switches to these routes, and closes the idle connections to tasks that have left them. Does not block. */
    public void applyRoutes(RouteTable routes) {
        context.applyRoutes(routes);
    }

    public RequestsCounted countRequests(CountRequests query) {
        return context.counters.snapshot(query);
    }

    /** Creates the unbound channel of one of the two ports. */
    public ChannelFuture createListener(BindAddresses.Binding binding) {
        boolean tls = binding.port().number() == ports.https();
        ChannelFactory<NioServerSocketChannel> channels =
                () -> new NioServerSocketChannel(SelectorProvider.provider(), binding.family());
        return new ServerBootstrap().group(loops)
                .channelFactory(channels)
                .handler(new AcceptHandler())
                .childOption(ChannelOption.ALLOCATOR, ProxyChannels.ALLOCATOR)
                .childHandler(new ChannelInitializer<Channel>() {
                    @Override
                    protected void initChannel(Channel channel) {
                        clients.add(channel);
                        var _ = channel.closeFuture().addListener(_ -> clients.remove(channel));
                        InboundConnection connection = new InboundConnection(context, channel, binding.port(), tls);
                        channel.pipeline().addLast(TcpKeepAlive.INSTANCE, connection);
                        if (context.hosts().acceptsProxyProtocol(connection.peer())) {
                            channel.pipeline().addLast(new ProxyProtocolDetector(connection));
                        }
                        if (tls) {
                            channel.pipeline().addLast(new TlsAcceptor(connection));
                        } else {
                            Http2PrefaceDetector.install(connection);
                        }
                    }
                })
                .register();
    }

    /** Admits or resets each connection before anything is allocated for it. */
    private final class AcceptHandler extends ChannelInboundHandlerAdapter {
        @Override
        public void channelRead(ChannelHandlerContext handler, Object connection) {
            Channel client = (Channel) connection;
            if (context.budget.tryAcquireClient()) {
                var _ = client.closeFuture().addListener(_ -> context.budget.releaseClient());
                handler.fireChannelRead(connection);
            } else {
                ProxyChannels.resetUnregistered(client);
            }
        }
    }

    /** Tells every client to reconnect for its next request, because this agent is stopping. Does not block. */
    public void drain() {
        context.startDraining();
        clients.forEach(client -> client.pipeline().fireUserEventTriggered(InboundConnection.Event.DRAIN));
    }

    @Override
    public void close() {
        context.authenticator.close();
    }
}
