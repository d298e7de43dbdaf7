package dev.mure.docker.swarm;

import dev.mure.docker.InvalidFieldException;
import dev.mure.docker.JsonObjectReader;
import java.util.Set;

/**
 * A task of a Docker Swarm. States use Docker's names.
 *
 * @param slot 0 for a global service
 * @param nodeId empty until the task is assigned to a node
 */
public record SwarmTask(String serviceId, long slot, String nodeId, String state, String desiredState, String error) {

    private static final Set<String> TERMINAL_STATES =
            Set.of("complete", "shutdown", "failed", "rejected", "remove", "orphaned");

    public static SwarmTask of(JsonObjectReader task) throws InvalidFieldException {
        JsonObjectReader status = task.object("Status");
        return new SwarmTask(task.string("ServiceID"), task.number("Slot"), task.string("NodeID"),
                status.string("State"),
                task.string("DesiredState"), status.string("Err"));
    }

    /** True if the task may be running on its node, regardless of its desired state. */
    public boolean isAlive() {
        return !TERMINAL_STATES.contains(state) && !Set.of("new", "pending").contains(state);
    }

    /** True if the task is running or about to run. The desired state of a job's tasks is {@code complete}. */
    public boolean shouldRun() {
        return !TERMINAL_STATES.contains(state) && Set.of("ready", "running", "complete").contains(desiredState);
    }

    public boolean isRunning() {
        return shouldRun() && state.equals("running");
    }
}
