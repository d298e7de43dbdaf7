package dev.mure.agent.runtime;

import dev.mure.node.Deadline;
import java.time.Duration;

/** Kills a command that runs beside a task's main process. */
public final class ProcessTrees {

    private static final Duration REAP_TIMEOUT = Duration.ofMillis(200);
    private static final Duration REAP_POLL_INTERVAL = Duration.ofMillis(1);

    private ProcessTrees() {}

    /** Kills a process and its descendants, if the agent has the permission. */
    public static void kill(ProcessHandle process) throws InterruptedException {
        killChildrenFirst(process, Deadline.after(REAP_TIMEOUT));
    }

    /** Lets each parent reap its children: as process 1, PostgreSQL takes a killed orphan for a crashed backend. */
    private static void killChildrenFirst(ProcessHandle process, Deadline deadline) throws InterruptedException {
        for (ProcessHandle child : process.children().toList()) {
            killChildrenFirst(child, deadline);
        }
        process.destroyForcibly();
        while (process.isAlive() && !deadline.isExpired()) {
            Thread.sleep(REAP_POLL_INTERVAL);
        }
    }
}
