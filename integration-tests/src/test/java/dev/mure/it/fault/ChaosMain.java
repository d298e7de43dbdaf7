package dev.mure.it.fault;

import dev.mure.it.CommandLineOptions;
import dev.mure.it.cluster.NamespaceNetwork;
import dev.mure.it.cluster.TestImages;
import dev.mure.lab.AgentRuntime;
import dev.mure.lab.ClusterShape;
import dev.mure.lab.LocalCluster;
import dev.mure.lab.Network;
import java.nio.file.Path;
import java.time.Duration;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.stream.Stream;

/**
 * {@code chaos [--minutes N] [--seed S] [--fault F]}: injects one fault after another until the time is up or a check
 * fails.
 */
public final class ChaosMain {

    private static final int WRONG_USAGE = 125;
    private static final String ANY = "any";
    /** Low enough to cause a snapshot every few seconds. */
    private static final int SNAPSHOT_ENTRIES = 200;

    private ChaosMain() {}

    /** Accumulated results of the rounds with one kind of fault. */
    private record Tally(int rounds, int calls, Duration longest) {

        static final Tally NONE = new Tally(0, 0, Duration.ZERO);

        Tally and(int checked, Duration took) {
            return new Tally(rounds + 1, calls + checked, took.compareTo(longest) > 0 ? took : longest);
        }
    }

    public static void main(String[] arguments) {
        try {
            CommandLineOptions options =
                    new CommandLineOptions(List.of(arguments), List.of("--minutes", "--seed", "--fault"), List.of());
            String only = options.choice("--fault", Stream
                    .concat(Stream.of(ANY), Stream.of(ManagerFault.values()).map(ManagerFault::name))
                    .toArray(String[]::new));
            if (!holds(Duration.ofMinutes(options.number("--minutes", 10)), options.number("--seed", 1), only)) {
                System.exit(1);
            }
        } catch (IllegalArgumentException e) {
            System.err.println("chaos: " + e.getMessage());
            System.exit(WRONG_USAGE);
        }
    }

    private static boolean holds(Duration time, int seed, String only) {
        Set<FaultRequirement> there = FaultRequirement.there();
        System.out.println("seed " + seed);
        Stream.of(FaultRequirement.values()).filter(need -> !there.contains(need))
                .forEach(need -> System.out.println("left out: what needs " + need));
        Network network = there.contains(FaultRequirement.HOSTS) ? NamespaceNetwork.create() : new Network.Loopback();
        List<ManagerFault> faults = Stream.of(ManagerFault.values())
                .filter(fault -> there.containsAll(fault.needs()) && (only.equals(ANY) || only.equals(fault.name())))
                .toList();
        Random random = new Random(seed);
        Map<ManagerFault, Tally> tallies = new EnumMap<>(ManagerFault.class);
        try (LocalCluster cluster = LocalCluster.start(shape(there), new AgentRuntime.Processes(), network)) {
            TestImages.addTo(cluster);
            FaultRounds rounds = new FaultRounds(cluster, network);
            for (long end = System.nanoTime() + time.toNanos(); System.nanoTime() < end;) {
                ManagerFault fault = faults.get(random.nextInt(faults.size()));
                long begun = System.nanoTime();
                try {
                    int checked = rounds.live(fault);
                    Duration took = Duration.ofNanos(System.nanoTime() - begun);
                    tallies.put(fault, tallies.getOrDefault(fault, Tally.NONE).and(checked, took));
                    System.out.printf("%-42s %4d calls, %5.1f s%n", fault, checked, took.toMillis() / 1000.0);
                } catch (AssertionError | RuntimeException e) {
                    Path kept = Path.of("target", "chaos-logs").toAbsolutePath();
                    cluster.logs().copyTo(kept);
                    System.out.println(fault + " FAILED: " + e + "\nLogs: " + kept);
                    return false;
                }
            }
        }
        print(tallies);
        return true;
    }

    private static ClusterShape shape(Set<FaultRequirement> there) {
        Set<ClusterShape.Equipment> equipment = EnumSet.noneOf(ClusterShape.Equipment.class);
        if (there.contains(FaultRequirement.DISKS)) {
            equipment.add(ClusterShape.Equipment.SMALL_DISK);
        }
        if (there.contains(FaultRequirement.CLOCKS)) {
            equipment.add(ClusterShape.Equipment.CLOCK);
        }
        return ClusterShape.of(3, 3).withSnapshotEntries(SNAPSHOT_ENTRIES).with(equipment);
    }

    private static void print(Map<ManagerFault, Tally> tallies) {
        System.out.println("\n| Fault | Rounds | Calls checked | Longest round |\n|---|---|---|---|");
        tallies.forEach((fault, tally) -> System.out.printf("| %s | %d | %d | %.1f s |%n", fault, tally.rounds,
                tally.calls, tally.longest.toMillis() / 1000.0));
    }
}
