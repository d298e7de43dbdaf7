package dev.mure.cli.connect;

import dev.mure.cli.process.CommandException;
import dev.mure.cli.process.ExitCode;

/** A manager's answer that is an error. */
public final class ControlException extends CommandException {
    private final Code code;
    private final boolean inVain;

    public ControlException(Code code, String message) {
        this(code, message, false);
    }

    /**
     * An answer.
     *
     * @param inVain it says that too few managers answer for there to be a leader, that the manager is locked, or that the answer is
     *        forgotten: asking again soon is in vain
     */
    ControlException(Code code, String message, boolean inVain) {
        super(switch (code) {
            case UNAVAILABLE -> ExitCode.UNREACHABLE;
            case DEADLINE_EXCEEDED, UNKNOWN -> ExitCode.OUTCOME_UNKNOWN;
            default -> ExitCode.FAILURE;
        }, message);
        this.code = code;
        this.inVain = inVain;
    }

    public Code code() {
        return code;
    }

    /** Whether it is in vain to ask the same manager again soon. */
    public boolean inVain() {
        return inVain;
    }
}
