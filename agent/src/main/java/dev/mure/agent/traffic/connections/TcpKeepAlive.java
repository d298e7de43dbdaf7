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
 * Enables TCP keep-alive with a short idle time. By default the kernel probes only after two hours, and until then a
 * client whose cable was unplugged would keep its connection to a database.
 */
@Sharable
public final class TcpKeepAlive extends ChannelInitializer<Channel> {

    public static final ChannelHandler INSTANCE = new TcpKeepAlive();

    static final int IDLE_SECONDS = 60;
    /** Together the probes take longer than plugging a cable back in. */
    private static final int PROBE_INTERVAL_SECONDS = 15;
    private static final int PROBE_COUNT = 8;

    private TcpKeepAlive() {}

    @Override
    protected void initChannel(Channel connection) {
        if (connection instanceof EpollSocketChannel) {
            configure(connection, EpollChannelOption.TCP_KEEPIDLE, EpollChannelOption.TCP_KEEPINTVL,
                    EpollChannelOption.TCP_KEEPCNT);
        } else {
            configure(connection, NioChannelOption.of(ExtendedSocketOptions.TCP_KEEPIDLE),
                    NioChannelOption.of(ExtendedSocketOptions.TCP_KEEPINTERVAL),
                    NioChannelOption.of(ExtendedSocketOptions.TCP_KEEPCOUNT));
        }
    }

    private static void configure(Channel connection, ChannelOption<Integer> idle, ChannelOption<Integer> interval,
            ChannelOption<Integer> count) {
        connection.config().setOption(idle, IDLE_SECONDS);
        connection.config().setOption(interval, PROBE_INTERVAL_SECONDS);
        connection.config().setOption(count, PROBE_COUNT);
        connection.config().setOption(ChannelOption.SO_KEEPALIVE, true);
    }
}
