package dev.mure.agent.task.probe;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class PortProberTest {

    @Test
    void aForwarderThatClosesTheConnectionDoesNotCountAsListening() throws Exception {
        try (ServerSocket listener = new ServerSocket(0, 0, InetAddress.getLoopbackAddress())) {
            InetSocketAddress address = (InetSocketAddress) listener.getLocalSocketAddress();
            CompletableFuture<Boolean> accepted = CompletableFuture
                    .supplyAsync(() -> PortProber.accepts(address, 30_000), Thread::startVirtualThread);

            listener.accept().close();

            assertThat(accepted.get()).isFalse();
            assertThat(PortProber.accepts(address, 1)).isTrue();
        }
    }
}
