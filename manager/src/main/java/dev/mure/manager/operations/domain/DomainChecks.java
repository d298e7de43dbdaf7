package dev.mure.manager.operations.domain;

import com.google.protobuf.Descriptors.FieldDescriptor;
import dev.mure.docker.StackLabel;
import dev.mure.features.DomainNames;
import dev.mure.features.FeatureLevel;
import dev.mure.manager.planning.certificates.CertificateSource;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.spec.DomainPorts;
import dev.mure.manager.state.spec.ServiceDomain;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.HostPort;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.spec.ServiceMessage;
import dev.mure.spec.domain.DomainClaims;
import dev.mure.spec.domain.DomainSyntax;
import dev.mure.spec.domain.DomainText;
import dev.mure.spec.domain.RedirectLoops;
import dev.mure.v1.Domain;
import dev.mure.v1.EndpointSpec;
import dev.mure.v1.FeatureOptions;
import dev.mure.v1.Node;
import dev.mure.v1.Revision;
import dev.mure.v1.Service;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.TaskSpec;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Checks a service's domains and published ports against those of the other services. */
public final class DomainChecks {

    private DomainChecks() {}

    /**
     * Checks what a request adds to a service. An unrelated update is not rejected for a conflict that exists already,
     * for example because an agent was given other ports.
     *
     * @param before the stored spec; the default instance for a new service
     * @param after the requested spec, with its defaults
     * @param takesOver true if the service may add domains that another one has
     */
    public static void check(ClusterState state, String serviceId, ServiceSpec before, ServiceSpec after,
            boolean takesOver) throws RejectedException {
        List<Domain> added = after.getEndpoint().getDomainsList().stream()
                .filter(domain -> !before.getEndpoint().getDomainsList().contains(domain)).toList();
        checkNewPorts(state, serviceId, before, after);
        if (added.isEmpty()) {
            return;
        }
        requireFreePorts(state, serviceId, after, added.getFirst());
        Optional<String> stack = StackLabel.stackOf(after.getLabelsList());
        List<String> claimed = before.getEndpoint().getDomainsList().stream().map(DomainText::address).toList();
        for (Domain domain : added) {
            boolean needsFreeAddress = !takesOver && !claimed.contains(DomainText.address(domain));
            // The services of a stack are updated one by one, so they could never change the TLS of a shared name.
            requireNoConflict(domain, others(state, serviceId)
                    .filter(other -> other.domain().getPath().equals(domain.getPath())
                            ? needsFreeAddress
                            : stack.isEmpty() || !StackLabel.belongsTo(other.service().getLabelsList(), stack.get())));
            DomainSecrets.check(state, domain);
            requireOrderable(state, domain);
            if (addsProtection(before, domain)) {
                // A held agent would go on serving the domain by its old routes.
                requireAgents(state, FeatureLevel.MINIMUM, "domain " + DomainText.address(domain) + ": its protection");
            }
            for (FieldDescriptor option : domain.getAllFields().keySet()) {
                if (option.getOptions().hasExtension(FeatureOptions.sinceLevel)) {
                    requireAgents(state, option.getOptions().getExtension(FeatureOptions.sinceLevel),
                            "domain " + DomainText.address(domain) + ": " + option.getName().replace('_', '-'));
                }
            }
        }
        Stream<Domain> all = Stream.concat(after.getEndpoint().getDomainsList().stream(),
                others(state, serviceId)
                        .filter(other -> stack.isEmpty()
                                || !StackLabel.belongsTo(other.service().getLabelsList(), stack.get()))
                        .map(ServiceDomain::domain));
        // In a stack, another service's step may yet serve a path, or a name that a wildcard covers.
        requireNoLoop(added, all.filter(domain -> stack.isEmpty()
                || (domain.getPath().isEmpty() && !DomainSyntax.isWildcard(domain.getName()))));
    }

    private static boolean addsProtection(ServiceSpec before, Domain domain) {
        return (domain.getAllowCount() > 0 || !domain.getBasicAuth().isEmpty())
                && before.getEndpoint().getDomainsList().stream()
                        .noneMatch(old -> DomainText.address(old).equals(DomainText.address(domain))
                                && old.getAllowList().equals(domain.getAllowList())
                                && old.getBasicAuth().equals(domain.getBasicAuth()));
    }

    /** Rejects an option that an older agent would ignore while it serves domains. */
    static void requireAgents(ClusterState state, int level, String option) throws RejectedException {
        List<String> older = state.nodes().stream()
                .filter(node -> TaskStates.isProxying(node) && DomainPorts.canServe(node)
                        && node.getDescription().getFeatureLevel() < level)
                .map(Node::getName).sorted().toList();
        if (!older.isEmpty()) {
            throw new RejectedException(RejectedException.Kind.FAILED_PRECONDITION,
                    option + ": needs a newer agent on " + String.join(", ", older) + ": upgrade Mure there first");
        }
    }

    /** Any authority but Let's Encrypt may be a private one, and so decides for itself. */
    private static void requireOrderable(ClusterState state, Domain domain) throws RejectedException {
        if (usesAcme(domain) && DomainNames.isPrivate(domain.getName()) && CertificateSource.usesLetsEncrypt(state)) {
            throw invalid("domain " + domain.getName() + ": no public authority issues a certificate for this name:"
                    + " add tls=internal or certificate=SECRET, or choose a private authority with"
                    + " 'mure swarm update --acme-directory URL'");
        }
    }

    private static boolean usesAcme(Domain domain) {
        return domain.getTls() == Domain.Tls.AUTO && domain.getCertificate().isEmpty();
    }

    /** Checks, in the state that a deployment leads to, that the service agrees with all others. */
    public static void checkDeployed(ClusterState state, Service service) throws RejectedException {
        for (Domain domain : service.getEndpoint().getDomainsList()) {
            requireNoConflict(domain, others(state, service.getId()));
        }
        List<Domain> own = service.getEndpoint().getDomainsList();
        requireNoLoop(own, Stream.concat(own.stream(), others(state, service.getId()).map(ServiceDomain::domain)));
    }

    private static void requireNoLoop(List<Domain> checked, Stream<Domain> all) throws RejectedException {
        if (checked.stream().allMatch(domain -> domain.getRedirect().isEmpty())) {
            return;
        }
        RedirectLoops loops = new RedirectLoops(all.toList());
        for (Domain domain : checked) {
            Optional<String> loop = loops.findThrough(domain);
            if (loop.isPresent()) {
                throw invalid("domain " + DomainText.address(domain) + " redirects in a loop (" + loop.get()
                        + "): give one of these names a target port");
            }
        }
    }

    /** Returns a warning if one of the spec's domains cannot get a certificate yet. */
    public static Optional<String> warning(ClusterState state, ServiceSpec spec) {
        return ServiceDomain.requestedIn(spec).stream()
                .filter(DomainChecks::usesAcme)
                .filter(_ -> !CertificateSource.settings(state).getAcmeTermsAgreed()).findFirst()
                .map(domain -> "domain " + domain.getName() + " gets no certificate until you agree to the authority's"
                        + " terms of service: run '" + CertificateSource.AGREE_COMMAND + "'");
    }

    private static void requireNoConflict(Domain domain, Stream<ServiceDomain> others) throws RejectedException {
        for (ServiceDomain other : others.filter(each -> each.domain().getName().equals(domain.getName())).toList()) {
            DomainClaims claims = new DomainClaims();
            claims.add(other.service().getName(), List.of(other.domain()));
            List<DomainClaims.Conflict> conflicts = claims.conflicts(List.of(domain));
            if (!conflicts.isEmpty()) {
                throw invalid(conflicts.getFirst().message());
            }
        }
    }

    private static void checkNewPorts(ClusterState state, String serviceId, ServiceSpec before, ServiceSpec after)
            throws RejectedException {
        Set<HostPort> published = published(before.getEndpoint(), before.getTask()).collect(Collectors.toSet());
        List<HostPort> added =
                published(after.getEndpoint(), after.getTask()).filter(port -> !published.contains(port)).toList();
        if (added.isEmpty()) {
            return;
        }
        Service self = Service.newBuilder().setName(after.getName()).build();
        Optional<ServiceDomain> user = Stream.concat(others(state, serviceId),
                after.getEndpoint().getDomainsList().stream().map(domain -> new ServiceDomain(self, domain)))
                .findFirst();
        Optional<HostPort> taken = added.stream().filter(DomainPorts.onNodes(state)::contains).findFirst();
        if (user.isPresent() && taken.isPresent()) {
            throw invalid(ServiceMessage.aboutPorts(DomainPorts.describeUse(taken.get(), user.get())
                    + ": choose another port, or use a domain instead"));
        }
    }

    private static void requireFreePorts(ClusterState state, String serviceId, ServiceSpec after, Domain domain)
            throws RejectedException {
        Set<HostPort> needed = DomainPorts.onNodes(state);
        for (Service service : state.services()) {
            Stream<HostPort> ports = service.getId().equals(serviceId)
                    ? published(after.getEndpoint(), after.getTask())
                    : published(service.getEndpoint(),
                            state.currentRevision(service).orElseGet(Revision::getDefaultInstance).getTask());
            Optional<HostPort> taken = ports.filter(needed::contains).findFirst();
            if (taken.isPresent() && !service.getRemoved()) {
                throw invalid("domain " + domain.getName() + ": domains need port " + taken.get().number()
                        + ", which service " + service.getName() + " publishes: remove that port, or give the service"
                        + " a domain instead");
            }
        }
    }

    private static Stream<ServiceDomain> others(ClusterState state, String serviceId) {
        return ServiceDomain.all(state).filter(other -> !other.service().getId().equals(serviceId));
    }

    private static Stream<HostPort> published(EndpointSpec endpoint, TaskSpec task) {
        return Stream.concat(endpoint.getPortsList().stream().map(HostPort::of),
                task.getPortsList().stream().map(HostPort::of));
    }

    private static RejectedException invalid(String message) {
        return new RejectedException(RejectedException.Kind.INVALID, message);
    }
}
