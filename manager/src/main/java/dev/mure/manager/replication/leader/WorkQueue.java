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

    private record Appointment(long atMillis, TimerKey subject) implements Comparable<Appointment> {
        @Override
        public int compareTo(Appointment other) {
            int byTime = Long.compare(atMillis, other.atMillis);
            return byTime != 0 ? byTime : subject.compareTo(other.subject);
        }
    }

    private final TreeSet<Appointment> appointments = new TreeSet<>();
    private final Map<TimerKey, Long> bySubject = new HashMap<>();
    private final TreeSet<String> nodes = new TreeSet<>();
    private final TreeSet<String> services = new TreeSet<>();
    private final TreeSet<String> tasks = new TreeSet<>();
    private final TreeSet<String> objects = new TreeSet<>();

    void add(Changes changes) {
        nodes.addAll(changes.nodes());
        services.addAll(changes.services());
        tasks.addAll(changes.tasks());
        objects.addAll(changes.objects());
    }

    /** Sets timers, keeping the earliest for each object; a planner that is woken too early sets its timer again. */
    void add(Wakeups wakeups) {
        wakeups.at().forEach((subject, atMillis) -> {
            Long known = bySubject.get(subject);
            if (known != null && known <= atMillis) {
                return;
            }
            if (known != null) {
                appointments.remove(new Appointment(known, subject));
            }
            bySubject.put(subject, atMillis);
            appointments.add(new Appointment(atMillis, subject));
        });
    }

    /** Returns the state time of the earliest timer; empty if there is none. */
    OptionalLong nextAppointmentMillis() {
        return appointments.isEmpty() ? OptionalLong.empty() : OptionalLong.of(appointments.first().atMillis());
    }

    boolean hasUnseen() {
        return !nodes.isEmpty() || !services.isEmpty() || !tasks.isEmpty() || !objects.isEmpty();
    }

    /**
     * Dequeues the objects to reconcile now: of each kind at least one, and otherwise as many as have at most
     * {@code maxTasks} tasks in total. This keeps rounds short, so that client requests need not wait for the whole
     * backlog.
     *
     * @param nowMillis timers up to this state time are due
     */
    Changes take(long nowMillis, ClusterState state, int mostTasks) {
        List<TimerKey> due = new ArrayList<>();
        while (!appointments.isEmpty() && appointments.first().atMillis() <= nowMillis) {
            TimerKey subject = appointments.removeFirst().subject();
            bySubject.remove(subject);
            due.add(subject);
        }
        add(Changes.due(due));
        return new Changes(
                takeFirst(nodes, mostTasks, state::countOnNode),
                takeFirst(services, mostTasks, state::countOfService),
                takeFirst(tasks, mostTasks, _ -> 1),
                takeFirst(objects, mostTasks, _ -> 1));
    }

    private static SortedSet<String> takeFirst(NavigableSet<String> from, int mostTasks, ToIntFunction<String> count) {
        TreeSet<String> taken = new TreeSet<>();
        long counted = 0;
        while (!from.isEmpty()) {
            counted += Math.max(1, count.applyAsInt(from.first()));
            if (counted > mostTasks && !taken.isEmpty()) {
                break;
            }
            taken.add(from.removeFirst());
        }
        return taken;
    }
}
