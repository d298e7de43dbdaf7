package dev.mure.agent.traffic.http;

import dev.mure.agent.traffic.TestServer;
import dev.mure.v1.Domain;
import io.netty.handler.codec.http.HttpRequest;
import java.io.IOException;
import java.net.Socket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;

/** One way through the proxy, with nodes of its own: the client's protocol, the task's protocol, and the task's node. */
final class ProxyPath extends HttpProxyFixture {
    /** Replaces the minute for which a client may read nothing. */
    static final Duration STALL_TIMEOUT = Duration.ofSeconds(2);

    /** What the task does once it has the head of a request. */
    interface Handler {
        void handle(HttpPeer task, HttpRequest request) throws Exception;
    }

    final boolean http2;
    final boolean h2c;
    /** The requests that have reached the task. */
    final AtomicInteger runs = new AtomicInteger();
    private final boolean tunnel;

    private ProxyPath(boolean http2, boolean h2c, boolean tunnel) {
        this.http2 = http2;
        this.h2c = h2c;
        this.tunnel = tunnel;
        cluster.stallTimeout = STALL_TIMEOUT;
    }

    static List<ProxyPath> all() {
        List<ProxyPath> paths = new ArrayList<>();
        for (boolean http2 : List.of(false, true)) {
            for (boolean h2c : List.of(false, true)) {
                paths.add(new ProxyPath(http2, h2c, false));
                paths.add(new ProxyPath(http2, h2c, true));
            }
        }
        return paths;
    }

    /** Starts the task, and returns a client. */
    HttpPeer serve(Handler handler) throws IOException {
        TestServer server = new TestServer(socket -> {
            socket.setTcpNoDelay(true); // Or a reset could discard the response.
            HttpPeer task = HttpPeer.task(socket, h2c);
            while (!socket.isClosed()) {
                HttpRequest request = task.receive(HttpRequest.class);
                runs.incrementAndGet();
                handler.handle(task, request);
            }
        });
        resources.add(server);
        shop.domain.setProtocol(h2c ? Domain.Protocol.H2C : Domain.Protocol.HTTP);
        shop.serve((tunnel ? remote : local).addTask("a", server.address()));
        return connect();
    }

    HttpPeer connect() throws IOException {
        Socket socket = shop.connect();
        socket.setTcpNoDelay(true);
        resources.add(socket);
        return HttpPeer.client(socket, http2);
    }

    long errors() {
        return revisions().stream().mapToLong(revision -> revision.getTotal().getErrors()).sum();
    }

    @Override
    public String toString() {
        return (http2 ? "HTTP/2" : "HTTP/1.1") + " to " + (h2c ? "h2c" : "HTTP/1.1")
                + (tunnel ? " on another node" : " on the same node");
    }
}
