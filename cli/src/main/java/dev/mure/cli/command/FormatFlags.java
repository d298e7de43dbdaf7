package dev.mure.cli.command;

import dev.mure.cli.format.Listing;
import dev.mure.cli.process.CliUsageException;
import dev.mure.cli.process.ExitCode;
import java.util.List;

/** Declares and applies the flags that all list commands share. */
public final class FormatFlags {
    private FormatFlags() {}

    /** Adds {@code --filter}, {@code --format} and {@code --quiet}. */
    public static FlagSpecs declareForLists(FlagSpecs specs, String filters) {
        return declareForLists(specs, filters, "Print only IDs.");
    }

    /** @param quietDescription the help text of {@code --quiet} */
    public static FlagSpecs declareForLists(FlagSpecs specs, String filters, String quietDescription) {
        return declareForTables(
                specs.list("-f", "--filter", "KEY=VALUE", "Filter by: " + filters + ". May be repeated."),
                quietDescription);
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

    /** Prints only the ids with {@code --quiet}, unless there is a {@code --format}, and otherwise the listing. */
    public static ExitCode print(Listing listing, List<String> ids, Invocation invocation) {
        if (!invocation.flags().isSet("--quiet") || invocation.flags().value("--format") != null) {
            return print(listing, invocation);
        }
        for (String id : ids) {
            invocation.out().append(id).append('\n');
        }
        return ExitCode.OK;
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
