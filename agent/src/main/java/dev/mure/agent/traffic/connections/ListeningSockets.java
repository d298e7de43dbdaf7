package dev.mure.agent.traffic.connections;

import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.socket.DatagramChannel;
import io.netty.channel.socket.nio.NioChannelOption;
import io.netty.channel.unix.UnixChannelOption;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;

/**
 * Binds the sockets of DNS, domains and published ports, which two agents share during a restart. They have
 * {@code SO_REUSEPORT} only then, because it would hide another program on a port. Thread-safe.
 */
public final class ListeningSockets {

    /** The open sockets, each with its protocol and address. */
    private final Map<Channel, String> names = new ConcurrentHashMap<>();
    private volatile Set<String> ofPredecessor = Set.of();

    /** Binds a channel once it is registered. Blocks briefly. */
    public ChannelFuture bind(ChannelFuture registered, InetSocketAddress address) throws InterruptedException {
        if (!registered.await().isSuccess()) {
            return registered;
        }
        Channel channel = registered.channel();
        String name = (channel instanceof DatagramChannel ? "udp " : "tcp ") + address.getAddress().getHostAddress()
                + " " + address.getPort();
        if (ofPredecessor.contains(name)) {
            setShared(channel, true);
        }
        ChannelFuture bound = channel.bind(address).addListener(ChannelFutureListener.CLOSE_ON_FAILURE).await();
        if (bound.isSuccess()) {
            names.put(channel, name);
            var _ = channel.closeFuture().addListener(_ -> names.remove(channel));
        }
        return bound;
    }

    /** Lets a successor bind the same addresses, and returns their names. */
    public Set<String> offer() {
        names.keySet().forEach(channel -> setShared(channel, true));
        return Set.copyOf(names.values());
    }

    /** Shares the addresses that a predecessor has offered, until {@link #stopSharing}. */
    public void accept(Set<String> offered) {
        ofPredecessor = offered;
    }

    public void stopSharing() {
        ofPredecessor = Set.of();
        names.keySet().forEach(channel -> setShared(channel, false));
    }

    /** Returns the event loops that serve the sockets and their connections. */
    public Set<EventLoopGroup> eventLoops() {
        return names.keySet().stream().map(channel -> channel.eventLoop().parent()).collect(Collectors.toSet());
    }

    private static void setShared(Channel channel, boolean shared) {
        // Each transport knows only its own option.
        if (channel.isOpen()
                && !channel.config().setOption(NioChannelOption.of(StandardSocketOptions.SO_REUSEPORT), shared)) {
            channel.config().setOption(UnixChannelOption.SO_REUSEPORT, shared);
        }
    }
}
