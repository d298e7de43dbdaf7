package dev.mure.cli.command;

import dev.mure.cli.format.Listing;
import dev.mure.cli.process.ExitCode;
import dev.mure.cli.process.UsageErrors;

/** The flags that all lists have, and what they do. */
public final class FormatFlags {
    private FormatFlags() {}

    /** Adds {@code --filter}, {@code --format} and {@code --quiet}. */
    public static FlagSpecs declareForLists(FlagSpecs specs, String filters) {
        return declareForTables(
                specs.list("-f", "--filter", "KEY=VALUE", "Show only what matches: " + filters + ". May be repeated."),
                "Print only ids.");
    }

    /**
     * Adds {@code --format} and {@code --quiet}.
     *
     * @param quiet what the second one does
     */
    public static FlagSpecs declareForTables(FlagSpecs specs, String quiet) {
        return specs
                .value("--format", "FORMAT",
                        "'table', 'table TEMPLATE', 'json' or a template such as '{{.ID}}'. Default: table.")
                .flag("-q", "--quiet", quiet);
    }

    /** Prints a list as {@code --format} says. */
    public static ExitCode print(Listing listing, Invocation invocation) {
        try {
            invocation.out().append(listing.print(invocation.flags().value("--format")));
            return ExitCode.OK;
        } catch (IllegalArgumentException e) {
            throw wrongTemplate(e);
        }
    }

    /** A template that can't be read or filled in. */
    public static UsageErrors wrongTemplate(IllegalArgumentException cause) {
        return new UsageErrors("invalid template in --format: " + cause.getMessage());
    }
}
