package dev.mure.agent.runtime.process;

import java.util.Optional;

/**
 * Identifies a process uniquely on a host. The pid alone is not enough, because pids are reused.
 *
 * @param startTicks the start time, in clock ticks since boot
 * @param bootId the boot during which the process started
 */
record ProcessIdentity(long pid, long startTicks, String bootId) {

    /** Parses the line that the shim writes; empty if the line is incomplete. */
    static Optional<ProcessIdentity> parse(String text) {
        String[] fields = text.strip().split(" ", -1);
        if (!text.endsWith("\n") || fields.length != 3) {
            return Optional.empty();
        }
        try {
            return Optional.of(new ProcessIdentity(Long.parseLong(fields[0]), Long.parseLong(fields[1]), fields[2]));
        } catch (NumberFormatException e) {
            return Optional.empty();
        }
    }

    boolean isFromCurrentBoot() {
        return bootId.equals(ProcFiles.bootId());
    }

    boolean isAlive() {
        return isFromCurrentBoot() && ProcFiles.startTicks(pid).filter(ticks -> ticks == startTicks).isPresent();
    }
}
