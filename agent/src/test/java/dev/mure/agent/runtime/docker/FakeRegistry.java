package dev.mure.agent.runtime.docker;

import com.google.protobuf.ByteString;
import java.io.BufferedReader;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.zip.GZIPOutputStream;

/**
 * A registry that serves only the images that a test pushes. Responds with 404 for all other images, and hangs for
 * repositories named `slow`.
 */
final class FakeRegistry implements AutoCloseable {

    private static final int TLS_HANDSHAKE = 0x16;
    /** The response to a TLS handshake, which makes containerd fall back to plain HTTP. */
    private static final byte[] NO_TLS =
            "HTTP/1.1 400 Bad Request\r\nConnection: close\r\n\r\n".getBytes(StandardCharsets.US_ASCII);

    private static final byte[] TOO_MANY_REQUESTS = response("429 Too Many Requests",
            "{\"errors\":[{\"code\":\"TOOMANYREQUESTS\",\"message\":\"slow down\"}]}");

    private static final Content EMPTY = new Content("application/json", ByteString.EMPTY);
    private static final Content MANIFEST_UNKNOWN = new Content("application/json", ByteString.copyFromUtf8(
            "{\"errors\":[{\"code\":\"MANIFEST_UNKNOWN\",\"message\":\"manifest unknown\"}]}"));

    private final ServerSocket server;
    private final CountDownLatch closed = new CountDownLatch(1);
    private final CountDownLatch slowRequested = new CountDownLatch(1);
    private final AtomicInteger requestCount = new AtomicInteger();
    /** Keyed by the path below `/v2/`. */
    private final Map<String, Content> contents = new ConcurrentHashMap<>();

    private volatile boolean busy;

    private record Content(String type, ByteString bytes) {}

    FakeRegistry() throws IOException {
        server = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
        Thread.ofVirtual().name("fake-registry").start(this::accept);
    }

    /**
     * Returns a reference to an image in this registry. Engines try TLS first, and accept plain HTTP for `localhost`.
     */
    String image(String repository) {
        return "localhost:" + server.getLocalPort() + "/" + repository + ":1";
    }

    /** Waits until a request for a slow repository has arrived. */
    void awaitSlowRequest() throws InterruptedException {
        slowRequested.await();
    }

    /**
     * Points the tag `1` of the repository to an image that is empty except for its label.
     *
     * @return the digest, under which the image remains available
     */
    String push(String repository, String label) throws IOException {
        byte[] tar = new byte[1024]; // An empty archive.
        byte[] layer = gzip(tar);
        byte[] config = """
                {"architecture":"amd64","os":"linux","config":{"Cmd":["/none"],"Labels":{"label":"%s"}},
                 "rootfs":{"type":"layers","diff_ids":["%s"]}}"""
                .formatted(label, digest(tar)).getBytes(StandardCharsets.UTF_8);
        byte[] manifest =
                """
                {"schemaVersion":2,"mediaType":"application/vnd.docker.distribution.manifest.v2+json",
                 "config":{"mediaType":"application/vnd.docker.container.image.v1+json","size":%d,"digest":"%s"},
                 "layers":[{"mediaType":"application/vnd.docker.image.rootfs.diff.tar.gzip","size":%d,"digest":"%s"}]}"""
                        .formatted(config.length, digest(config), layer.length, digest(layer))
                        .getBytes(StandardCharsets.UTF_8);
        contents.put(repository + "/blobs/" + digest(layer), blob(layer));
        contents.put(repository + "/blobs/" + digest(config), blob(config));
        Content manifestContent = new Content("application/vnd.docker.distribution.manifest.v2+json",
                ByteString.copyFrom(manifest));
        contents.put(repository + "/manifests/1", manifestContent);
        contents.put(repository + "/manifests/" + digest(manifest), manifestContent);
        return digest(manifest);
    }

    private static byte[] response(String status, String json) {
        return ("HTTP/1.1 " + status + "\r\nContent-Type: application/json\r\nConnection: close\r\nContent-Length: "
                + json.length() + "\r\n\r\n" + json).getBytes(StandardCharsets.US_ASCII);
    }

    /** Sets whether manifests are refused with status 429. As at Docker Hub, a HEAD request does not count. */
    void setBusy(boolean value) {
        busy = value;
    }

    /** Returns the number of requests so far. */
    int requestCount() {
        return requestCount.get();
    }

    @Override
    public void close() throws IOException {
        closed.countDown();
        server.close();
    }

    private void accept() {
        while (!server.isClosed()) {
            try {
                Socket connection = server.accept();
                Thread.ofVirtual().name("fake-registry-connection").start(() -> serve(connection));
            } catch (IOException e) {
                return; // The server socket was closed.
            }
        }
    }

    private void serve(Socket connection) {
        try (connection) {
            BufferedReader reader = new BufferedReader(
                    new InputStreamReader(connection.getInputStream(), StandardCharsets.ISO_8859_1));
            reader.mark(1);
            if (reader.read() == TLS_HANDSHAKE) {
                connection.getOutputStream().write(NO_TLS);
                return;
            }
            reader.reset();
            String request = reader.readLine();
            if (request == null) {
                return;
            }
            requestCount.incrementAndGet();
            if (request.contains("/slow/")) {
                slowRequested.countDown();
                closed.await();
            }
            connection.getOutputStream()
                    .write(busy && request.matches("GET .*/manifests/.*") ? TOO_MANY_REQUESTS : response(request));
        } catch (IOException e) {
            // The engine closed the connection.
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private byte[] response(String request) throws IOException {
        String[] parts = request.split(" ", -1);
        String path = parts[1].substring("/v2/".length());
        boolean ping = path.isEmpty();
        Content content = contents.getOrDefault(path, ping ? EMPTY : MANIFEST_UNKNOWN);
        byte[] bytes = content.bytes().toByteArray();
        ByteArrayOutputStream response = new ByteArrayOutputStream();
        String head =
                "HTTP/1.1 " + (content.equals(MANIFEST_UNKNOWN) ? "404 Not Found" : "200 OK") + "\r\nContent-Type: "
                        + content.type()
                        + "\r\nDocker-Content-Digest: " + digest(bytes) + "\r\nConnection: close\r\nContent-Length: "
                        + bytes.length + "\r\n\r\n";
        response.writeBytes(head.getBytes(StandardCharsets.UTF_8));
        if (!parts[0].equals("HEAD")) {
            response.writeBytes(bytes);
        }
        return response.toByteArray();
    }

    private static Content blob(byte[] bytes) {
        return new Content("application/octet-stream", ByteString.copyFrom(bytes));
    }

    private static byte[] gzip(byte[] bytes) throws IOException {
        ByteArrayOutputStream compressed = new ByteArrayOutputStream();
        try (GZIPOutputStream gzip = new GZIPOutputStream(compressed)) {
            gzip.write(bytes);
        }
        return compressed.toByteArray();
    }

    private static String digest(byte[] bytes) {
        try {
            return "sha256:" + HexFormat.of().formatHex(MessageDigest.getInstance("SHA-256").digest(bytes));
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException(e);
        }
    }
}
