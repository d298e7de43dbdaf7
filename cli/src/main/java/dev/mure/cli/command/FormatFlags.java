package dev.mure.cli.command;

import dev.mure.cli.format.Listing;
import dev.mure.cli.process.CliUsageException;
import dev.mure.cli.process.ExitCode;

/** Declares and applies the flags that all list commands share. */
public final class FormatFlags {
    private FormatFlags() {}

    /** Adds {@code --filter}, {@code --format} and {@code --quiet}. */
    public static FlagSpecs declareForLists(FlagSpecs specs, String filters) {
        return declareForTables(
                specs.list("-f", "--filter", "KEY=VALUE", "Filter by: " + filters + ". May be repeated."),
                "Print only IDs.");
    }

    /**
     * Adds {@code --format} and {@code --quiet}.
     *
     * @param quietDescription the help text of {@code --quiet}
     */
    public static FlagSpecs declareForTables(FlagSpecs specs, String quietDescription) {
        return specs
                .value("--format", "FORMAT",
                        "'table', 'table TEMPLATE', 'json' or a template such as '{{.ID}}'. Default: table.")
                .flag("-q", "--quiet", quietDescription);
    }

    /** Prints a listing in the format selected by {@code --format}. */
    public static ExitCode print(Listing listing, Invocation invocation) {
        try {
            invocation.out().append(listing.print(invocation.flags().value("--format")));
            return ExitCode.OK;
        } catch (IllegalArgumentException e) {
            throw invalidTemplate(e);
        }
    }

    /** Creates the usage error for a template that cannot be parsed or rendered. */
    public static CliUsageException invalidTemplate(IllegalArgumentException cause) {
        return new CliUsageException("invalid template in --format: " + cause.getMessage());
    }
}
