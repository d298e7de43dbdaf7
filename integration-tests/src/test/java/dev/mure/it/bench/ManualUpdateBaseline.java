package dev.mure.it.bench;

import dev.mure.it.docker.EngineApi;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * Replaces containers as an operator would without Mure: one at a time, stops the old container, then creates and
 * starts the new one.
 */
final class ManualUpdateBaseline {

    private final EngineApi engine;

    ManualUpdateBaseline(EngineApi engine) {
        this.engine = engine;
    }

    /** Starts containers of the old image, then measures how long it takes to replace them all. */
    Duration replace(String oldImage, String newImage, int count) {
        List<String> old = new ArrayList<>();
        List<String> replaced = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            old.add(engine.create(oldImage));
            engine.start(old.getLast());
        }
        long started = System.nanoTime();
        for (String container : old) {
            engine.stop(container);
            replaced.add(engine.create(newImage));
            engine.start(replaced.getLast());
        }
        Duration took = Duration.ofNanos(System.nanoTime() - started);
        old.forEach(engine::remove);
        replaced.forEach(engine::remove);
        return took;
    }
}
