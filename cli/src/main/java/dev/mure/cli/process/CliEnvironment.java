package dev.mure.cli.process;

import java.io.InputStream;
import java.io.PrintStream;
import java.util.HashMap;
import java.util.Map;

import org.jspecify.annotations.Nullable;

/**
 * All that a run takes from outside.
 *
 * @param in standard input
 * @param out standard output
 * @param err standard error
 * @param variables environment variables
 * @param time clocks
 * @param ids new names for requests
 * @param screen what is known of the terminal behind {@code out}
 * @param interrupts what can end the run from outside
 */
public record CliEnvironment(InputStream in, PrintStream out, PrintStream err, Map<String, String> variables,
        TimeSource time,
        RandomIds ids, Screen screen, InterruptHooks interrupts) {

    /** The same with another variable. */
    public CliEnvironment with(String name, String value) {
        Map<String, String> more = new HashMap<>(variables);
        more.put(name, value);
        return new CliEnvironment(in, out, err, more, time, ids, screen, interrupts);
    }

    /** The same with another standard input. */
    public CliEnvironment reading(InputStream input) {
        return new CliEnvironment(input, out, err, variables, time, ids, screen, interrupts);
    }

    /** The same for a part of the run that must not redraw and that nobody can interrupt alone. */
    public CliEnvironment inside(Screen otherScreen) {
        return new CliEnvironment(in, out, err, variables, time, ids, otherScreen, InterruptHooks.NONE);
    }

    /** The value of an environment variable; null when it is not set or empty. */
    public @Nullable String variable(String name) {
        String value = variables.get(name);
        return value == null || value.isEmpty() ? null : value;
    }
}
