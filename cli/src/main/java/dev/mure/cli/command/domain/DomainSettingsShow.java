package dev.mure.cli.command.domain;

import dev.mure.cli.command.Command;
import dev.mure.cli.command.FlagSpecs;
import dev.mure.cli.command.Invocation;
import dev.mure.cli.command.StaleReads;
import dev.mure.cli.process.ExitCode;
import dev.mure.node.Pem;
import dev.mure.v1.DomainSettings;
import dev.mure.v1.GetClusterRequest;
import dev.mure.v1.GetClusterResponse;
import picocli.CommandLine.Model.CommandSpec;

/** {@code mure domain settings}. */
final class DomainSettingsShow implements Command {

    @Override
    public CommandSpec spec() {
        return StaleReads.declare(FlagSpecs.command("[OPTIONS]",
                "Show the cluster's ACME authority and trusted proxies.", "", "'mure swarm update' changes them."))
                .build();
    }

    @Override
    public ExitCode run(Invocation invocation) {
        invocation.flags().requireNoArguments();
        GetClusterResponse response = invocation.client().call(
                GetClusterRequest.newBuilder().setConsistency(StaleReads.consistency(invocation.flags())).build(),
                GetClusterResponse.getDefaultInstance());
        StaleReads.printNotice(invocation, response.getStaleness(), response.getIndex());
        invocation.out().append(format(response.getCluster().getDomainSettings()));
        return ExitCode.OK;
    }

    private static String format(DomainSettings settings) {
        int roots = Pem.decodeAll(Pem.CERTIFICATE, settings.getAcmeRoots()).size();
        return "ACME directory:  " + orElse(settings.getAcmeDirectory(), "Let's Encrypt")
                + "\nACME terms:      " + (settings.getAcmeTermsAgreed()
                        ? "agreed"
                        : "not agreed: read them, then run 'mure swarm update --acme-agree-terms'")
                + "\nACME email:      " + orElse(settings.getAcmeEmail(), "none")
                + (settings.getAcmeEabKeyId().isEmpty() ? "" : "\nACME EAB key id: " + settings.getAcmeEabKeyId())
                + "\nACME roots:      " + (roots == 0 ? "public" : roots + " from --acme-roots")
                + "\nTrusted proxies: " + orElse(String.join(", ", settings.getTrustedProxiesList()), "none")
                + "\nPROXY protocol:  " + (settings.getProxyProtocol() ? "accepted from trusted proxies" : "off")
                + '\n';
    }

    private static String orElse(String value, String fallback) {
        return value.isEmpty() ? fallback : value;
    }
}
