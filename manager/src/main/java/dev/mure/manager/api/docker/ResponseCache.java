package dev.mure.manager.api.docker;

import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Caches the last response of one kind for as long as its inputs stay equal, because rendering JSON costs more than
 * reading the state.
 */
final class ResponseCache {

    private final AtomicReference<@Nullable Made> last = new AtomicReference<>();

    private record Made(Object source, DockerResponse answer) {}

    /** Renders a response that can be sent many times. */
    interface Rendering {
        DockerResponse make() throws DockerApiException;
    }

    /**
     * Returns the cached response, or renders a new one if the key differs.
     *
     * @param key all inputs that the response depends on
     */
    DockerResponse of(Object source, Rendering rendering) throws DockerApiException {
        Made made = last.get();
        if (made == null || !made.source.equals(source)) {
            made = new Made(source, rendering.make());
            last.set(made);
        }
        return made.answer;
    }
}
