package dev.mure.agent.traffic.datagrams;

import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelException;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import io.netty.channel.FixedRecvByteBufAllocator;
import io.netty.channel.socket.DatagramPacket;
import io.netty.channel.socket.nio.NioDatagramChannel;
import io.netty.util.ReferenceCountUtil;
import java.io.IOException;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import java.nio.channels.DatagramChannel;

/** Opens UDP channels that receive datagrams of any length and also send empty datagrams, which Netty would skip. */
public final class UdpSocket extends ChannelOutboundHandlerAdapter {

    private final DatagramChannel socket;

    private UdpSocket(DatagramChannel socket) {
        this.socket = socket;
    }

    public static Channel open() {
        try {
            DatagramChannel socket = DatagramChannel.open();
            NioDatagramChannel channel = new NioDatagramChannel(socket);
            channel.config().setRecvByteBufAllocator(new FixedRecvByteBufAllocator(Datagram.MAX_BYTES));
            channel.pipeline().addLast(new UdpSocket(socket));
            return channel;
        } catch (IOException e) {
            throw new ChannelException("no socket", e);
        }
    }

    @Override
    public void write(ChannelHandlerContext context, Object message, ChannelPromise promise) {
        boolean isEmpty = message instanceof DatagramPacket packet
                ? !packet.content().isReadable()
                : message instanceof ByteBuf bytes && !bytes.isReadable();
        if (!isEmpty) {
            var _ = context.write(message, promise);
            return;
        }
        try {
            if (message instanceof DatagramPacket packet) {
                int _ = socket.send(ByteBuffer.allocate(0), packet.recipient());
            } else {
                sendEmptyToPeer();
            }
            promise.setSuccess();
        } catch (IOException e) {
            promise.setFailure(e);
        } finally {
            ReferenceCountUtil.release(message);
        }
    }

    /**
     * Java does not send empty datagrams from a connected socket, so a second socket bound to the same address sends
     * it.
     */
    private void sendEmptyToPeer() throws IOException {
        try (DatagramChannel temporary = DatagramChannel.open()) {
            temporary.setOption(StandardSocketOptions.SO_REUSEADDR, true);
            // Enabled only briefly, because the kernel may assign the port of a socket with this option to other
            // sockets.
            socket.setOption(StandardSocketOptions.SO_REUSEADDR, true);
            temporary.bind(socket.getLocalAddress());
            int _ = temporary.send(ByteBuffer.allocate(0), socket.getRemoteAddress());
        } finally {
            socket.setOption(StandardSocketOptions.SO_REUSEADDR, false);
        }
    }
}
