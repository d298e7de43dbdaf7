package dev.mure.lab;

import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Which processes a cluster has.
 *
 * @param managers
 *            their names; the first makes the cluster
 * @param agents
 *            their names; one with the name of a manager shares its directory, and both are one node
 * @param managerFlags
 *            what every manager is started with, besides what says who and where it is
 * @param equipment
 *            what every node has
 */
public record ClusterShape(List<String> managers, List<String> agents, List<String> managerFlags,
        Set<Equipment> equipment) {

    /** What nodes may have for a test, each its own. */
    public enum Equipment {
        /** A small disk, of managers only. */
        SMALL_DISK,
        /** A clock that can be stepped. */
        CLOCK,
        /** A session for each process, so that neither Ctrl-C nor the end of a terminal reaches it. */
        SESSION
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

    /** Managers {@code m1}, {@code m2} …, agents {@code a1}, {@code a2} …, and perhaps one more agent on {@code m1}. */
    public ClusterShape(int managers, int agents, boolean agentBesideFirstManager) {
        this(names("m", managers).toList(),
                Stream.concat(names("m", agentBesideFirstManager ? 1 : 0), names("a", agents)).toList(), List.of(),
                Set.of());
    }

    private static Stream<String> names(String prefix, int count) {
        return IntStream.rangeClosed(1, count).mapToObj(number -> prefix + number);
    }

    /** Managers and agents on machines of their own. */
    public static ClusterShape of(int managers, int agents) {
        return new ClusterShape(managers, agents, false);
    }

    /** The same with managers that write a snapshot after so many entries of the log, and keep half as many. */
    public ClusterShape withSnapshotEntries(int entries) {
        return withManagerFlags("--snapshot-entries", Integer.toString(entries));
    }

    /** The same with managers that wait this to twice this time for a sign of life before they stand for election. */
    public ClusterShape withElectionTimeout(Duration timeout) {
        return withManagerFlags("--election-timeout", Long.toString(timeout.toMillis()));
    }

    private ClusterShape withManagerFlags(String... more) {
        List<String> flags = Stream.concat(managerFlags.stream(), Stream.of(more)).toList();
        return new ClusterShape(managers, agents, flags, equipment);
    }

    /** The same with nodes that have something of their own. */
    public ClusterShape with(Set<Equipment> more) {
        return new ClusterShape(managers, agents, managerFlags, more);
    }
}
