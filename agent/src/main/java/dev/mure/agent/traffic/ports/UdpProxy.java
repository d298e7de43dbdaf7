package dev.mure.agent.traffic.ports;

import dev.mure.agent.traffic.connections.ProxyChannels;
import dev.mure.agent.traffic.datagrams.FlowEndpoint;
import dev.mure.agent.traffic.datagrams.FlowLimiter;
import dev.mure.agent.traffic.datagrams.UdpFlow;
import dev.mure.agent.traffic.datagrams.UdpSocket;
import dev.mure.agent.traffic.ports.BindAddresses.Binding;
import dev.mure.agent.traffic.ports.LoadBalancer.Selection;
import io.netty.bootstrap.Bootstrap;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.socket.DatagramPacket;
import java.net.InetSocketAddress;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Proxies datagrams from published ports to tasks, and sends each reply from the address that received the request. */
public final class UdpProxy {

    /** Buffers datagrams while the agent is busy. The kernel may grant less. */
    private static final int RECEIVE_BUFFER_BYTES = 1 << 20;

    private final EventLoopGroup loops;
    private final LoadBalancer loadBalancer;
    private final TaskDialer taskDialer;
    private final FlowLimiter flowLimiter;

    public UdpProxy(EventLoopGroup loops, LoadBalancer loadBalancer, TaskDialer taskDialer, FlowLimiter flowLimiter) {
        this.loops = loops;
        this.loadBalancer = loadBalancer;
        this.taskDialer = taskDialer;
        this.flowLimiter = flowLimiter;
    }

    public ChannelFuture createListener(Binding binding) {
        return new Bootstrap().group(loops)
                .channelFactory(UdpSocket::open)
                .option(ChannelOption.ALLOCATOR, ProxyChannels.ALLOCATOR)
                .option(ChannelOption.SO_RCVBUF, RECEIVE_BUFFER_BYTES)
                .handler(new PortHandler(binding.port()))
                .register();
    }

    /** Handles the clients of one port at one address. Runs on the channel's event loop. */
    private final class PortHandler extends SimpleChannelInboundHandler<DatagramPacket> {

        private final PublishedPort port;
        private final Map<InetSocketAddress, Client> clients = new HashMap<>();

        PortHandler(PublishedPort port) {
            this.port = port;
        }

        @Override
        protected void channelRead0(ChannelHandlerContext context, DatagramPacket packet) {
            Client client = clients.get(packet.sender());
            if (client == null || !client.isRouteValid()) {
                // The old flow stays open, so that its task can still reply to the datagrams that it received.
                client = new Client(context.channel(), packet.sender());
                clients.put(packet.sender(), client);
                client.connectToTask();
            }
            client.flow.sendToTask(packet.content().retain());
        }

        @Override
        public void channelInactive(ChannelHandlerContext context) {
            List.copyOf(clients.values()).forEach(client -> client.flow.close());
        }

        /** One client, for as long as it is routed to the same task. */
        private final class Client implements FlowEndpoint {

            private final Channel channel;
            private final InetSocketAddress address;
            private final UdpFlow flow;
            private Optional<Selection.Target> selection = Optional.empty();
            private PortTable checkedTable = PortTable.EMPTY;

            Client(Channel channel, InetSocketAddress address) {
                this.channel = channel;
                this.address = address;
                flow = new UdpFlow(channel.eventLoop(), flowLimiter, this,
                        () -> selection.ifPresent(loadBalancer::penalize));
            }

            void connectToTask() {
                var _ = ConnectRetry.start(channel.eventLoop(), port, loadBalancer,
                        (target, targetPort) -> taskDialer.openFlow(channel.eventLoop(), target, targetPort, flow))
                        .whenComplete((connected, failure) -> {
                            if (failure == null) {
                                selection = Optional.of(connected.selection());
                                flow.attachTask(connected.connection());
                            } else {
                                flow.close();
                            }
                        });
            }

            /** Compares the tables by identity, not by content, because this runs for every datagram. */
            @SuppressWarnings("ReferenceEquality")
            boolean isRouteValid() {
                PortTable current = loadBalancer.table();
                if (current == checkedTable || selection.isEmpty()) {
                    return true;
                }
                checkedTable = current;
                return loadBalancer.isStillValid(port, selection.get());
            }

            @Override
            public void send(ByteBuf datagram) {
                var _ = channel.writeAndFlush(new DatagramPacket(datagram, address));
            }

            @Override
            public void onPeerClosed() {
                clients.remove(address, this);
            }
        }
    }
}
