package dev.mure.manager.certificates;

import dev.mure.features.ProtoTime;
import dev.mure.manager.certificates.CertificateStore.StepAbortedException;
import dev.mure.manager.certificates.acme.AcmeClient;
import dev.mure.manager.certificates.acme.AcmeEndpoint;
import dev.mure.manager.certificates.acme.AcmeFailure;
import dev.mure.manager.certificates.acme.AcmeKeys;
import dev.mure.manager.planning.certificates.CertificateObjects;
import dev.mure.manager.planning.certificates.CertificateSource;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.AcmeAccount;
import dev.mure.v1.DomainSettings;
import dev.mure.v1.EncodedKeyPair;
import dev.mure.v1.ExternalAccountKey;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Registers, updates and replaces the cluster's account with an ACME authority. Thread-safe. */
final class AcmeAccounts {

    private static final Logger log = LoggerFactory.getLogger(AcmeAccounts.class);

    private static final Duration UPDATE_RETRY_DELAY = Duration.ofHours(1);

    private final CertificateStore store;
    private final Function<DomainSettings, AcmeEndpoint> endpoints;
    /** Names are ordered concurrently, and an external account key may be valid for only one registration. */
    private final ReentrantLock registration = new ReentrantLock();

    AcmeAccounts(CertificateStore store, Function<DomainSettings, AcmeEndpoint> endpoints) {
        this.store = store;
        this.endpoints = endpoints;
    }

    /** Opens a session with the state's authority. Registers an account if there is none. */
    AcmeClient logIn(ClusterState state) throws AcmeFailure, StepAbortedException, InterruptedException {
        DomainSettings settings = CertificateSource.settings(state);
        AcmeAccount account = account(state, settings);
        if (account.getUrl().isEmpty()) {
            registration.lockInterruptibly();
            try {
                account = register(settings);
            } finally {
                registration.unlock();
            }
        }
        return AcmeClient.logIn(endpoints.apply(settings), account);
    }

    /** Commits the key first, so that a retry finds the same account. */
    private AcmeAccount register(DomainSettings settings)
            throws AcmeFailure, StepAbortedException, InterruptedException {
        EncodedKeyPair key = AcmeKeys.generate();
        AcmeAccount account = changeIf(settings, stored -> !stored.hasKey(), stored -> stored.setKey(key));
        if (!account.getUrl().isEmpty()) {
            return account;
        }
        AcmeAccount registered = AcmeClient.register(endpoints.apply(settings), account, settings.getAcmeEmail());
        changeIf(settings, stored -> stored.getKey().equals(account.getKey()),
                stored -> stored.setUrl(registered.getUrl()).setEmail(registered.getEmail()));
        log.info("ACME account registered: {}", registered.getUrl());
        return registered;
    }

    /** Makes the next session register again if the failure shows that the account is unusable. */
    void discardIfUnusable(DomainSettings settings, AcmeFailure failure)
            throws StepAbortedException, InterruptedException {
        Predicate<AcmeAccount> isAffected = stored -> stored.getUrl().equals(failure.account());
        if (failure.isAccountDeactivated()) {
            // A deactivated account's key cannot be registered again.
            EncodedKeyPair key = AcmeKeys.generate();
            changeIf(settings, isAffected, stored -> stored.clearUrl().setKey(key));
        } else if (failure.isAccountUnknown()) {
            changeIf(settings, isAffected, AcmeAccount.Builder::clearUrl);
        }
    }

    /** Sends a new external account key or contact address. A failure affects no certificate. */
    void update(ClusterState state) throws StepAbortedException, InterruptedException {
        DomainSettings settings = CertificateSource.settings(state);
        AcmeAccount account = account(state, settings);
        Predicate<AcmeAccount> isSame = stored -> stored.getUrl().equals(account.getUrl())
                && stored.getNextExternalKey().equals(account.getNextExternalKey());
        try {
            if (account.hasNextExternalKey()) {
                replace(settings, account.getNextExternalKey());
                return;
            }
            try (AcmeClient client = logIn(state)) {
                client.updateContact(settings.getAcmeEmail());
            }
            changeIf(settings, isSame, stored -> stored.setEmail(settings.getAcmeEmail()).clearNextUpdate());
            log.info("ACME contact address updated");
        } catch (AcmeFailure e) {
            Instant retryAt = store.now().plus(UPDATE_RETRY_DELAY);
            changeIf(settings, isSame, stored -> stored.setNextUpdate(ProtoTime.toTimestamp(retryAt)));
            discardIfUnusable(settings, e);
            log.warn("ACME {}; will retry: {}",
                    account.hasNextExternalKey() ? "account not replaced" : "contact address not updated",
                    e.reason().replaceAll("\\p{Cc}", " "));
        }
    }

    /** Keeps the old account until the new one is registered, because the external key may be wrong or used up. */
    private void replace(DomainSettings settings, ExternalAccountKey externalKey)
            throws AcmeFailure, StepAbortedException, InterruptedException {
        Predicate<AcmeAccount> isWanted = stored -> stored.getNextExternalKey().equals(externalKey);
        EncodedKeyPair key = AcmeKeys.generate();
        AcmeAccount old =
                changeIf(settings, isWanted.and(stored -> !stored.hasNextKey()), stored -> stored.setNextKey(key));
        if (!isWanted.test(old)) {
            return;
        }
        AcmeAccount registered = AcmeClient.register(endpoints.apply(settings),
                AcmeAccount.newBuilder().setKey(old.getNextKey()).setExternalKey(externalKey).build(),
                settings.getAcmeEmail());
        changeIf(settings, isWanted, stored -> stored.clear().mergeFrom(registered));
        log.info("ACME account replaced: {}", registered.getUrl());
    }

    /**
     * Changes the account as it is in the pending state, and returns the result.
     *
     * @param condition must not hold if a user or another step has replaced the account meanwhile
     */
    private AcmeAccount changeIf(DomainSettings settings, Predicate<AcmeAccount> condition,
            Consumer<AcmeAccount.Builder> change) throws StepAbortedException, InterruptedException {
        ClusterState after = store.apply(pending -> {
            AcmeAccount stored = account(pending, settings);
            if (!condition.test(stored)) {
                return List.of();
            }
            AcmeAccount.Builder changed = stored.toBuilder();
            change.accept(changed);
            return List.of(CertificateObjects.putAccount(CertificateSource.directory(settings), changed.build()));
        });
        return account(after, settings);
    }

    private static AcmeAccount account(ClusterState state, DomainSettings settings) {
        return CertificateObjects.account(state, CertificateSource.directory(settings))
                .orElseGet(AcmeAccount::getDefaultInstance);
    }
}
