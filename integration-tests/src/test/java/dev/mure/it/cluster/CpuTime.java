package dev.mure.it.cluster;

import java.time.Duration;

/** How much of a processor a process has used since a moment. */
public final class CpuTime {

    private final ProcessHandle process;
    private final Duration before;
    private final long begunNanos = System.nanoTime();

    /** Counts from now on. */
    public CpuTime(long pid) {
        process = ProcessHandle.of(pid).orElseThrow();
        before = total();
    }

    public Duration used() {
        return total().minus(before);
    }

    /** 1 is one core all of the time. */
    public double cores() {
        return (double) used().toNanos() / (System.nanoTime() - begunNanos);
    }

    private Duration total() {
        return process.info().totalCpuDuration().orElseThrow();
    }
}
