package dev.mure.agent.dns;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.channel.EventLoop;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.handler.codec.dns.DnsRecordType;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class DnsForwarderTest {

    @Test
    void limitsPendingQueriesAndTimesThemOut() throws Exception {
        EventLoopGroup loops = new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
        try (MockDnsServer silent = MockDnsServer.silent(); MockDnsServer healthy = new MockDnsServer(0, "")) {
            DnsForwarder forwarder = new DnsForwarder(Duration.ofSeconds(2), 20, DnsSockets.HOST);
            EventLoop loop = loops.next();
            DnsRequest query = DnsRequest.parse(TestDnsClient.encodeQuery("example.com", DnsRecordType.A), false);
            List<InetSocketAddress> servers = List.of(silent.address());
            List<InetSocketAddress> working = List.of(healthy.address());
            List<CompletableFuture<Optional<byte[]>>> pending = new ArrayList<>(
                    Stream.generate(() -> forwarder.forward(loop, "a", servers, query)).limit(18).toList());
            assertThat(forwarder.forward(loop, "a", working, query)).as("beyond its share")
                    .isCompletedWithValue(Optional.empty());
            pending.add(forwarder.forward(loop, "b", servers, query));
            assertThat(forwarder.forward(loop, "b", working, query).get()).isPresent();
            pending.add(forwarder.forward(loop, "b", servers, query));
            assertThat(forwarder.forward(loop, "c", working, query)).as("beyond the limit")
                    .isCompletedWithValue(Optional.empty());

            for (CompletableFuture<Optional<byte[]>> future : pending) {
                assertThat(future.get()).isEmpty();
            }
            assertThat(forwarder.forward(loop, "a", working, query).get()).isPresent();
        } finally {
            var _ = loops.shutdownGracefully();
        }
    }
}
