package dev.mure.cli.command.domain;

import dev.mure.cli.command.Command;
import dev.mure.cli.command.FlagSpecs;
import dev.mure.cli.command.Invocation;
import dev.mure.cli.command.StaleReads;
import dev.mure.cli.process.CommandException;
import dev.mure.cli.process.ExitCode;
import dev.mure.v1.ListDomainsRequest;
import dev.mure.v1.ListDomainsResponse;
import picocli.CommandLine.Model.CommandSpec;

/** {@code mure domain ca}. */
final class DomainCa implements Command {

    @Override
    public CommandSpec spec() {
        return StaleReads.declare(FlagSpecs.command("[OPTIONS]",
                "Print the root certificate of the domains with tls=internal, in PEM.", "",
                "Clients need it to trust these domains, for example with curl --cacert FILE.")).build();
    }

    @Override
    public ExitCode run(Invocation invocation) {
        invocation.flags().requireNoArguments();
        ListDomainsResponse response = invocation.client().call(ListDomainsRequest.newBuilder()
                .setConsistency(StaleReads.consistency(invocation.flags()))
                .setPageSize(1)
                .build(), ListDomainsResponse.getDefaultInstance());
        StaleReads.printNotice(invocation, response.getStaleness(), response.getIndex());
        if (response.getInternalRoot().isEmpty()) {
            throw new CommandException(ExitCode.FAILURE,
                    "the cluster has no internal authority yet: it is created for the first domain with tls=internal");
        }
        invocation.out().append(response.getInternalRoot());
        return ExitCode.OK;
    }
}
