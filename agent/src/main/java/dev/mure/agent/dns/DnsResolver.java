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

    private static final int MAX_IN_FLIGHT = 1_000;

    /** The source of the cluster's names. */
    @FunctionalInterface
    interface NameLookup {
        DnsResult lookUp(String clientAddress, String name);
    }

    private final NameLookup names;
    private final Supplier<List<InetSocketAddress>> upstreams;
    private final DnsForwarder forwarder;

    /**
     * @param upstreams the name servers for all names outside the cluster
     */
    DnsResolver(NameLookup names, Supplier<List<InetSocketAddress>> upstreams, Duration forwardTimeout,
            DnsSockets sockets) {
        this.names = names;
        this.upstreams = upstreams;
        this.forwarder = new DnsForwarder(forwardTimeout, MAX_IN_FLIGHT, sockets);
    }

    /**
     * Responds to a query, unless it is malformed or its client is in none of the cluster's networks. Does not block.
     *
     * @param loop the event loop of the client's channel
     */
    void resolve(EventLoop loop, InetSocketAddress client, byte[] message, boolean tcp, Consumer<byte[]> reply) {
        DnsRequest query;
        try {
            query = DnsRequest.parse(message, tcp);
        } catch (DecoderException e) {
            return;
        }
        DnsResult result = names.lookUp(client.getAddress().getHostAddress(), query.name());
        if (query.hasUnknownVersion() && !(result instanceof DnsResult.Drop)) {
            reply.accept(query.errorResponse(DnsResponseCode.BADVERS_OR_BADSIG));
            return;
        }
        switch (result) {
            case DnsResult.Addresses found -> reply.accept(query.addressResponse(found.addresses()));
            case DnsResult.Host host -> reply.accept(query.pointerResponse(host.name()));
            case DnsResult.NotFound _ -> reply.accept(query.errorResponse(DnsResponseCode.NXDOMAIN));
            case DnsResult.Forward outside -> forward(loop, query, outside, reply);
            case DnsResult.Drop _ -> {
                // Deliberately no response.
            }
        }
    }

    private void forward(EventLoop loop, DnsRequest query, DnsResult.Forward outside, Consumer<byte[]> reply) {
        List<InetSocketAddress> servers =
                outside.servers().isEmpty() ? upstreams.get() : toSocketAddresses(outside.servers());
        var _ = forwarder.forward(loop, outside.client(), servers, query)
                .thenApply(received -> received.map(response -> finalResponse(query, outside, response))
                        .orElseGet(() -> query.errorResponse(DnsResponseCode.SERVFAIL)))
                .thenAccept(reply);
    }

    private static byte[] finalResponse(DnsRequest query, DnsResult.Forward outside, byte[] response) {
        return outside.fallback().filter(_ -> DnsRequest.deniesName(response))
                .map(found -> query.addressResponse(found.addresses()))
                .orElseGet(() -> DnsRequest.markFinal(response));
    }

    private static List<InetSocketAddress> toSocketAddresses(List<String> servers) {
        return servers.stream().map(server -> new InetSocketAddress(InetAddress.ofLiteral(server), DnsServer.PORT))
                .toList();
    }
}
