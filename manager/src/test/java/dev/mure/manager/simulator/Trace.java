package dev.mure.manager.simulator;

import java.util.function.Supplier;

/** Optional line-by-line log of a simulation. */
final class Trace {

    private final StringBuilder lines = new StringBuilder();
    private final boolean enabled;
    private final Timeline timeline;

    Trace(boolean enabled, Timeline timeline) {
        this.enabled = enabled;
        this.timeline = timeline;
    }

    void log(Supplier<String> line) {
        if (enabled) {
            lines.append("%9d ".formatted(timeline.now())).append(line.get()).append('\n');
        }
    }

    @Override
    public String toString() {
        return lines.toString();
    }
}
