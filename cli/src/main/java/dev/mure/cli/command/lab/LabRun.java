package dev.mure.cli.command.lab;

import dev.mure.cli.command.Command;
import dev.mure.cli.command.Invocation;
import dev.mure.cli.command.Program;
import dev.mure.cli.command.lab.LabScript.Step;
import dev.mure.cli.command.lab.keeper.Keeper;
import dev.mure.cli.process.CommandFailure;
import dev.mure.cli.process.Environment;
import dev.mure.cli.process.ExitCode;
import dev.mure.cli.process.Screen;
import dev.mure.cli.process.TimeSource;
import dev.mure.node.ShellText;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import picocli.CommandLine.Model.CommandSpec;

/** {@code mure lab run}. */
record LabRun(Program program) implements Command {
    @Override
    public CommandSpec spec() {
        return NamedLab.command("SCRIPT|-", "Do a series of faults and commands, each at its time.", "",
                "A line is a fault, 'status', or a command of mure. It waits for the line above, and for its time if it has one,"
                        + " counted from the beginning. The first line that fails ends the script.")
                .footer("", "Example:", "  mure service create --name web --replicas 3 web:1", "  10s kill leader",
                        "  status --wait", "  30s restart")
                .build();
    }

    @Override
    public ExitCode run(Invocation invocation) {
        List<Step> steps = LabScript.read(invocation.flags().onlyArgument("SCRIPT")).steps();
        NamedLab lab = NamedLab.of(invocation);
        Environment inLab = inLab(lab);
        Set<List<String>> checked = new HashSet<>();
        for (Step step : steps) {
            if (step.kind() == LabScript.Kind.FAULT && checked.add(step.words())) {
                at(step, () -> lab.ask(Stream.concat(Stream.of(Keeper.CHECK), step.words().stream()).toList()));
            }
        }
        TimeSource time = inLab.time();
        long begun = time.nanoTime();
        for (Step step : steps) {
            time.pause(step.at().minusNanos(time.nanoTime() - begun));
            inLab.out().append(String.format(Locale.ROOT, "[%.1fs] %s\n", (time.nanoTime() - begun) / 1e9,
                    step.words().stream().map(ShellText::quoted).collect(Collectors.joining(" ")))).flush();
            at(step, () -> take(step, lab, inLab));
        }
        return ExitCode.OK;
    }

    /** With {@code --json} standard output is for the lab's answers alone. */
    private static Environment inLab(NamedLab lab) {
        Environment own =
                lab.environment().with("MURE_HOST", lab.ask(List.of(Keeper.HOSTS)).text()).with("MURE_CONTEXT", "");
        return lab.json()
                ? new Environment(own.err(), own.err(), own.variables(), own.time(), own.ids(), Screen.NONE,
                        own.interrupts())
                : own;
    }

    private void take(Step step, NamedLab lab, Environment inLab) {
        switch (step.kind()) {
            case FAULT -> lab.print(lab.ask(step.words()));
            case STATUS -> LabStatus.show(lab, step.words().contains("--wait"));
            case COMMAND -> {
                ExitCode exitCode = program.run(inLab, step.words().stream().skip(1).toArray(String[]::new));
                if (exitCode != ExitCode.OK) {
                    throw new CommandFailure(exitCode, "the command ended with " + exitCode);
                }
            }
        }
    }

    private static void at(Step step, Runnable action) {
        try {
            action.run();
        } catch (CommandFailure e) {
            throw new CommandFailure(e.exitCode(), step.place() + ": " + e.getMessage());
        }
    }
}
