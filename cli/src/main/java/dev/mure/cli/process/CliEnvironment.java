package dev.mure.cli.process;

import java.io.InputStream;
import java.io.PrintStream;
import java.util.HashMap;
import java.util.Map;

import org.jspecify.annotations.Nullable;

/**
 * All external dependencies of one CLI run.
 *
 * @param in standard input
 * @param out standard output
 * @param err standard error
 * @param variables environment variables
 * @param time the clocks
 * @param ids the generator of request ids
 * @param screen the properties of the terminal behind {@code out}
 * @param interrupts the hooks that run when the process is interrupted
 */
public record CliEnvironment(InputStream in, PrintStream out, PrintStream err, Map<String, String> variables,
        TimeSource time,
        RandomIds ids, Screen screen, InterruptHooks interrupts) {

    /** Returns the streams, clocks and terminal of this process, with the given variables. */
    public static CliEnvironment ofThisProcess(Map<String, String> variables) {
        return new CliEnvironment(System.in, StandardStream.out(), StandardStream.err(), variables, TimeSource.SYSTEM,
                RandomIds.UUIDS, Screen.SYSTEM, InterruptHooks.SYSTEM);
    }

    /** Returns a copy with the variable set. */
    public CliEnvironment withVariable(String name, String value) {
        Map<String, String> updated = new HashMap<>(variables);
        updated.put(name, value);
        return new CliEnvironment(in, out, err, updated, time, ids, screen, interrupts);
    }

    /** Returns a copy with another standard input. */
    public CliEnvironment withInput(InputStream input) {
        return new CliEnvironment(input, out, err, variables, time, ids, screen, interrupts);
    }

    /** Returns a copy for a nested part of the run, with the given screen and without interrupt hooks of its own. */
    public CliEnvironment nested(Screen otherScreen) {
        return new CliEnvironment(in, out, err, variables, time, ids, otherScreen, InterruptHooks.NONE);
    }

    /** Returns the value of an environment variable; null if it is unset or empty. */
    public @Nullable String variable(String name) {
        String value = variables.get(name);
        return value == null || value.isEmpty() ? null : value;
    }
}
