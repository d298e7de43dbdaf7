package dev.mure.node;

import java.util.Map;
import java.util.Optional;

/**
 * The systemd unit of a manager that runs only while its node is promoted, so that a worker does not pay for a standby
 * JVM. Both of the node's services name it in their environment: the agent starts the unit on promotion, and the
 * manager exits instead of standing by.
 */
public record ManagerUnit(String name) {

    /** Returns the unit that the environment names; empty if the manager is not started on demand. */
    public static Optional<ManagerUnit> from(Map<String, String> environment) {
        return Optional.ofNullable(environment.get("MURE_MANAGER_UNIT")).filter(name -> !name.isEmpty())
                .map(ManagerUnit::new);
    }
}
