package dev.mure.agent.traffic.tunnel;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.mure.agent.runtime.ContainerRef;
import io.netty.channel.Channel;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class LocalTaskDialerTest {

    private final EventLoopGroup loops = new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
    /** Each lookup waits for a response of its own. */
    private final BlockingQueue<Optional<InetSocketAddress>> engineResponses = new LinkedBlockingQueue<>();
    private final LocalTaskDialer dialer = new LocalTaskDialer((id, _, _) -> Optional.of(new ContainerRef(id, id)),
            (_, _, _) -> engineResponses.take(), _ -> Optional.empty(), _ -> Set.of());

    @AfterEach
    void stop() {
        var _ = loops.shutdownGracefully(0, 0, TimeUnit.SECONDS);
    }

    @Test
    void theFirstClientsOfATaskShareOneLookup() throws Exception {
        try (ServerSocket task = listen()) {
            List<CompletableFuture<Channel>> connections = Stream.generate(this::connect).limit(5).toList();
            engineResponses.add(Optional.of((InetSocketAddress) task.getLocalSocketAddress()));

            for (CompletableFuture<Channel> connection : connections) {
                assertThat(connection.get().isActive()).isTrue();
            }
        }
    }

    @Test
    void aFailedLookupIsRepeated() throws Exception {
        try (ServerSocket task = listen()) {
            engineResponses.add(Optional.empty());
            assertThatThrownBy(connect()::get).hasMessageContaining("task t can't be reached at port 80");

            engineResponses.add(Optional.of((InetSocketAddress) task.getLocalSocketAddress()));
            assertThat(connect().get().isActive()).isTrue();
        }
    }

    private CompletableFuture<Channel> connect() {
        return dialer.connect(loops.next(), "t", 80);
    }

    private static ServerSocket listen() throws Exception {
        return new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
    }
}
