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

    private static final Duration LOOK = Duration.ofMillis(50);

    private record Stray(long pid, Map<String, String> variables) {

        boolean isOf(String taskId) {
            return taskId.equals(variables.get(ProcFiles.TASK_ID_VARIABLE));
        }

        boolean isOne() {
            return variables.containsKey(ProcFiles.TASK_ID_VARIABLE) && variables.containsKey(ProcessPlan.NODE_ID)
                    && variables.containsKey(ProcessPlan.TASK_DIRECTORY)
                    && !Files.exists(Path.of(variables.get(ProcessPlan.TASK_DIRECTORY)));
        }

        NeighbourContainer container() {
            String taskId = variables.getOrDefault(ProcFiles.TASK_ID_VARIABLE, "");
            return new NeighbourContainer(variables.getOrDefault(ProcessPlan.NODE_ID, ""),
                    new ContainerRef(taskId, taskId), SlotKey.getDefaultInstance(), List.of());
        }
    }

    private OrphanedProcesses() {}

    /** Returns the orphaned tasks of all nodes. */
    static List<NeighbourContainer> find() throws IOException {
        return processes(Stray::isOne).stream().map(Stray::container).distinct().toList();
    }

    /** Sends SIGTERM to a task's processes, and SIGKILL if they still run after the grace period. */
    static void end(String taskId, Duration grace) throws IOException, InterruptedException {
        Predicate<Stray> its = stray -> stray.isOf(taskId) && stray.isOne();
        signal("TERM", processes(its));
        Deadline deadline = Deadline.in(grace);
        while (!deadline.isOver() && !processes(its).isEmpty()) {
            Thread.sleep(LOOK);
        }
        signal("KILL", processes(its));
    }

    private static void signal(String signal, List<Stray> strays) throws IOException, InterruptedException {
        for (Stray stray : strays) {
            Signals.toProcess(signal, stray.pid());
        }
    }

    private static List<Stray> processes(Predicate<Stray> which) throws IOException {
        List<Stray> found = new ArrayList<>();
        try (DirectoryStream<Path> all = Files.newDirectoryStream(Path.of("/proc"), "[0-9]*")) {
            for (Path process : all) {
                Stray stray = new Stray(Long.parseLong(process.getFileName().toString()), variables(process));
                if (which.test(stray)) {
                    found.add(stray);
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
                        variable -> variable.substring(variable.indexOf('=') + 1), (one, _) -> one, TreeMap::new));
    }
}
