package dev.mure.agent.dockerapi;

import dev.mure.agent.dockerapi.Backend.Exchange;
import io.netty.handler.codec.http.HttpUtil;
import java.io.IOException;
import java.net.SocketTimeoutException;
import java.util.Optional;

/**
 * Forwards one client's requests to the manager. Reads share a keep-alive connection, because the manager tracks per
 * connection what a polling client has received, and delays the next response until something changes.
 */
final class SwarmForwarder implements AutoCloseable {

    private final ClientConnection client;
    private final Backends backends;
    private Optional<BlockingChannel> connection = Optional.empty();

    SwarmForwarder(ClientConnection client, Backends backends) {
        this.client = client;
        this.backends = backends;
    }

    void forward(ProxyRequest request) throws IOException {
        Exchange exchange = send(request, backends.manager());
        BlockingChannel manager = exchange.channel();
        connection = Optional.of(manager);
        if (!HttpUtil.isContentLengthSet(exchange.head())) {
            // A log stream may be idle indefinitely.
            manager.setTimeout(BlockingChannel.NO_TIMEOUT);
        }
        client.beginResponse(exchange.head().status(), exchange.head().headers());
        for (Optional<byte[]> chunk = manager.readContent(); chunk.isPresent(); chunk = manager.readContent()) {
            client.writeContent(chunk.get());
        }
        client.endResponse();
        if (!HttpUtil.isKeepAlive(exchange.head())) {
            close();
        }
    }

    /** Reuses the connection only for a request that is safe to retry, because the manager closes idle connections. */
    private Exchange send(ProxyRequest request, Backend manager) throws ApiException {
        if (connection.isPresent() && request.isRead()) {
            try {
                return manager.send(request, connection.get());
            } catch (SocketTimeoutException e) {
                close();
                throw manager.toApiException(e);
            } catch (IOException e) {
                // Retried below.
            }
        }
        close();
        return manager.open(request);
    }

    @Override
    public void close() {
        connection.ifPresent(BlockingChannel::close);
        connection = Optional.empty();
    }
}
