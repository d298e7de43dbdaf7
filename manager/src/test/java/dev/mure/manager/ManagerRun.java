package dev.mure.manager;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.util.List;

/** The exit code and output of a {@code mure manager} command that ran in this JVM. */
record ManagerRun(int exitCode, String out, String err) {

    static ManagerRun of(List<String> arguments) {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        ByteArrayOutputStream err = new ByteArrayOutputStream();
        int exitCode = ManagerMain.execute(new PrintStream(out, true, UTF_8), new PrintStream(err, true, UTF_8),
                arguments.toArray(String[]::new));
        return new ManagerRun(exitCode, out.toString(UTF_8), err.toString(UTF_8));
    }
}
