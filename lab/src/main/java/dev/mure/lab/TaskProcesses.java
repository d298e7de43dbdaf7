package dev.mure.lab;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Finds the processes of the tasks under a directory by querying the operating system, not Mure. They are identified by
 * the environment variable that the process runtime sets.
 */
final class TaskProcesses {

    private static final String TASK_ID = "MURE_TASK_ID";

    private TaskProcesses() {}

    /**
     * Returns the pids of the process group leaders of each task that has a live process, by task id. Other processes
     * are omitted, because a task may start and stop them at will.
     */
    static Map<String, SortedSet<Long>> under(Path directory) {
        Map<String, SortedSet<Long>> tasks = new TreeMap<>();
        for (SystemProcess process : find(directory)) {
            SortedSet<Long> leaders = tasks.computeIfAbsent(process.variable(TASK_ID), id -> new TreeSet<>());
            if (process.leadsGroup()) {
                leaders.add(process.pid());
            }
        }
        return tasks;
    }

    /** Filters by directory to separate clusters that run concurrently on this host. */
    private static List<SystemProcess> find(Path directory) {
        return SystemProcess.all().stream()
                .filter(process -> process.environment().contains(directory + "/"))
                .filter(process -> !process.variable(TASK_ID).isEmpty())
                .toList();
    }
}
