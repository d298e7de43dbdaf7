package dev.mure.agent;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mure.agent.traffic.connections.ListeningSockets;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.util.concurrent.SingleThreadEventExecutor;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class ServiceWatchdogTest {

    @Test
    void isNotFedWhileAnyEventLoopStandsStill() throws Exception {
        EventLoopGroup loops = new MultiThreadIoEventLoopGroup(2, NioIoHandler.newFactory());
        ListeningSockets sockets = new ListeningSockets();
        var _ = sockets.bind(new ServerBootstrap().group(loops).channel(NioServerSocketChannel.class)
                .childHandler(new ChannelInboundHandlerAdapter()).register(),
                new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
        SingleThreadEventExecutor other = (SingleThreadEventExecutor) loops.next();
        CompletableFuture<Void> stuck = new CompletableFuture<>();
        CompletableFuture<Void> resumed = new CompletableFuture<>();
        other.execute(() -> {
            stuck.complete(null);
            resumed.join();
        });
        stuck.join();
        AtomicInteger feeds = new AtomicInteger();

        try (ServiceWatchdog watchdog = new ServiceWatchdog(sockets, feeds::incrementAndGet, Duration.ofMillis(1))) {
            watchdog.start();
            await().until(() -> other.pendingTasks() > 0);
            assertThat(feeds).hasValue(0);

            resumed.complete(null);
            await().until(() -> feeds.get() > 1);
        } finally {
            resumed.complete(null);
            var _ = loops.shutdownGracefully(0, 1, TimeUnit.SECONDS);
        }
    }
}
