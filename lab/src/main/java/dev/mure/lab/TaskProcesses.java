package dev.mure.lab;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * What really runs: the processes of tasks under a directory, read from the system and not from Mure. They are known by the
 * variable that the process runtime gives them.
 */
final class TaskProcesses {

    private static final String TASK_ID = "MURE_TASK_ID";

    private TaskProcesses() {}

    /**
     * By id, the tasks that have a living process, with the numbers of those that lead a group. The others come and go as
     * the task's program likes.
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

    /** The directory keeps clusters apart that run on this machine at the same time. */
    private static List<SystemProcess> find(Path directory) {
        return SystemProcess.all().stream()
                .filter(process -> process.environment().contains(directory + "/"))
                .filter(process -> !process.variable(TASK_ID).isEmpty())
                .toList();
    }
}
