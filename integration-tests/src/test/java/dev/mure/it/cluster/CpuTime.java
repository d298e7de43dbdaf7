package dev.mure.it.cluster;

import java.time.Duration;

/** Measures the CPU time that a process has used since this object was created. */
public final class CpuTime {

    private final ProcessHandle process;
    private final Duration before;
    private final long begunNanos = System.nanoTime();

    public CpuTime(long pid) {
        process = ProcessHandle.of(pid).orElseThrow();
        before = total();
    }

    public Duration used() {
        return total().minus(before);
    }

    /** Returns the average number of cores in use; 1 is one fully busy core. */
    public double cores() {
        return (double) used().toNanos() / (System.nanoTime() - begunNanos);
    }

    private Duration total() {
        return process.info().totalCpuDuration().orElseThrow();
    }
}
