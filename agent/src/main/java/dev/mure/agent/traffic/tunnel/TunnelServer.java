package dev.mure.agent.traffic.tunnel;

import dev.mure.agent.traffic.connections.ProxyChannels;
import dev.mure.agent.traffic.connections.TcpKeepAlive;
import dev.mure.agent.traffic.connections.CloseOnFailure;
import dev.mure.agent.traffic.connections.IdleTracker;
import dev.mure.agent.traffic.connections.ConnectionLimiter;
import dev.mure.agent.traffic.connections.TcpRelay;
import dev.mure.agent.traffic.datagrams.FlowLimiter;
import dev.mure.agent.traffic.datagrams.TunnelFrameDecoder;
import dev.mure.agent.traffic.datagrams.TunnelFrameEncoder;
import dev.mure.v1.PassageAnswer;
import dev.mure.v1.PassageRequest;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.group.ChannelGroup;
import io.netty.channel.group.DefaultChannelGroup;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.ReferenceCountUtil;
import io.netty.util.concurrent.GlobalEventExecutor;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Accepts tunnel connections from the agents of other nodes. Each request names a local task and port, and is either
 * connected to it or rejected with a reason.
 */
public final class TunnelServer {

    private static final Logger log = LoggerFactory.getLogger(TunnelServer.class);

    private static final Duration HANDSHAKE = Duration.ofSeconds(5);
    /** Longer than agents keep idle connections in their pools. */
    private static final Duration SILENCE = Duration.ofSeconds(60);
    private static final int MAX_SILENT = 2_000;

    private final EventLoopGroup loops;
    private final SslContext tls;
    private final LocalTaskDialer tasks;
    private final Predicate<String> removed;
    private final ConnectionLimiter passages;
    private final FlowLimiter flows;
    private final IdleTracker<Channel> silent = new IdleTracker<>(MAX_SILENT);
    private final ChannelGroup lines = new DefaultChannelGroup(GlobalEventExecutor.INSTANCE);

    /**
     * @param isRemoved tests whether a node id was removed from the cluster
     */
    public TunnelServer(EventLoopGroup loops, SslContext tls, LocalTaskDialer tasks, Predicate<String> removed, ConnectionLimiter passages,
            FlowLimiter flows) {
        this.loops = loops;
        this.tls = tls;
        this.tasks = tasks;
        this.removed = removed;
        this.passages = passages;
        this.flows = flows;
    }

    /** Starts listening on one more address; close the returned channel to stop. Blocks. */
    Channel open(InetSocketAddress address) throws IOException, InterruptedException {
        var bound = new ServerBootstrap().group(loops)
                .channel(NioServerSocketChannel.class)
                .childOption(ChannelOption.ALLOCATOR, ProxyChannels.BUFFERS)
                .childHandler(new ChannelInitializer<Channel>() {
                    @Override
                    protected void initChannel(Channel channel) {
                        lines.add(channel);
                        SslHandler handshake = tls.newHandler(channel.alloc());
                        handshake.setHandshakeTimeout(HANDSHAKE.toMillis(), TimeUnit.MILLISECONDS);
                        channel.pipeline().addLast(TcpKeepAlive.NOTICED, handshake,
                                new TunnelFrameDecoder(PassageRequest.parser()),
                                new TunnelFrameEncoder(), CloseOnFailure.INSTANCE, new Requests());
                    }
                })
                .bind(address)
                .await();
        if (!bound.isSuccess()) {
            throw new IOException(bound.cause().getMessage(), bound.cause());
        }
        return bound.channel();
    }

    /** Closes all tunnel connections except those that are relaying a TCP connection. */
    public void end() {
        lines.stream().filter(line -> !isPassage(line)).forEach(ProxyChannels::close);
    }

    private static boolean isPassage(Channel line) {
        return line.pipeline().get(Requests.class) == null && line.pipeline().get(DatagramTunnelHandler.class) == null;
    }

    /** Handles an idle tunnel connection that is waiting for a request. */
    private final class Requests extends ChannelInboundHandlerAdapter {

        private Optional<ScheduledFuture<?>> limit = Optional.empty();

        @Override
        public void handlerAdded(ChannelHandlerContext context) {
            beginToWait(context);
            if (passages.areEnding()) {
                context.executor().execute(() -> ProxyChannels.close(context.channel()));
            }
        }

        @Override
        public void handlerRemoved(ChannelHandlerContext context) {
            endToWait(context);
        }

        private void beginToWait(ChannelHandlerContext context) {
            silent.add(context.channel()).ifPresent(ProxyChannels::close);
            limit = Optional
                    .of(context.executor().schedule(() -> ProxyChannels.close(context.channel()), SILENCE.toMillis(),
                            TimeUnit.MILLISECONDS));
        }

        private void endToWait(ChannelHandlerContext context) {
            silent.remove(context.channel());
            limit.ifPresent(running -> running.cancel(false));
        }

        @Override
        public void channelRead(ChannelHandlerContext context, Object message) {
            if (!(message instanceof PassageRequest request)) {
                ReferenceCountUtil.release(message);
                ProxyChannels.close(context.channel());
                return;
            }
            endToWait(context);
            Channel channel = context.channel();
            String node = TunnelTls.peer(channel);
            if (removed.test(node)) {
                refuse(context, new IOException("node " + node + " was removed from the cluster"));
                ProxyChannels.close(channel);
                return;
            }
            // Count the connection now: until the task accepts it, nothing else would keep this process from exiting.
            if (!passages.beginIfStillPossible()) {
                refuse(context, new IOException("the agent of this node "
                        + (passages.areEnding() ? "ends" : "passes on as many connections as it may")));
                return;
            }
            if (request.getDatagramPort() != 0) {
                passages.found(); // Flows can be rerouted, so they do not count.
                passages.end();
                letDatagramsThrough(context, request);
                return;
            }
            var _ = tasks.connect(channel.eventLoop(), request.getTaskId(), request.getTargetPort())
                    .whenComplete((task, failure) -> {
                        if (failure == null && channel.isActive()) {
                            letThrough(channel, task);
                            passages.found();
                            return;
                        }
                        passages.found();
                        passages.end();
                        if (failure == null) {
                            ProxyChannels.close(task);
                        } else if (channel.isActive()) {
                            refuse(context, failure);
                        }
                    });
        }

        private void letDatagramsThrough(ChannelHandlerContext context, PassageRequest request) {
            Channel channel = context.channel();
            if (!tasks.takesDatagrams(request.getTaskId(), request.getDatagramPort())) {
                refuse(context, new IOException("no task " + request.getTaskId() + " with a published port "
                        + request.getDatagramPort() + "/udp runs here"));
                return;
            }
            String node = TunnelTls.peer(channel);
            channel.pipeline().get(TunnelFrameDecoder.class).expectDatagrams();
            channel.pipeline().replace(this, null, new DatagramTunnelHandler(channel, tasks, request.getTaskId(),
                    request.getDatagramPort(), flows, () -> removed.test(node)));
            var _ = channel.writeAndFlush(PassageAnswer.getDefaultInstance());
        }

        private void refuse(ChannelHandlerContext context, Throwable why) {
            log.debug("Refused: {}", why.getMessage());
            context.pipeline().get(TunnelFrameDecoder.class).beginAnew();
            var _ = context
                    .writeAndFlush(PassageAnswer.newBuilder().setRefusal(String.valueOf(why.getMessage())).build());
            beginToWait(context);
        }

        private void letThrough(Channel channel, Channel task) {
            channel.pipeline().remove(this);
            var _ = channel.writeAndFlush(PassageAnswer.getDefaultInstance());
            var _ = TcpRelay.between(channel, task).whenComplete((_, _) -> passages.end()).thenRun(() -> {
                ProxyChannels.close(task);
                // Signal to the other agent that it may reuse the connection.
                channel.pipeline().addLast(new Requests());
                channel.config().setAutoRead(true);
                var _ = channel.writeAndFlush(PassageAnswer.getDefaultInstance());
            });
        }
    }
}
