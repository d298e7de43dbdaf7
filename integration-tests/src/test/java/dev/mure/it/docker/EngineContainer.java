package dev.mure.it.docker;

import java.util.Map;

/**
 * A container as the engine lists it.
 *
 * @param state
 *            for example {@code running}, {@code exited}, {@code created}
 */
public record EngineContainer(String id, String image, String state, Map<String, String> labels) {

    /** Label on every container that Mure creates. */
    public static final String TASK_LABEL = "dev.mure.task";

    /** Returns the task id, or an empty string if Mure did not create the container. */
    public String taskId() {
        return labels.getOrDefault(TASK_LABEL, "");
    }

    public boolean isRunning() {
        return state.equals("running");
    }
}
