package dev.mure.cli.command;

import dev.mure.cli.context.PrivateFile;
import dev.mure.cli.process.CommandException;
import dev.mure.cli.process.ExitCode;
import dev.mure.node.TextFile;
import java.io.ByteArrayOutputStream;
import java.io.Console;
import java.io.IOException;
import java.io.InputStream;
import java.util.Optional;

/** Reads a secret from the terminal without echo, or from standard input. */
public final class SecretInput {
    private static final int MAX_BYTES = 4096;

    private SecretInput() {}

    /** Reads from the terminal if there is one, otherwise the first line of standard input; empty at end of input. */
    public static String read(String prompt, InputStream in) {
        Optional<Console> terminal =
                Optional.ofNullable(System.console()).filter(console -> in.equals(System.in) && console.isTerminal());
        if (terminal.isPresent()) {
            char[] typed = terminal.get().readPassword("%s", prompt);
            return typed == null ? "" : new String(typed);
        }
        try {
            return firstLine(in);
        } catch (IOException e) {
            throw new CommandException(ExitCode.FAILURE, "can't read standard input: " + PrivateFile.reason(e));
        }
    }

    /** Reads only the first line, because the writer may wait for this command before it closes the stream. */
    static String firstLine(InputStream in) throws IOException {
        ByteArrayOutputStream line = new ByteArrayOutputStream();
        for (int next = in.read(); next >= 0 && next != '\n' && line.size() < MAX_BYTES; next = in.read()) {
            line.write(next);
        }
        return TextFile.decode(line.toByteArray()).stripTrailing();
    }
}
