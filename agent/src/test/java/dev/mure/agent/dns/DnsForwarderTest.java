package dev.mure.agent.dns;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.channel.EventLoop;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.handler.codec.dns.DnsRecordType;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class DnsForwarderTest {

    @Test
    void onlySoManyWaitAndOnlySoLong() throws Exception {
        EventLoopGroup loops = new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
        try (MockDnsServer silent = MockDnsServer.silent(); MockDnsServer good = new MockDnsServer(0, "")) {
            DnsForwarder forwarder = new DnsForwarder(Duration.ofSeconds(2), 20);
            EventLoop loop = loops.next();
            byte[] question = TestDnsClient.question("example.com", DnsRecordType.A);
            List<InetSocketAddress> servers = List.of(silent.address());
            List<CompletableFuture<Optional<byte[]>>> waiting =
                    Stream.generate(() -> forwarder.ask(loop, servers, question, false)).limit(20).toList();
            assertThat(forwarder.ask(loop, List.of(good.address()), question, false)).isCompletedWithValue(
                    Optional.empty());
            for (CompletableFuture<Optional<byte[]>> one : waiting) {
                assertThat(one.get()).isEmpty();
            }
            assertThat(forwarder.ask(loop, List.of(good.address()), question, false).get()).isPresent();
        } finally {
            var _ = loops.shutdownGracefully();
        }
    }
}
