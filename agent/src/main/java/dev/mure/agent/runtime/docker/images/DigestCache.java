package dev.mure.agent.runtime.docker.images;

import dev.mure.node.registry.ImageName;
import java.util.LinkedHashMap;
import java.util.Optional;
import java.util.SequencedMap;

/**
 * A bounded cache of image metadata, keyed by digest. The metadata is immutable, and registries rate-limit requests.
 */
final class DigestCache<T> {

    private static final int CAPACITY = 500;

    private final SequencedMap<String, T> entries = new LinkedHashMap<>();

    synchronized Optional<T> get(ImageName image) {
        return Optional.ofNullable(entries.get(key(image)));
    }

    synchronized void put(ImageName image, T value) {
        entries.putLast(key(image), value);
        if (entries.size() > CAPACITY) {
            entries.pollFirstEntry();
        }
    }

    private static String key(ImageName image) {
        return image.name() + '@' + image.digest().orElseThrow();
    }
}
