package dev.mure.cli.command.lab.fault;

import java.time.Duration;

/** Counts the acknowledged and the lost writes to a counter that each write increments by one. */
public final class WriteLedger {
    private long highest;
    private long acknowledged;
    private long lost;

    /**
     * Records the result of a linearizable read. A value above the last acknowledged one is valid, because a response
     * may have been lost.
     */
    public void recordRead(long value) {
        lost += Math.max(0, highest - value);
        highest = value;
    }

    public void recordAcknowledgement(long value) {
        highest = value;
        acknowledged++;
    }

    /** Forgets the writes that a restore has lost, including those that no read has missed yet. */
    public void acceptLoss() {
        highest = 0;
        lost = 0;
    }

    public LabSnapshot.Writes writes(Duration longestWait) {
        return new LabSnapshot.Writes(acknowledged, lost, longestWait);
    }
}
