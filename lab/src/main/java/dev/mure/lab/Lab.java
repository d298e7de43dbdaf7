package dev.mure.lab;

import dev.mure.lab.ClusterShape.Equipment;
import java.time.Duration;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;

/**
 * Starts a cluster with all that this machine and this user allow to break: a network that can be cut, clocks that can be set, and for root
 * disks that can be filled.
 *
 * <pre>{@code
 * try (LocalCluster cluster = Lab.start(3, 1)) {
 *     cluster.leader().kill();
 *     cluster.awaitLeader();
 * }
 * }</pre>
 */
public final class Lab {

    /** Each is a JVM, as is each agent. */
    public static final int MOST_MANAGERS = 7;
    public static final int MOST_AGENTS = 20;

    /** All share the processors of one machine, where a manager may have to wait longer for its turn than the default. */
    public static final Duration ELECTION_TIMEOUT = Duration.ofMillis(500);

    /** The AOT caches are recorded in a lab, whose processes then have to run as users' do. An installer does that, and mounts nothing. */
    private static final boolean RECORDS_CACHES = System.getenv("MURE_AOT_RECORD") != null;

    private Lab() {}

    /** Returns when all managers and agents are ready. */
    public static LocalCluster start(int managers, int agents) {
        return start(managers, agents, Distribution.ofThisBuild(), ClusterFolder.create("mure-test-"));
    }

    /** The same of a given build and in a given directory, which is closed if the cluster does not start. */
    public static LocalCluster start(int managers, int agents, Distribution distribution, ClusterFolder directory) {
        Network network = new RelayNetwork(directory.folder("hosts"));
        try {
            return LocalCluster.start(shape(managers, agents), new AgentRuntime.Processes(), network,
                    RECORDS_CACHES ? distribution : quickToStart(distribution), directory);
        } catch (RuntimeException | LabFailure e) {
            try (network; directory) {
                throw e;
            }
        }
    }

    private static ClusterShape shape(int managers, int agents) {
        if (managers < 1 || managers > MOST_MANAGERS || agents < 0 || agents > MOST_AGENTS) {
            throw new IllegalArgumentException(managers + " managers and " + agents + " agents: expected 1 to "
                    + MOST_MANAGERS + " and 0 to " + MOST_AGENTS);
        }
        Set<Equipment> equipment = EnumSet.of(Equipment.SESSION);
        if (!RECORDS_CACHES && SteppedClock.isPossible()) {
            equipment.add(Equipment.CLOCK);
        }
        if (!RECORDS_CACHES && SmallDisk.isPossible()) {
            equipment.add(Equipment.SMALL_DISK);
        }
        return ClusterShape.of(managers, agents).withElectionTimeout(ELECTION_TIMEOUT).with(equipment);
    }

    /** None of them works hard enough for it to pay off that the JVM compiles twice, or ahead of need. */
    private static Distribution quickToStart(Distribution distribution) {
        Map<String, String> environment = new HashMap<>(distribution.environment());
        environment.putIfAbsent("MURE_JAVA_OPTS",
                "-XX:TieredStopAtLevel=1 -XX:+UnlockDiagnosticVMOptions -XX:-AOTReplayTraining "
                        + System.getenv().getOrDefault("MURE_JAVA_OPTS", ""));
        return new Distribution(distribution.launcher(), environment);
    }
}
