package dev.mure.agent.runtime.docker.engine;

import com.github.dockerjava.api.DockerClient;
import com.github.dockerjava.api.exception.DockerException;
import com.github.dockerjava.core.DefaultDockerClientConfig;
import com.github.dockerjava.core.DockerClientConfig;
import com.github.dockerjava.core.DockerClientImpl;
import com.github.dockerjava.httpclient5.ApacheDockerHttpClient;
import com.github.dockerjava.transport.DockerHttpClient;
import com.google.gson.JsonObject;
import com.google.gson.JsonParseException;
import com.google.gson.JsonParser;
import dev.mure.agent.runtime.TimedCall;
import dev.mure.agent.runtime.ContainerRuntimeException;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Calls of one engine: typed ones by the library's commands, and streams read directly on the calling thread, for which the
 * library would take a thread each. Makes one kind of failure of all that can go wrong.
 */
public final class EngineConnection implements AutoCloseable {

    private static final Logger log = LoggerFactory.getLogger(EngineConnection.class);

    /** One connection per running container, which waits for its end, and some for everything else. */
    private static final int MAX_CONNECTIONS = 4_096;
    private static final Duration CONNECT_LIMIT = Duration.ofSeconds(5);
    private static final Duration PING_LIMIT = Duration.ofSeconds(20);

    private final String address;
    private final DockerClientConfig config;
    private final DockerHttpClient http;
    private final AtomicInteger losses = new AtomicInteger();
    /** Empty until the engine has told its version, and again when it was out of reach: another one may come back. */
    private volatile Optional<Dialect> dialect = Optional.empty();

    /**
     * How to talk to the engine that is there.
     *
     * @param version
     *            empty if the engine does not say any
     */
    private record Dialect(Optional<ApiVersion> version, DockerClient client) {

        /** What paths begin with. */
        String prefix() {
            return version.map(spoken -> "/v" + spoken).orElse("");
        }
    }

    /** A call that the engine refused, with its HTTP status and its own words. */
    public static final class Refused extends Exception {

        private static final long serialVersionUID = 1L;

        private final int status;
        private final String reason;

        Refused(int status, String reason) {
            super(reason);
            this.status = status;
            this.reason = reason;
        }

        public int status() {
            return status;
        }

        public String reason() {
            return reason;
        }
    }

    /** Reads the answer to a streamed call. */
    @FunctionalInterface
    public interface Reader<T> {
        T read(DockerHttpClient.Response response) throws IOException;
    }

    /**
     * Does not connect yet.
     *
     * @param address
     *            `unix:///path` or `tcp://host:port`
     */
    public EngineConnection(String address) {
        this.address = address;
        this.config = builder().build();
        this.http = open();
    }

    /** Without the user's `config.json`, which the library reads only once, and which ends the agent if it is broken. */
    private DefaultDockerClientConfig.Builder builder() {
        return DefaultDockerClientConfig.createDefaultConfigBuilder().withDockerHost(address)
                .withDockerConfig("/dev/null");
    }

    private DockerHttpClient open() {
        return new ApacheDockerHttpClient.Builder().dockerHost(config.getDockerHost())
                .sslConfig(config.getSSLConfig())
                .maxConnections(MAX_CONNECTIONS)
                .connectionTimeout(CONNECT_LIMIT)
                .build();
    }

    /**
     * Asks on a new connection. An engine that is shutting down takes none any more, while it still tells of ends on those that it has.
     *
     * @throws ContainerRuntimeException
     *             UNREACHABLE when it does not answer
     */
    public void requireOpen() throws ContainerRuntimeException, InterruptedException {
        String what = "ping";
        try {
            String _ = TimedCall.make(what, PING_LIMIT, () -> {
                try (DockerHttpClient fresh = open()) {
                    return ping(fresh);
                }
            });
        } catch (RuntimeException e) {
            throw unreachable(what, e);
        }
    }

    /** The newest version of its API that the engine knows; empty if it does not say. */
    private static String ping(DockerHttpClient http) {
        DockerHttpClient.Request ping =
                DockerHttpClient.Request.builder().method(DockerHttpClient.Request.Method.GET).path("/_ping").build();
        try (DockerHttpClient.Response response = http.execute(ping)) {
            return Objects.requireNonNullElse(response.getHeader("Api-Version"), "");
        }
    }

    /** How often the engine was out of reach. What was learned of it before the last time may not be true any more. */
    public int losses() {
        return losses.get();
    }

    /** The version of the API that is spoken; for use within {@link #call}, as the engine may have to be asked. */
    public Optional<ApiVersion> version() {
        return dialect().version();
    }

    private Dialect dialect() {
        Optional<Dialect> known = dialect;
        if (known.isPresent()) {
            return known.get();
        }
        Optional<ApiVersion> version = ApiVersion.common(ping(http));
        DockerClientConfig versioned = builder().withApiVersion(version.map(ApiVersion::toString).orElse(""))
                .build();
        Dialect found = new Dialect(version, DockerClientImpl.getInstance(versioned, http));
        dialect = Optional.of(found);
        return found;
    }

    /**
     * A call of the library's client.
     *
     * @param what
     *            the call in words, for messages
     * @throws Refused
     *             the engine's answer, when it is an error
     * @throws ContainerRuntimeException
     *             UNREACHABLE
     */
    public <T> T call(String what, Duration limit, Function<DockerClient, T> call)
            throws Refused, ContainerRuntimeException, InterruptedException {
        try {
            return TimedCall.make(what, limit, () -> call.apply(dialect().client()));
        } catch (DockerException e) {
            throw refused(e.getHttpStatus(), Objects.requireNonNullElse(e.getMessage(), ""));
        } catch (RuntimeException e) {
            throw unreachable(what, e);
        }
    }

    /** A call without a useful answer. */
    public void run(String what, Duration limit, Function<DockerClient, ?> call)
            throws Refused, ContainerRuntimeException, InterruptedException {
        Object _ = call(what, limit, call.andThen(_ -> Boolean.TRUE));
    }

    /** A call whose answer comes bit by bit, read on the calling thread for as long as it takes. */
    public <T> T stream(String what, DockerHttpClient.Request.Method method, String path, Reader<T> reader)
            throws Refused, ContainerRuntimeException, InterruptedException {
        return stream(what, method, path, Map.of(), reader);
    }

    /** The same with headers. */
    public <T> T stream(String what, DockerHttpClient.Request.Method method, String path, Map<String, String> headers,
            Reader<T> reader) throws Refused, ContainerRuntimeException, InterruptedException {
        try (DockerHttpClient.Response response = http.execute(DockerHttpClient.Request.builder().method(method)
                .path(dialect().prefix() + path).putAllHeaders(headers).build())) {
            int status = response.getStatusCode();
            if (status >= 300) {
                throw refused(status, new String(response.getBody().readAllBytes(), StandardCharsets.UTF_8));
            }
            return reader.read(response);
        } catch (IOException | RuntimeException e) {
            if (Thread.interrupted()) {
                InterruptedException interrupted = new InterruptedException(what);
                interrupted.initCause(e);
                throw interrupted;
            }
            throw unreachable(what, e);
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

    private ContainerRuntimeException unreachable(String what, Exception e) {
        losses.incrementAndGet();
        dialect = Optional.empty();
        Throwable root = e;
        while (root.getCause() != null) {
            root = root.getCause();
        }
        return new ContainerRuntimeException(ContainerRuntimeException.Kind.UNREACHABLE,
                "container engine at " + address + " does not answer (" + what + "): " + root.getMessage(), e);
    }

    /** The engine's errors are JSON: {@code {"message":"..."}}. */
    public static Refused refused(int status, String body) {
        String text = body.strip();
        // The library puts the status before the body.
        String json = text.startsWith("Status ") && text.contains(": ") ? text.substring(text.indexOf(": ") + 2) : text;
        try {
            if (JsonParser.parseString(json) instanceof JsonObject object && object.has("message")) {
                return new Refused(status, object.get("message").getAsString().strip());
            }
        } catch (JsonParseException | IllegalStateException | UnsupportedOperationException e) {
            log.debug("Not an engine's error: {}", json, e);
        }
        return new Refused(status, json.isEmpty() ? "HTTP status " + status : json);
    }
}
