package dev.mure.agent.runtime.docker;

import com.github.dockerjava.transport.DockerHttpClient;
import com.github.dockerjava.transport.DockerHttpClient.Request.Method;
import dev.mure.agent.runtime.ContainerRuntimeException;
import dev.mure.agent.runtime.docker.engine.EngineConnection;
import dev.mure.agent.runtime.docker.engine.EngineConnection.EngineApiException;
import java.io.BufferedReader;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.InterruptedIOException;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Keeps the names of an engine's volumes current, by listing them after each event that creates or deletes one. */
final class VolumeWatcher implements AutoCloseable {

    private static final Logger log = LoggerFactory.getLogger(VolumeWatcher.class);

    private static final String EVENTS_PATH = "/events?filters="
            + URLEncoder.encode("{\"type\":[\"volume\"],\"event\":[\"create\",\"destroy\"]}", StandardCharsets.UTF_8);
    private static final Duration RECONNECT_DELAY = Duration.ofSeconds(5);

    private final EngineConnection engine;
    private final AtomicBoolean started = new AtomicBoolean();
    private final Thread reader;
    private volatile Optional<List<String>> names = Optional.empty();

    VolumeWatcher(EngineConnection engine) {
        this.engine = engine;
        this.reader = Thread.ofVirtual().name("docker-volumes").unstarted(this::readEvents);
    }

    /** Starts watching at the first call. */
    Optional<List<String>> names() {
        if (started.compareAndSet(false, true)) {
            reader.start();
        }
        return names;
    }

    @Override
    public void close() {
        started.set(true);
        reader.interrupt();
    }

    private void readEvents() {
        try {
            while (true) {
                try {
                    var _ = engine.stream("volume events", Method.GET, EVENTS_PATH, this::follow);
                } catch (ContainerRuntimeException | EngineApiException e) {
                    log.debug("Event stream of the engine failed; retrying", e);
                }
                Thread.sleep(RECONNECT_DELAY);
            }
        } catch (InterruptedException e) {
            log.debug("Closed");
        }
    }

    private boolean follow(DockerHttpClient.Response response) throws IOException {
        BufferedReader events = new BufferedReader(new InputStreamReader(response.getBody(), StandardCharsets.UTF_8));
        list();
        for (String event = events.readLine(); event != null; event = events.readLine()) {
            // Most events are about the anonymous volumes of tasks.
            if (!EngineVolumes.isAnonymous(ContainerEvents.actorId(event))) {
                list();
            }
        }
        throw new EOFException("the engine closed the event stream");
    }

    private void list() throws IOException {
        try {
            names = Optional.of(new EngineVolumes(engine).listNamed().stream().sorted().toList());
        } catch (ContainerRuntimeException e) {
            throw new IOException(e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException();
        }
    }
}
