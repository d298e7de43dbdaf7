package dev.mure.cli.command.plan;

import dev.mure.cli.command.Flags;
import dev.mure.cli.process.CliUsageException;

/** Reads the flags of a plan that can list changed variables. */
public final class PlanFlags {

    public static final String SHOW_VALUES = "--show-values";
    public static final String SHOW_VALUES_HELP =
            "With --plan, print the values of changed variables. Read-only operators get none.";

    private PlanFlags() {}

    /** True for a dry run. Rejects {@code --show-values} without one, because its user does not expect a change. */
    public static boolean isPlan(Flags flags) {
        if (flags.isSet(SHOW_VALUES) && !flags.isSet("--plan")) {
            throw new CliUsageException(SHOW_VALUES + " needs --plan");
        }
        return flags.isSet("--plan");
    }
}
