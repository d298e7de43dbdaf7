package dev.mure.agent.runtime.docker.engine;

import com.github.dockerjava.api.DockerClient;
import com.github.dockerjava.api.exception.DockerException;
import com.github.dockerjava.core.DefaultDockerClientConfig;
import com.github.dockerjava.core.DockerClientConfig;
import com.github.dockerjava.core.DockerClientImpl;
import com.github.dockerjava.httpclient5.ApacheDockerHttpClient;
import com.github.dockerjava.transport.DockerHttpClient;
import com.google.gson.Gson;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParseException;
import com.google.gson.JsonParser;
import dev.mure.agent.json.JsonView;
import dev.mure.agent.runtime.ContainerRuntimeException;
import dev.mure.agent.runtime.TimedCall;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Client for one container engine. Changes use the docker-java commands, and queries {@link EngineQueries}. Streams are read directly on the calling
 * thread, because the library would use one thread per stream. Transport failures of every kind are mapped to one
 * exception.
 */
public final class EngineConnection implements AutoCloseable {

    private static final Logger log = LoggerFactory.getLogger(EngineConnection.class);

    /** One connection per running container, to wait for its exit, plus some for all other calls. */
    private static final int MAX_CONNECTIONS = 4_096;
    private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(5);
    private static final Duration PING_TIMEOUT = Duration.ofSeconds(20);
    private static final int OK = 200;
    private static final Gson GSON = new Gson();

    private final String address;
    private final DockerClientConfig config;
    private final DockerHttpClient http;
    private final AtomicInteger unreachableCount = new AtomicInteger();
    /**
     * Empty until the API version is negotiated. Reset when the engine is unreachable, because it may come back as a
     * different version.
     */
    private volatile Optional<VersionedClient> versionedClient = Optional.empty();

    /**
     * A client bound to the negotiated API version.
     *
     * @param version empty if the engine reports no version
     */
    private record VersionedClient(Optional<ApiVersion> version, DockerClient client) {

        /** Returns the version prefix of request paths. */
        String pathPrefix() {
            return version.map(apiVersion -> "/v" + apiVersion).orElse("");
        }
    }

    /** An error response from the engine, with its HTTP status and message, or a response that cannot be read. */
    public static final class EngineApiException extends Exception {

        private static final long serialVersionUID = 1L;

        private final int status;
        private final String reason;

        EngineApiException(int status, String reason) {
            super(reason);
            this.status = status;
            this.reason = reason;
        }

        public int status() {
            return status;
        }

        /** True if the engine reported success. It would send the same response again. */
        public boolean isUnreadable() {
            return status == OK;
        }

        public String reason() {
            return reason;
        }
    }

    /** Reads the response of a streaming call. */
    @FunctionalInterface
    public interface Reader<T> {
        T read(DockerHttpClient.Response response) throws IOException;
    }

    /**
     * Creates the client without connecting.
     *
     * @param address `unix:///path` or `tcp://host:port`
     */
    public EngineConnection(String address) {
        this.address = address;
        this.config = configBuilder().build();
        this.http = newHttpClient();
    }

    /** Returns the engine's socket; empty if it is reached over TCP. */
    public Optional<Path> socket() {
        return Optional.of(config.getDockerHost()).filter(host -> "unix".equals(host.getScheme()))
                .map(host -> Path.of(host.getPath()));
    }

    /** Ignores the user's `config.json`: the library reads it only once, and a malformed file would crash the agent. */
    private DefaultDockerClientConfig.Builder configBuilder() {
        return DefaultDockerClientConfig.createDefaultConfigBuilder().withDockerHost(address)
                .withDockerConfig("/dev/null");
    }

    private DockerHttpClient newHttpClient() {
        return new ApacheDockerHttpClient.Builder().dockerHost(config.getDockerHost())
                .sslConfig(config.getSSLConfig())
                .maxConnections(MAX_CONNECTIONS)
                .connectionTimeout(CONNECT_TIMEOUT)
                .build();
    }

    /**
     * Pings the engine on a new connection. An engine that is shutting down accepts no new connections, but still
     * reports container exits on existing ones.
     *
     * @throws ContainerRuntimeException UNREACHABLE if the engine does not respond
     */
    public void requireReachable() throws ContainerRuntimeException, InterruptedException {
        String operation = "ping";
        try {
            String _ = TimedCall.run(operation, PING_TIMEOUT, () -> {
                try (DockerHttpClient fresh = newHttpClient()) {
                    return ping(fresh);
                }
            });
        } catch (RuntimeException e) {
            throw unreachable(operation, e);
        }
    }

    /** Returns the newest API version that the engine supports; empty if it reports none. */
    private static String ping(DockerHttpClient http) {
        DockerHttpClient.Request ping =
                DockerHttpClient.Request.builder().method(DockerHttpClient.Request.Method.GET).path("/_ping").build();
        try (DockerHttpClient.Response response = http.execute(ping)) {
            return Objects.requireNonNullElse(response.getHeader("Api-Version"), "");
        }
    }

    /** Returns the number of times the engine was unreachable. Engine data cached before the last time may be stale. */
    public int unreachableCount() {
        return unreachableCount.get();
    }

    /**
     * Returns the negotiated API version. Use it only inside {@link #call}, because it may have to query the engine.
     */
    public Optional<ApiVersion> version() {
        return versionedClient().version();
    }

    private VersionedClient versionedClient() {
        Optional<VersionedClient> cached = versionedClient;
        if (cached.isPresent()) {
            return cached.get();
        }
        Optional<ApiVersion> version = ApiVersion.negotiate(ping(http));
        DockerClientConfig versionedConfig =
                configBuilder().withApiVersion(version.map(ApiVersion::toString).orElse(""))
                        .build();
        VersionedClient negotiated = new VersionedClient(version, DockerClientImpl.getInstance(versionedConfig, http));
        versionedClient = Optional.of(negotiated);
        return negotiated;
    }

    /**
     * Executes a call with the docker-java client.
     *
     * @param operation a description of the call, for error messages
     * @throws EngineApiException if the engine responds with an error
     * @throws ContainerRuntimeException UNREACHABLE if the engine does not respond
     */
    public <T> T call(String operation, Duration timeout, Function<DockerClient, T> call)
            throws EngineApiException, ContainerRuntimeException, InterruptedException {
        try {
            return TimedCall.run(operation, timeout, () -> call.apply(versionedClient().client()));
        } catch (DockerException e) {
            throw parseError(e.getHttpStatus(), Objects.requireNonNullElse(e.getMessage(), ""));
        } catch (RuntimeException e) {
            throw unreachable(operation, e);
        }
    }

    /** Executes a call and discards its result. */
    public void run(String operation, Duration timeout, Function<DockerClient, ?> call)
            throws EngineApiException, ContainerRuntimeException, InterruptedException {
        Object _ = call(operation, timeout, call.andThen(_ -> Boolean.TRUE));
    }

    /** Returns the reader of the engine's objects. */
    public EngineQueries query(Duration timeout) {
        return new EngineQueries(this, timeout);
    }

    /** Creates an object from a request that docker-java cannot express, and returns its id. Fails like {@link #call}. */
    public String create(String operation, Duration timeout, String path, Map<String, Object> body)
            throws EngineApiException, ContainerRuntimeException, InterruptedException {
        return exchange(operation, timeout, DockerHttpClient.Request.builder()
                .method(DockerHttpClient.Request.Method.POST).putHeader("Content-Type", "application/json")
                .bodyBytes(GSON.toJson(body).getBytes(StandardCharsets.UTF_8)), path,
                json -> JsonView.strict(json).string("Id"));
    }

    /** Requests a JSON document. Fails like {@link #call}. */
    public <T> T get(String operation, Duration timeout, String path, Function<JsonElement, T> reader)
            throws EngineApiException, ContainerRuntimeException, InterruptedException {
        return exchange(operation, timeout,
                DockerHttpClient.Request.builder().method(DockerHttpClient.Request.Method.GET), path, reader);
    }

    /** Parses the response only once it is complete, because an engine that has answered is not unreachable. */
    private <T> T exchange(String operation, Duration timeout, DockerHttpClient.Request.Builder request, String path,
            Function<JsonElement, T> reader)
            throws EngineApiException, ContainerRuntimeException, InterruptedException {
        String body = call(operation, timeout, _ -> {
            try (DockerHttpClient.Response response =
                    http.execute(request.path(versionedClient().pathPrefix() + path).build())) {
                String text = new String(response.getBody().readAllBytes(), StandardCharsets.UTF_8);
                if (response.getStatusCode() >= 300) {
                    throw new DockerException(text, response.getStatusCode());
                }
                return text;
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        });
        try {
            return reader.apply(JsonParser.parseString(body));
        } catch (JsonParseException e) {
            throw new EngineApiException(OK, "the container engine's response is unreadable (" + operation + "): "
                    + String.valueOf(e.getMessage()).lines().findFirst().orElse(""));
        }
    }

    /** Executes a call with a streaming response, which is read on the calling thread without a timeout. */
    public <T> T stream(String operation, DockerHttpClient.Request.Method method, String path, Reader<T> reader)
            throws EngineApiException, ContainerRuntimeException, InterruptedException {
        return stream(operation, method, path, Map.of(), reader);
    }

    /** Executes a streaming call with additional request headers. */
    public <T> T stream(String operation, DockerHttpClient.Request.Method method, String path,
            Map<String, String> headers,
            Reader<T> reader) throws EngineApiException, ContainerRuntimeException, InterruptedException {
        return execute(operation, DockerHttpClient.Request.builder().method(method).putAllHeaders(headers),
                () -> versionedClient().pathPrefix() + path, reader);
    }

    /**
     * Executes a streaming GET with another API version than the negotiated one.
     *
     * @throws EngineApiException with status 400 if the engine does not support the version
     */
    public <T> T getWithVersion(String operation, ApiVersion version, String path, Reader<T> reader)
            throws EngineApiException, ContainerRuntimeException, InterruptedException {
        return execute(operation, DockerHttpClient.Request.builder().method(DockerHttpClient.Request.Method.GET),
                () -> "/v" + version + path, reader);
    }

    /** Posts a streaming request body, which is sent on the calling thread without a timeout. */
    public <T> T upload(String operation, String path, Map<String, String> headers, InputStream body, Reader<T> reader)
            throws EngineApiException, ContainerRuntimeException, InterruptedException {
        return execute(operation, DockerHttpClient.Request.builder().method(DockerHttpClient.Request.Method.POST)
                .putAllHeaders(headers).body(body), () -> versionedClient().pathPrefix() + path, reader);
    }

    /** The path is computed lazily, because negotiating its version may fail like the request itself. */
    private <T> T execute(String operation, DockerHttpClient.Request.Builder request, Supplier<String> path,
            Reader<T> reader) throws EngineApiException, ContainerRuntimeException, InterruptedException {
        try (DockerHttpClient.Response response = http.execute(request.path(path.get()).build())) {
            int status = response.getStatusCode();
            if (status >= 300) {
                throw parseError(status, new String(response.getBody().readAllBytes(), StandardCharsets.UTF_8));
            }
            return reader.read(response);
        } catch (IOException | RuntimeException e) {
            if (Thread.interrupted()) {
                InterruptedException interrupted = new InterruptedException(operation);
                interrupted.initCause(e);
                throw interrupted;
            }
            throw unreachable(operation, e);
        }
    }

    @Override
    public void close() {
        try {
            http.close();
        } catch (IOException e) {
            log.debug("Closing the connections to {} failed", address, e);
        }
    }

    private ContainerRuntimeException unreachable(String operation, Exception e) {
        unreachableCount.incrementAndGet();
        versionedClient = Optional.empty();
        Throwable root = e;
        while (root.getCause() != null) {
            root = root.getCause();
        }
        return new ContainerRuntimeException(ContainerRuntimeException.Kind.UNREACHABLE,
                "container engine at " + address + " does not answer (" + operation + "): " + root.getMessage(), e);
    }

    /** Parses an error response. The engine's errors are JSON: {@code {"message":"..."}}. */
    public static EngineApiException parseError(int status, String body) {
        String text = body.strip();
        // docker-java prefixes the body with the status.
        String json = text.startsWith("Status ") && text.contains(": ") ? text.substring(text.indexOf(": ") + 2) : text;
        try {
            if (JsonParser.parseString(json) instanceof JsonObject object && object.has("message")) {
                return new EngineApiException(status, object.get("message").getAsString().strip());
            }
        } catch (JsonParseException | IllegalStateException | UnsupportedOperationException e) {
            log.debug("Cannot parse the engine's error response: {}", json, e);
        }
        return new EngineApiException(status, json.isEmpty() ? "HTTP status " + status : json);
    }
}
