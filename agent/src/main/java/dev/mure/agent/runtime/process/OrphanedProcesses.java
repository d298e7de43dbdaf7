package dev.mure.agent.runtime.process;

import dev.mure.agent.runtime.ContainerRef;
import dev.mure.agent.runtime.NeighbourContainer;
import dev.mure.agent.runtime.ProcessEnvironment;
import dev.mure.node.Deadline;
import dev.mure.v1.SlotKey;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Finds and stops task processes whose task directory is gone because the node's data directory was wiped. Only their
 * environment variables identify them.
 */
final class OrphanedProcesses {

    private static final Duration POLL_INTERVAL = Duration.ofMillis(50);

    private record ProcessInfo(long pid, Map<String, String> variables) {

        boolean belongsTo(String taskId) {
            return taskId.equals(variables.get(ProcFiles.TASK_ID_VARIABLE));
        }

        boolean isOrphaned() {
            return variables.containsKey(ProcFiles.TASK_ID_VARIABLE)
                    && variables.containsKey(ProcessPlan.NODE_ID_VARIABLE)
                    && variables.containsKey(ProcessPlan.TASK_DIRECTORY_VARIABLE)
                    && !Files.exists(Path.of(variables.get(ProcessPlan.TASK_DIRECTORY_VARIABLE)));
        }

        NeighbourContainer container() {
            String taskId = variables.getOrDefault(ProcFiles.TASK_ID_VARIABLE, "");
            return new NeighbourContainer(variables.getOrDefault(ProcessPlan.NODE_ID_VARIABLE, ""),
                    new ContainerRef(taskId, taskId), SlotKey.getDefaultInstance(), List.of());
        }
    }

    private OrphanedProcesses() {}

    /** Returns the orphaned tasks of all nodes. */
    static List<NeighbourContainer> find() throws IOException {
        return processes(ProcessInfo::isOrphaned).stream().map(ProcessInfo::container).distinct().toList();
    }

    /** Sends SIGTERM to a task's processes, and SIGKILL if they still run after the grace period. */
    static void stop(String taskId, Duration grace) throws IOException, InterruptedException {
        Predicate<ProcessInfo> isTaskOrphan = info -> info.belongsTo(taskId) && info.isOrphaned();
        signal("TERM", processes(isTaskOrphan));
        Deadline deadline = Deadline.after(grace);
        while (!deadline.isExpired() && !processes(isTaskOrphan).isEmpty()) {
            Thread.sleep(POLL_INTERVAL);
        }
        signal("KILL", processes(isTaskOrphan));
    }

    private static void signal(String signal, List<ProcessInfo> targets) throws IOException, InterruptedException {
        for (ProcessInfo info : targets) {
            Signals.sendToProcess(signal, info.pid());
        }
    }

    private static List<ProcessInfo> processes(Predicate<ProcessInfo> filter) throws IOException {
        List<ProcessInfo> found = new ArrayList<>();
        try (DirectoryStream<Path> entries = Files.newDirectoryStream(Path.of("/proc"), "[0-9]*")) {
            for (Path process : entries) {
                ProcessInfo info =
                        new ProcessInfo(Long.parseLong(process.getFileName().toString()), variables(process));
                if (filter.test(info)) {
                    found.add(info);
                }
            }
        }
        return found;
    }

    private static Map<String, String> variables(Path process) {
        return ProcessEnvironment.of(process).stream()
                .map(PackedEnvironment::unpacked)
                .filter(variable -> variable.startsWith("MURE_") && variable.indexOf('=') > 0)
                .collect(Collectors.toMap(variable -> variable.substring(0, variable.indexOf('=')),
                        variable -> variable.substring(variable.indexOf('=') + 1), (first, _) -> first, TreeMap::new));
    }
}
