package dev.mure.cli.process;

import java.util.List;

/** An exit code of {@code mure}. The numbers are part of the public interface, because scripts depend on them. */
public final class ExitCode {
    public static final ExitCode OK = new ExitCode(0,
            "Done as asked. For 'service rollback' and 'rollout watch' also a rollback that was asked for.");
    public static final ExitCode FAILURE = new ExitCode(1,
            "Refused, or could not be done: no such object, a name that is taken, a value that is not valid there, another"
                    + " update took its place, a plan with blockers. The line on standard error says which.");
    public static final ExitCode UNREACHABLE = new ExitCode(3,
            "No manager answers, or there is no leader. Nothing was changed.");
    public static final ExitCode OUTCOME_UNKNOWN = new ExitCode(4,
            "The answer to a change was lost, so it may have been made or not. Or it goes on and was not seen to its end: the"
                    + " connection was lost, or nobody read the output any more.");
    public static final ExitCode PAUSED = new ExitCode(10,
            "The rollout is paused: after failures, at a stage, or because somebody asked for it.");
    public static final ExitCode ROLLED_BACK = new ExitCode(11,
            "The update failed or was aborted, and was taken back: the older revision runs again.");
    public static final ExitCode ROLLBACK_FAILED = new ExitCode(12,
            "A rollback stopped half way: the service runs some of both revisions.");
    public static final ExitCode TIMED_OUT = new ExitCode(13,
            "The progress deadline passed, and the rollout is paused. For 'service create' and 'scale': no further task came up"
                    + " for so long, or nothing will start the missing ones. For a drain with --wait: no task left.");
    public static final ExitCode BUG = new ExitCode(70, "A mistake in Mure itself.");
    public static final ExitCode WRONG_USAGE = new ExitCode(125,
            "The command line is wrong: an unknown command or flag, a value of the wrong form. Nothing was sent.");
    public static final ExitCode INTERRUPTED = new ExitCode(130,
            "Interrupted with Ctrl-C. What was asked for goes on in the cluster.");

    private final int number;
    private final String description;

    private ExitCode(int number, String description) {
        this.number = number;
        this.description = description;
    }

    /** Returns Mure's own exit codes in numeric order. */
    public static List<ExitCode> all() {
        return List.of(OK, FAILURE, UNREACHABLE, OUTCOME_UNKNOWN, PAUSED, ROLLED_BACK, ROLLBACK_FAILED, TIMED_OUT, BUG,
                WRONG_USAGE, INTERRUPTED);
    }

    /** Returns the exit code of a process that was run on the user's behalf. */
    public static ExitCode ofProcess(int number) {
        return number == OK.number ? OK : new ExitCode(number, "What the program ended with.");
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
