package dev.mure.manager.replication.leader;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;

/**
 * A manager's response to a feature level query.
 *
 * @param manager the manager's name
 * @param level empty if the manager did not respond
 */
public record ManagerLevel(String manager, OptionalInt level) {

    /** Queries the feature levels of all other managers. */
    @FunctionalInterface
    public interface Query {
        List<ManagerLevel> queryAll() throws InterruptedException;
    }

    /** Returns the result for a manager that responded. */
    public static ManagerLevel of(String manager, int reportedLevel) {
        return new ManagerLevel(manager, OptionalInt.of(reportedLevel));
    }

    /** Returns the result for a manager that did not respond. */
    public static ManagerLevel unreachable(String manager) {
        return new ManagerLevel(manager, OptionalInt.empty());
    }

    /**
     * Returns the reason why the cluster cannot be raised to a level, naming the managers that are too old or did not
     * respond; empty if it can.
     */
    static Optional<String> blockingReason(int level, List<ManagerLevel> managers) {
        List<String> older = new ArrayList<>();
        List<String> unreachable = new ArrayList<>();
        for (ManagerLevel manager : managers) {
            if (manager.level.isEmpty()) {
                unreachable.add(manager.manager);
            } else if (manager.level.getAsInt() < level) {
                older.add(manager.manager);
            }
        }
        List<String> reasons = new ArrayList<>();
        if (!older.isEmpty()) {
            reasons.add("needs a newer version on " + String.join(", ", older));
        }
        if (!unreachable.isEmpty()) {
            reasons.add(String.join(", ", unreachable) + (unreachable.size() == 1 ? " does not" : " do not")
                    + " answer, and the first use of a feature checks every manager's version: start or remove "
                    + (unreachable.size() == 1 ? "it" : "them"));
        }
        return reasons.isEmpty() ? Optional.empty() : Optional.of(String.join("; ", reasons));
    }
}
