package dev.mure.agent.dockerapi;

import dev.mure.node.template.GoDuration;
import io.netty.channel.ChannelHandler;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.epoll.EpollDomainSocketChannel;
import io.netty.channel.unix.DomainSocketAddress;
import io.netty.handler.codec.http.HttpClientCodec;
import io.netty.handler.codec.http.HttpResponse;
import java.io.EOFException;
import java.io.IOException;
import java.net.SocketTimeoutException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * The engine or the manager of this node, as an HTTP server at a Unix socket.
 *
 * @param socket empty if the node has no such server
 * @param unreachableMessage the error message for a failed connection
 * @param timeoutMessage the error message for a timeout of the given length
 */
record Backend(EventLoopGroup loop, Optional<Path> socket, Duration timeout, Supplier<String> unreachableMessage,
        Function<String, String> timeoutMessage) {

    /** Maximum size of a buffered response. A list of 5,000 containers takes about a third of it. */
    private static final int MAX_BODY_BYTES = 32 << 20;

    /** A response whose body is still to be read from the channel. */
    record Exchange(HttpResponse head, BlockingChannel channel) implements AutoCloseable {

        ProxyResponse readAll() throws IOException {
            return new ProxyResponse(head.status(), head.headers(),
                    new String(channel.readBody(MAX_BODY_BYTES), StandardCharsets.UTF_8));
        }

        @Override
        public void close() {
            channel.close();
        }
    }

    static Backend engine(EventLoopGroup loop, Optional<Path> socket) {
        String unreachableMessage = socket
                .map(path -> "the container engine at " + path + " does not answer: is it started?")
                .orElse("this node has no container engine of its own: its tasks are plain processes, or on another"
                        + " machine");
        return new Backend(loop, socket, BlockingChannel.NO_TIMEOUT, () -> unreachableMessage, _ -> unreachableMessage);
    }

    static Backend manager(EventLoopGroup loop, LocalNode node, Duration timeout) {
        return new Backend(loop, node.managerSocket(), timeout, node::noManagerMessage,
                waited -> "the manager of this node did not respond within " + waited
                        + ": it is hung, or too few managers are online to elect a leader; see 'mure swarm status'");
    }

    Backend withTimeout(Duration newTimeout) {
        return new Backend(loop, socket, newTimeout, unreachableMessage, timeoutMessage);
    }

    /** Sends a request on a new connection and reads the whole response. */
    ProxyResponse call(ProxyRequest request) throws ApiException {
        try (Exchange exchange = open(request)) {
            return exchange.readAll();
        } catch (IOException e) {
            throw toApiException(e);
        }
    }

    /** Sends a request on a new connection and reads the head of the response. */
    Exchange open(ProxyRequest request) throws ApiException {
        BlockingChannel channel = connect(new HttpClientCodec());
        try {
            return send(request, channel);
        } catch (IOException e) {
            throw toApiException(e);
        }
    }

    /** Sends a request on an open connection, which is closed on failure. */
    Exchange send(ProxyRequest request, BlockingChannel channel) throws IOException {
        try {
            channel.setTimeout(timeout);
            channel.write(request.toMessage());
            return new Exchange((HttpResponse) channel.readHead().orElseThrow(EOFException::new), channel);
        } catch (IOException e) {
            channel.close();
            throw e;
        }
    }

    BlockingChannel connect(ChannelHandler codec) throws ApiException {
        Path path = socket.orElseThrow(() -> ApiException.unavailable(unreachableMessage.get()));
        EpollDomainSocketChannel channel = new EpollDomainSocketChannel();
        BlockingChannel blocking = new BlockingChannel(channel, codec);
        try {
            blocking.await(loop.register(channel));
            blocking.await(channel.connect(new DomainSocketAddress(path.toFile())));
            return blocking;
        } catch (IOException e) {
            blocking.close();
            throw toApiException(e);
        }
    }

    ApiException toApiException(IOException cause) {
        return switch (cause) {
            case ApiException apiException -> apiException;
            case SocketTimeoutException _ -> ApiException.unavailable(timeoutMessage.apply(GoDuration.format(timeout)));
            case BlockingChannel.MalformedException _ -> ApiException
                    .unavailable("unreadable response from " + socket.orElseThrow() + ": " + cause.getMessage());
            default -> ApiException.unavailable(unreachableMessage.get());
        };
    }
}
