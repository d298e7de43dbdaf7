package dev.mure.cli.command.domain;

import dev.mure.cli.command.Command;
import dev.mure.cli.command.CommandGroup;
import dev.mure.cli.command.FlagSpecs;
import dev.mure.cli.command.Invocation;
import dev.mure.cli.command.StaleReads;
import dev.mure.cli.process.CommandException;
import dev.mure.cli.process.ExitCode;
import dev.mure.spec.domain.DomainDefaults;
import dev.mure.v1.ListDomainsRequest;
import dev.mure.v1.ListDomainsResponse;
import dev.mure.v1.RenewDomainRequest;
import dev.mure.v1.RenewDomainResponse;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;

/** The {@code domain} command group. */
public final class DomainCommands implements CommandGroup {

    @Override
    public String description() {
        return "Show and move the domains of services, and manage their certificates.";
    }

    @Override
    public List<String> verbs() {
        return List.of("ca", "ls", "move", "renew", "settings");
    }

    @Override
    public @Nullable Command verb(String name) {
        return switch (name) {
            case "ca" -> new DomainCa();
            case "ls", "list" -> new DomainList();
            case "move" -> new DomainMove();
            case "renew" -> new DomainRenew();
            case "settings" -> new DomainSettingsShow();
            default -> null;
        };
    }

    /** {@code mure domain renew}. */
    private static final class DomainRenew implements Command {

        @Override
        public CommandSpec spec() {
            return FlagSpecs.command("NAME",
                    "Replace the certificate and key of a domain now, or retry a failed attempt.",
                    "", "Certificates renew automatically; use this after fixing a problem, or if a key was exposed. It"
                            + " skips the check that the name leads to the cluster, stays within the authority's"
                            + " rate limits, and does not wait: 'mure domain ls' shows the result.")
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

    /** {@code mure domain ca}. */
    private static final class DomainCa implements Command {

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
                        "the cluster has no internal authority yet:"
                                + " it is created for the first domain with tls=internal");
            }
            invocation.out().append(response.getInternalRoot());
            return ExitCode.OK;
        }
    }
}
