package dev.mure.cli.command.context;

import dev.mure.cli.command.Command;
import dev.mure.cli.command.FlagSpecs;
import dev.mure.cli.command.Flags;
import dev.mure.cli.command.FormatFlags;
import dev.mure.cli.command.Invocation;
import dev.mure.cli.connect.Endpoint;
import dev.mure.cli.connect.Endpoints;
import dev.mure.cli.context.ClusterContext;
import dev.mure.cli.context.ContextStore;
import dev.mure.cli.format.Listing;
import dev.mure.cli.process.CommandException;
import dev.mure.cli.process.ExitCode;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Model.CommandSpec;

/** {@code mure context ls}. */
final class ContextList implements Command {
    static final String DEFAULT_DESCRIPTION = "MURE_HOST, else this machine's socket";

    @Override
    public CommandSpec spec() {
        return FormatFlags.declareForTables(FlagSpecs.command("[OPTIONS]", "List contexts."), "Print only names.")
                .aliases("list").build();
    }

    @Override
    public ExitCode run(Invocation invocation) {
        Flags flags = invocation.flags();
        flags.requireNoArguments();
        ContextStore contexts = ContextStore.of(invocation.environment());
        List<String> names = new ArrayList<>(List.of(ContextStore.DEFAULT));
        names.addAll(contexts.names());
        if (flags.isSet("--quiet") && flags.value("--format") == null) {
            for (String name : names) {
                invocation.out().append(name).append('\n');
            }
            return ExitCode.OK;
        }
        boolean table = Listing.isTable(flags.value("--format"));
        Listing listing = new Listing(List.of(new Listing.Column("Name", "NAME"),
                new Listing.Column("Description", "DESCRIPTION"), new Listing.Column("Endpoint", "ENDPOINT"),
                new Listing.Column("Error", "ERROR"), new Listing.Column("Current", "CURRENT", false)));
        String current = invocation.context();
        for (String name : names) {
            boolean isCurrent = name.equals(current);
            String displayName = name + (table && isCurrent ? " *" : "");
            try {
                if (name.equals(ContextStore.DEFAULT)) {
                    listing.add(displayName, DEFAULT_DESCRIPTION, defaultEndpoints(invocation), "", isCurrent);
                } else {
                    ClusterContext context = contexts.get(name);
                    listing.add(displayName, context.description(), String.join(",", context.hosts()), "",
                            isCurrent);
                }
            } catch (CommandException e) {
                listing.add(displayName, "", "", e.getMessage(), isCurrent);
            }
        }
        return FormatFlags.print(listing, invocation);
    }

    private static String defaultEndpoints(Invocation invocation) {
        List<String> endpoints = new ArrayList<>();
        for (Endpoint endpoint : Endpoints.of(List.of(), ContextStore.DEFAULT, invocation.environment())) {
            endpoints.add(endpoint.toString());
        }
        return String.join(",", endpoints);
    }
}
