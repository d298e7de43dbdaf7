package dev.mure.lab;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;

/** Sends the signals that {@link Process} does not know. */
public final class ProcessSignals {

    private ProcessSignals() {}

    /** Sends one to a process; one that is gone is no error. */
    public static void send(String signal, long pid) {
        kill("-s", signal, Long.toString(pid));
    }

    /** Sends one to all processes of a group, as a terminal does. */
    static void sendToGroup(String signal, long leader) {
        kill("-s", signal, "--", "-" + leader);
    }

    /** By the shell's own command: small systems have no such program. */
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
