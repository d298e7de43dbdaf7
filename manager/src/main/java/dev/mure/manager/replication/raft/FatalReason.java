package dev.mure.manager.replication.raft;

/**
 * The reason why this member cannot continue. Only a new process can recover, so the receiver must exit this process.
 *
 * @param kind the category of the error
 * @param message one human-readable line
 */
public record FatalReason(Kind kind, String message) {

    /** The category of a fatal error, with the process exit code. */
    public enum Kind {
        CLOSED(70, "An internal component failed. Restarting may help."),
        LOG_FAILED(71, "The Raft log or a snapshot could not be written: the disk is full or broken."),
        UNSUPPORTED(72, "The log or a snapshot contains data that this version does not support. Upgrade Mure."),
        REMOVED(73, "The other managers removed this one."),
        STUCK(74, "Committed entries have not been applied for a long time."),
        APPLY_FAILED(75, "Out of memory or an internal error while applying an entry."),
        UNREADABLE(76, "The log or a snapshot was altered, or is encrypted with a key that this manager does not"
                + " have."),
        CLONED(77, "The data directory is a copy of that of a running manager."),
        DAMAGED(78, "The log has lost committed entries, or the leader's log contradicts them. Replace this manager.");

        private final int exitCode;
        private final String description;

        Kind(int exitCode, String description) {
            this.exitCode = exitCode;
            this.description = description;
        }

        /** Returns the description shown in the help and the manual. */
        public String description() {
            return description;
        }

        public int exitCode() {
            return exitCode;
        }
    }
}
