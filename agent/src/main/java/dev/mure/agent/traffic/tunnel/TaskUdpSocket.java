package dev.mure.agent.traffic.tunnel;

import dev.mure.agent.traffic.connections.ProxyChannels;
import dev.mure.agent.traffic.datagrams.FlowEndpoint;

import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.socket.DatagramPacket;
import java.net.PortUnreachableException;

/**
 * The UDP socket through which this node exchanges one client's datagrams with a local task. Each client has its own,
 * so that the task can distinguish clients. Must be used on its event loop.
 */
final class TaskUdpSocket extends SimpleChannelInboundHandler<DatagramPacket> implements FlowEndpoint {

    private final Channel channel;
    private final FlowEndpoint client;

    private TaskUdpSocket(Channel channel, FlowEndpoint client) {
        this.channel = channel;
        this.client = client;
    }

    /** Takes over a socket that is connected to the task and has not been read from. */
    static FlowEndpoint attach(Channel channel, FlowEndpoint client) {
        TaskUdpSocket socket = new TaskUdpSocket(channel, client);
        channel.pipeline().addLast(socket);
        channel.config().setAutoRead(true);
        return socket;
    }

    @Override
    public void send(ByteBuf datagram) {
        var _ = channel.writeAndFlush(datagram).addListener((ChannelFuture sent) -> {
            if (!sent.isSuccess()) {
                onError(sent.cause());
            }
        });
    }

    @Override
    public void onPeerClosed() {
        ProxyChannels.close(channel);
    }

    @Override
    protected void channelRead0(ChannelHandlerContext context, DatagramPacket packet) {
        client.send(packet.content().retain());
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
        onError(cause);
    }

    /** Closes the flow if the task's port is unreachable. Any other error only loses one datagram. */
    private void onError(Throwable cause) {
        if (cause instanceof PortUnreachableException) {
            client.onPeerClosed();
        }
    }
}
