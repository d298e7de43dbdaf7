package dev.mure.cli.process;

import java.util.List;

/** An exit code of {@code mure}. The numbers are part of the public interface, because scripts depend on them. */
public final class ExitCode {
    public static final ExitCode OK = new ExitCode(0,
            "Success. For 'service rollback' and 'rollout watch', this includes a requested rollback.");
    public static final ExitCode FAILURE = new ExitCode(1,
            "The request was rejected or failed: no such object, a name conflict, an invalid value, an update"
                    + " superseded by another, a release that stays but runs no task or fails nearly all requests,"
                    + " a plan with blockers, or a problem found by 'explain --check'. Standard error has the reason.");
    public static final ExitCode UNREACHABLE = new ExitCode(3,
            "No manager is reachable, or there is no leader. Nothing was changed.");
    public static final ExitCode OUTCOME_UNKNOWN = new ExitCode(4,
            "The outcome is unknown. Either the response was lost, so the change may or may not have been applied,"
                    + " or the operation continues but could not be followed to its end: the connection was"
                    + " lost or the output pipe was closed.");
    /** Not 2, with which shells report their own errors, such as a failed redirection. */
    public static final ExitCode WOULD_CHANGE = new ExitCode(5,
            "Only with --plan --exit-code: the plan has changes and no blockers. Without changes, the code is 0.");
    public static final ExitCode PAUSED = new ExitCode(10,
            "The rollout is paused: after failures, at a stage, or on request.");
    public static final ExitCode ROLLED_BACK = new ExitCode(11,
            "The update failed or was aborted, and was rolled back: the older revision is running again.");
    public static final ExitCode ROLLBACK_FAILED = new ExitCode(12,
            "A rollback stopped partway: the service is running tasks of both revisions.");
    public static final ExitCode TIMED_OUT = new ExitCode(13,
            "The progress deadline passed, and the rollout is paused. For 'service create' and 'scale': no further"
                    + " task started within that time, or the missing tasks will not be restarted. For a job:"
                    + " its run failed or timed out. For a drain with --wait: no task left the node or was stopping within that time."
                    + " For --availability active with --wait: no further part of the node came back within that time."
                    + " For 'domain move': the service did not become ready for the domain."
                    + " For 'swarm leave': the node's tasks did not stop in time.");
    public static final ExitCode BUG = new ExitCode(70, "An internal error: a bug in Mure.");
    public static final ExitCode WRONG_USAGE = new ExitCode(125,
            "Usage error: an unknown command or flag, or a malformed value. Nothing was sent.");
    public static final ExitCode INTERRUPTED = new ExitCode(130,
            "Interrupted with Ctrl-C. The requested operation continues in the cluster.");

    private final int number;
    private final String description;

    private ExitCode(int number, String description) {
        this.number = number;
        this.description = description;
    }

    /** Returns Mure's own exit codes in numeric order. */
    public static List<ExitCode> all() {
        return List.of(OK, FAILURE, UNREACHABLE, OUTCOME_UNKNOWN, WOULD_CHANGE, PAUSED, ROLLED_BACK, ROLLBACK_FAILED,
                TIMED_OUT, BUG,
                WRONG_USAGE, INTERRUPTED);
    }

    /** Returns the exit code of a process that was run on the user's behalf. */
    public static ExitCode ofProcess(int number) {
        return number == OK.number ? OK : new ExitCode(number, "The exit code of the command that was run.");
    }

    /** Returns the description shown in the manual. */
    public String description() {
        return description;
    }

    /** Returns the exit status passed to the operating system. */
    public int number() {
        return number;
    }

    @Override
    public String toString() {
        return "exit code " + number;
    }
}
