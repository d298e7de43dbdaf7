package dev.mure.agent.traffic.tunnel;

import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoop;
import io.netty.channel.socket.DuplexChannel;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Tracks the connections to one port of a local container, and closes them when the container is gone. Its sockets
 * disappear with its network namespace, without a FIN or a reset. Needs neither the engine nor the task's supervisor,
 * so it also works in the process of a stopped agent. Thread-safe.
 */
final class ContainerConnections {

    private static final Duration CHECK_INTERVAL = Duration.ofSeconds(1);

    private final Path procNet;
    private final Set<Channel> channels = ConcurrentHashMap.newKeySet();
    private final AtomicBoolean checkScheduled = new AtomicBoolean();

    private ContainerConnections(Path procNet) {
        this.procNet = procNet;
    }

    /**
     * Returns empty unless the process has the address in its namespace: the process ids of an engine in a virtual
     * machine mean nothing here, and sockets on loopback outlive their process.
     *
     * @param procNet the network directory of the container's main process
     */
    static Optional<ContainerConnections> of(Path procNet, InetAddress address) {
        try {
            return !address.isLoopbackAddress()
                    && Files.readString(procNet.resolve("fib_trie")).contains(" " + address.getHostAddress() + "\n")
                            ? Optional.of(new ContainerConnections(procNet))
                            : Optional.empty();
        } catch (IOException e) {
            return Optional.empty();
        }
    }

    void add(Channel channel) {
        channels.add(channel);
        var _ = channel.closeFuture().addListener(_ -> channels.remove(channel));
        scheduleCheck(channel.eventLoop());
    }

    private void scheduleCheck(EventLoop loop) {
        if (!checkScheduled.getAndSet(true) && !loop.isShuttingDown()) {
            var _ = loop.schedule(() -> check(loop), CHECK_INTERVAL.toMillis(), TimeUnit.MILLISECONDS);
        }
    }

    private void check(EventLoop loop) {
        checkScheduled.set(false);
        if (Files.notExists(procNet)) {
            for (Channel channel : List.copyOf(channels)) {
                if (channels.remove(channel)) {
                    channel.pipeline().addFirst(new ResetWhenRead());
                }
            }
        } else if (!channels.isEmpty()) {
            scheduleCheck(loop);
        }
    }

    /** Resets a connection once the kernel holds no more data from it, which takes as long as its client needs. */
    private static final class ResetWhenRead extends ChannelInboundHandlerAdapter {

        /** True if the channel was being read at the last check, and has delivered nothing since. */
        private boolean silent;

        @Override
        public void handlerAdded(ChannelHandlerContext context) {
            check(context);
        }

        @Override
        public void channelRead(ChannelHandlerContext context, Object message) {
            silent = false;
            context.fireChannelRead(message);
        }

        private void check(ChannelHandlerContext context) {
            DuplexChannel channel = (DuplexChannel) context.channel();
            if (!channel.isOpen()) {
                return;
            }
            boolean reading = channel.config().isAutoRead() || channel.isInputShutdown();
            if (silent && reading) {
                channel.config().setOption(ChannelOption.SO_LINGER, 0);
                var _ = context.close(); // Bypasses HTTP/2, which would wait to send its GOAWAY.
            } else {
                silent = reading;
                var _ = context.executor().schedule(() -> check(context), CHECK_INTERVAL.toMillis(),
                        TimeUnit.MILLISECONDS);
            }
        }
    }
}
