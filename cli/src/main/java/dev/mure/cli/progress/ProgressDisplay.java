package dev.mure.cli.progress;

/** Displays a sequence of progress snapshots. */
public interface ProgressDisplay {

    /** Displays the changes since the previous snapshot. */
    void show(ProgressSnapshot snapshot);

    /** Displays nothing. */
    ProgressDisplay QUIET = new ProgressDisplay() {
        @Override
        public void show(ProgressSnapshot snapshot) {
            // No output in quiet mode.
        }
    };
}
