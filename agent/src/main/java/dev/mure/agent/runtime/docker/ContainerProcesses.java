package dev.mure.agent.runtime.docker;

import dev.mure.agent.runtime.ContainerRef;
import dev.mure.agent.runtime.ProcessTrees;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;

/** Identifies and kills the processes of containers on this host, without calling the engine. */
final class ContainerProcesses {

    private ContainerProcesses() {}

    /** Checks the process's cgroup, whose name contains the container's id with every cgroup driver. */
    static boolean belongsTo(ContainerRef container, long pid) {
        try {
            return Files.readString(Path.of("/proc", Long.toString(pid), "cgroup")).contains(container.id());
        } catch (IOException e) {
            return false; // The process is gone, or on another host.
        }
    }

    /** Returns the process's {@code status} file; empty unless the agent sees the process in the container. */
    static String status(ContainerRef container, long pid) {
        try {
            // The process's name need not be UTF-8.
            return belongsTo(container, pid)
                    ? Files.readString(Path.of("/proc", Long.toString(pid), "status"), StandardCharsets.ISO_8859_1)
                    : "";
        } catch (IOException e) {
            return "";
        }
    }

    /** Kills a process and its descendants, if it belongs to the container and the agent has the permission. */
    static void killTree(ContainerRef container, long pid) throws InterruptedException {
        Optional<ProcessHandle> process = ProcessHandle.of(pid);
        if (process.isPresent() && belongsTo(container, pid)) {
            ProcessTrees.kill(process.get());
        }
    }
}
