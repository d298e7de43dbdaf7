package dev.mure.cli.testing;

import dev.mure.cli.Mure;
import dev.mure.cli.process.CliEnvironment;
import dev.mure.cli.process.ExitCode;
import dev.mure.cli.process.InterruptHooks;
import dev.mure.cli.process.Screen;
import dev.mure.cli.process.TimeSource;
import java.io.BufferedOutputStream;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;

/**
 * The result of running the whole CLI in-process.
 *
 * @param exitCode the exit code
 * @param out the standard output
 * @param err the standard error output
 */
public record CliRun(ExitCode exitCode, String out, String err) {

    /** Runs a command against a manager. */
    public static CliRun of(StubHttpManager manager, String... arguments) {
        return of(Map.of("MURE_HOST", manager.address()), new FakeTime(), arguments);
    }

    /** Runs a command against a manager, with a text on standard input. */
    public static CliRun withInput(StubHttpManager manager, String input, String... arguments) {
        return of(Map.of("MURE_HOST", manager.address()), new FakeTime(), Screen.NONE, input, arguments);
    }

    /** Runs a command on a terminal. */
    public static CliRun onTerminal(StubHttpManager manager, int columns, String... arguments) {
        return onTerminal(Map.of("MURE_HOST", manager.address()), columns, arguments);
    }

    /** Runs a command on a terminal with the given environment variables. */
    public static CliRun onTerminal(Map<String, String> variables, int columns, String... arguments) {
        return of(variables, new FakeTime(), terminal(columns, false), "", arguments);
    }

    /** Runs a command on a terminal at which the user types this input. */
    public static CliRun typing(String input, Map<String, String> variables, String... arguments) {
        return of(variables, new FakeTime(), terminal(Screen.DEFAULT_COLUMNS, true), input, arguments);
    }

    private static Screen terminal(int columns, boolean interactive) {
        return new Screen() {
            @Override
            public boolean isInteractive() {
                return interactive;
            }

            @Override
            public boolean isTerminal() {
                return true;
            }

            @Override
            public int columns() {
                return columns;
            }
        };
    }

    /** Runs a command with the given environment variables. */
    public static CliRun of(Map<String, String> variables, TimeSource time, String... arguments) {
        return of(variables, time, Screen.NONE, "", arguments);
    }

    private static CliRun of(Map<String, String> variables, TimeSource time, Screen screen, String input,
            String[] arguments) {
        return of(variables, time, screen, input, InterruptHooks.NONE, arguments);
    }

    /** Runs a command to its end, but runs its actions for Ctrl-C as soon as it registers them. */
    public static CliRun interrupted(StubHttpManager manager, String... arguments) {
        return of(Map.of("MURE_HOST", manager.address()), new FakeTime(), Screen.NONE, "", action -> {
            action.run();
            return () -> {};
        }, arguments);
    }

    private static CliRun of(Map<String, String> variables, TimeSource time, Screen screen, String input,
            InterruptHooks interrupts, String[] arguments) {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        ByteArrayOutputStream err = new ByteArrayOutputStream();
        ExitCode exitCode = run(variables, time, screen, input, interrupts, arguments, out, err);
        return new CliRun(exitCode, out.toString(StandardCharsets.UTF_8), err.toString(StandardCharsets.UTF_8));
    }

    /** Returns both outputs in the order in which they leave their buffers, as with {@code 2>&1}. */
    public static String combinedOutput(StubHttpManager manager, String... arguments) {
        ByteArrayOutputStream both = new ByteArrayOutputStream();
        ExitCode _ = run(Map.of("MURE_HOST", manager.address()), new FakeTime(), Screen.NONE, "", InterruptHooks.NONE,
                arguments, new BufferedOutputStream(both), new BufferedOutputStream(both));
        return both.toString(StandardCharsets.UTF_8);
    }

    private static ExitCode run(Map<String, String> variables, TimeSource time, Screen screen, String input,
            InterruptHooks interrupts, String[] arguments, OutputStream out, OutputStream err) {
        int[] requestCounter = {0};
        try (PrintStream outStream = new PrintStream(out, false, StandardCharsets.UTF_8);
                PrintStream errStream = new PrintStream(err, false, StandardCharsets.UTF_8)) {
            return new Mure(
                    new CliEnvironment(new ByteArrayInputStream(input.getBytes(StandardCharsets.UTF_8)), outStream,
                            errStream, new HashMap<>(variables),
                            time,
                            () -> "request-" + ++requestCounter[0], screen, interrupts))
                    .run(arguments);
        }
    }
}
