package dev.mure.agent.runtime;

/** What the health checks say of a task's container. */
public sealed interface ContainerHealth {

    /** It has no check. */
    record None() implements ContainerHealth {}

    /** No check has succeeded yet, and not enough have failed. */
    record Starting() implements ContainerHealth {}

    /** The last check succeeded, or not enough have failed since. */
    record Healthy() implements ContainerHealth {}

    /**
     * As many checks in a row have failed as are allowed.
     *
     * @param output
     *            what the last one said, as {@link OutputSanitizer#oneLine} makes it; empty if nothing
     */
    record Unhealthy(String output) implements ContainerHealth {

        public Unhealthy {
            output = OutputSanitizer.oneLine(output);
        }
    }
}
