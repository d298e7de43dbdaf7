package dev.mure.manager.planning.explain.model;

import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.Explanation.Subject;
import dev.mure.v1.Task;
import java.util.Optional;

/**
 * Gives each finding a key that stays the same while its tasks are replaced and its cause changes. Notifications store
 * the keys, so a changed key resolves its problem and announces it again.
 */
public final class ProblemKeys {
    private static final String OUTAGE = "outage/";
    private static final String LOST_WRITER = "writer/";
    private static final String BACKUP = "backup/";

    private ProblemKeys() {}

    /** Returns the key of a finding whose cause sets none. */
    static String defaultKey(ClusterState state, Finding finding) {
        if (finding.subject() == Subject.TASK) {
            return tasks(state.task(finding.id()).map(Task::getServiceId).orElseThrow());
        }
        return finding.cause().problem().code() + '/' + (finding.id().isEmpty() ? finding.name() : finding.id());
    }

    /** Returns the key for a node whose agent, engine or manager is unavailable. */
    public static String outage(String nodeId) {
        return OUTAGE + nodeId;
    }

    public static boolean isOutage(String key) {
        return key.startsWith(OUTAGE);
    }

    /** Returns the key for a service's tasks that have no node. They must not hide the failures of its other tasks. */
    public static String placement(String serviceId) {
        return "placement/" + serviceId;
    }

    /** Returns the key for a service's tasks that fail. */
    public static String tasks(String serviceId) {
        return "tasks/" + serviceId;
    }

    /** Returns the key for a service that waits for a node that is down, because its task there may still write. */
    public static String lostWriter(String serviceId) {
        return LOST_WRITER + serviceId;
    }

    public static boolean isLostWriter(String key) {
        return key.startsWith(LOST_WRITER);
    }

    public static String backup(String volume) {
        return BACKUP + volume;
    }

    public static Optional<String> volumeOfBackup(String key) {
        return isBackup(key) ? Optional.of(key.substring(BACKUP.length())) : Optional.empty();
    }

    public static boolean isBackup(String key) {
        return key.startsWith(BACKUP);
    }
}
