package dev.mure.cli.command.domain;

import dev.mure.cli.command.Command;
import dev.mure.cli.command.FlagSpecs;
import dev.mure.cli.command.Flags;
import dev.mure.cli.command.Invocation;
import dev.mure.cli.command.follow.DetachNotice;
import dev.mure.cli.command.service.ServiceUpdater;
import dev.mure.cli.process.CliUsageException;
import dev.mure.cli.process.CommandException;
import dev.mure.cli.process.ExitCode;
import dev.mure.cli.process.TimeSource;
import dev.mure.features.ProtoTime;
import dev.mure.node.Deadline;
import dev.mure.node.ShellQuoting;
import dev.mure.spec.SpecDefaults;
import dev.mure.spec.domain.DomainDefaults;
import dev.mure.spec.domain.DomainText;
import dev.mure.v1.Domain;
import dev.mure.v1.DomainView;
import dev.mure.v1.GetServiceRequest;
import dev.mure.v1.GetServiceResponse;
import dev.mure.v1.ListDomainsRequest;
import dev.mure.v1.ListDomainsResponse;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.ServiceView;
import dev.mure.v1.UpdateServiceRequest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Model.CommandSpec;

/** {@code mure domain move}. */
final class DomainMove implements Command {

    private static final String DOMAIN = "NAME[/PATH][:PORT]";
    private static final Duration POLL_INTERVAL = Duration.ofMillis(250);

    /** Gives a service the domain that another one has. */
    private record Takeover(Domain domain) implements ServiceUpdater.Change {

        @Override
        public ServiceSpec apply(ServiceSpec current) {
            if (domain.getRedirect().isEmpty() && current.hasReplicated()
                    && current.getReplicated().getReplicas() == 0) {
                throw new CommandException(ExitCode.FAILURE, "service " + current.getName() + " has no task to serve "
                        + DomainText.address(domain) + ": run 'mure service scale " + current.getName() + "=1' first");
            }
            List<Domain> domains = new ArrayList<>(current.getEndpoint().getDomainsList());
            domains.removeIf(other -> hasSameAddress(other, domain));
            domains.add(domain);
            ServiceSpec.Builder spec = current.toBuilder();
            spec.getEndpointBuilder().clearDomains().addAllDomains(DomainDefaults.complete(domains));
            return spec.build();
        }

        @Override
        public void complete(UpdateServiceRequest.Builder request) {
            request.setTakeOverDomains(true);
        }
    }

    @Override
    public CommandSpec spec() {
        return FlagSpecs.command("[OPTIONS] " + DOMAIN + " SERVICE",
                "Move a domain to another service, without a failed request.", "",
                "The domain keeps its options and its certificate, and its port unless you give one. The service that"
                        + " has it serves it until all running tasks of SERVICE accept connections at that port.")
                .flag("-d", "--detach", "Do not wait until the domain has moved.").build();
    }

    @Override
    public ExitCode run(Invocation invocation) {
        List<String> arguments = invocation.flags().arguments();
        if (arguments.size() != 2) {
            throw new CliUsageException("expected a domain and a service: " + DOMAIN + " SERVICE");
        }
        Domain domain = find(invocation, arguments.getFirst());
        ServiceUpdater.UpdateResult result =
                ServiceUpdater.update(invocation, arguments.getLast(), new Takeover(domain), 0);
        invocation.warn(result.response().getWarningsList());
        if (!invocation.flags().isSet("--detach")) {
            ServiceView _ = DetachNotice.follow(invocation.environment(), "mure domain ls",
                    () -> awaitHandover(invocation, result.before(), domain));
        }
        invocation.out().append(DomainText.address(domain)).append('\n');
        return ExitCode.OK;
    }

    /** Returns the existing domain, with the port of the argument if it has one. */
    private static Domain find(Invocation invocation, String argument) {
        if (argument.contains(",") || argument.contains("=")) {
            throw Flags.invalid("DOMAIN", argument, DOMAIN + ": a domain moves with its options");
        }
        Domain given = DomainDefaults.complete(
                Flags.parse("DOMAIN", argument, argument.contains(":") ? DomainText::parse : DomainText::parseAddress));
        Domain existing = invocation.client()
                .call(ListDomainsRequest.getDefaultInstance(), ListDomainsResponse.getDefaultInstance())
                .getDomainsList().stream().map(DomainView::getDomain).filter(other -> hasSameAddress(other, given))
                .findFirst().orElseThrow(() -> new CommandException(ExitCode.FAILURE,
                        "no service has the domain " + DomainText.address(given) + ": see 'mure domain ls'"));
        return given.getTarget() == 0 ? existing : existing.toBuilder().setTarget(given.getTarget()).build();
    }

    /** Returns the service once it serves the domain. Prints its problems meanwhile. */
    private static ServiceView awaitHandover(Invocation invocation, ServiceView before, Domain domain) {
        String address = DomainText.address(domain);
        String name = before.getSpec().getName();
        TimeSource time = invocation.environment().time();
        Deadline deadline = Deadline.after(
                ProtoTime.toDuration(SpecDefaults.complete(before.getSpec().getUpdate()).getProgressDeadline()),
                time::nanoTime);
        String printed = "";
        while (true) {
            ServiceView service = invocation.client().call(
                    GetServiceRequest.newBuilder().setService(before.getId()).build(),
                    GetServiceResponse.getDefaultInstance()).getService();
            if (service.getSpec().getEndpoint().getDomainsList().stream()
                    .noneMatch(other -> hasSameAddress(other, domain))) {
                throw new CommandException(ExitCode.FAILURE,
                        address + " was removed from service " + name + " in the meantime");
            }
            if (!service.getPendingDomainsList().contains(address)) {
                return service;
            }
            if (deadline.isExpired()) {
                throw new CommandException(ExitCode.TIMED_OUT, address + " has not moved yet, and does once service "
                        + name + " is ready: see 'mure explain " + name + "', or cancel with 'mure service update"
                        + " --domain-rm " + ShellQuoting.quote(address) + ' ' + name + "'");
            }
            if (!service.getTrouble().isEmpty() && !service.getTrouble().equals(printed)) {
                printed = service.getTrouble();
                invocation.err().append("waiting: ").append(printed).append('\n').flush();
            }
            time.sleep(POLL_INTERVAL);
        }
    }

    private static boolean hasSameAddress(Domain first, Domain other) {
        return DomainText.address(first).equals(DomainText.address(other));
    }
}
