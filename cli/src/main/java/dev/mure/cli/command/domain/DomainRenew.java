package dev.mure.cli.command.domain;

import dev.mure.cli.command.Command;
import dev.mure.cli.command.FlagSpecs;
import dev.mure.cli.command.Invocation;
import dev.mure.cli.process.ExitCode;
import dev.mure.spec.domain.DomainDefaults;
import dev.mure.v1.RenewDomainRequest;
import dev.mure.v1.RenewDomainResponse;
import picocli.CommandLine.Model.CommandSpec;

/** {@code mure domain renew}. */
final class DomainRenew implements Command {

    @Override
    public CommandSpec spec() {
        return FlagSpecs.command("NAME", "Replace the certificate and key of a domain now, or retry a failed attempt.",
                "", "Certificates renew automatically; use this after fixing a problem, or if a key was exposed. It"
                        + " stays within the authority's rate limits, and does not wait: 'mure domain ls' shows the"
                        + " result.")
                .build();
    }

    @Override
    public ExitCode run(Invocation invocation) {
        String name = DomainDefaults.normalizeName(invocation.flags().onlyArgument("NAME"));
        invocation.client().call(
                RenewDomainRequest.newBuilder().setRequest(invocation.newRequestId(0)).setName(name).build(),
                RenewDomainResponse.getDefaultInstance());
        invocation.out().append(name).append('\n');
        return ExitCode.OK;
    }
}
