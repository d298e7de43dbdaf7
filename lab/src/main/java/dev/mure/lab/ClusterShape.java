package dev.mure.lab;

import dev.mure.lab.internal.Internal;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The topology of a cluster: its processes and their configuration.
 *
 * @param managers the managers' names; the first one creates the cluster
 * @param agents the agents' names; an agent with a manager's name shares that manager's data directory, so both are one
 *     node
 * @param managerFlags flags for every manager, in addition to those for its identity and addresses
 * @param equipment the test facilities that every node gets
 */
@Internal
public record ClusterShape(List<String> managers, List<String> agents, List<String> managerFlags,
        Set<Equipment> equipment) {

    /** A test facility of which each node gets its own instance. */
    public enum Equipment {
        /** A small disk; for managers only. */
        SMALL_DISK,
        /** A clock that can be stepped. */
        CLOCK,
        /** A separate session for each process, so that neither Ctrl-C nor a terminal hangup reaches it. */
        SESSION,
        /** A small disk with a real file system, which can also hang, fail and lose power. */
        FILE_SYSTEM
    }

    public ClusterShape {
        if (managers.isEmpty()) {
            throw new IllegalArgumentException("a cluster needs a manager");
        }
        managers = List.copyOf(managers);
        agents = List.copyOf(agents);
        managerFlags = List.copyOf(managerFlags);
        equipment = Set.copyOf(equipment);
    }

    /**
     * Creates a shape with managers {@code m1}, {@code m2} …, agents {@code a1}, {@code a2} …, and optionally another
     * agent on {@code m1}.
     */
    public ClusterShape(int managers, int agents, boolean agentBesideFirstManager) {
        this(names("m", managers).toList(),
                Stream.concat(names("m", agentBesideFirstManager ? 1 : 0), names("a", agents)).toList(), List.of(),
                Set.of());
    }

    private static Stream<String> names(String prefix, int count) {
        return IntStream.rangeClosed(1, count).mapToObj(number -> prefix + number);
    }

    /** Returns a shape in which every manager and agent is a separate node. */
    public static ClusterShape of(int managers, int agents) {
        return new ClusterShape(managers, agents, false);
    }

    /** Returns a copy whose managers write a snapshot after this many log entries, and retain half as many. */
    public ClusterShape withSnapshotEntries(int entries) {
        return withManagerFlags("--snapshot-entries", Integer.toString(entries));
    }

    /** Returns a copy whose managers start an election after one to two times this timeout without a heartbeat. */
    public ClusterShape withElectionTimeout(Duration timeout) {
        return withManagerFlags("--election-timeout", Long.toString(timeout.toMillis()));
    }

    private ClusterShape withManagerFlags(String... extra) {
        List<String> flags = Stream.concat(managerFlags.stream(), Stream.of(extra)).toList();
        return new ClusterShape(managers, agents, flags, equipment);
    }

    /** Returns a copy whose nodes have this equipment. */
    public ClusterShape with(Set<Equipment> extra) {
        return new ClusterShape(managers, agents, managerFlags, extra);
    }
}
