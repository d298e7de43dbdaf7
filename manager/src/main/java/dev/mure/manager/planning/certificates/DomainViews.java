package dev.mure.manager.planning.certificates;

import dev.mure.features.ProtoTime;
import dev.mure.manager.state.spec.DomainPorts;
import dev.mure.manager.state.spec.ServiceDomain;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.Domain;
import dev.mure.v1.DomainCertificate;
import dev.mure.v1.DomainProblem;
import dev.mure.v1.DomainView;
import dev.mure.v1.Node;
import dev.mure.v1.NodeDescription;
import dev.mure.v1.ServerCertificate;
import java.time.Instant;
import java.util.List;
import java.util.function.Function;

/** Builds the user-visible status of domains. A view never contains a key. */
public final class DomainViews {

    private final ClusterState state;
    private final Instant now;
    private final CertificateSchedule schedule;
    private final String httpPort;
    private final String httpsPort;

    public DomainViews(ClusterState state, Instant now) {
        this.state = state;
        this.now = now;
        this.schedule = new CertificateSchedule(state, now);
        this.httpPort = portSuffix(NodeDescription::getHttpPort, DomainPorts.HTTP);
        this.httpsPort = portSuffix(NodeDescription::getHttpsPort, DomainPorts.HTTPS);
    }

    /** Returns, for example, {@code :8443} if all nodes use that port and it is not the usual one. */
    private String portSuffix(Function<NodeDescription, Integer> port, int usual) {
        List<Integer> ports = state.nodes().stream().filter(DomainPorts::canServe).map(Node::getDescription).map(port)
                .distinct().toList();
        return ports.size() == 1 && ports.getFirst() != usual ? ":" + ports.getFirst() : "";
    }

    public DomainView of(ServiceDomain served) {
        Domain domain = served.domain();
        DomainView.Builder view = DomainView.newBuilder().setDomain(domain)
                .setServiceId(served.service().getId()).setServiceName(served.service().getName());
        if (domain.getTls() == Domain.Tls.OFF) {
            return view.setUrl("http://" + domain.getName() + httpPort + domain.getPath()).build();
        }
        view.setUrl("https://" + domain.getName() + httpsPort + domain.getPath());
        DomainCertificate record = schedule.reconciled(domain.getName());
        if (record.getCurrent().hasNotAfter()) {
            view.setCertificate(record.getCurrent().toBuilder().clearPem());
        }
        if (record.hasProblem()) {
            view.setProblem(record.getProblem());
        } else if (record.getCurrent().getExpiring()) {
            view.getProblemBuilder().setKind(DomainProblem.Kind.EXPIRING)
                    .setMessage(describeExpiry(record.getCurrent(), now));
        }
        schedule.nextAttempt(domain.getName()).filter(step -> !step.isDue(now))
                .ifPresent(step -> view.setNextAttempt(ProtoTime.toTimestamp(step.at())));
        return view.build();
    }

    public static String describeExpiry(ServerCertificate certificate, Instant now) {
        return "the certificate "
                + (ProtoTime.toInstant(certificate.getNotAfter()).isAfter(now) ? "expires" : "expired")
                + " at " + Instants.format(certificate.getNotAfter());
    }
}
