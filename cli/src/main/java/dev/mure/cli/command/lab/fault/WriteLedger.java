package dev.mure.cli.command.lab.fault;

import java.time.Duration;

/** Keeps count of writes to a counter, each of which raises it by one. */
public final class WriteLedger {
    private long highest;
    private long acknowledged;
    private long lost;

    /** What a linearizable read found. More than was acknowledged is in order: an answer may have got lost. */
    public void read(long value) {
        lost += Math.max(0, highest - value);
        highest = value;
    }

    public void acknowledged(long value) {
        highest = value;
        acknowledged++;
    }

    public LabSnapshot.Writes writes(Duration longestWait) {
        return new LabSnapshot.Writes(acknowledged, lost, longestWait);
    }
}
