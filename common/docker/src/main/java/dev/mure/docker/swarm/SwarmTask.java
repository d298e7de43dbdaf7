package dev.mure.docker.swarm;

import dev.mure.docker.JsonObjectReader;
import dev.mure.docker.InvalidFieldException;
import java.util.Set;

/**
 * A task of the swarm. States are Docker's words.
 *
 * @param slot 0 in a global service
 * @param nodeId empty while it waits for one
 */
public record SwarmTask(String serviceId, long slot, String nodeId, String state, String desired, String error) {

    private static final Set<String> ENDED = Set.of("complete", "shutdown", "failed", "rejected", "remove", "orphaned");

    public static SwarmTask of(JsonObjectReader task) throws InvalidFieldException {
        JsonObjectReader status = task.object("Status");
        return new SwarmTask(task.text("ServiceID"), task.number("Slot"), task.text("NodeID"), status.text("State"),
                task.text("DesiredState"), status.text("Err"));
    }

    /** Whether its node may run it, whatever it was told. */
    public boolean isAlive() {
        return !ENDED.contains(state) && !Set.of("new", "pending").contains(state);
    }

    /** Whether it runs or is about to. Those of jobs are wanted complete. */
    public boolean isWanted() {
        return !ENDED.contains(state) && Set.of("ready", "running", "complete").contains(desired);
    }

    public boolean runs() {
        return isWanted() && state.equals("running");
    }
}
