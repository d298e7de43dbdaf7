package dev.mure.manager.certificates;

import dev.mure.features.ProtoTime;
import dev.mure.manager.certificates.CertificateStore.StepAbortedException;
import dev.mure.manager.certificates.acme.AcmeClient;
import dev.mure.manager.certificates.acme.AcmeClient.OrderStatus;
import dev.mure.manager.certificates.acme.AcmeFailure;
import dev.mure.manager.planning.certificates.CertificateObjects;
import dev.mure.manager.planning.certificates.CertificateProgress;
import dev.mure.manager.planning.certificates.CertificateSchedule;
import dev.mure.manager.planning.certificates.CertificateSource;
import dev.mure.manager.planning.certificates.CertificateStep.Action;
import dev.mure.manager.replication.leader.DecisionResult;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.node.RandomId;
import dev.mure.trust.ServerCredentials;
import dev.mure.v1.AcmeOrder;
import dev.mure.v1.DomainCertificate;
import dev.mure.v1.DomainSettings;
import dev.mure.v1.ServerCertificate;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.random.RandomGenerator;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Performs the steps of an ACME order. Every request that a rate limit counts is committed before it is sent, and every
 * response that a later step needs is committed before that step.
 *
 * @param probe requests a token through a name
 */
record AcmeSteps(CertificateStore store, AcmeAccounts accounts, RouteBarrier routes, Probe probe,
        RandomGenerator random) {

    private static final Logger log = LoggerFactory.getLogger(AcmeSteps.class);

    /** As {@link DomainProbe#run}. */
    @FunctionalInterface
    interface Probe {
        Optional<DomainProbe.Failure> run(String name, String token) throws InterruptedException;
    }

    /** Probes the name unless its record says otherwise, and places an order if one is due then. */
    void order(ClusterState state, String name, CertificateSource source)
            throws StepAbortedException, InterruptedException {
        if (!new CertificateProgress(CertificateObjects.record(state, name), store.now()).skipsProbe()) {
            Optional<DomainProbe.Failure> failure = probe.run(name, publishToken(state, name));
            store.update(name, progress -> failure.isEmpty()
                    ? progress.probePassed()
                    : progress.probeFailed(failure.get().kind(), failure.get().message(),
                            source.issued(progress.record())));
        }
        // The probe takes time, during which the settings or the domain may have changed.
        ClusterState latest = store.read();
        if (!isOrderDue(latest, name, store.now())) {
            return;
        }
        DomainSettings settings = CertificateSource.settings(latest);
        try (AcmeClient client = accounts.logIn(latest)) {
            if (countOrder(name, settings)) {
                placeOrder(client, latest, name);
            }
        } catch (AcmeFailure e) {
            recordFailure(latest, name, e, false);
        }
    }

    private String publishToken(ClusterState state, String name) throws StepAbortedException, InterruptedException {
        String existing = CertificateObjects.record(state, name).getProbeToken();
        if (!existing.isEmpty()) {
            return existing;
        }
        String token = RandomId.next(random);
        ClusterState published =
                store.update(name, progress -> progress.record().toBuilder().setProbeToken(token).build());
        routes.await(published.index());
        return token;
    }

    private static boolean isOrderDue(ClusterState state, String name, Instant now) {
        return new CertificateSchedule(state, now).next(name)
                .filter(step -> step.action() == Action.ORDER && step.isDue(now)).isPresent();
    }

    /** Checks the limits and counts the order in one transaction, because other names are ordered concurrently. */
    private boolean countOrder(String name, DomainSettings settings) throws StepAbortedException, InterruptedException {
        Instant now = store.now();
        return store.commit((pending, _) -> {
            if (!isOrderDue(pending, name, now) || !CertificateSource.settings(pending).equals(settings)) {
                return DecisionResult.unchanged(false);
            }
            if (!CertificateSource.usesLetsEncrypt(pending)) {
                return DecisionResult.unchanged(true);
            }
            DomainCertificate counted =
                    new CertificateProgress(CertificateObjects.record(pending, name), now).orderAttempted();
            return new DecisionResult<>(List.of(CertificateObjects.put(name, counted)), Optional.empty(), true);
        });
    }

    private void placeOrder(AcmeClient client, ClusterState state, String name)
            throws StepAbortedException, InterruptedException {
        String directory = CertificateSource.directory(CertificateSource.settings(state));
        DomainCertificate record = CertificateObjects.record(state, name);
        AcmeOrder placed;
        try {
            placed = client.placeOrder(name,
                    record.getCurrent().getSource().equals(directory) ? Optional.of(leaf(record)) : Optional.empty());
        } catch (AcmeFailure e) {
            recordFailure(state, name, e, true);
            return;
        }
        Instant now = store.now();
        store.apply(pending -> CertificateObjects.putIfChanged(pending, name,
                new CertificateProgress(CertificateObjects.record(pending, name), now)
                        .orderPlaced(placed.toBuilder().setDirectory(directory).setPublishedIndex(pending.index() + 1)
                                .build())));
        log.info("Certificate ordered: name {}, order {}", name, placed.getUrl());
    }

    /** Advances the order in progress by one status. */
    void continueOrder(ClusterState state, String name, CertificateSource source)
            throws StepAbortedException, InterruptedException {
        DomainCertificate record = CertificateObjects.record(state, name);
        AcmeOrder order = record.getOrder();
        boolean counted = CertificateSource.usesLetsEncrypt(state);
        try (AcmeClient client = accounts.logIn(state)) {
            OrderStatus status = client.status(order);
            if (status == OrderStatus.ISSUED) {
                storeCertificate(client, name, order, source, counted);
                return;
            }
            boolean validates = status == OrderStatus.AWAITS_RETRY || (status == OrderStatus.NOT_VALIDATED
                    && !new CertificateProgress(record, store.now()).awaitsValidationResult());
            boolean finalizes = status == OrderStatus.AWAITS_FINALIZATION;
            if (validates) {
                routes.await(order.getPublishedIndex());
                store.update(name, CertificateProgress::validationRequested);
                client.validate(order);
            } else if (finalizes) {
                store.update(name, progress -> progress.finalizing(counted));
                client.finalizeOrder(order);
            }
            Instant retryAfter = client.retryAfter();
            store.update(name, progress -> progress.orderPending(validates || finalizes, retryAfter));
        } catch (AcmeFailure e) {
            recordFailure(state, name, e, e.isFinal());
        }
    }

    private void storeCertificate(AcmeClient client, String name, AcmeOrder order, CertificateSource source,
            boolean counted) throws AcmeFailure, StepAbortedException, InterruptedException {
        ServerCertificate.Builder certificate = CertificateStore.toStored(source, client.download(order, name));
        if (client.offersRenewalInfo()) {
            certificate.setNextRenewalCheck(ProtoTime.toTimestamp(store.now()));
        }
        store.update(name,
                progress -> new CertificateProgress(progress.finalizing(counted), progress.now())
                        .issued(certificate.build()));
        log.info("Certificate issued: name {}, source {}", name, source.id());
    }

    /** A failed query is no problem for the name, because its renewal has a time already. */
    void checkRenewal(ClusterState state, String name) throws StepAbortedException, InterruptedException {
        Instant retryAfter;
        try (AcmeClient client = accounts.logIn(state)) {
            AcmeClient.RenewalWindow window = client.renewalWindow(leaf(CertificateObjects.record(state, name)));
            double fraction = random.nextDouble();
            store.update(name, progress -> progress.renewalWindow(window.start(), window.end(), fraction));
            retryAfter = client.retryAfter();
        } catch (AcmeFailure e) {
            log.info("Renewal window not available: name {}, {}", name, e.getMessage());
            // After a temporary failure, ask again as soon as possible.
            retryAfter = e.isFinal() || e.retryAfter().isAfter(store.now()) ? e.retryAfter() : store.now();
        }
        Instant notBefore = retryAfter;
        store.update(name, progress -> progress.renewalChecked(notBefore));
    }

    /** @param endsOrder true if the failure has cost an order */
    private void recordFailure(ClusterState state, String name, AcmeFailure failure, boolean endsOrder)
            throws StepAbortedException, InterruptedException {
        boolean uncounts = failure.isFinal() && CertificateSource.usesLetsEncrypt(state);
        ClusterState after = store.update(name, progress -> {
            Instant now = progress.now();
            DomainCertificate failed = endsOrder
                    ? new CertificateProgress(uncounts ? progress.notIssued() : progress.record(), now)
                            .orderFailed(failure.kind(), failure.reason())
                    : progress.attemptFailed(failure.kind(), failure.reason());
            return new CertificateProgress(failed, now).retryAfter(failure.retryAfter());
        });
        accounts.discardIfUnusable(CertificateSource.settings(state), failure);
        log.warn("Certificate not issued: name {}, {}", name,
                CertificateObjects.record(after, name).getProblem().getMessage());
    }

    private static X509Certificate leaf(DomainCertificate record) {
        return ServerCredentials.parse(record.getCurrent().getPem().toByteArray()).chain().getFirst();
    }
}
