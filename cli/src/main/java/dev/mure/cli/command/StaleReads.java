package dev.mure.cli.command;

import dev.mure.cli.format.HumanDuration;
import dev.mure.docker.DockerText;
import dev.mure.v1.Consistency;
import dev.mure.v1.Staleness;

/** The {@code --stale} flag of read commands, which allows a response without a leader and marks it as stale. */
public final class StaleReads {
    private StaleReads() {}

    /** Adds {@code --stale}. */
    public static FlagSpecs declare(FlagSpecs specs) {
        return specs.flag("--stale",
                "Read the contacted manager's local state, which may be stale. Works without a leader.");
    }

    /** Returns the consistency level to request. */
    public static Consistency consistency(Flags flags) {
        return flags.isSet("--stale") ? Consistency.CONSISTENCY_STALE : Consistency.CONSISTENCY_LINEARIZABLE;
    }

    /**
     * Prints to stderr how stale the response may be, if {@code --stale} is set.
     *
     * @param index the state index of the response
     */
    public static void printNotice(Invocation invocation, Staleness staleness, long index) {
        if (!invocation.flags().isSet("--stale")) {
            return;
        }
        invocation.err().append("mure: stale: local state of this manager, at index ")
                .append(Long.toUnsignedString(index));
        if (staleness.hasNoLeaderSince()) {
            String ago = HumanDuration.ago(
                    DockerText.since(staleness.getNoLeaderSince(), invocation.environment().time().now()));
            invocation.err().append("; no known leader since ").append(DockerText.of(staleness.getNoLeaderSince()))
                    .append(" (").append(ago).append(')');
        } else {
            invocation.err().append("; a leader is known");
        }
        invocation.err().append('\n');
    }
}
