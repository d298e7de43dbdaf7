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
        List<String> oldContainers = new ArrayList<>();
        List<String> newContainers = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            oldContainers.add(engine.create(oldImage));
            engine.start(oldContainers.getLast());
        }
        long startNanos = System.nanoTime();
        for (String container : oldContainers) {
            engine.stop(container);
            newContainers.add(engine.create(newImage));
            engine.start(newContainers.getLast());
        }
        Duration elapsed = Duration.ofNanos(System.nanoTime() - startNanos);
        oldContainers.forEach(engine::remove);
        newContainers.forEach(engine::remove);
        return elapsed;
    }
}
