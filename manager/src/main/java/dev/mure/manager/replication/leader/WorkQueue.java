package dev.mure.manager.replication.leader;

import dev.mure.manager.planning.Changes;
import dev.mure.manager.planning.TimerKey;
import dev.mure.manager.planning.Wakeups;
import dev.mure.manager.state.store.ClusterState;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.OptionalLong;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.ToIntFunction;

/**
 * Holds the objects that the planners have yet to reconcile, and the timers that they have set. Used only by the leader
 * thread. Bounded by the number of objects, because each is queued at most once.
 */
final class WorkQueue {

    private record Timer(long atMillis, TimerKey key) implements Comparable<Timer> {
        @Override
        public int compareTo(Timer other) {
            int byTime = Long.compare(atMillis, other.atMillis);
            return byTime != 0 ? byTime : key.compareTo(other.key);
        }
    }

    private final TreeSet<Timer> timers = new TreeSet<>();
    private final Map<TimerKey, Long> dueMillisByKey = new HashMap<>();
    private final TreeSet<String> nodes = new TreeSet<>();
    private final TreeSet<String> services = new TreeSet<>();
    private final TreeSet<String> tasks = new TreeSet<>();
    private final TreeSet<String> objects = new TreeSet<>();
    private final TreeSet<String> sessions = new TreeSet<>();

    void add(Changes changes) {
        nodes.addAll(changes.nodes());
        services.addAll(changes.services());
        tasks.addAll(changes.tasks());
        objects.addAll(changes.objects());
        sessions.addAll(changes.sessions());
    }

    /** Sets timers, keeping the earliest for each object; a planner that is woken too early sets its timer again. */
    void add(Wakeups wakeups) {
        wakeups.times().forEach((key, atMillis) -> {
            Long existing = dueMillisByKey.get(key);
            if (existing != null && existing <= atMillis) {
                return;
            }
            if (existing != null) {
                timers.remove(new Timer(existing, key));
            }
            dueMillisByKey.put(key, atMillis);
            timers.add(new Timer(atMillis, key));
        });
    }

    /** Returns the state time of the earliest timer; empty if there is none. */
    OptionalLong nextTimerMillis() {
        return timers.isEmpty() ? OptionalLong.empty() : OptionalLong.of(timers.first().atMillis());
    }

    boolean hasWork() {
        return !nodes.isEmpty() || !services.isEmpty() || !tasks.isEmpty() || !objects.isEmpty() || !sessions.isEmpty();
    }

    /**
     * Dequeues the objects to reconcile now: of each kind at least one, and otherwise as many as have at most
     * {@code maxTasks} tasks in total. This keeps rounds short, so that client requests need not wait for the whole
     * backlog.
     *
     * @param nowMillis timers up to this state time are due
     */
    Changes take(long nowMillis, ClusterState state, int maxTasks) {
        List<TimerKey> due = new ArrayList<>();
        while (!timers.isEmpty() && timers.first().atMillis() <= nowMillis) {
            TimerKey key = timers.removeFirst().key();
            dueMillisByKey.remove(key);
            due.add(key);
        }
        add(Changes.due(due));
        return new Changes(
                takeFirst(nodes, maxTasks, state::taskCountOnNode),
                takeFirst(services, maxTasks, state::taskCountOfService),
                takeFirst(tasks, maxTasks, _ -> 1),
                takeFirst(objects, maxTasks, _ -> 1),
                takeFirst(sessions, maxTasks, _ -> 1));
    }

    private static SortedSet<String> takeFirst(NavigableSet<String> queue, int maxTasks,
            ToIntFunction<String> taskCount) {
        TreeSet<String> batch = new TreeSet<>();
        long total = 0;
        while (!queue.isEmpty()) {
            total += Math.max(1, taskCount.applyAsInt(queue.first()));
            if (total > maxTasks && !batch.isEmpty()) {
                break;
            }
            batch.add(queue.removeFirst());
        }
        return batch;
    }
}
