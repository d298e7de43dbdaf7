package dev.mure.agent.dockerapi;

import com.google.gson.JsonObject;
import dev.mure.agent.dockerapi.Backend.Exchange;
import io.netty.handler.codec.http.DefaultHttpHeaders;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Merges the events of the engine and of the manager into one stream of lines. */
final class EventStream {

    private static final Logger log = LoggerFactory.getLogger(EventStream.class);

    private static final Set<String> CLUSTER_TYPES = Set.of("service", "node", "secret", "config", "network");

    private final ClientConnection client;
    private final Backends backends;
    /**
     * Cluster ids by bridge id. Entries are never evicted, because a bridge no longer exists when its last event
     * arrives.
     */
    private final Map<String, String> clusterIds = new HashMap<>();

    EventStream(ClientConnection client, Backends backends) {
        this.client = client;
        this.backends = backends;
    }

    /** False if the filters match only engine events; such a stream must not depend on the manager. */
    static boolean includesCluster(FilterParameter filters) {
        return filters.allows("type", CLUSTER_TYPES::contains) && filters.allows("scope", "swarm"::equals)
                && Stream.of("container", "image", "volume", "plugin", "daemon")
                        .allMatch(key -> filters.get(key).isEmpty());
    }

    /** Streams events until either source ends, so that a client that reconnects with {@code since} misses nothing. */
    void serve(ProxyRequest request) throws IOException {
        FilterParameter filters = FilterParameter.of(request);
        ProxyRequest engineRequest = request.asGet();
        if (filters.allows("type", "network"::equals)) {
            EngineNetworks networks = EngineNetworks.list(backends.engine());
            clusterIds.putAll(networks.clusterIds());
            engineRequest = networks.withBridgesInFilter(engineRequest);
        }
        try (Exchange engine = open(backends.engine(), engineRequest)) {
            // Makes the client reconnect to the next agent instead of keeping this process alive.
            client.onShutdown(engine::close);
            if (backends.node().isManager() && includesCluster(filters)) {
                try (Exchange manager = open(backends.managerForMerge(), request.asGet())) {
                    client.onShutdown(manager::close);
                    beginResponse();
                    merge(engine, manager, request.query("until").filter(until -> !until.isEmpty()).isPresent());
                }
            } else {
                beginResponse();
                copyLines(engine, this::translate);
            }
            client.endResponse();
        }
    }

    private static Exchange open(Backend backend, ProxyRequest request) throws ApiException {
        Exchange exchange = backend.open(request);
        if (exchange.head().status().equals(HttpResponseStatus.OK)) {
            exchange.channel().setTimeout(BlockingChannel.NO_TIMEOUT);
            return exchange;
        }
        try (exchange) {
            throw new ApiException(exchange.readAll());
        } catch (IOException e) {
            throw backend.toApiException(e);
        }
    }

    private void beginResponse() throws IOException {
        client.beginResponse(HttpResponseStatus.OK, new DefaultHttpHeaders().set("Content-Type", "application/json"));
    }

    /**
     * @param finite true if both sources end by themselves
     */
    private void merge(Exchange engine, Exchange manager, boolean finite) throws IOException {
        Thread clusterEventsThread = Thread.ofVirtual().name("docker-cluster-events").start(() -> {
            copyLines(manager, Optional::of);
            if (!finite) {
                engine.close();
            }
        });
        copyLines(engine, this::translate);
        if (!finite) {
            manager.close();
        }
        try {
            clusterEventsThread.join();
        } catch (InterruptedException e) {
            throw BlockingChannel.interruptedException();
        }
    }

    /** Writes each line as one chunk, so that lines of the two sources never interleave. */
    private void copyLines(Exchange source, Function<String, Optional<String>> translation) {
        ByteArrayOutputStream line = new ByteArrayOutputStream();
        BlockingChannel channel = source.channel();
        try {
            for (Optional<byte[]> chunk = channel.readContent(); chunk.isPresent(); chunk = channel.readContent()) {
                for (byte next : chunk.get()) {
                    if (next != '\n') {
                        line.write(next);
                        continue;
                    }
                    Optional<String> event = translation.apply(line.toString(StandardCharsets.UTF_8));
                    line.reset();
                    if (event.isPresent()) {
                        client.writeContent((event.get() + "\n").getBytes(StandardCharsets.UTF_8));
                    }
                }
            }
        } catch (IOException e) {
            log.debug("Event stream ended", e);
        }
    }

    /**
     * Drops the events of a Docker Swarm that the engine itself is in, and presents bridges as their overlay networks.
     */
    private Optional<String> translate(String line) {
        JsonObject event = JsonFields.parseObject(line).orElseGet(JsonObject::new);
        if (JsonFields.string(event, "scope").equals("swarm")) {
            return Optional.empty();
        }
        if (!JsonFields.string(event, "Type").equals("network")) {
            return Optional.of(line);
        }
        if (JsonFields.string(event, "Action").equals("create")) {
            try {
                clusterIds.putAll(EngineNetworks.list(backends.engine()).clusterIds());
            } catch (ApiException e) {
                log.debug("Listing the engine's networks failed", e);
            }
        }
        JsonObject actor = JsonFields.object(event, "Actor");
        String clusterId = clusterIds.get(JsonFields.string(actor, "ID"));
        if (clusterId == null) {
            return Optional.of(line);
        }
        actor.addProperty("ID", clusterId);
        JsonFields.object(actor, "Attributes").addProperty("type", "overlay");
        return Optional.of(event.toString());
    }
}
