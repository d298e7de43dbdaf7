package dev.mure.manager.certificates;

import dev.mure.features.ProtoTime;
import dev.mure.manager.certificates.CertificateStore.StepAbortedException;
import dev.mure.manager.certificates.acme.AcmeClient;
import dev.mure.manager.certificates.acme.AcmeFailure;
import dev.mure.manager.certificates.acme.AcmeKeys;
import dev.mure.manager.planning.certificates.CertificateObjects;
import dev.mure.manager.planning.certificates.CertificateProgress;
import dev.mure.manager.planning.certificates.CertificateSchedule;
import dev.mure.manager.planning.certificates.CertificateSource;
import dev.mure.manager.planning.certificates.CertificateStep.Action;
import dev.mure.manager.replication.leader.DecisionResult;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.node.RandomId;
import dev.mure.trust.ServerCredentials;
import dev.mure.v1.AcmeAccount;
import dev.mure.v1.AcmeOrder;
import dev.mure.v1.DomainCertificate;
import dev.mure.v1.DomainSettings;
import dev.mure.v1.Mutation;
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
record AcmeSteps(CertificateStore store, RouteBarrier routes, Probe probe, RandomGenerator random) {

    private static final Logger log = LoggerFactory.getLogger(AcmeSteps.class);

    /** As {@link DomainProbe#run}. */
    @FunctionalInterface
    interface Probe {
        Optional<DomainProbe.Failure> run(String name, String token) throws InterruptedException;
    }

    /** Probes the name, and places an order unless the name leads elsewhere. */
    void order(ClusterState state, String name) throws StepAbortedException, InterruptedException {
        Optional<DomainProbe.Failure> failure = probe.run(name, publishToken(state, name));
        if (failure.isPresent() && !(failure.get().isInconclusive()
                && new CertificateSchedule(state, store.now()).allowsOrderWithoutProbe(name))) {
            store.update(name, progress -> progress.attemptFailed(failure.get().kind(), failure.get().message()));
            return;
        }
        // The probe takes time, during which the settings or the domain may have changed.
        ClusterState latest = store.read();
        if (!isOrderDue(latest, name, store.now())) {
            return;
        }
        DomainSettings settings = CertificateSource.settings(latest);
        try (AcmeClient client = logIn(latest)) {
            if (countOrder(name, settings)) {
                placeOrder(client, latest, name);
            }
        } catch (AcmeFailure e) {
            recordFailure(name, settings, e, false);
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
            DomainCertificate counted =
                    new CertificateProgress(CertificateObjects.record(pending, name), now).orderAttempted();
            return new DecisionResult<>(List.of(CertificateObjects.put(name, counted)), Optional.empty(), true);
        });
    }

    private void placeOrder(AcmeClient client, ClusterState state, String name)
            throws StepAbortedException, InterruptedException {
        DomainSettings settings = CertificateSource.settings(state);
        String directory = CertificateSource.directory(settings);
        DomainCertificate record = CertificateObjects.record(state, name);
        AcmeOrder placed;
        try {
            placed = client.placeOrder(name,
                    record.getCurrent().getSource().equals(directory) ? Optional.of(leaf(record)) : Optional.empty());
        } catch (AcmeFailure e) {
            recordFailure(name, settings, e, true);
            return;
        }
        Instant now = store.now();
        store.apply(pending -> CertificateObjects.putIfChanged(pending, name,
                new CertificateProgress(CertificateObjects.record(pending, name), now)
                        .orderPlaced(placed.toBuilder().setPublishedIndex(pending.index() + 1).build())));
        log.info("Certificate ordered: name {}, order {}", name, placed.getUrl());
    }

    /** Advances the order in progress by one status. */
    void continueOrder(ClusterState state, String name, CertificateSource source)
            throws StepAbortedException, InterruptedException {
        AcmeOrder order = CertificateObjects.record(state, name).getOrder();
        try (AcmeClient client = logIn(state)) {
            switch (client.status(order)) {
                case AWAITS_VALIDATION -> {
                    routes.await(order.getPublishedIndex());
                    client.validate(order);
                }
                case AWAITS_FINALIZATION -> {
                    store.update(name, CertificateProgress::finalizing);
                    client.finalizeOrder(order);
                }
                case IN_PROGRESS -> {
                }
                case ISSUED -> {
                    storeCertificate(client, name, order, source);
                    return;
                }
            }
            Instant retryAfter = client.retryAfter();
            store.update(name, progress -> new CertificateProgress(progress.orderPending(), progress.now())
                    .retryAfter(retryAfter));
        } catch (AcmeFailure e) {
            recordFailure(name, CertificateSource.settings(state), e, e.isFinal());
        }
    }

    private void storeCertificate(AcmeClient client, String name, AcmeOrder order, CertificateSource source)
            throws AcmeFailure, StepAbortedException, InterruptedException {
        ServerCertificate.Builder certificate = CertificateStore.toStored(source, client.download(order, name));
        if (client.offersRenewalInfo()) {
            certificate.setNextRenewalCheck(ProtoTime.toTimestamp(store.now()));
        }
        store.update(name,
                progress -> new CertificateProgress(progress.finalizing(), progress.now()).issued(certificate.build()));
        log.info("Certificate issued: name {}, source {}", name, source.id());
    }

    /** A failed query is no problem for the name, because its renewal has a time already. */
    void checkRenewal(ClusterState state, String name) throws StepAbortedException, InterruptedException {
        Instant retryAfter;
        try (AcmeClient client = logIn(state)) {
            AcmeClient.RenewalWindow window = client.renewalWindow(leaf(CertificateObjects.record(state, name)));
            double fraction = random.nextDouble();
            store.update(name, progress -> progress.renewalWindow(window.start(), window.end(), fraction));
            retryAfter = client.retryAfter();
        } catch (AcmeFailure e) {
            log.info("Renewal window not available: name {}, {}", name, e.getMessage());
            retryAfter = e.retryAfter();
        }
        Instant notBefore = retryAfter;
        store.update(name, progress -> progress.renewalChecked(notBefore));
    }

    /** Registers an account if there is none. Its key is committed first, so that a retry finds the same account. */
    private AcmeClient logIn(ClusterState state) throws AcmeFailure, StepAbortedException, InterruptedException {
        DomainSettings settings = CertificateSource.settings(state);
        String directory = CertificateSource.directory(settings);
        AcmeAccount account = CertificateObjects
                .account(CertificateObjects.account(state, directory).isPresent() ? state : createKey(directory),
                        directory)
                .orElseThrow();
        if (account.getUrl().isEmpty()) {
            AcmeAccount registered = AcmeClient.register(settings, account);
            store.apply(_ -> List.of(CertificateObjects.putAccount(directory, registered)));
            return AcmeClient.logIn(settings, registered);
        }
        return AcmeClient.logIn(settings, account);
    }

    private ClusterState createKey(String directory) throws StepAbortedException, InterruptedException {
        Mutation put =
                CertificateObjects.putAccount(directory, AcmeAccount.newBuilder().setKey(AcmeKeys.generate()).build());
        return store.apply(
                pending -> CertificateObjects.account(pending, directory).isPresent() ? List.of() : List.of(put));
    }

    /** @param endsOrder true if the failure has cost an order */
    private void recordFailure(String name, DomainSettings settings, AcmeFailure failure, boolean endsOrder)
            throws StepAbortedException, InterruptedException {
        if (failure.isAccountUnknown()) {
            String directory = CertificateSource.directory(settings);
            store.apply(pending -> CertificateObjects.account(pending, directory).stream()
                    .map(account -> CertificateObjects.putAccount(directory, account.toBuilder().clearUrl().build()))
                    .toList());
        }
        ClusterState after = store.update(name, progress -> {
            Instant now = progress.now();
            DomainCertificate failed = endsOrder
                    ? new CertificateProgress(failure.isFinal() ? progress.notIssued() : progress.record(), now)
                            .orderFailed(failure.kind(), failure.reason())
                    : progress.attemptFailed(failure.kind(), failure.reason());
            return new CertificateProgress(failed, now).retryAfter(failure.retryAfter());
        });
        log.warn("Certificate not issued: name {}, {}", name,
                CertificateObjects.record(after, name).getProblem().getMessage());
    }

    private static X509Certificate leaf(DomainCertificate record) {
        return ServerCredentials.parse(record.getCurrent().getPem().toByteArray()).chain().getFirst();
    }
}
