package dev.mure.spec;

import dev.mure.node.ShellQuoting;
import java.util.List;
import java.util.stream.Collectors;

/** Converts between a line that users write for a task's shell, and the program and arguments that are stored. */
public final class ShellCommand {

    private ShellCommand() {}

    /** Returns no command for an empty line. */
    public static List<String> of(String line) {
        return line.isEmpty() ? List.of() : List.of("/bin/sh", "-c", line);
    }

    /** Returns the line of a command. One that runs without a shell is quoted for one. */
    public static String format(List<String> command) {
        return !command.isEmpty() && command.equals(of(command.getLast()))
                ? command.getLast()
                : command.stream().map(ShellQuoting::quote).collect(Collectors.joining(" "));
    }
}
