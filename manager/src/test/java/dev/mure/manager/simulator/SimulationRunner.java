package dev.mure.manager.simulator;

import com.google.common.base.Throwables;
import java.lang.management.ManagementFactory;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.StringJoiner;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/** Runs the histories of one simulation, continues after failures, and reports those grouped by invariant. */
final class SimulationRunner {
    static final long FIRST_SEED = Long.getLong("mure.seed", 1);
    /** Limits the search for a goal, as a multiple of the default number of histories. */
    private static final int MAX_EXTENSION = 10;
    private static final int MAX_FRAMES = 8;

    /** Runs the history of a seed, and throws if it fails. */
    interface History {
        void run(long seed, boolean traced);
    }

    private final String name;
    private final int defaultCount;
    private final List<String> goals;
    private final History history;
    private final Map<String, Long> counts = new ConcurrentSkipListMap<>();
    /** The descriptions of failures, by heading and seed. */
    private final Map<String, Map<Long, String>> failures = new ConcurrentSkipListMap<>();
    private final Set<Long> seedsRun = ConcurrentHashMap.newKeySet();
    private final AtomicLong cpuNanos = new AtomicLong();
    private boolean parallel;
    private List<String> missedGoals = List.of();

    /** @param goals the names that a run of the default size must record in its {@link Coverage} */
    SimulationRunner(String name, int defaultCount, List<String> goals, History history) {
        this.name = name;
        this.defaultCount = defaultCount;
        this.goals = goals;
        this.history = history;
    }

    SimulationRunner onAllCores() {
        parallel = true;
        return this;
    }

    /** Runs the histories that the system properties select, as a test. */
    void test() {
        Long tracedSeed = Long.getLong("mure.sim.seed");
        if (tracedSeed == null) {
            run(FIRST_SEED, Integer.getInteger("mure.sim." + name, defaultCount));
        } else {
            runOne(tracedSeed, true);
        }
        assertPassed();
    }

    /** Runs consecutive seeds. A run of at least the default size must also reach every goal. */
    void run(long firstSeed, int count) {
        LongStream seeds = LongStream.range(firstSeed, firstSeed + count);
        (parallel ? seeds.parallel() : seeds).forEach(seed -> runOne(seed, false));
        if (count < defaultCount) {
            return;
        }
        // Any change of the planners changes the histories, so a rare situation may need more of them.
        for (int i = count; i < MAX_EXTENSION * defaultCount && !counts.keySet().containsAll(goals); i++) {
            runOne(firstSeed + i, false);
        }
        missedGoals = goals.stream().filter(goal -> !counts.containsKey(goal)).toList();
    }

    void runUntilFailure(long firstSeed, int count) {
        for (int i = 0; i < count && failures.isEmpty(); i++) {
            runOne(firstSeed + i, false);
        }
    }

    void runOne(long seed, boolean traced) {
        if (!seedsRun.add(seed) && !traced) {
            return;
        }
        Set<String> reached = new HashSet<>();
        long startNanos = ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime();
        try {
            Coverage.collect(reached, () -> history.run(seed, traced));
        } catch (AssertionError | RuntimeException e) {
            String heading = e instanceof Invariant.Violation violation
                    ? violation.heading()
                    : e.getClass().getSimpleName() + " at " + ownFrames(e).findFirst().orElse("an unknown place");
            failures.computeIfAbsent(heading, _ -> new ConcurrentSkipListMap<>()).put(seed, describe(e));
            System.out.println("seed " + seed + " fails " + heading);
        }
        cpuNanos.addAndGet(ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime() - startNanos);
        reached.forEach(goal -> counts.merge(goal, 1L, Long::sum));
    }

    private static String describe(Throwable failure) {
        StringJoiner lines = new StringJoiner("\n");
        for (Throwable context : failure.getSuppressed()) {
            lines.add(context.getMessage());
        }
        for (Throwable cause : Throwables.getCausalChain(failure)) {
            lines.add(cause.getMessage());
            ownFrames(cause).limit(MAX_FRAMES).forEach(frame -> lines.add("    at " + frame));
        }
        return lines.toString();
    }

    private static Stream<String> ownFrames(Throwable failure) {
        return Arrays.stream(failure.getStackTrace()).filter(frame -> frame.getClassName().startsWith("dev.mure."))
                .map(frame -> frame.getFileName() + ":" + frame.getLineNumber());
    }

    boolean hasPassed() {
        return failures.isEmpty() && missedGoals.isEmpty();
    }

    void assertPassed() {
        if (!hasPassed()) {
            throw new AssertionError(report());
        }
        System.out.println(report());
    }

    /** Returns the totals, the seeds and the shortest example of each kind of failure, and the coverage. */
    String report() {
        StringJoiner lines = new StringJoiner("\n");
        lines.add("%s: %d of %d failed; %d ms of CPU time per history".formatted(name,
                failures.values().stream().mapToInt(Map::size).sum(), seedsRun.size(),
                cpuNanos.get() / 1_000_000 / Math.max(1, seedsRun.size())));
        if (!missedGoals.isEmpty()) {
            lines.add("Never exercised: " + missedGoals);
        }
        failures.forEach((heading, bySeed) -> {
            Map.Entry<Long, String> shortest =
                    Collections.min(bySeed.entrySet(), Comparator.comparingInt(entry -> entry.getValue().length()));
            lines.add("\n" + heading + ", with the seeds " + bySeed.keySet());
            lines.add("To trace this one: manager/simulate trace " + name + " " + shortest.getKey());
            lines.add(shortest.getValue());
        });
        lines.add("\nHistories that exercised each check:");
        counts.forEach((goal, count) -> lines.add("%7d %s".formatted(count, goal)));
        return lines.toString();
    }
}
