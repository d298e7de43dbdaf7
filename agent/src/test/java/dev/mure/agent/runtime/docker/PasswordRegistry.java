package dev.mure.agent.runtime.docker;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.fail;

import dev.mure.agent.runtime.images.BlobDigest;
import dev.mure.lab.FreePorts;
import dev.mure.node.registry.ImageName;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpHeaders;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.Comparator;
import java.util.stream.Stream;
import java.util.zip.GZIPOutputStream;
import org.junit.jupiter.api.Assumptions;

/** A Docker registry on the loopback interface that requires a password. Closing it deletes its data. */
final class PasswordRegistry implements AutoCloseable {

    static final String USER = "me";
    /** Chosen so that the auth header contains a plus or a slash unless it uses URL-safe Base64. */
    static final String PASSWORD = "a>>>b???c>>>d???~~~";
    private static final String PASSWORD_HASH = "$2y$05$abcdefghijklmnopqrstuuNVXGaLYLQAVAYUR4orGBE6nEpOm8RSm";

    private static final String EXECUTABLE = "/usr/bin/docker-registry";
    private static final String MANIFEST_TYPE = "application/vnd.docker.distribution.manifest.v2+json";
    private static final String CONFIG_TYPE = "application/vnd.docker.container.image.v1+json";
    private static final String LAYER_TYPE = "application/vnd.docker.image.rootfs.diff.tar.gzip";

    private final Path directory;
    private final int port;
    private final Process process;

    /**
     * Starts the registry. If it is not installed, skips the calling test, or fails it with
     * {@code -Dmure.docker=required}.
     */
    static PasswordRegistry startOrSkip() throws IOException {
        if (!Files.isExecutable(Path.of(EXECUTABLE))) {
            String message = EXECUTABLE + " is not installed";
            if (System.getProperty("mure.docker", "auto").equals("required")) {
                fail(message);
            }
            Assumptions.abort(message);
        }
        return new PasswordRegistry();
    }

    private PasswordRegistry() throws IOException {
        directory = Files.createTempDirectory("mure-registry");
        port = FreePorts.next();
        Files.writeString(directory.resolve("users"), USER + ":" + PASSWORD_HASH + "\n");
        Path config = Files.writeString(directory.resolve("config.yml"), """
                version: 0.1
                log: {level: error, accesslog: {disabled: true}}
                storage: {filesystem: {rootdirectory: %1$s/data}, delete: {enabled: true}}
                http: {addr: "127.0.0.1:%2$d"}
                auth: {htpasswd: {realm: test, path: %1$s/users}}
                """.formatted(directory, port));
        process = new ProcessBuilder(EXECUTABLE, "serve", config.toString()).redirectErrorStream(true)
                .redirectOutput(directory.resolve("log").toFile())
                .start();
        await().until(this::isListening);
    }

    private boolean isListening() throws IOException {
        if (!process.isAlive()) {
            throw new IllegalStateException("docker-registry ended: " + Files.readString(directory.resolve("log")));
        }
        try (Socket _ = new Socket(InetAddress.getLoopbackAddress(), port)) {
            return true;
        } catch (IOException e) {
            return false;
        }
    }

    int port() {
        return port;
    }

    /** Returns `HOST:PORT`. */
    String name() {
        return "127.0.0.1:" + port;
    }

    /** Uploads an image with one layer, without an engine, and returns the digest of its manifest. */
    String push(ImageName image, String config, byte[] layer) throws IOException, InterruptedException {
        ByteArrayOutputStream compressed = new ByteArrayOutputStream();
        try (GZIPOutputStream gzip = new GZIPOutputStream(compressed)) {
            gzip.write(layer);
        }
        String configDescriptor = upload(image, CONFIG_TYPE, config.getBytes(StandardCharsets.UTF_8));
        String layerDescriptor = upload(image, LAYER_TYPE, compressed.toByteArray());
        byte[] manifest = """
                {"schemaVersion": 2, "mediaType": "%s", "config": %s, "layers": [%s]}
                """.formatted(MANIFEST_TYPE, configDescriptor, layerDescriptor).getBytes(StandardCharsets.UTF_8);
        send(request(image, "manifests/" + image.version()).header("Content-Type", MANIFEST_TYPE)
                .PUT(BodyPublishers.ofByteArray(manifest)));
        return BlobDigest.of(manifest);
    }

    /** Deletes a manifest, as a cleanup policy does. */
    void delete(ImageName image, String digest) throws IOException, InterruptedException {
        send(request(image, "manifests/" + digest).DELETE());
    }

    /** Uploads a blob and returns its descriptor. */
    private String upload(ImageName image, String mediaType, byte[] blob) throws IOException, InterruptedException {
        String digest = BlobDigest.of(blob);
        String location = send(request(image, "blobs/uploads/").POST(BodyPublishers.noBody()))
                .firstValue("Location").orElseThrow();
        send(HttpRequest.newBuilder(URI.create(location + "&digest=" + digest)).PUT(BodyPublishers.ofByteArray(blob)));
        return "{\"mediaType\": \"%s\", \"digest\": \"%s\", \"size\": %d}".formatted(mediaType, digest, blob.length);
    }

    private HttpRequest.Builder request(ImageName image, String path) {
        return HttpRequest.newBuilder(URI.create("http://" + name() + "/v2/" + image.path() + '/' + path));
    }

    private static HttpHeaders send(HttpRequest.Builder request) throws IOException, InterruptedException {
        String login = Base64.getEncoder().encodeToString((USER + ':' + PASSWORD).getBytes(StandardCharsets.UTF_8));
        try (HttpClient client = HttpClient.newHttpClient()) {
            HttpResponse<String> response =
                    client.send(request.header("Authorization", "Basic " + login).build(), BodyHandlers.ofString());
            if (response.statusCode() >= 300) {
                throw new IOException(response + ": " + response.body());
            }
            return response.headers();
        }
    }

    @Override
    public void close() throws IOException {
        process.destroyForcibly().onExit().join();
        try (Stream<Path> files = Files.walk(directory)) {
            for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                Files.delete(file);
            }
        }
    }
}
