package dev.mure.lab;

import dev.mure.lab.internal.Internal;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;

/** Sends signals that {@link Process} does not support. */
@Internal
public final class ProcessSignals {

    private ProcessSignals() {}

    /** Sends a signal to a process. It is not an error if the process has exited. */
    public static void send(String signal, long pid) {
        kill("-s", signal, Long.toString(pid));
    }

    /** Sends a signal to a process group, as a terminal does. */
    static void sendToGroup(String signal, long leader) {
        kill("-s", signal, "--", "-" + leader);
    }

    /** Uses the shell builtin, because minimal systems have no {@code kill} executable. */
    private static void kill(String... arguments) {
        List<String> command = new ArrayList<>(List.of("sh", "-c", "kill \"$@\"", "sh"));
        command.addAll(List.of(arguments));
        try {
            new ProcessBuilder(command)
                    .redirectErrorStream(true)
                    .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                    .start()
                    .waitFor();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException(e);
        }
    }
}
