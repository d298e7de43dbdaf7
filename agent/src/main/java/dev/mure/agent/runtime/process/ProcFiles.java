package dev.mure.agent.runtime.process;

import dev.mure.agent.runtime.ProcessEnvironment;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/** Reads process information from `/proc`. */
final class ProcFiles {

    static final String TASK_ID_VARIABLE = "MURE_TASK_ID";

    private static final Path PROC = Path.of("/proc");
    /**
     * The length of a clock tick as seen from user space (USER_HZ), which is the same on all Linux platforms that run
     * Java.
     */
    private static final long NANOS_PER_TICK = 10_000_000;
    // Indexes of the /proc/PID/stat fields, counted from after the name in parentheses, which may contain any
    // character.
    private static final int STATE = 0;
    private static final int PARENT = 1;
    private static final int SESSION = 3;
    /** The first of four fields: user and system time of the process, then of the children that it has waited for. */
    private static final int CPU_TIMES = 11;
    private static final int START_TIME = 19;

    private static final long KIB = 1_024;

    /** A process, with the CPU time of the process itself and of its reaped children. */
    record ProcessStat(long pid, long parent, long session, Duration cpuTime) {}

    private ProcFiles() {}

    /** Returns the id of the host's current boot. */
    static String bootId() {
        try {
            return Files.readString(PROC.resolve("sys/kernel/random/boot_id")).strip();
        } catch (IOException e) {
            throw new UncheckedIOException("the process runtime needs Linux with /proc", e);
        }
    }

    /** Returns the start time of a process in clock ticks since boot; empty if the process is gone or a zombie. */
    static Optional<Long> startTicks(long pid) {
        return stat(pid).filter(fields -> !isDead(fields)).map(fields -> Long.parseLong(fields[START_TIME]));
    }

    /** Returns the nanoseconds since a time given in clock ticks since boot, with a resolution of 10 ms. */
    static long nanosSince(long ticks) throws IOException {
        String uptime = Files.readString(PROC.resolve("uptime"));
        return Math.max(0, Math.round(Double.parseDouble(uptime.substring(0, uptime.indexOf(' '))) * 1e9)
                - ticks * NANOS_PER_TICK);
    }

    /** Returns the live processes in a session whose environment marks them as part of the task. */
    static List<Long> sessionMembers(long session, String taskId) {
        return liveProcesses().stream()
                .filter(process -> process.session() == session)
                .map(ProcessStat::pid)
                .filter(pid -> ProcessEnvironment.of(PROC.resolve(Long.toString(pid)))
                        .contains(TASK_ID_VARIABLE + "=" + taskId))
                .toList();
    }

    /** Returns all live processes. */
    static List<ProcessStat> liveProcesses() {
        List<ProcessStat> stats = new ArrayList<>();
        try (DirectoryStream<Path> processes = Files.newDirectoryStream(PROC, "[0-9]*")) {
            for (Path process : processes) {
                long pid = Long.parseLong(process.getFileName().toString());
                stat(pid).filter(fields -> !isDead(fields)).ifPresent(fields -> stats.add(new ProcessStat(pid,
                        Long.parseLong(fields[PARENT]), Long.parseLong(fields[SESSION]), Duration.ofNanos(NANOS_PER_TICK
                                * Arrays.stream(fields, CPU_TIMES, CPU_TIMES + 4).mapToLong(Long::parseLong).sum()))));
            }
        } catch (IOException e) {
            throw new UncheckedIOException("can't read /proc", e);
        }
        return stats;
    }

    /**
     * Returns the proportional set size (PSS), which splits shared pages among processes so that sums are correct.
     * Falls back to the RSS if the kernel reports no PSS. Returns 0 if the process is gone.
     */
    static long memoryBytes(long pid) {
        return readSize(pid, "smaps_rollup", "Pss:").or(() -> readSize(pid, "status", "VmRSS:")).orElse(0L);
    }

    private static Optional<Long> readSize(long pid, String file, String key) {
        try {
            return Files.readAllLines(PROC.resolve(Long.toString(pid)).resolve(file), StandardCharsets.ISO_8859_1)
                    .stream()
                    .filter(line -> line.startsWith(key))
                    .findFirst()
                    .map(line -> KIB * Long.parseLong(line.substring(key.length()).replace("kB", "").strip()));
        } catch (IOException e) {
            return Optional.empty();
        }
    }

    private static boolean isDead(String[] fields) {
        return fields[STATE].equals("Z") || fields[STATE].equals("X");
    }

    private static Optional<String[]> stat(long pid) {
        try {
            String stat =
                    Files.readString(PROC.resolve(Long.toString(pid)).resolve("stat"), StandardCharsets.ISO_8859_1);
            return Optional.of(stat.substring(stat.lastIndexOf(')') + 2).split(" ", -1));
        } catch (IOException e) {
            return Optional.empty();
        }
    }
}
