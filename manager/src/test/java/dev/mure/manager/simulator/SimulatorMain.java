package dev.mure.manager.simulator;

import java.util.Arrays;
import java.util.Locale;
import java.util.stream.Collectors;

/** Runs a simulation for the script {@code manager/simulate}, which describes the arguments. */
final class SimulatorMain {
    private SimulatorMain() {}

    public static void main(String[] args) {
        String names = Arrays.stream(SimulationKind.values()).map(kind -> kind.name().toLowerCase(Locale.ROOT))
                .collect(Collectors.joining("|"));
        if (!String.join(" ", args)
                .matches("(run|find) (%1$s) \\d{1,18} \\d{1,9}|trace (%1$s) \\d{1,18}".formatted(names))) {
            System.err.println("usage: simulate run|find NAME SEED COUNT, trace NAME SEED, or old-faults [PATCH...]");
            System.err.println("NAME is one of " + names);
            System.exit(125);
        }
        SimulationKind kind = SimulationKind.valueOf(args[1].toUpperCase(Locale.ROOT));
        if (kind == SimulationKind.SKIPPED && !args[0].equals("trace")) {
            SkippedPlannerSimulationTest.muteLog();
        }
        SimulationRunner runner = kind.runner();
        long seed = Long.parseLong(args[2]);
        switch (args[0]) {
            case "run" -> runner.onAllCores().run(seed, Integer.parseInt(args[3]));
            case "find" -> runner.runUntilFailure(seed, Integer.parseInt(args[3]));
            default -> runner.runOne(seed, true);
        }
        System.out.println(runner.report());
        System.exit(runner.hasPassed() ? 0 : 1);
    }
}
