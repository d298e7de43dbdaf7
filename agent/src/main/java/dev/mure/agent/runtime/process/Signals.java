package dev.mure.agent.runtime.process;

import java.io.IOException;
import java.util.concurrent.TimeUnit;

/** Sends signals with the shell's builtin `kill`, because the JDK supports only two signals and no process groups. */
final class Signals {

    private static final long TIMEOUT_SECONDS = 10;

    private Signals() {}

    /** Signals a process group. No-op if the group is gone. */
    static void sendToGroup(String signal, long group) throws IOException, InterruptedException {
        send(signal, "-" + group);
    }

    /** Signals one process. No-op if the process is gone. */
    static void sendToProcess(String signal, long pid) throws IOException, InterruptedException {
        send(signal, Long.toString(pid));
    }

    private static void send(String signal, String target) throws IOException, InterruptedException {
        // Not CommandResult, which kills its command on an interrupt: the signal must still be sent.
        Process kill = new ProcessBuilder("/bin/sh", "-c", "kill -s \"$1\" -- \"$2\"", "kill", signal, target)
                .redirectErrorStream(true)
                .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                .start();
        if (!kill.waitFor(TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
            kill.destroyForcibly();
            throw new IOException("kill -s " + signal + " " + target + " timed out");
        }
    }
}
