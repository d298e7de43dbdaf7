package dev.mure.cli.command.domain;

import dev.mure.cli.command.Command;
import dev.mure.cli.command.FlagSpecs;
import dev.mure.cli.command.Flags;
import dev.mure.cli.command.FormatFlags;
import dev.mure.cli.command.Invocation;
import dev.mure.cli.command.StaleReads;
import dev.mure.cli.format.CertificateText;
import dev.mure.cli.format.Listing;
import dev.mure.cli.process.ExitCode;
import dev.mure.docker.DockerText;
import dev.mure.spec.domain.DomainText;
import dev.mure.v1.Domain;
import dev.mure.v1.DomainView;
import dev.mure.v1.ListDomainsRequest;
import dev.mure.v1.ListDomainsResponse;
import dev.mure.v1.ServerCertificate;
import java.time.Instant;
import java.util.List;
import picocli.CommandLine.Model.CommandSpec;

/** {@code mure domain ls}: prints one row for each name and path. */
final class DomainList implements Command {

    @Override
    public CommandSpec spec() {
        FlagSpecs specs = FlagSpecs.command("[OPTIONS] [SERVICE]",
                "List the domains of all services, or of one, with the status of their certificates.");
        return StaleReads.declare(FormatFlags.declareForTables(specs, "Print only names.")).aliases("list").build();
    }

    @Override
    public ExitCode run(Invocation invocation) {
        Flags flags = invocation.flags();
        ListDomainsResponse response = invocation.client().call(ListDomainsRequest.newBuilder()
                .setService(flags.arguments().isEmpty() ? "" : flags.onlyArgument("SERVICE"))
                .setConsistency(StaleReads.consistency(flags))
                .build(), ListDomainsResponse.getDefaultInstance());
        StaleReads.printNotice(invocation, response.getStaleness(), response.getIndex());
        return FormatFlags.print(listing(response.getDomainsList(), invocation.environment().time().now()),
                response.getDomainsList().stream().map(view -> view.getDomain().getName()).distinct().toList(),
                invocation);
    }

    private static Listing listing(List<DomainView> views, Instant now) {
        Listing listing = new Listing(List.of(new Listing.Column("Name", "NAME", false),
                new Listing.Column("Path", "PATH", false), new Listing.Column("URL", "URL"),
                new Listing.Column("Service", "SERVICE"), new Listing.Column("Target", "TARGET"),
                new Listing.Column("Certificate", "CERTIFICATE"), new Listing.Column("Expires", "EXPIRES"),
                new Listing.Column("ExpiresAt", "EXPIRES AT", false), new Listing.Column("NextAttempt", "NEXT ATTEMPT"),
                new Listing.Column("Problem", "PROBLEM", views.stream().anyMatch(DomainView::hasProblem)),
                new Listing.Column("Spec", "SPEC", false)));
        for (DomainView view : views) {
            Domain domain = view.getDomain();
            ServerCertificate certificate = view.getCertificate();
            listing.add(domain.getName(), domain.getPath(), view.getUrl(), view.getServiceName(),
                    domain.getRedirect().isEmpty() ? Integer.toString(domain.getTarget()) : domain.getRedirect(),
                    CertificateText.source(view), CertificateText.expiry(view, now),
                    certificate.hasNotAfter() ? DockerText.of(certificate.getNotAfter()) : "",
                    CertificateText.nextAttempt(view, now), view.getProblem().getMessage(), DomainText.format(domain));
        }
        return listing;
    }
}
