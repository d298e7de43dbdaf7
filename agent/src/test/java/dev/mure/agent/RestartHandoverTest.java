package dev.mure.agent;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mure.agent.routes.RouteTable;
import dev.mure.agent.traffic.datagrams.UdpSocket;
import dev.mure.node.DataDirectory;
import dev.mure.node.SuccessorState;
import io.netty.bootstrap.Bootstrap;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.epoll.EpollIoHandler;
import io.netty.channel.epoll.EpollServerSocketChannel;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.StandardSocketOptions;
import java.nio.channels.FileLock;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the handover between agents with real sockets and locks. {@code packages/check} runs it under systemd. */
@Timeout(40)
class RestartHandoverTest {

    @TempDir
    Path path;
    private final EventLoopGroup nio = new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
    private final EventLoopGroup epoll = new MultiThreadIoEventLoopGroup(1, EpollIoHandler.newFactory());
    private DataDirectory directory;
    private FileLock successorLock;
    private InetSocketAddress address;
    private RestartHandover old;

    @BeforeEach
    void startFirstAgent() throws IOException {
        directory = DataDirectory.open(path);
        successorLock = directory.lock(SuccessorState.LOCK).orElseThrow();
        try (ServerSocket free = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            address = (InetSocketAddress) free.getLocalSocketAddress();
        }
        old = startAgent();
    }

    @AfterEach
    void close() throws IOException {
        old.release();
        successorLock.close();
        var _ = nio.shutdownGracefully(0, 1, TimeUnit.SECONDS);
        var _ = epoll.shutdownGracefully(0, 1, TimeUnit.SECONDS);
    }

    private RestartHandover startAgent() throws IOException {
        RestartHandover agent = new RestartHandover(directory, path);
        agent.start();
        return agent;
    }

    private ChannelFuture bind(RestartHandover agent, String transport) throws InterruptedException {
        ServerBootstrap server = new ServerBootstrap().childHandler(new ChannelInboundHandlerAdapter());
        return agent.sockets().bind(switch (transport) {
            case "nio" -> server.group(nio).channel(NioServerSocketChannel.class).register();
            case "epoll" -> server.group(epoll).channel(EpollServerSocketChannel.class).register();
            default -> new Bootstrap().group(nio).channelFactory(UdpSocket::open)
                    .handler(new ChannelInboundHandlerAdapter()).register();
        }, address);
    }

    /** Restarts the first agent, and returns whether it is relieved in the end. */
    private Future<Boolean> restart(String transport) throws Exception {
        assertThat(bind(old, transport).isSuccess()).isTrue();
        old.markRestarting();
        assertThat(old.offer()).isTrue();
        FutureTask<Boolean> relieved = new FutureTask<>(() -> {
            boolean listens = old.awaitSuccessor(new ServiceShell(), Duration.ofHours(1));
            old.release();
            return listens;
        });
        Thread.startVirtualThread(relieved);
        return relieved;
    }

    @ParameterizedTest
    @ValueSource(strings = {"nio", "epoll", "udp"})
    void aSuccessorSharesThePortsAndAcknowledgesRoutesOnlyOnceItIsAlone(String transport) throws Exception {
        Future<Boolean> relieved = restart(transport);
        RestartHandover next = startAgent();
        CompletableFuture<Void> acknowledged = next.applyRoutes(RouteTable.EMPTY);
        await().until(() -> SuccessorState.read(path), Optional.of(SuccessorState.AWAITING_MANAGER)::equals);

        assertThat(bind(next, transport).cause()).isNull();
        assertThat(acknowledged).isNotDone();
        assertThat(next.hasPredecessor()).isTrue();
        next.setProgress(() -> SuccessorState.LISTENING);

        assertThat(relieved.get()).isTrue();
        acknowledged.get();
        await().until(() -> SuccessorState.read(path).isEmpty());
        next.release();
    }

    @Test
    void aSecondRestartKeepsTheProcessThatServesAndAStopEndsIt() throws Exception {
        Future<Boolean> relieved = restart("nio");
        RestartHandover second = startAgent();
        second.markRestarting();
        assertThat(second.offer()).isFalse();
        second.onAgentStopped();
        second.releaseUnlessOffered();

        RestartHandover third = startAgent();
        await().until(() -> SuccessorState.read(path).isPresent());
        assertThat(relieved).isNotDone();
        third.onAgentStopped();

        assertThat(relieved.get()).isFalse();
        third.releaseUnlessOffered();
    }

    /** Agents of different releases read each other's files. */
    @Test
    void theFilesKeepTheirFormat() throws Exception {
        Future<Boolean> relieved = restart("nio");
        assertThat(path.resolve("offered-sockets"))
                .hasContent(ProcessHandle.current().pid() + "\ntcp 127.0.0.1 " + address.getPort() + "\n");

        Files.writeString(path.resolve("successor"), "LISTENING\n");

        assertThat(relieved.get()).isTrue();
    }

    @Test
    void aPlainStopOffersNothing() throws Exception {
        assertThat(bind(old, "nio").isSuccess()).isTrue();

        assertThat(old.offer()).isFalse();
    }

    @Test
    void aPortThatWasNotOfferedIsNotSharedWithAnotherProgram() throws Exception {
        Future<Boolean> relieved = restart("udp");
        RestartHandover next = startAgent();

        try (ServerSocket other = new ServerSocket()) {
            other.setOption(StandardSocketOptions.SO_REUSEPORT, true).bind(address);

            assertThat(bind(next, "nio").cause()).hasMessageContaining("in use");
        }
        next.onAgentStopped();
        assertThat(relieved.get()).isFalse();
        next.release();
    }
}
