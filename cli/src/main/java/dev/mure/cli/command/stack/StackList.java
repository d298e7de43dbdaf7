package dev.mure.cli.command.stack;

import dev.mure.cli.command.Command;
import dev.mure.cli.command.FlagSpecs;
import dev.mure.cli.command.Flags;
import dev.mure.cli.command.FormatFlags;
import dev.mure.cli.command.Invocation;
import dev.mure.cli.command.StaleReads;
import dev.mure.cli.format.Listing;
import dev.mure.cli.process.ExitCode;
import dev.mure.v1.ChangedService;
import dev.mure.v1.ListStacksRequest;
import dev.mure.v1.ListStacksResponse;
import dev.mure.v1.StackView;
import java.util.List;
import java.util.stream.Collectors;
import picocli.CommandLine.Model.CommandSpec;

/** {@code mure stack ls}. */
final class StackList implements Command {
    private static final int MAX_NAMES = 3;

    @Override
    public CommandSpec spec() {
        return StaleReads
                .declare(FormatFlags.declareForTables(FlagSpecs.command("[OPTIONS]", "List stacks.", "",
                        "Also names the services that were changed by hand since their deployment; 'mure explain STACK'"
                                + " names the settings."),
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
        boolean showChanges = false;
        for (StackView stack : response.getStacksList()) {
            showState |= !StackText.state(stack).isEmpty();
            showChanges |= stack.getChangedByHandCount() > 0;
        }
        // The table has only Docker's columns unless a stack has more to report.
        Listing listing = new Listing(List.of(new Listing.Column("Name", "NAME"),
                new Listing.Column("Services", "SERVICES"),
                new Listing.Column("ChangedByHand", "CHANGED BY HAND", showChanges),
                new Listing.Column("State", "STATE", showState)));
        for (StackView stack : response.getStacksList()) {
            listing.add(stack.getName(), Integer.toString(stack.getServicesCount()), changedServices(stack),
                    StackText.state(stack));
        }
        return FormatFlags.print(listing, invocation);
    }

    private static String changedServices(StackView stack) {
        int count = stack.getChangedByHandCount();
        return stack.getChangedByHandList().stream().limit(MAX_NAMES).map(ChangedService::getName)
                .collect(Collectors.joining(", ")) + (count > MAX_NAMES ? " and " + (count - MAX_NAMES) + " more" : "");
    }
}
