package dev.mure.cli.command.lab;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.mure.cli.command.CommandDispatcher;
import dev.mure.cli.command.lab.LabScript.Action;
import dev.mure.cli.command.lab.LabScript.Step;
import dev.mure.cli.command.lab.daemon.LabDaemon;
import dev.mure.cli.process.CommandException;
import dev.mure.cli.process.CliEnvironment;
import dev.mure.cli.process.ExitCode;
import dev.mure.cli.process.Screen;
import dev.mure.cli.process.TimeSource;
import java.io.ByteArrayInputStream;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/** Executes the steps of a script in a running lab. */
final class ScriptRun {
    /** Exit codes that never count as the failure that a script expects with {@code !}. */
    private static final Set<ExitCode> NEVER_EXPECTED = Set.of(ExitCode.OK, ExitCode.WRONG_USAGE, ExitCode.BUG);

    private final NamedLab lab;
    private final CommandDispatcher program;
    private final CliEnvironment environment;
    private final Map<Integer, LoadGenerator> loads = new LinkedHashMap<>();

    private ScriptRun(NamedLab lab, CommandDispatcher program) {
        this.lab = lab;
        this.program = program;
        this.environment = environmentIn(lab);
    }

    /** Runs the script, and throws at the first step that fails. */
    static void run(LabScript script, NamedLab lab, CommandDispatcher program) {
        ScriptRun run = new ScriptRun(lab, program);
        run.checkFaults(script.steps());
        try {
            run.take(script.steps());
        } finally {
            run.loads.values().forEach(load -> run.print("\n" + load.end()));
        }
    }

    /**
     * Builds the environment for the script's commands. With {@code --json}, standard output is reserved for the lab's
     * responses.
     */
    private static CliEnvironment environmentIn(NamedLab lab) {
        CliEnvironment own =
                lab.environment().with("MURE_HOST", lab.ask(List.of(LabDaemon.HOSTS)).text()).with("MURE_CONTEXT", "");
        return lab.json()
                ? new CliEnvironment(own.in(), own.err(), own.err(), own.variables(), own.time(), own.ids(), Screen.NONE,
                        own.interrupts())
                : own;
    }

    private void checkFaults(List<Step> steps) {
        Set<List<String>> checked = new HashSet<>();
        for (Step step : steps) {
            if (step.action() instanceof Action.Inflict(List<String> fault) && checked.add(fault)) {
                at(step, () -> lab.ask(Stream.concat(Stream.of(LabDaemon.CHECK), fault.stream()).toList()));
            }
        }
    }

    private void take(List<Step> steps) {
        TimeSource time = environment.time();
        long begun = time.nanoTime();
        for (Step step : steps) {
            time.pause(step.delay());
            time.pause(step.at().minusNanos(time.nanoTime() - begun));
            if (!(step.action() instanceof Action.Say)) {
                print(String.format(Locale.ROOT, "[%.1fs] %s", (time.nanoTime() - begun) / 1e9, step.text()));
            }
            at(step, () -> take(step.action()));
        }
    }

    private void take(Action action) {
        switch (action) {
            case Action.Inflict(List<String> fault) -> lab.print(lab.ask(fault));
            case Action.Look(boolean waits) -> LabStatus.show(lab, waits);
            case Action.Say(String text) -> print("\n" + text);
            case Action.BeginLoad(int port) -> loads.computeIfAbsent(port, LoadGenerator::begin);
            case Action.Type command -> type(command);
        }
    }

    private void type(Action.Type command) {
        CliEnvironment piped = command.input()
                .map(text -> environment.reading(new ByteArrayInputStream(text.getBytes(UTF_8)))).orElse(environment);
        ExitCode exitCode = program.run(piped, command.arguments().toArray(String[]::new));
        if (command.fails() ? NEVER_EXPECTED.contains(exitCode) : exitCode != ExitCode.OK) {
            throw exitCode == ExitCode.OK
                    ? new CommandException(ExitCode.FAILURE, "the command succeeded, and '!' says that it fails")
                    : new CommandException(exitCode, "the command ended with " + exitCode);
        }
    }

    private void print(String line) {
        environment.out().append(line).append('\n').flush();
    }

    private static void at(Step step, Runnable action) {
        try {
            action.run();
        } catch (CommandException e) {
            throw new CommandException(e.exitCode(), step.place() + ": " + e.getMessage());
        }
    }
}
