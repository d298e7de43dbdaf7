package dev.mure.agent.runtime.docker;

import com.github.dockerjava.transport.DockerHttpClient;
import com.github.dockerjava.transport.DockerHttpClient.Request.Method;
import com.google.gson.JsonObject;
import com.google.gson.JsonParseException;
import com.google.gson.JsonParser;
import com.google.gson.JsonPrimitive;
import dev.mure.agent.runtime.ContainerRuntimeException;
import dev.mure.agent.runtime.docker.engine.EngineConnection;
import dev.mure.agent.runtime.docker.engine.EngineConnection.EngineApiException;
import java.io.BufferedReader;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.Locale;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Notifies subscribers of a container's health and start events. All containers share one event stream, because the
 * engine offers every event to every stream; the stream is opened on the first subscription.
 */
final class ContainerEvents implements AutoCloseable {

    private static final Logger log = LoggerFactory.getLogger(ContainerEvents.class);

    private static final String EVENTS_PATH = "/events?filters=" + URLEncoder.encode(
            "{\"type\":[\"container\"],\"event\":[\"health_status\",\"start\"],\"label\":[\"" + ContainerLabels.TASK
                    + "\"]}",
            StandardCharsets.UTF_8);
    private static final Duration RECONNECT_DELAY = Duration.ofSeconds(1);

    private final EngineConnection engine;
    private final ConcurrentHashMap<String, Subscription> subscriptions = new ConcurrentHashMap<>();
    private final AtomicBoolean started = new AtomicBoolean();
    private final Thread reader;

    ContainerEvents(EngineConnection engine) {
        this.engine = engine;
        this.reader = Thread.ofVirtual().name("docker-events").unstarted(this::readEvents);
    }

    /**
     * Subscribes to a container's events; no later event is missed. At most one subscription per container may be open.
     */
    Subscription subscribe(String containerId) {
        Subscription subscription = new Subscription(containerId);
        subscriptions.put(containerId, subscription);
        if (started.compareAndSet(false, true)) {
            reader.start();
        }
        return subscription;
    }

    /**
     * Returns the numbers of the signals that the engine's event history has for the container within the given past
     * interval, with {@link SignalMasks#UNKNOWN} for an event that names none.
     */
    Set<Integer> signalsSent(String containerId, Instant from, Instant to)
            throws ContainerRuntimeException, InterruptedException {
        String filters = "{\"type\":[\"container\"],\"event\":[\"kill\"],\"container\":[\"" + containerId + "\"]}";
        try {
            return engine.stream("past events", Method.GET, "/events?since=" + timestamp(from) + "&until="
                    + timestamp(to) + "&filters=" + URLEncoder.encode(filters, StandardCharsets.UTF_8),
                    response -> new BufferedReader(
                            new InputStreamReader(response.getBody(), StandardCharsets.UTF_8)).lines()
                            .filter(event -> actorId(event).equals(containerId))
                            .map(ContainerEvents::signal)
                            .collect(Collectors.toSet()));
        } catch (EngineApiException e) {
            log.debug("Cannot determine whether container {} received a signal", containerId, e);
            return Set.of();
        }
    }

    private static int signal(String event) {
        return actor(event).get("Attributes") instanceof JsonObject attributes
                && attributes.get("signal") instanceof JsonPrimitive signal
                        ? SignalMasks.number(signal.getAsString())
                        : SignalMasks.UNKNOWN;
    }

    private static String timestamp(Instant time) {
        return String.format(Locale.ROOT, "%d.%09d", time.getEpochSecond(), time.getNano());
    }

    @Override
    public void close() {
        started.set(true);
        reader.interrupt();
    }

    /** A subscription to one container's events. */
    final class Subscription implements AutoCloseable {

        private final String containerId;
        private final Semaphore wakeups = new Semaphore(0);

        private Subscription(String containerId) {
            this.containerId = containerId;
        }

        /** Waits until an event may have occurred since the last call, at most for the timeout. */
        void await(Duration timeout) throws InterruptedException {
            if (wakeups.tryAcquire(timeout.toNanos(), TimeUnit.NANOSECONDS)) {
                wakeups.drainPermits();
            }
        }

        @Override
        public void close() {
            subscriptions.remove(containerId, this);
        }
    }

    private void readEvents() {
        try {
            while (true) {
                try {
                    var _ = engine.stream("events", Method.GET, EVENTS_PATH, this::deliver);
                } catch (ContainerRuntimeException | EngineApiException e) {
                    log.debug("Event stream of the engine failed; retrying", e);
                }
                Thread.sleep(RECONNECT_DELAY);
            }
        } catch (InterruptedException e) {
            log.debug("Closed");
        }
    }

    private boolean deliver(DockerHttpClient.Response response) throws IOException {
        // Events from before this connection were missed, so wake all subscribers.
        subscriptions.values().forEach(subscription -> subscription.wakeups.release());
        BufferedReader lines = new BufferedReader(new InputStreamReader(response.getBody(), StandardCharsets.UTF_8));
        for (String line = lines.readLine(); line != null; line = lines.readLine()) {
            Subscription subscription = subscriptions.get(actorId(line));
            if (subscription != null) {
                subscription.wakeups.release();
            }
        }
        throw new EOFException("the engine closed the event stream");
    }

    /** Returns the id of an event's container or volume; empty for a malformed event, which must not abort the stream. */
    static String actorId(String event) {
        return actor(event).get("ID") instanceof JsonPrimitive id ? id.getAsString() : "";
    }

    private static JsonObject actor(String event) {
        try {
            return JsonParser.parseString(event) instanceof JsonObject object
                    && object.get("Actor") instanceof JsonObject actor ? actor : new JsonObject();
        } catch (JsonParseException e) {
            log.debug("Malformed engine event: {}", event, e);
            return new JsonObject();
        }
    }
}
