package dev.mure.manager.state.events;

import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.BindRecord;
import dev.mure.v1.PathDeparture;
import dev.mure.v1.Revision;
import dev.mure.v1.Service;
import dev.mure.v1.Task;
import java.util.ArrayList;
import java.util.List;

/** Reads and writes the record of a service's bind mounts, which is stored in its newest revision. */
public final class BindRecords {

    private BindRecords() {}

    /** Returns the service's record; the default instance if it has none. */
    public static BindRecord of(ClusterState state, String serviceId) {
        BindRecord record = BindRecord.getDefaultInstance();
        for (Revision revision : state.revisionsOf(serviceId)) {
            if (revision.hasBindRecord()) {
                record = revision.getBindRecord();
            }
        }
        return record;
    }

    /** Returns the revisions to write. The newest comes first, so that no prefix of them loses the record. */
    public static List<Revision> store(ClusterState state, String serviceId, BindRecord record) {
        List<Revision> changed = new ArrayList<>();
        boolean newest = true;
        for (Revision revision : List.copyOf(state.revisionsOf(serviceId)).reversed()) {
            if (newest && !revision.getBindRecord().equals(record)) {
                changed.add(revision.toBuilder().setBindRecord(record).build());
            } else if (!newest && revision.hasBindRecord()) {
                changed.add(revision.toBuilder().clearBindRecord().build());
            }
            newest = false;
        }
        return changed;
    }

    /** Returns, for example, {@code db.1 started on n2, but /srv/db on n1 did not move with it}. */
    public static String describe(Service service, PathDeparture departure) {
        return describe(service, departure, "started");
    }

    /** Describes a departure that is being recorded, while the state still has the tasks that caused it. */
    static String describeNew(ClusterState state, Service service, PathDeparture departure) {
        return describe(service, departure,
                isFallback(state, service, departure) ? "fell back to its old task" : "started");
    }

    /** True if the slot's task is older than a task that has started on the node that the slot has left. */
    private static boolean isFallback(ClusterState state, Service service, PathDeparture departure) {
        boolean hasOlderTask = false;
        for (Task task : state.tasksOfSlot(service.getId(), departure.getSlot())) {
            if (hasOlderTask && TaskStates.hasStarted(task) && task.getNodeId().equals(departure.getFromNodeId())) {
                return true;
            }
            hasOlderTask |= TaskStates.isDesired(task) && task.getNodeId().equals(departure.getToNodeId());
        }
        return false;
    }

    private static String describe(Service service, PathDeparture departure, String action) {
        return service.getName() + '.' + departure.getSlot() + ' ' + action + " on " + departure.getToNodeName()
                + ", but " + String.join(", ", departure.getPathsList()) + " on " + departure.getFromNodeName()
                + " did not move with it";
    }
}
