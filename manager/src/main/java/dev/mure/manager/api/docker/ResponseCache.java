package dev.mure.manager.api.docker;

import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Caches the last response of one kind for as long as its inputs stay equal, because rendering JSON costs more than
 * reading the state.
 */
final class ResponseCache {

    private final AtomicReference<@Nullable Entry> last = new AtomicReference<>();

    private record Entry(Object key, DockerResponse response) {}

    /** Renders a response that can be sent many times. */
    interface Renderer {
        DockerResponse render() throws DockerApiException;
    }

    /**
     * Returns the cached response, or renders a new one if the key differs.
     *
     * @param key all inputs that the response depends on
     */
    DockerResponse get(Object key, Renderer renderer) throws DockerApiException {
        Entry entry = last.get();
        if (entry == null || !entry.key.equals(key)) {
            entry = new Entry(key, renderer.render());
            last.set(entry);
        }
        return entry.response;
    }
}
