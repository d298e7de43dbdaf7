package dev.mure.lab;

import dev.mure.lab.ClusterShape.Equipment;
import dev.mure.lab.internal.Internal;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;

/**
 * Starts a cluster with every kind of fault injection that this host and user permit: a network that can be
 * partitioned, clocks that can be stepped and, for root, disks that can be filled.
 *
 * <pre>{@code
 * try (LocalCluster cluster = Lab.start(3, 1)) {
 *     cluster.leader().kill();
 *     cluster.awaitLeader();
 * }
 * }</pre>
 */
public final class Lab {

    /** Limited because each manager and each agent is a JVM. */
    public static final int MAX_MANAGERS = 7;
    public static final int MAX_AGENTS = 20;

    /**
     * True while AOT caches are being recorded in a lab. Its processes must then run exactly as in production, and
     * nothing may be mounted, because an installer does the recording.
     */
    private static final boolean RECORDING_AOT_CACHES = System.getenv("MURE_AOT_RECORD") != null;

    private Lab() {}

    /** Starts a cluster, and returns when all managers and agents are ready. */
    public static LocalCluster start(int managers, int agents) {
        return new LocalCluster(
                startHarness(managers, agents, Distribution.ofThisBuild(), ClusterDirectory.create("mure-test-")));
    }

    /**
     * Starts a cluster from the given distribution in the given directory, which is closed if the cluster fails to
     * start.
     */
    @Internal
    public static ClusterHarness startHarness(int managers, int agents, Distribution distribution,
            ClusterDirectory directory) {
        Network network = new RelayNetwork(directory.subdirectory("hosts"));
        try {
            return ClusterHarness.start(shape(managers, agents), new AgentRuntime.Processes(), network,
                    RECORDING_AOT_CACHES ? distribution : withFastStartup(distribution), directory);
        } catch (RuntimeException | LabFailure e) {
            try (network; directory) {
                throw e;
            }
        }
    }

    private static ClusterShape shape(int managers, int agents) {
        if (managers < 1 || managers > MAX_MANAGERS || agents < 0 || agents > MAX_AGENTS) {
            throw new IllegalArgumentException(managers + " managers and " + agents + " agents: expected 1 to "
                    + MAX_MANAGERS + " and 0 to " + MAX_AGENTS);
        }
        Set<Equipment> equipment = EnumSet.of(Equipment.SESSION);
        if (!RECORDING_AOT_CACHES && SteppedClock.isPossible()) {
            equipment.add(Equipment.CLOCK);
        }
        if (!RECORDING_AOT_CACHES && SmallDisk.isPossible()) {
            equipment.add(Equipment.SMALL_DISK);
        }
        return ClusterShape.of(managers, agents).with(equipment);
    }

    /**
     * Tunes the JVMs for fast startup. No lab process is busy enough to benefit from the second JIT tier or from
     * compiling ahead of use.
     */
    private static Distribution withFastStartup(Distribution distribution) {
        Map<String, String> environment = new HashMap<>(distribution.environment());
        environment.putIfAbsent("MURE_JAVA_OPTS",
                "-XX:TieredStopAtLevel=1 -XX:+UnlockDiagnosticVMOptions -XX:-AOTReplayTraining "
                        + System.getenv().getOrDefault("MURE_JAVA_OPTS", ""));
        return new Distribution(distribution.launcher(), environment);
    }
}
