package dev.mure.agent.dockerapi;

import java.io.IOException;
import java.net.URLEncoder;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.Channels;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** A running Docker socket proxy in front of a stub engine. The node is a worker until {@link #manager} is called. */
final class ProxyFixture implements AutoCloseable {

    /** A timeout longer than any test. */
    static final Duration NEVER = Duration.ofHours(1);
    static final ProxyTimeouts NO_TIMEOUTS = new ProxyTimeouts(NEVER, NEVER, NEVER, NEVER, NEVER);

    final StubBackend engine;
    final DockerSocketProxy proxy;
    /** Names the bridge of network ID {@code bridge-of-ID}. */
    final OverlayNetworks overlays = new OverlayNetworks((id, _) -> "bridge-of-" + id);
    volatile UsedVolumeLookup usedVolumes = _ -> List.of();

    private final Path directory;
    private final List<StubBackend> managers = new ArrayList<>();

    ProxyFixture(Path directory, ProxyTimeouts timeouts) throws IOException {
        this.directory = directory;
        engine = new StubBackend(directory.resolve("engine.sock")).on("GET /networks", 200, "[]");
        proxy = new DockerSocketProxy(DockerSocket.open(directory, Map.of()),
                Optional.of(directory.resolve("engine.sock")), directory, timeouts);
        proxy.start("n1", "node-1", () -> "10.0.0.2:7373", () -> List.of("10.0.0.1:7370"), overlays,
                names -> usedVolumes.findUsed(names));
    }

    StubBackend manager() throws IOException {
        if (managers.isEmpty()) {
            managers.add(new StubBackend(directory.resolve("mure.sock")));
        }
        return managers.getFirst();
    }

    /** Connects and sends the bytes. */
    SocketChannel send(String bytes) throws IOException {
        SocketChannel client =
                SocketChannel.open(UnixDomainSocketAddress.of(directory.resolve(DockerSocket.FILE_NAME)));
        Channels.newOutputStream(client).write(bytes.getBytes(StandardCharsets.UTF_8));
        return client;
    }

    /** Sends the bytes, and reads until the proxy closes the connection. */
    String exchange(String bytes) throws IOException {
        try (SocketChannel client = send(bytes)) {
            return readAll(client);
        }
    }

    String call(String request) throws IOException {
        return call(request, "");
    }

    /** Sends a request with a JSON body and returns the raw response. In both, single quotes replace double quotes. */
    String call(String request, String json) throws IOException {
        return exchange(request + " HTTP/1.1\r\nConnection: close\r\nContent-Length: "
                + json.getBytes(StandardCharsets.UTF_8).length + "\r\n\r\n" + json.replace('\'', '"'))
                .replace('"', '\'');
    }

    static String filters(String json) {
        return "?filters=" + URLEncoder.encode(json.replace('\'', '"'), StandardCharsets.UTF_8);
    }

    static String readAll(SocketChannel client) throws IOException {
        return new String(Channels.newInputStream(client).readAllBytes(), StandardCharsets.UTF_8);
    }

    @Override
    public void close() throws IOException {
        proxy.close();
        try {
            proxy.awaitTermination(Duration.ZERO);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        engine.close();
        for (StubBackend manager : managers) {
            manager.close();
        }
    }
}
