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

/** What the kernel tells about processes below `/proc`. */
final class ProcFiles {

    static final String TASK_ID_VARIABLE = "MURE_TASK_ID";

    private static final Path PROC = Path.of("/proc");
    /** Of the kernel's clock ticks as programs see them (USER_HZ), the same on all machines that Linux runs Java on. */
    private static final long NANOS_PER_TICK = 10_000_000;
    // Fields of /proc/PID/stat that follow the name in parentheses, which may hold anything.
    private static final int STATE = 0;
    private static final int PARENT = 1;
    private static final int SESSION = 3;
    /** The first of four: in its own code and in the kernel's, then the same of the children that it has waited for. */
    private static final int TIMES = 11;
    private static final int START = 19;

    private static final long KIB = 1_024;

    /** A process, and the processor time that it and its buried children have had. */
    record Counted(long pid, long parent, long session, Duration cpuTime) {}

    private ProcFiles() {}

    /** The id of this boot of the machine. */
    static String bootId() {
        try {
            return Files.readString(PROC.resolve("sys/kernel/random/boot_id")).strip();
        } catch (IOException e) {
            throw new UncheckedIOException("the process runtime needs Linux with /proc", e);
        }
    }

    /** When that process was started; empty if it is gone or only waits to be buried. */
    static Optional<Long> startTicks(long pid) {
        return stat(pid).filter(fields -> !isDead(fields)).map(fields -> Long.parseLong(fields[START]));
    }

    /** Nanoseconds since that moment of this boot; to the hundredth of a second. */
    static long nanosSince(long ticks) throws IOException {
        String uptime = Files.readString(PROC.resolve("uptime"));
        return Math.max(0, Math.round(Double.parseDouble(uptime.substring(0, uptime.indexOf(' '))) * 1e9)
                - ticks * NANOS_PER_TICK);
    }

    /** The living processes of that session which belong to that task, by their environment. */
    static List<Long> members(long session, String taskId) {
        return counted().stream()
                .filter(process -> process.session() == session)
                .map(Counted::pid)
                .filter(pid -> ProcessEnvironment.of(PROC.resolve(Long.toString(pid)))
                        .contains(TASK_ID_VARIABLE + "=" + taskId))
                .toList();
    }

    /** All living processes. */
    static List<Counted> counted() {
        List<Counted> all = new ArrayList<>();
        try (DirectoryStream<Path> processes = Files.newDirectoryStream(PROC, "[0-9]*")) {
            for (Path process : processes) {
                long pid = Long.parseLong(process.getFileName().toString());
                stat(pid).filter(fields -> !isDead(fields)).ifPresent(fields -> all.add(new Counted(pid,
                        Long.parseLong(fields[PARENT]), Long.parseLong(fields[SESSION]), Duration.ofNanos(NANOS_PER_TICK
                                * Arrays.stream(fields, TIMES, TIMES + 4).mapToLong(Long::parseLong).sum()))));
            }
        } catch (IOException e) {
            throw new UncheckedIOException("can't read /proc", e);
        }
        return all;
    }

    /** Of pages that processes share each has its part, so that sums are right; all of them, where the kernel does not tell. 0 if it is gone. */
    static long memoryBytes(long pid) {
        return size(pid, "smaps_rollup", "Pss:").or(() -> size(pid, "status", "VmRSS:")).orElse(0L);
    }

    private static Optional<Long> size(long pid, String file, String key) {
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
