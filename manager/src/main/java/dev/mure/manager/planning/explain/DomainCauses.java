package dev.mure.manager.planning.explain;

import dev.mure.features.ProtoTime;
import dev.mure.manager.planning.StateTime;
import dev.mure.manager.planning.certificates.CertificateSource;
import dev.mure.manager.planning.certificates.DomainViews;
import dev.mure.manager.planning.explain.Remediation.Advice;
import dev.mure.manager.state.spec.DomainPorts;
import dev.mure.manager.state.spec.ServiceDomain;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.node.ShellQuoting;
import dev.mure.v1.Domain;
import dev.mure.v1.DomainView;
import dev.mure.v1.Node;
import dev.mure.v1.Service;
import dev.mure.v1.Urgency;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Finds and describes the problems of a service's domains. */
final class DomainCauses {

    private static final int MAX_NAMES = 3;

    private final ClusterState state;
    private final Instant now;
    /** Created on first use, because it reads all services, and most explanations involve no domain. */
    private @Nullable DomainViews views;

    DomainCauses(ClusterState state, long nowMillis) {
        this.state = state;
        this.now = ProtoTime.toInstant(StateTime.wallTime(state, nowMillis));
    }

    List<Cause> of(Service service) {
        List<Domain> domains = service.getEndpoint().getDomainsList();
        if (domains.isEmpty()) {
            return List.of();
        }
        List<Cause> causes = new ArrayList<>();
        ClosedPorts.ofDomains(state, service).forEach(port -> causes.add(new Cause.ClosedDomainPort(port)));
        List<Node> older = state.nodes().stream()
                .filter(node -> TaskStates.isProxying(node) && !DomainPorts.supportsDomains(node.getDescription()))
                .sorted(Comparator.comparing(Node::getName)).toList();
        if (!older.isEmpty()) {
            causes.add(new Cause.DomainsUnsupported(older));
        }
        Set<String> names = new HashSet<>();
        for (Domain domain : domains) {
            if (names.add(domain.getName())) {
                causes.addAll(ofCertificate(views().of(new ServiceDomain(service, domain))));
            }
        }
        return causes;
    }

    private DomainViews views() {
        if (views == null) {
            views = new DomainViews(state, now);
        }
        return views;
    }

    private List<Cause> ofCertificate(DomainView view) {
        ProblemKind problem = switch (view.getProblem().getKind()) {
            case TERMS_NOT_AGREED -> ProblemKind.ACME_TERMS_NOT_AGREED;
            case UNRESOLVED -> ProblemKind.DOMAIN_UNRESOLVED;
            case POINTS_ELSEWHERE -> ProblemKind.DOMAIN_POINTS_ELSEWHERE;
            case PORT_CLOSED -> ProblemKind.DOMAIN_PORT_CLOSED;
            case RATE_LIMITED -> ProblemKind.CERTIFICATE_RATE_LIMITED;
            case EXPIRING -> ProblemKind.CERTIFICATE_EXPIRING;
            case FAILED, KIND_UNSPECIFIED, UNRECOGNIZED -> ProblemKind.CERTIFICATE_FAILED;
        };
        return view.hasProblem() ? List.of(new Cause.Uncertified(problem, view, now)) : List.of();
    }

    static String summary(Cause.Uncertified cause) {
        String name = cause.view().getDomain().getName();
        String consequence = cause.view().hasCertificate() ? " gets no new certificate: " : " has no certificate: ";
        return name + (cause.problem() == ProblemKind.CERTIFICATE_EXPIRING ? ": " : consequence)
                + cause.view().getProblem().getMessage();
    }

    static String summary(Cause.DomainsUnsupported cause) {
        List<Node> nodes = cause.nodes();
        return "its domains are not served on "
                + nodes.stream().limit(MAX_NAMES).map(Node::getName).collect(Collectors.joining(", "))
                + (nodes.size() > MAX_NAMES ? " and " + (nodes.size() - MAX_NAMES) + " more nodes" : "")
                + ": the agent is older";
    }

    static List<String> details(Cause.Uncertified cause) {
        return cause.view().hasCertificate() && cause.problem() != ProblemKind.CERTIFICATE_EXPIRING
                ? List.of(DomainViews.describeExpiry(cause.view().getCertificate(), cause.now()))
                : List.of();
    }

    /** A name with a valid certificate still works, but its renewal needs an operator. */
    static Urgency urgency(Cause.Uncertified cause) {
        if (!ProtoTime.toInstant(cause.view().getCertificate().getNotAfter()).isAfter(cause.now())) {
            return Urgency.URGENCY_BROKEN;
        }
        return cause.problem() == ProblemKind.CERTIFICATE_RATE_LIMITED ? Urgency.URGENCY_NOTE : Urgency.URGENCY_WAITS;
    }

    static Advice advice(Cause.Uncertified cause) {
        Domain domain = cause.view().getDomain();
        if (!domain.getCertificate().isEmpty()) {
            return new Advice("put a new certificate chain and its key into the secret",
                    "mure secret update " + domain.getCertificate() + " FILE");
        }
        String retry = "mure domain renew " + ShellQuoting.quote(domain.getName());
        return switch (cause.problem()) {
            case ACME_TERMS_NOT_AGREED ->
                    new Advice("read the authority's terms of service, and agree to them",
                            CertificateSource.AGREE_COMMAND);
            case DOMAIN_UNRESOLVED -> new Advice("create a DNS record with the address of a node, then retry", retry);
            case DOMAIN_POINTS_ELSEWHERE ->
                    new Advice(
                            "point all A and AAAA records of the name at nodes unless they do so already, then retry",
                            retry);
            case DOMAIN_PORT_CLOSED -> new Advice(
                    "open port 80 to the internet at every address of the name, then retry", retry);
            case CERTIFICATE_RATE_LIMITED -> new Advice("wait: it is ordered when the limit allows", "mure domain ls");
            case CERTIFICATE_EXPIRING -> new Advice("renew it now", retry);
            default -> new Advice("fix the cause, then retry", retry);
        };
    }

    static Advice advice(Cause.ClosedDomainPort cause) {
        return new Advice("on " + cause.port().nodes().getFirst().node().getName() + ", stop the process that has the"
                + " port, or start the agent with another --http-addr, --http-port or --https-port",
                "ss -ltnp sport = :" + cause.port().port().getPublishedPort());
    }

    static Advice advice(Cause.DomainsUnsupported cause) {
        return new Advice(
                "install this version of Mure on " + cause.nodes().getFirst().getName() + " and restart its agent",
                "systemctl restart mure-agent");
    }
}
