package dev.mure.cli.command.plan;

import dev.mure.cli.command.Flags;
import dev.mure.cli.process.CliUsageException;
import dev.mure.cli.process.ExitCode;
import dev.mure.v1.PlanUpdateResponse;
import dev.mure.v1.UpdateServiceResponse;
import java.util.List;

/** Reads {@code --plan} and the flags that go with it. */
public final class PlanFlags {

    public static final String EXIT_CODE = "--exit-code";
    public static final String SHOW_VALUES = "--show-values";
    public static final String SHOW_VALUES_HELP =
            "With --plan, print the values of changed variables. Read-only operators get none.";

    private PlanFlags() {}

    /** True for a dry run. Rejects the flags of a plan without one, because their user does not expect a change. */
    public static boolean isPlan(Flags flags) {
        for (String flag : List.of(EXIT_CODE, SHOW_VALUES)) {
            if (flags.isSet(flag) && !flags.isSet("--plan")) {
                throw new CliUsageException(flag + " needs --plan");
            }
        }
        return flags.isSet("--plan");
    }

    /** Returns the exit code of a plan without blockers. */
    public static ExitCode exitCode(Flags flags, boolean hasChanges) {
        return hasChanges && flags.isSet(EXIT_CODE) ? ExitCode.WOULD_CHANGE : ExitCode.OK;
    }

    public static ExitCode exitCode(Flags flags, PlanUpdateResponse plan) {
        return plan.getBlockersCount() > 0
                ? ExitCode.FAILURE
                : exitCode(flags, plan.getEffect() != UpdateServiceResponse.Effect.UNCHANGED);
    }
}
