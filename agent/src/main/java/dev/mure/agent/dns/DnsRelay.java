package dev.mure.agent.dns;

import dev.mure.agent.network.CommandRunner;
import dev.mure.agent.network.NetworkNamespace;
import io.netty.bootstrap.AbstractBootstrap;
import io.netty.bootstrap.Bootstrap;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.EventLoop;
import io.netty.channel.group.ChannelGroup;
import io.netty.channel.group.DefaultChannelGroup;
import io.netty.channel.socket.DatagramPacket;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A DNS server inside one container's network namespace, in front of the engine's embedded server. Resolves the
 * cluster's names first, as a swarm does, and forwards every other query to the engine.
 *
 * <p>An nftables table in that namespace redirects the queries, but only while the relay renews a lease. If the agent
 * crashes or hangs, the lease expires and the container uses the engine's server again.
 */
final class DnsRelay implements AutoCloseable {

    private static final Logger log = LoggerFactory.getLogger(DnsRelay.class);

    private static final String ENGINE_ADDRESS = "127.0.0.11";
    /** The relay listens at this address and queries the engine from it, which exempts those queries. */
    private static final String RELAY_ADDRESS = "127.0.0.12";
    /** A datagram from the relay to this port renews the lease, which saves running {@code nft} every second. */
    private static final InetSocketAddress RENEWAL_TARGET = socketAddress(ENGINE_ADDRESS, 9);
    private static final Duration RENEWAL_INTERVAL = Duration.ofSeconds(1);
    private static final Duration LEASE = Duration.ofSeconds(5);
    /** The engine tries up to three servers, for 4 s each. */
    private static final Duration FORWARD_TIMEOUT = Duration.ofSeconds(13);
    private static final Duration BIND_TIMEOUT = Duration.ofSeconds(10);

    private static final String DELETE_TABLE = """
            table ip mure_dns
            delete table ip mure_dns
            """;

    private final NetworkNamespace namespace;
    private final CommandRunner commands;
    private final EventLoop loop;
    private final ChannelGroup listeners;
    private boolean redirected;

    private DnsRelay(NetworkNamespace namespace, EventLoop loop) {
        this.namespace = namespace;
        this.commands = namespace.commands();
        this.loop = loop;
        this.listeners = new DefaultChannelGroup(loop);
    }

    /**
     * Starts a relay in the network namespace of a process.
     *
     * @param address the container's address in one of the cluster's networks, which determines the names that it sees
     */
    static DnsRelay start(long pid, String address, Supplier<DnsTable> table, EventLoop loop)
            throws IOException, InterruptedException {
        DnsRelay relay = new DnsRelay(NetworkNamespace.ofProcess(pid), loop);
        try {
            relay.serve(address, table);
            return relay;
        } catch (IOException | InterruptedException | RuntimeException e) {
            relay.close();
            throw e;
        }
    }

    private void serve(String address, Supplier<DnsTable> table) throws IOException, InterruptedException {
        DnsSockets sockets = DnsSockets.in(namespace, socketAddress(RELAY_ADDRESS, 0));
        DnsResolver resolver = new DnsResolver((_, name) -> lookUp(table.get(), address, name),
                () -> List.of(socketAddress(ENGINE_ADDRESS, DnsServer.PORT)), FORWARD_TIMEOUT, sockets);
        Bootstrap udpServer = new Bootstrap().channelFactory(sockets.udp()).handler(new UdpQueryHandler(resolver));
        // The PID may have been reused. Binding fails unless the namespace has the container's address.
        var _ = bind(udpServer.clone(), address).close();
        Channel udp = bind(udpServer, RELAY_ADDRESS);
        Channel tcp = bind(
                new ServerBootstrap().channelFactory(sockets.tcpServer()).childHandler(new TcpQueryHandler(resolver)),
                RELAY_ADDRESS);
        renewLeaseWhileOpen(udp);
        redirected = true;
        applyRules(DELETE_TABLE + renderTable(port(udp), port(tcp)));
    }

    /** The chain {@code queries} precedes the engine's own redirection, which has priority -100. */
    private static String renderTable(int udpPort, int tcpPort) {
        return """
                define engine = %s
                define relay = %s
                table ip mure_dns {
                 set lease { type ipv4_addr; flags dynamic, timeout; timeout %ds; elements = { $engine }; }
                 chain renewals { type filter hook prerouting priority -300;
                  ip saddr $relay ip daddr $engine udp dport %d update @lease { ip daddr } drop; }
                 chain queries { type nat hook output priority -110;
                  ip saddr != $relay ip daddr @lease udp dport 53 dnat to $relay : %d
                  ip saddr != $relay ip daddr @lease tcp dport 53 dnat to $relay : %d; }
                }
                """.formatted(ENGINE_ADDRESS, RELAY_ADDRESS, LEASE.toSeconds(), RENEWAL_TARGET.getPort(), udpPort,
                tcpPort);
    }

    /** Leaves all negative results to the engine, which also resolves the containers of its local networks. */
    private static DnsResult lookUp(DnsTable table, String address, String name) {
        DnsResult result = table.lookUp(address, name);
        return switch (result) {
            case DnsResult.Addresses _,DnsResult.Host _ -> result;
            case DnsResult.Forward outside -> new DnsResult.Forward(address, List.of(), outside.fallback());
            case DnsResult.NotFound _,DnsResult.Drop _ -> new DnsResult.Forward(address, List.of(), Optional.empty());
        };
    }

    /** Binds to an ephemeral port, because the container may use port 53 itself. */
    private Channel bind(AbstractBootstrap<?, ?> server, String address) throws IOException, InterruptedException {
        try {
            // On the event loop, the socket is created in the namespace and registered without waiting.
            Channel listener = loop.submit(() -> server.group(loop).register().sync().channel())
                    .get(BIND_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
            listeners.add(listener);
            var _ = listener.bind(socketAddress(address, 0)).get(BIND_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
            return listener;
        } catch (ExecutionException | TimeoutException e) {
            throw new IOException("cannot listen at " + address + ": " + e.getMessage(), e);
        }
    }

    private void renewLeaseWhileOpen(Channel udp) {
        Future<?> renewals = loop.scheduleWithFixedDelay(() -> {
            var _ = udp.writeAndFlush(new DatagramPacket(Unpooled.wrappedBuffer(new byte[1]), RENEWAL_TARGET));
        }, 0, RENEWAL_INTERVAL.toMillis(), TimeUnit.MILLISECONDS);
        var _ = udp.closeFuture().addListener(_ -> renewals.cancel(false));
    }

    private void applyRules(String rules) throws IOException, InterruptedException {
        String _ = commands.run(rules, List.of("nft", "-f", "-"));
        try {
            // Otherwise a client that keeps its socket, such as nginx, would stay with the previous server.
            String _ = commands.run("conntrack", "-D", "-p", "udp", "-d", ENGINE_ADDRESS);
        } catch (IOException e) {
            log.debug("No DNS flows deleted: {}", e.getMessage());
        }
    }

    private static int port(Channel listener) {
        return ((InetSocketAddress) listener.localAddress()).getPort();
    }

    private static InetSocketAddress socketAddress(String address, int port) {
        return new InetSocketAddress(InetAddress.ofLiteral(address), port);
    }

    /** Removes the redirection and releases the namespace. */
    @Override
    public void close() {
        try (namespace) {
            if (redirected) {
                applyRules(DELETE_TABLE);
            }
        } catch (IOException e) {
            log.debug("Cannot remove the DNS redirection; its lease will expire", e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } finally {
            var _ = listeners.close();
        }
    }
}
