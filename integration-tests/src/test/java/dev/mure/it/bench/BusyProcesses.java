package dev.mure.it.bench;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/** CPU-bound processes at normal priority, which compete with what a benchmark measures. */
final class BusyProcesses implements AutoCloseable {

    private final List<Process> processes = new ArrayList<>();

    BusyProcesses(int count) throws IOException {
        for (int i = 0; i < count; i++) {
            // The loop exits with this process, however this process ends.
            processes.add(new ProcessBuilder("sh", "-c", "while kill -0 $PPID; do :; done").start());
        }
    }

    @Override
    public void close() {
        processes.forEach(Process::destroyForcibly);
    }
}
