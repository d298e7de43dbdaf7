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
    private static final Duration DEADLINE = Duration.ofMillis(3_500);
    private static final int MAX_WAITING = 1_000;

    private final Supplier<DnsTable> names;
    private final Supplier<List<InetSocketAddress>> others;
    private final DnsForwarder forwarder = new DnsForwarder(DEADLINE, MAX_WAITING);

    /**
     * @param upstreams the name servers for all names outside the cluster
     */
    DnsResolver(Supplier<DnsTable> names, Supplier<List<InetSocketAddress>> others) {
        this.names = names;
        this.others = others;
    }

    /**
     * Responds to a query, unless it is malformed or its client is in none of the cluster's networks. Does not block.
     *
     * @param loop the event loop of the client's channel
     */
    void answer(EventLoop loop, InetSocketAddress asker, byte[] question, boolean tcp, Consumer<byte[]> reply) {
        DnsRequest query;
        try {
            query = DnsRequest.read(question);
        } catch (DecoderException e) {
            return;
        }
        int limit = tcp ? DnsRequest.TCP_LIMIT : DnsRequest.UDP_LIMIT;
        switch (names.get().answer(asker.getAddress().getHostAddress(), query.name())) {
            case DnsResult.Addresses found -> reply.accept(query.addresses(found.addresses(), limit));
            case DnsResult.Host host -> reply.accept(query.host(host.name(), limit));
            case DnsResult.Unknown _ -> reply.accept(query.refusal(DnsResponseCode.NXDOMAIN));
            case DnsResult.Elsewhere(List<String> servers) -> {
                var _ = forwarder.ask(loop, servers.isEmpty() ? others.get() : sockets(servers), question, tcp)
                        .thenAccept(answer -> reply
                                .accept(answer.orElseGet(() -> query.refusal(DnsResponseCode.SERVFAIL))));
            }
            case DnsResult.Silence _ -> {
                // Deliberately no response.
            }
        }
    }

    private static List<InetSocketAddress> sockets(List<String> servers) {
        return servers.stream().map(server -> new InetSocketAddress(InetAddress.ofLiteral(server), DnsServer.PORT))
                .toList();
    }
}
