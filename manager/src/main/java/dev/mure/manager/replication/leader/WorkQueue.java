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
 * What the planners still have to look at, and what they want to look at later. Used by the leader's thread only. Bounded by the
 * number of objects: each stands in it once.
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

    /** Replaces an object's appointment when the new one is earlier; what came too early asks again. */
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

    /** When the next appointment is, in state time; empty if there is none. */
    OptionalLong nextAppointmentMillis() {
        return appointments.isEmpty() ? OptionalLong.empty() : OptionalLong.of(appointments.first().atMillis());
    }

    boolean hasUnseen() {
        return !nodes.isEmpty() || !services.isEmpty() || !tasks.isEmpty() || !objects.isEmpty();
    }

    /**
     * Takes what is to be looked at now: of each kind as many objects as have so many tasks together, and one at least. So a round never
     * takes long, and a client that asks for something meanwhile need not wait until all is seen.
     *
     * @param nowMillis appointments up to this state time are due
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
