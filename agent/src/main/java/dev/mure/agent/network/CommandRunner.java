package dev.mure.agent.network;

import java.io.IOException;
import java.util.List;

/** Runs the command-line tools that configure the kernel. */
public interface CommandRunner {

    /**
     * Runs a command to completion.
     *
     * @param input the command's standard input
     * @return the command's standard output
     * @throws IOException with one line that names the command and the reason, if the command fails or times out
     */
    String run(String input, List<String> command) throws IOException, InterruptedException;

    /** Starts a command that runs until its standard input is closed, which also happens if this process is killed. */
    default Process startMonitor(List<String> command) throws IOException {
        throw new IOException(command.getFirst() + ": cannot be started here");
    }

    /** True if the executable is installed on this host. */
    boolean isInstalled(String program);

    default String run(String... command) throws IOException, InterruptedException {
        return run("", List.of(command));
    }
}
