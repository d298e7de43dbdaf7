package dev.mure.cli.command.lab.daemon;

import dev.mure.cli.command.lab.fault.NodeCondition;
import dev.mure.cli.command.lab.fault.NodeCondition.Life;
import dev.mure.lab.LocalCluster;
import dev.mure.lab.MureProcess;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** A node of a lab, with the faults currently applied to it. */
final class LabNode {
    private final LocalCluster cluster;
    private final MureProcess process;
    private final Set<String> cutFrom = new TreeSet<>();
    private Duration clock = Duration.ZERO;
    private boolean diskFull;
    /** The state to report if the process is not alive. */
    private Life end = Life.CRASHED;
    private boolean paused;
    private int pauses;

    LabNode(LocalCluster cluster, MureProcess process) {
        this.cluster = cluster;
        this.process = process;
    }

    String name() {
        return process.name();
    }

    boolean isAlive() {
        return process.isAlive();
    }

    synchronized NodeCondition condition() {
        Life living = paused ? Life.PAUSED : Life.RUNNING;
        return new NodeCondition(name(), !cluster.agents().contains(process), isAlive() ? living : end,
                new TreeSet<>(cutFrom), clock, diskFull);
    }

    synchronized void kill() {
        process.kill();
        end = Life.KILLED;
        paused = false;
    }

    synchronized void restart() {
        kill();
        process.start();
        end = Life.CRASHED;
    }

    /**
     * Pauses the process.
     *
     * @param duration zero to pause indefinitely
     */
    synchronized void pause(Duration time) {
        process.pause();
        paused = true;
        int pause = ++pauses;
        if (!time.isZero()) {
            CompletableFuture.delayedExecutor(time.toNanos(), TimeUnit.NANOSECONDS).execute(() -> resume(pause));
        }
    }

    /** Resumes the process, unless a later pause has superseded the given one. */
    private synchronized void resume(int pause) {
        if (paused && pause == pauses && isAlive()) {
            process.resume();
            paused = false;
        }
    }

    synchronized void wasCutFrom(List<String> others) {
        cutFrom.addAll(others);
    }

    synchronized void setClock(Duration offset) {
        cluster.clock(name()).step(offset);
        clock = offset;
    }

    synchronized void fillDisk() {
        cluster.disk(cluster.manager(name())).fill();
        diskFull = true;
        end = Life.ENDED;
    }

    /** Clears this node's faults; called after the cluster has been healed. */
    synchronized void heal() {
        resume(pauses);
        cutFrom.clear();
        clock = Duration.ZERO;
        diskFull = false;
    }
}
