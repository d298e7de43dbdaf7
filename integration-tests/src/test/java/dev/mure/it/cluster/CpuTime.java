package dev.mure.it.cluster;

import java.time.Duration;

/** Measures the CPU time that a process has used since this object was created. */
public final class CpuTime {

    private final ProcessHandle process;
    private final Duration baseline;
    private final long startNanos = System.nanoTime();

    public CpuTime(long pid) {
        process = ProcessHandle.of(pid).orElseThrow();
        baseline = total();
    }

    public Duration used() {
        return total().minus(baseline);
    }

    /** Returns the average number of cores in use; 1 is one fully busy core. */
    public double cores() {
        return (double) used().toNanos() / (System.nanoTime() - startNanos);
    }

    private Duration total() {
        return process.info().totalCpuDuration().orElseThrow();
    }
}
