package dev.mure.manager.replication.raft;

/**
 * Why this member can't go on. Nothing but a new process helps, so whoever is told ends this one.
 *
 * @param kind what happened
 * @param message one line for a person
 */
public record FatalReason(Kind kind, String message) {

    /** What happened, with the exit code of the process. */
    public enum Kind {
        CLOSED(70, "A part of it failed by itself. Starting it again may help."),
        LOG_FAILED(71, "Its log could not be written: the disk is full or broken."),
        UNSUPPORTED(72, "The log or a snapshot holds what this version does not know. Only a newer one helps."),
        REMOVED(73, "The other managers removed this one."),
        STUCK(74, "Entries are committed, and it has applied none for a long time."),
        APPLY_FAILED(75, "Memory ran out, or the program is broken, while an entry was applied."),
        UNREADABLE(76, "The log or a snapshot was altered, or is encrypted with a key that it does not have.");

        private final int exitCode;
        private final String meaning;

        Kind(int exitCode, String meaning) {
            this.exitCode = exitCode;
            this.meaning = meaning;
        }

        /** As help and the manual say it. */
        public String meaning() {
            return meaning;
        }

        public int exitCode() {
            return exitCode;
        }
    }
}
