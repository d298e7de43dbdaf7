package dev.mure.agent.dns;

import dev.mure.agent.traffic.connections.ServiceShares;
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
    private static final Duration NEXT_SERVER_DELAY = Duration.ofSeconds(1);

    private final DnsSockets sockets;
    private final Duration timeout;
    private final int maxInFlight;
    private final AtomicInteger inFlight = new AtomicInteger();
    private final ServiceShares shares;

    /**
     * @param maxInFlight maximum number of concurrent queries; each uses a socket
     */
    DnsForwarder(Duration timeout, int maxInFlight, DnsSockets sockets) {
        this.sockets = sockets;
        this.timeout = timeout;
        this.maxInFlight = maxInFlight;
        this.shares = new ServiceShares("pending DNS queries", maxInFlight, inFlight::get);
    }

    /**
     * Returns the first definitive response, otherwise an error response, otherwise empty.
     *
     * @param loop the event loop on which the future completes
     * @param client the name of the service that asks
     */
    CompletableFuture<Optional<byte[]>> forward(EventLoop loop, String client, List<InetSocketAddress> servers,
            DnsRequest query) {
        if (!shares.tryAcquire(client, 1)) {
            return CompletableFuture.completedFuture(Optional.empty());
        }
        if (inFlight.incrementAndGet() > maxInFlight) {
            release(client);
            return CompletableFuture.completedFuture(Optional.empty());
        }
        PendingQuery pending = new PendingQuery(loop, servers.iterator(), query);
        loop.execute(pending::start);
        return pending.result.whenComplete((_, _) -> release(client));
    }

    private void release(String client) {
        inFlight.decrementAndGet();
        shares.release(client, 1);
    }

    /** One query in flight. Confined to its event loop. */
    private final class PendingQuery {

        private final EventLoop loop;
        private final Iterator<InetSocketAddress> servers;
        private final DnsRequest query;
        private final CompletableFuture<Optional<byte[]>> result = new CompletableFuture<>();
        private final List<UpstreamQuery> outstanding = new ArrayList<>();
        private Optional<byte[]> errorResponse = Optional.empty();
        private Optional<Future<?>> nextAttempt = Optional.empty();

        PendingQuery(EventLoop loop, Iterator<InetSocketAddress> servers, DnsRequest query) {
            this.loop = loop;
            this.servers = servers;
            this.query = query;
        }

        void start() {
            Future<?> timeoutTask =
                    loop.schedule(() -> finish(errorResponse), timeout.toMillis(), TimeUnit.MILLISECONDS);
            var _ = result.whenComplete((_, _) -> timeoutTask.cancel(false));
            queryNextServer();
        }

        private void queryNextServer() {
            nextAttempt.ifPresent(scheduled -> scheduled.cancel(false));
            if (result.isDone()) {
                return;
            }
            if (servers.hasNext()) {
                UpstreamQuery upstream = new UpstreamQuery(loop, sockets, servers.next(), query);
                outstanding.add(upstream);
                var _ = upstream.response().whenComplete((response, _) -> {
                    outstanding.remove(upstream);
                    onResponse(Optional.ofNullable(response));
                });
                nextAttempt = Optional
                        .of(loop.schedule(this::queryNextServer, NEXT_SERVER_DELAY.toMillis(), TimeUnit.MILLISECONDS));
            } else if (outstanding.isEmpty()) {
                finish(errorResponse);
            }
        }

        private void onResponse(Optional<byte[]> response) {
            if (response.filter(DnsRequest::isDefinitive).isPresent()) {
                finish(response);
            } else {
                errorResponse = response.or(() -> errorResponse);
                queryNextServer();
            }
        }

        private void finish(Optional<byte[]> response) {
            if (result.complete(response)) {
                nextAttempt.ifPresent(scheduled -> scheduled.cancel(false));
                List.copyOf(outstanding).forEach(UpstreamQuery::close);
            }
        }
    }
}
