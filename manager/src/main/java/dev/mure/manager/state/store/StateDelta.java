package dev.mure.manager.state.store;

import java.util.Collections;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Identifies the objects that differ between two states. It is a trigger to re-read them, not a record of what
 * happened.
 *
 * @param restored true if the whole state was replaced; anything may then differ, and the sets are meaningless
 * @param cluster true if the cluster object changed
 * @param nodes the ids of the nodes that were added, changed or removed
 * @param services the ids of the services whose object, revisions, rollout or tasks changed
 * @param tasks the ids of the tasks that were created or changed and still exist
 * @param objects the ids of the named objects that were added, changed or removed
 * @param removedTasks maps the id of each removed task to its node's id, which is empty if it had no node
 * @param events true if there are new user-visible events
 */
public record StateDelta(boolean restored, boolean cluster, SortedSet<String> nodes, SortedSet<String> services,
        SortedSet<String> tasks, SortedSet<String> objects, SortedMap<String, String> removedTasks, boolean events) {

    /** Nothing changed. */
    public static final StateDelta NONE = new Builder().build();

    /** Everything may have changed. */
    public static final StateDelta RESTORED =
            new StateDelta(true, true, NONE.nodes, NONE.services, NONE.tasks, NONE.objects, NONE.removedTasks, true);

    public StateDelta {
        nodes = Collections.unmodifiableSortedSet(nodes);
        services = Collections.unmodifiableSortedSet(services);
        tasks = Collections.unmodifiableSortedSet(tasks);
        objects = Collections.unmodifiableSortedSet(objects);
        removedTasks = Collections.unmodifiableSortedMap(removedTasks);
    }

    public boolean isEmpty() {
        return !restored && !cluster && nodes.isEmpty() && services.isEmpty() && tasks.isEmpty() && objects.isEmpty()
                && removedTasks.isEmpty() && !events;
    }

    /** Returns the union of this delta and the one that follows it. */
    public StateDelta merge(StateDelta next) {
        if (restored || next.restored) {
            return RESTORED;
        }
        if (isEmpty()) {
            return next;
        }
        if (next.isEmpty()) {
            return this;
        }
        Builder merged = new Builder();
        merged.add(this);
        merged.add(next);
        return merged.build();
    }

    /** Collects changes while a batch is applied. */
    static final class Builder {
        private boolean cluster;
        private final TreeSet<String> nodes = new TreeSet<>();
        private final TreeSet<String> services = new TreeSet<>();
        private final TreeSet<String> tasks = new TreeSet<>();
        private final TreeSet<String> objects = new TreeSet<>();
        private final TreeMap<String, String> removedTasks = new TreeMap<>();
        private boolean events;

        void markCluster() {
            cluster = true;
        }

        void markNode(String id) {
            nodes.add(id);
        }

        void markService(String id) {
            if (!id.isEmpty()) {
                services.add(id);
            }
        }

        void markTask(String id, String serviceId) {
            tasks.add(id);
            removedTasks.remove(id);
            markService(serviceId);
        }

        void markObject(String id) {
            objects.add(id);
        }

        void markTaskRemoved(String id, String nodeId, String serviceId) {
            tasks.remove(id);
            removedTasks.put(id, nodeId);
            markService(serviceId);
        }

        void markEvents() {
            events = true;
        }

        private void add(StateDelta delta) {
            cluster |= delta.cluster;
            events |= delta.events;
            nodes.addAll(delta.nodes);
            services.addAll(delta.services);
            objects.addAll(delta.objects);
            tasks.addAll(delta.tasks);
            removedTasks.keySet().removeAll(delta.tasks);
            tasks.removeAll(delta.removedTasks.keySet());
            removedTasks.putAll(delta.removedTasks);
        }

        StateDelta build() {
            return new StateDelta(false, cluster, new TreeSet<>(nodes), new TreeSet<>(services), new TreeSet<>(tasks),
                    new TreeSet<>(objects), new TreeMap<>(removedTasks), events);
        }
    }
}
