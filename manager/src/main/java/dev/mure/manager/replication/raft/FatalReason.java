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
        CLOSED(70, "A part of it failed by itself. Starting it again may help."),
        LOG_FAILED(71, "Its log could not be written: the disk is full or broken."),
        UNSUPPORTED(72, "The log or a snapshot holds what this version does not know. Only a newer one helps."),
        REMOVED(73, "The other managers removed this one."),
        STUCK(74, "Entries are committed, and it has applied none for a long time."),
        APPLY_FAILED(75, "Memory ran out, or the program is broken, while an entry was applied."),
        UNREADABLE(76, "The log or a snapshot was altered, or is encrypted with a key that it does not have.");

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
