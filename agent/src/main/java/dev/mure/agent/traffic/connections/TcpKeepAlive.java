package dev.mure.agent.traffic.connections;

import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandler.Sharable;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.epoll.EpollChannelOption;
import io.netty.channel.epoll.EpollSocketChannel;
import io.netty.channel.socket.nio.NioChannelOption;
import jdk.net.ExtendedSocketOptions;

/**
 * Has the kernel ask on a silent connection whether the other side is still there. By itself it does so after two hours, and until then a client whose
 * cable was pulled would keep its place in a database.
 */
@Sharable
public final class TcpKeepAlive extends ChannelInitializer<Channel> {

    public static final ChannelHandler NOTICED = new TcpKeepAlive();

    static final int SILENT_SECONDS = 60;
    /** Together they are longer than a cable needs to be plugged in again. */
    private static final int SECONDS_BETWEEN = 15;
    private static final int QUESTIONS = 8;

    private TcpKeepAlive() {}

    @Override
    protected void initChannel(Channel connection) {
        if (connection instanceof EpollSocketChannel) {
            set(connection, EpollChannelOption.TCP_KEEPIDLE, EpollChannelOption.TCP_KEEPINTVL,
                    EpollChannelOption.TCP_KEEPCNT);
        } else {
            set(connection, NioChannelOption.of(ExtendedSocketOptions.TCP_KEEPIDLE),
                    NioChannelOption.of(ExtendedSocketOptions.TCP_KEEPINTERVAL),
                    NioChannelOption.of(ExtendedSocketOptions.TCP_KEEPCOUNT));
        }
    }

    private static void set(Channel connection, ChannelOption<Integer> idle, ChannelOption<Integer> interval,
            ChannelOption<Integer> count) {
        connection.config().setOption(idle, SILENT_SECONDS);
        connection.config().setOption(interval, SECONDS_BETWEEN);
        connection.config().setOption(count, QUESTIONS);
        connection.config().setOption(ChannelOption.SO_KEEPALIVE, true);
    }
}
