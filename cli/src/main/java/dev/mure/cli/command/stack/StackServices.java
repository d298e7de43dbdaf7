package dev.mure.cli.command.stack;

import dev.mure.cli.command.Command;
import dev.mure.cli.command.FilterFlag;
import dev.mure.cli.command.FlagSpecs;
import dev.mure.cli.command.Flags;
import dev.mure.cli.command.FormatFlags;
import dev.mure.cli.command.Invocation;
import dev.mure.cli.command.StaleReads;
import dev.mure.cli.command.service.ServiceListing;
import dev.mure.cli.process.ExitCode;
import dev.mure.docker.StackLabel;
import dev.mure.v1.ListServicesRequest;
import dev.mure.v1.ListServicesResponse;
import java.util.ArrayList;
import picocli.CommandLine.Model.CommandSpec;

/** {@code mure stack services}. */
final class StackServices implements Command {
    @Override
    public CommandSpec spec() {
        return StaleReads.declare(FormatFlags.declareForLists(
                FlagSpecs.command("[OPTIONS] STACK", "List the services of a stack."), "id, label, name")).build();
    }

    @Override
    public ExitCode run(Invocation invocation) {
        Flags flags = invocation.flags();
        String stack = flags.onlyArgument("STACK");
        FilterFlag filters = new FilterFlag(flags, "id", "label", "name");
        ListServicesResponse response = invocation.client().call(ListServicesRequest.newBuilder()
                .addAllIds(filters.valuesOf("id"))
                .addAllNames(filters.valuesOf("name"))
                .addAllLabels(filters.valuesOf("label"))
                .addLabels(StackLabel.KEY + '=' + stack)
                .setConsistency(StaleReads.consistency(flags))
                .build(), ListServicesResponse.getDefaultInstance());
        StaleReads.printNotice(invocation, response.getStaleness(), response.getIndex());
        if (response.getServicesCount() == 0) {
            return StackText.reportEmpty(stack, invocation);
        }
        return ServiceListing.print(new ArrayList<>(response.getServicesList()), invocation);
    }
}
