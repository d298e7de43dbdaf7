package dev.mure.cli.command.stack;

import dev.mure.cli.command.Command;
import dev.mure.cli.command.FlagSpecs;
import dev.mure.cli.command.Flags;
import dev.mure.cli.command.FormatFlags;
import dev.mure.cli.command.Invocation;
import dev.mure.cli.command.StaleReads;
import dev.mure.cli.format.Listing;
import dev.mure.cli.process.ExitCode;
import dev.mure.v1.ListStacksRequest;
import dev.mure.v1.ListStacksResponse;
import dev.mure.v1.StackView;
import java.util.List;
import picocli.CommandLine.Model.CommandSpec;

/** {@code mure stack ls}. */
final class StackList implements Command {
    @Override
    public CommandSpec spec() {
        return StaleReads
                .declare(FormatFlags.declareForTables(FlagSpecs.command("[OPTIONS]", "List stacks."),
                        "Print only names."))
                .aliases("list")
                .build();
    }

    @Override
    public ExitCode run(Invocation invocation) {
        Flags flags = invocation.flags();
        flags.requireNoArguments();
        ListStacksResponse response = invocation.client()
                .call(ListStacksRequest.newBuilder().setConsistency(StaleReads.consistency(flags)).build(),
                        ListStacksResponse.getDefaultInstance());
        StaleReads.printNotice(invocation, response.getStaleness(), response.getIndex());
        if (flags.isSet("--quiet") && flags.value("--format") == null) {
            response.getStacksList().forEach(stack -> invocation.out().append(stack.getName()).append('\n'));
            return ExitCode.OK;
        }
        boolean showState = false;
        for (StackView stack : response.getStacksList()) {
            showState |= !StackText.state(stack).isEmpty();
        }
        // The table has only Docker's columns unless a stack has a state to report.
        Listing listing = new Listing(List.of(new Listing.Column("Name", "NAME"),
                new Listing.Column("Services", "SERVICES"), new Listing.Column("State", "STATE", showState)));
        for (StackView stack : response.getStacksList()) {
            listing.add(stack.getName(), Integer.toString(stack.getServicesCount()), StackText.state(stack));
        }
        return FormatFlags.print(listing, invocation);
    }
}
