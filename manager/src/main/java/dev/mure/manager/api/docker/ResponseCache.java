package dev.mure.manager.api.docker;

import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;
import java.time.Duration;

/**
 * Caches the last response about each subject for as long as its inputs stay equal, because rendering JSON costs more
 * than reading the state. All clients share it, so their number does not affect its size.
 */
final class ResponseCache {

    private static final int MAX_BYTES = 4 << 20;
    /** Stands for the objects around a response, so that many tiny ones count too. */
    private static final int ENTRY_BYTES = 1 << 10;

    private final Cache<String, Entry> entries = CacheBuilder.newBuilder()
            .concurrencyLevel(1)
            .maximumWeight(MAX_BYTES)
            .<String, Entry>weigher((subject, entry) -> ENTRY_BYTES + subject.length() + entry.response.body().size())
            // A task's message may depend on the time.
            .expireAfterWrite(Duration.ofSeconds(10))
            .build();

    private record Entry(Object inputs, DockerResponse.Buffered response) {}

    /**
     * Returns the cached response, or renders a new one if the inputs differ.
     *
     * @param inputs all that the response depends on, besides the subject
     */
    DockerResponse.Document get(String subject, Object inputs, DockerResponse.Renderer renderer)
            throws DockerApiException {
        Entry entry = entries.getIfPresent(subject);
        if (entry != null && entry.inputs.equals(inputs)) {
            return entry.response;
        }
        DockerResponse.Document response = renderer.render();
        if (response instanceof DockerResponse.Buffered complete) {
            entries.put(subject, new Entry(inputs, complete));
        }
        return response;
    }
}
