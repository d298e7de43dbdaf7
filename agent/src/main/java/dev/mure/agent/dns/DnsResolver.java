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

/** Finds the answer to each question, here or elsewhere. */
final class DnsResolver {

    /** Askers wait for 5 s, some engines between them and us for 4. */
    private static final Duration DEADLINE = Duration.ofMillis(3_500);
    private static final int MAX_WAITING = 1_000;

    private final Supplier<DnsTable> names;
    private final Supplier<List<InetSocketAddress>> others;
    private final DnsForwarder forwarder = new DnsForwarder(DEADLINE, MAX_WAITING);

    /** @param others the name servers for all other names */
    DnsResolver(Supplier<DnsTable> names, Supplier<List<InetSocketAddress>> others) {
        this.names = names;
        this.others = others;
    }

    /**
     * Answers, unless the question can't be read or its asker is nobody of ours. Does not block.
     *
     * @param loop
     *            the asker's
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
                // On purpose.
            }
        }
    }

    private static List<InetSocketAddress> sockets(List<String> servers) {
        return servers.stream().map(server -> new InetSocketAddress(InetAddress.ofLiteral(server), DnsServer.PORT))
                .toList();
    }
}
