package dev.mure.agent.dns;

import io.netty.channel.EventLoop;
import io.netty.handler.codec.DecoderException;
import io.netty.handler.codec.dns.DnsResponseCode;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** Resolves each query from the local table or by forwarding it upstream. */
final class DnsResolver {

    /** Clients time out after 5 s, and some engines that relay their queries after 4 s. */
    private static final Duration FORWARD_TIMEOUT = Duration.ofMillis(3_500);
    private static final int MAX_IN_FLIGHT = 1_000;

    private final Supplier<DnsTable> table;
    private final Supplier<List<InetSocketAddress>> upstreams;
    private final DnsForwarder forwarder = new DnsForwarder(FORWARD_TIMEOUT, MAX_IN_FLIGHT);

    /**
     * @param upstreams the name servers for all names outside the cluster
     */
    DnsResolver(Supplier<DnsTable> table, Supplier<List<InetSocketAddress>> upstreams) {
        this.table = table;
        this.upstreams = upstreams;
    }

    /**
     * Responds to a query, unless it is malformed or its client is in none of the cluster's networks. Does not block.
     *
     * @param loop the event loop of the client's channel
     */
    void resolve(EventLoop loop, InetSocketAddress client, byte[] message, boolean tcp, Consumer<byte[]> reply) {
        DnsRequest query;
        try {
            query = DnsRequest.parse(message);
        } catch (DecoderException e) {
            return;
        }
        int maxBytes = tcp ? DnsRequest.MAX_TCP_BYTES : DnsRequest.MAX_UDP_BYTES;
        switch (table.get().lookUp(client.getAddress().getHostAddress(), query.name())) {
            case DnsResult.Addresses found -> reply.accept(query.addressResponse(found.addresses(), maxBytes));
            case DnsResult.Host host -> reply.accept(query.pointerResponse(host.name(), maxBytes));
            case DnsResult.NotFound _ -> reply.accept(query.errorResponse(DnsResponseCode.NXDOMAIN));
            case DnsResult.Forward(List<String> servers) -> {
                var _ = forwarder
                        .forward(loop, servers.isEmpty() ? upstreams.get() : toSocketAddresses(servers), message, tcp)
                        .thenAccept(response -> reply
                                .accept(response.orElseGet(() -> query.errorResponse(DnsResponseCode.SERVFAIL))));
            }
            case DnsResult.Drop _ -> {
                // Deliberately no response.
            }
        }
    }

    private static List<InetSocketAddress> toSocketAddresses(List<String> servers) {
        return servers.stream().map(server -> new InetSocketAddress(InetAddress.ofLiteral(server), DnsServer.PORT))
                .toList();
    }
}
