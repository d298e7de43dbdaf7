package dev.mure.it.cluster;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;

/** Measures the CPU time that a process and its exited children have used since this object was created. */
public final class CpuTime {

    private static final long MILLIS_PER_TICK = 10;

    private final long pid;
    private final Duration baseline;
    private final long startNanos = System.nanoTime();

    public CpuTime(long pid) {
        this.pid = pid;
        baseline = total(pid);
    }

    /** Returns the CPU time that a process and all its descendants have used since they started. */
    public static Duration ofTree(ProcessHandle process) {
        Duration sum = total(process.pid());
        for (ProcessHandle descendant : process.descendants().toList()) {
            try {
                sum = sum.plus(total(descendant.pid()));
            } catch (UncheckedIOException _) {
                // It has just exited.
            }
        }
        return sum;
    }

    public Duration used() {
        return total(pid).minus(baseline);
    }

    /** Returns the average number of cores in use; 1 is one fully busy core. */
    public double cores() {
        return (double) used().toNanos() / (System.nanoTime() - startNanos);
    }

    private static Duration total(long pid) {
        try {
            String line = Files.readString(Path.of("/proc/" + pid + "/stat"));
            String[] afterName = line.substring(line.lastIndexOf(')') + 2).split(" ", -1);
            // The fields utime, stime, cutime and cstime.
            long ticks = Arrays.stream(afterName, 11, 15).mapToLong(Long::parseLong).sum();
            return Duration.ofMillis(ticks * MILLIS_PER_TICK);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
