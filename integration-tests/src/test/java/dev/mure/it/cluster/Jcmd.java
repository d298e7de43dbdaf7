package dev.mure.it.cluster;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;

/** Sends diagnostic commands to a running JVM. */
public final class Jcmd {

    private static final Path EXECUTABLE = Path.of(System.getProperty("java.home"), "bin", "jcmd");

    private Jcmd() {}

    /** Returns the command's output. */
    public static String run(long pid, String command) throws IOException, InterruptedException {
        Process jcmd = new ProcessBuilder(EXECUTABLE.toString(), Long.toString(pid), command)
                .redirectErrorStream(true)
                .start();
        String output = new String(jcmd.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        if (jcmd.waitFor() != 0) {
            throw new IOException("jcmd " + command + ": " + output);
        }
        return output;
    }
}
