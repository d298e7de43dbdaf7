package dev.mure.agent.traffic.ports;

import dev.mure.agent.traffic.connections.ProxyChannels;
import dev.mure.agent.traffic.datagrams.UdpFlow;
import dev.mure.agent.traffic.datagrams.FlowEndpoint;
import dev.mure.agent.traffic.datagrams.FlowLimiter;
import dev.mure.agent.traffic.datagrams.UdpSocket;

import dev.mure.agent.traffic.ports.BindAddresses.Opening;
import dev.mure.agent.traffic.ports.LoadBalancer.Way;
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
    private static final int KEPT_BYTES = 1 << 20;

    private final EventLoopGroup loops;
    private final LoadBalancer signpost;
    private final TaskDialer ways;
    private final FlowLimiter flows;

    public UdpProxy(EventLoopGroup loops, LoadBalancer signpost, TaskDialer ways, FlowLimiter flows) {
        this.loops = loops;
        this.signpost = signpost;
        this.ways = ways;
        this.flows = flows;
    }

    public ChannelFuture listen(Opening opening) {
        return new Bootstrap().group(loops)
                .channelFactory(UdpSocket::open)
                .option(ChannelOption.ALLOCATOR, ProxyChannels.BUFFERS)
                .option(ChannelOption.SO_RCVBUF, KEPT_BYTES)
                .handler(new Clients(opening.port()))
                .bind(opening.socket());
    }

    /** Handles the clients of one port at one address. Runs on the channel's event loop. */
    private final class Clients extends SimpleChannelInboundHandler<DatagramPacket> {

        private final PublishedPort port;
        private final Map<InetSocketAddress, Client> clients = new HashMap<>();

        Clients(PublishedPort port) {
            this.port = port;
        }

        @Override
        protected void channelRead0(ChannelHandlerContext context, DatagramPacket packet) {
            Client client = clients.get(packet.sender());
            if (client == null || !client.mayStay()) {
                // The old flow stays open, so that its task can still reply to the datagrams that it received.
                client = new Client(context.channel(), packet.sender());
                clients.put(packet.sender(), client);
                client.seekTask();
            }
            client.flow.say(packet.content().retain());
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
            private Optional<Way.To> way = Optional.empty();
            private PortTable seen = PortTable.EMPTY;

            Client(Channel channel, InetSocketAddress address) {
                this.channel = channel;
                this.address = address;
                flow = new UdpFlow(channel.eventLoop(), flows, this, () -> way.ifPresent(signpost::mistrust));
            }

            void seekTask() {
                var _ = ConnectRetry.begin(channel.eventLoop(), port, signpost,
                        (target, number) -> ways.begin(channel.eventLoop(), target, number, flow))
                        .whenComplete((found, failure) -> {
                            if (failure == null) {
                                way = Optional.of(found.way());
                                flow.reach(found.task());
                            } else {
                                flow.close();
                            }
                        });
            }

            /** Compares the tables by identity, not by content, because this runs for every datagram. */
            @SuppressWarnings("ReferenceEquality")
            boolean mayStay() {
                PortTable now = signpost.table();
                if (now == seen || way.isEmpty()) {
                    return true;
                }
                seen = now;
                return signpost.leads(port, way.get());
            }

            @Override
            public void take(ByteBuf datagram) {
                var _ = channel.writeAndFlush(new DatagramPacket(datagram, address));
            }

            @Override
            public void end() {
                clients.remove(address, this);
            }
        }
    }
}
