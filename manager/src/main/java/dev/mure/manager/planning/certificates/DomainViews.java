package dev.mure.manager.planning.certificates;

import dev.mure.features.ProtoTime;
import dev.mure.manager.state.spec.ServiceDomain;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.Domain;
import dev.mure.v1.DomainCertificate;
import dev.mure.v1.DomainProblem;
import dev.mure.v1.DomainView;
import dev.mure.v1.ServerCertificate;
import java.time.Instant;

/** Builds the user-visible status of domains. A view never contains a key. */
public final class DomainViews {

    private final Instant now;
    private final CertificateSchedule schedule;
    private final DomainUrls urls;

    public DomainViews(ClusterState state, Instant now) {
        this.now = now;
        this.schedule = new CertificateSchedule(state, now);
        this.urls = new DomainUrls(state);
    }

    public DomainView of(ServiceDomain served) {
        Domain domain = served.domain();
        DomainView.Builder view = DomainView.newBuilder().setDomain(domain).setUrl(urls.of(domain))
                .setServiceId(served.service().getId()).setServiceName(served.service().getName());
        if (domain.getTls() == Domain.Tls.OFF) {
            return view.build();
        }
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
