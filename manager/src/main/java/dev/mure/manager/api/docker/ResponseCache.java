package dev.mure.manager.api.docker;

import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/** The last answer of a kind, which is good again as long as what it was made of stays equal: to write JSON costs more than to read the state. */
final class ResponseCache {

    private final AtomicReference<@Nullable Made> last = new AtomicReference<>();

    private record Made(Object source, DockerResponse answer) {}

    /** Makes an answer that can be sent many times. */
    interface Rendering {
        DockerResponse make() throws DockerApiException;
    }

    /** @param source all that the answer depends on */
    DockerResponse of(Object source, Rendering rendering) throws DockerApiException {
        Made made = last.get();
        if (made == null || !made.source.equals(source)) {
            made = new Made(source, rendering.make());
            last.set(made);
        }
        return made.answer;
    }
}
