package dev.mure.agent.dns;

import io.netty.channel.EventLoop;
import io.netty.util.concurrent.Future;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/** Forwards queries unchanged to upstream name servers. */
final class DnsForwarder {

    /** Time without a response after which the next server is queried in parallel. */
    private static final Duration PAUSE = Duration.ofSeconds(1);

    private final Duration deadline;
    private final int maxWaiting;
    private final AtomicInteger waiting = new AtomicInteger();

    /**
     * @param maxInFlight maximum number of concurrent queries; each uses a socket
     */
    DnsForwarder(Duration deadline, int maxWaiting) {
        this.deadline = deadline;
        this.maxWaiting = maxWaiting;
    }

    /**
     * Returns the first definitive response, otherwise an error response, otherwise empty.
     *
     * @param loop the event loop on which the future completes
     */
    CompletableFuture<Optional<byte[]>> ask(EventLoop loop, List<InetSocketAddress> servers, byte[] query,
            boolean tcp) {
        if (waiting.incrementAndGet() > maxWaiting) {
            waiting.decrementAndGet();
            return CompletableFuture.completedFuture(Optional.empty());
        }
        Errand errand = new Errand(loop, servers.iterator(), query, tcp);
        loop.execute(errand::begin);
        return errand.answer.whenComplete((_, _) -> waiting.decrementAndGet());
    }

    /** One query in flight. Confined to its event loop. */
    private final class Errand {

        private final EventLoop loop;
        private final Iterator<InetSocketAddress> servers;
        private final byte[] query;
        private final boolean tcp;
        private final CompletableFuture<Optional<byte[]>> answer = new CompletableFuture<>();
        private final List<UpstreamQuery> open = new ArrayList<>();
        private Optional<byte[]> bad = Optional.empty();
        private Optional<Future<?>> nextTry = Optional.empty();

        Errand(EventLoop loop, Iterator<InetSocketAddress> servers, byte[] query, boolean tcp) {
            this.loop = loop;
            this.servers = servers;
            this.query = query;
            this.tcp = tcp;
        }

        void begin() {
            Future<?> end = loop.schedule(() -> finish(bad), deadline.toMillis(), TimeUnit.MILLISECONDS);
            var _ = answer.whenComplete((_, _) -> end.cancel(false));
            next();
        }

        private void next() {
            nextTry.ifPresent(later -> later.cancel(false));
            if (answer.isDone()) {
                return;
            }
            if (servers.hasNext()) {
                UpstreamQuery exchange = new UpstreamQuery(loop, servers.next(), query, tcp);
                open.add(exchange);
                var _ = exchange.response().whenComplete((response, _) -> {
                    open.remove(exchange);
                    take(Optional.ofNullable(response));
                });
                nextTry = Optional.of(loop.schedule(this::next, PAUSE.toMillis(), TimeUnit.MILLISECONDS));
            } else if (open.isEmpty()) {
                finish(bad);
            }
        }

        private void take(Optional<byte[]> response) {
            if (response.filter(DnsRequest::isDecided).isPresent()) {
                finish(response);
            } else {
                bad = response.or(() -> bad);
                next();
            }
        }

        private void finish(Optional<byte[]> with) {
            if (answer.complete(with)) {
                nextTry.ifPresent(later -> later.cancel(false));
                List.copyOf(open).forEach(UpstreamQuery::close);
            }
        }
    }
}
