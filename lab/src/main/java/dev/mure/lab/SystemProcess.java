package dev.mure.lab;

import dev.mure.lab.internal.Internal;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * A live process on this host, as shown in {@code /proc}.
 *
 * @param environment its variables, each terminated by NUL; empty for processes of other users
 * @param commandLine its executable and arguments, each terminated by NUL
 * @param leadsGroup true if it is the leader of its process group
 */
@Internal
public record SystemProcess(long pid, String environment, String commandLine, boolean leadsGroup) {

    private static final int MAX_READ_ATTEMPTS = 1_000;

    /** Returns all live processes. */
    public static List<SystemProcess> all() {
        List<SystemProcess> processes = new ArrayList<>();
        try (var entries = Files.newDirectoryStream(Path.of("/proc"), "[0-9]*")) {
            for (Path entry : entries) {
                String environment = environment(entry);
                String commandLine = read(entry.resolve("cmdline"));
                // Read the state last, so that the values above are known to be from a live process.
                Stat.parse(read(entry.resolve("stat"))).filter(Stat::isAlive).ifPresent(stat -> processes
                        .add(new SystemProcess(stat.pid(), environment, commandLine, stat.pid() == stat.group())));
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return processes;
    }

    /**
     * Returns the pids of the process group leaders of each process runtime task that has a live process, by task id.
     * Other processes are omitted, because a task may start and stop them at will.
     *
     * @param directory the cluster's directory, which separates clusters that run concurrently on this host
     */
    static Map<String, SortedSet<Long>> taskLeaders(Path directory) {
        Map<String, SortedSet<Long>> tasks = new TreeMap<>();
        for (SystemProcess process : all()) {
            String taskId = process.variable("MURE_TASK_ID");
            if (!taskId.isEmpty() && process.environment().contains(directory + "/")) {
                SortedSet<Long> leaders = tasks.computeIfAbsent(taskId, id -> new TreeSet<>());
                if (process.leadsGroup()) {
                    leaders.add(process.pid());
                }
            }
        }
        return tasks;
    }

    /** True if a signal has stopped the process. */
    static boolean isStopped(long pid) {
        return Stat.parse(read(Path.of("/proc", Long.toString(pid), "stat"))).filter(stat -> stat.state() == 'T')
                .isPresent();
    }

    /**
     * Retries an empty read, because a process briefly has no environment during exec. Kernel threads have no
     * executable and are not retried.
     */
    private static String environment(Path process) {
        String environment = read(process.resolve("environ"));
        for (int attempts = 0; attempts < MAX_READ_ATTEMPTS && environment.isEmpty()
                && Files.exists(process.resolve("exe")); attempts++) {
            Thread.onSpinWait();
            environment = read(process.resolve("environ"));
        }
        return environment;
    }

    /** True if the environment or the command line contains the string. */
    public boolean mentions(String text) {
        return environment.contains(text) || commandLine.contains(text);
    }

    /** Returns the value of an environment variable; empty if it is not set. */
    public String variable(String name) {
        for (String variable : environment.split("\0")) {
            if (variable.startsWith(name + "=")) {
                return variable.substring(name.length() + 1);
            }
        }
        return "";
    }

    /** Returns an empty string if the process has exited in the meantime. */
    private static String read(Path file) {
        try {
            return Files.readString(file, StandardCharsets.ISO_8859_1);
        } catch (IOException e) {
            return "";
        }
    }

    /** The leading fields of {@code /proc/PID/stat}: pid, (name), state, parent, group. */
    private record Stat(long pid, char state, long group) {

        static Optional<Stat> parse(String text) {
            int name = text.lastIndexOf(')');
            if (name < 0) {
                return Optional.empty();
            }
            String[] fields = text.substring(name + 2).split(" ", 4);
            return Optional.of(new Stat(Long.parseLong(text.substring(0, text.indexOf(' '))), fields[0].charAt(0),
                    Long.parseLong(fields[2])));
        }

        /** False for zombie and dead processes. */
        boolean isAlive() {
            return state != 'Z' && state != 'X';
        }
    }
}
