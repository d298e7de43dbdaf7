package dev.mure.manager.planning.explain.network;

import com.google.protobuf.util.Timestamps;
import dev.mure.features.ProtoTime;
import dev.mure.manager.planning.certificates.CertificateSource;
import dev.mure.manager.planning.certificates.DomainViews;
import dev.mure.manager.planning.explain.model.Advice;
import dev.mure.manager.planning.explain.model.Cause;
import dev.mure.manager.planning.explain.model.ProblemKind;
import dev.mure.manager.state.spec.ServiceDomain;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.StateTime;
import dev.mure.node.ShellQuoting;
import dev.mure.spec.domain.DomainLabels;
import dev.mure.spec.domain.DomainText;
import dev.mure.spec.domain.ProtectionBypass;
import dev.mure.v1.Domain;
import dev.mure.v1.DomainView;
import dev.mure.v1.Service;
import dev.mure.v1.Urgency;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Finds and describes the problems of a service's domains. */
public final class DomainCauses {

    private final ClusterState state;
    private final Instant now;
    /** Created on first use, because it reads all services, and most explanations involve no domain. */
    private @Nullable DomainViews views;

    public DomainCauses(ClusterState state, long nowMillis) {
        this.state = state;
        this.now = ProtoTime.toInstant(StateTime.wallTime(state, nowMillis));
    }

    public List<Cause> of(Service service) {
        List<Domain> domains = service.getEndpoint().getDomainsList();
        if (domains.isEmpty()) {
            return List.of();
        }
        List<Cause> causes = new ArrayList<>();
        ClosedPorts.ofDomains(state, service).forEach(port -> causes.add(closedPort(port)));
        ProtectionBypass.among(domains).forEach(bypass -> causes.add(bypassed(service, bypass)));
        Set<String> names = new HashSet<>();
        for (Domain domain : domains) {
            if (names.add(domain.getName())) {
                causes.addAll(ofCertificate(views().of(new ServiceDomain(service, domain))));
            }
        }
        return List.copyOf(causes);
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
        return view.hasProblem() ? List.of(uncertified(problem, view)) : List.of();
    }

    /** A domain name has no certificate, or may soon have none. */
    private Cause uncertified(ProblemKind problem, DomainView view) {
        String name = view.getDomain().getName();
        boolean expiring = problem == ProblemKind.CERTIFICATE_EXPIRING;
        String consequence = view.hasCertificate() ? " gets no new certificate: " : " has no certificate: ";
        String summary = name + (expiring ? ": " : consequence) + view.getProblem().getMessage();
        Cause cause = new Cause(problem, urgency(problem, view), summary, () -> advice(problem, view.getDomain()));
        if (view.hasCertificate() && !expiring) {
            cause.addDetails(() -> List.of(DomainViews.describeExpiry(view.getCertificate(), now)));
        }
        if (view.getProblem().hasSince()) {
            cause.setSince(view.getProblem().getSince());
        }
        if (view.hasNextAttempt()) {
            cause.setNextTry(Timestamps.between(ProtoTime.toTimestamp(now), view.getNextAttempt()));
        }
        // A service may have several names, and may share them.
        return cause.setKey("certificate/" + name);
    }

    /** A name with a valid certificate still works, but its renewal needs an operator. */
    private Urgency urgency(ProblemKind problem, DomainView view) {
        if (!ProtoTime.toInstant(view.getCertificate().getNotAfter()).isAfter(now)) {
            return Urgency.URGENCY_BROKEN;
        }
        return problem == ProblemKind.CERTIFICATE_RATE_LIMITED ? Urgency.URGENCY_NOTE : Urgency.URGENCY_WAITS;
    }

    private static Advice advice(ProblemKind problem, Domain domain) {
        if (!domain.getCertificate().isEmpty()) {
            return new Advice("put a new certificate chain and its key into the secret",
                    "mure secret update " + domain.getCertificate() + " FILE");
        }
        String retry = "mure domain renew " + ShellQuoting.quote(domain.getName());
        return switch (problem) {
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

    private static Cause bypassed(Service service, ProtectionBypass bypass) {
        String address = DomainText.address(bypass.open());
        String flag = DomainLabels.updateFlag(service.getLabelsList(), address,
                DomainText.format(bypass.difference().withoutLoss()));
        return new Cause(ProblemKind.PROTECTION_BYPASSED, Urgency.URGENCY_WAITS, bypass.summary(),
                () -> new Advice(bypass.advice(), "mure service update " + flag + ' ' + service.getName()))
                .setKey("bypass/" + address);
    }

    /** Some nodes cannot open a port for domains. */
    private static Cause closedPort(ClosedPorts.PortProblem closed) {
        String step = "on " + closed.nodes().getFirst().node().getName() + ", stop the process that has the"
                + " port, or start the agent with another --http-addr, --http-port or --https-port";
        return closed.cause(() -> new Advice(step, "ss -ltnp sport = :" + closed.port().getPublishedPort()));
    }
}
