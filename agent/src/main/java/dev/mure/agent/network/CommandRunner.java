package dev.mure.agent.network;

import java.io.IOException;
import java.util.List;

/** The programs with which the kernel is told what to do. */
public interface CommandRunner {

    /**
     * Runs one to its end.
     *
     * @param input
     *            what it reads
     * @return what it printed
     * @throws IOException
     *             with one line that names command and reason, if it fails or takes too long
     */
    String run(String input, List<String> command) throws IOException, InterruptedException;

    /** Whether this machine has it. */
    boolean has(String program);

    default String run(String... command) throws IOException, InterruptedException {
        return run("", List.of(command));
    }
}
