package dev.mure.manager.operations.domain;

import dev.mure.features.FeatureLevel;
import dev.mure.features.ProtoTime;
import dev.mure.manager.operations.RequestChecks;
import dev.mure.manager.planning.certificates.CertificateObjects;
import dev.mure.manager.planning.certificates.CertificateProgress;
import dev.mure.manager.planning.certificates.CertificateSource;
import dev.mure.manager.planning.network.AllocatedRanges;
import dev.mure.manager.replication.leader.Decision;
import dev.mure.manager.replication.leader.DecisionResult;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.StateTime;
import dev.mure.spec.SpecValidation;
import dev.mure.spec.domain.DomainSyntax;
import dev.mure.trust.Certificates;
import dev.mure.v1.AcmeAccount;
import dev.mure.v1.Cluster;
import dev.mure.v1.DomainCertificate;
import dev.mure.v1.DomainSettings;
import dev.mure.v1.DomainSettingsUpdate;
import dev.mure.v1.ExternalAccountKey;
import dev.mure.v1.Mutation;
import java.net.URI;
import java.net.URISyntaxException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** Validates and changes the cluster's settings for domains. */
public record SetDomainSettings(DomainSettingsUpdate update) implements Decision<Boolean> {

    /** The cluster object is written with every change of leader, so it has to stay small. */
    private static final int MAX_ROOTS_LENGTH = 16 << 10;
    private static final int MAX_TRUSTED_PROXIES = 256;
    private static final int MAX_TEXT_LENGTH = 254;
    /** Bounds the transaction. Further names are retried when their backoff ends. */
    private static final int MAX_RETRIED_NAMES = 50;
    private static final int MAX_KEY_BYTES = 1024;
    private static final Pattern KEY_ID = Pattern.compile("\\p{Graph}{1," + MAX_TEXT_LENGTH + "}");
    private static final Pattern EMAIL = Pattern.compile("[\\w.+'-]+@[A-Za-z0-9-]+(?:\\.[A-Za-z0-9-]+)+");

    @Override
    public DecisionResult<Boolean> decide(ClusterState pending, long nowMillis) throws RejectedException {
        Cluster cluster = pending.cluster().orElseThrow(() -> new RejectedException(
                RejectedException.Kind.FAILED_PRECONDITION, "this cluster is not initialised yet"));
        DomainSettings before = cluster.getDomainSettings();
        DomainSettings.Builder settings = applyTo(before);
        if (settings.getProxyProtocol() && !before.getProxyProtocol()) {
            // A held agent would not expect the header that the balancer is about to send.
            DomainChecks.requireAgents(pending, FeatureLevel.MINIMUM, "proxy-protocol");
        }
        String directory = CertificateSource.directory(settings.build());
        AcmeAccount stored = CertificateObjects.account(pending, directory).orElseGet(AcmeAccount::getDefaultInstance);
        AcmeAccount account = applyTo(stored, directory);
        ExternalAccountKey newest =
                account.hasNextExternalKey() ? account.getNextExternalKey() : account.getExternalKey();
        DomainSettings after = settings.setAcmeEabKeyId(newest.getId()).build();
        if (after.equals(before) && account.equals(stored)) {
            return DecisionResult.unchanged(false);
        }
        List<Mutation> mutations = new ArrayList<>();
        mutations.add(Mutation.newBuilder().setPutCluster(cluster.toBuilder().setDomainSettings(after)).build());
        if (!account.equals(stored)) {
            mutations.add(CertificateObjects.putAccount(directory, account));
        }
        if (!account.equals(stored) || !withoutProxies(after).equals(withoutProxies(before))) {
            mutations.addAll(retryFailed(pending, isSameAuthority(before, after), nowMillis));
        }
        return new DecisionResult<>(mutations, Optional.empty(), true);
    }

    /** Warns about the update's trusted proxies that include tasks. */
    public List<String> warnings(ClusterState state) {
        return update.getTrustedProxiesList().stream().filter(range -> AllocatedRanges.of(state).includesTasks(range))
                .map(range -> "the trusted proxy " + range
                        + " includes addresses of tasks, so their containers can claim any"
                        + " client address, and pass every allow list: name only the proxy's own addresses")
                .toList();
    }

    private DomainSettings.Builder applyTo(DomainSettings before) throws RejectedException {
        DomainSettings.Builder settings = before.toBuilder();
        if (update.hasAcmeDirectory()) {
            settings.setAcmeDirectory(checkDirectory(update.getAcmeDirectory()));
            settings.setAcmeTermsAgreed(before.getAcmeTermsAgreed() && isSameAuthority(before, settings.build()));
        }
        if (update.hasAcmeTermsAgreed()) {
            settings.setAcmeTermsAgreed(update.getAcmeTermsAgreed());
        }
        if (update.hasAcmeEmail()) {
            settings.setAcmeEmail(checkEmail(update.getAcmeEmail()));
        }
        if (update.hasAcmeRoots()) {
            settings.setAcmeRoots(normalizeRoots(update.getAcmeRoots()));
        }
        if (update.getSetTrustedProxies()) {
            settings.clearTrustedProxies().addAllTrustedProxies(normalizeProxies(update.getTrustedProxiesList()));
        }
        if (update.hasProxyProtocol()) {
            settings.setProxyProtocol(update.getProxyProtocol());
        }
        RequestChecks.require(!settings.getProxyProtocol() || settings.getTrustedProxiesCount() > 0,
                "proxy-protocol: is accepted only from trusted proxies: name them with --trusted-proxy, or give"
                        + " --proxy-protocol=false");
        return settings;
    }

    private AcmeAccount applyTo(AcmeAccount before, String directory) throws RejectedException {
        AcmeAccount.Builder account = before.toBuilder();
        if (update.hasAcmeEmail() || update.hasAcmeEab()) {
            account.clearNextUpdate();
        }
        if (!update.hasAcmeEab()) {
            return account.build();
        }
        ExternalAccountKey key = update.getAcmeEab();
        if (!key.equals(before.getNextExternalKey())) {
            account.clearNextExternalKey().clearNextKey();
        }
        if (key.equals(ExternalAccountKey.getDefaultInstance())) {
            return account.clearExternalKey().build();
        }
        checkExternalKey(key, directory);
        if (key.equals(before.getExternalKey())) {
            return account.build();
        }
        // An authority binds an account only when it creates it.
        return before.getUrl().isEmpty() && !account.hasNextKey()
                ? AcmeAccount.newBuilder().setExternalKey(key).build()
                : account.setNextExternalKey(key).build();
    }

    private static void checkExternalKey(ExternalAccountKey key, String directory) throws RejectedException {
        RequestChecks.require(KEY_ID.matcher(key.getId()).matches(),
                "acme-eab-key-id: expected 1 to 254 ASCII characters without spaces");
        RequestChecks.require(!key.getKey().isEmpty() && key.getKey().size() <= MAX_KEY_BYTES,
                "acme-eab-key-file: expected a key of 1 to " + MAX_KEY_BYTES + " bytes");
        RequestChecks.require(!CertificateSource.isLetsEncrypt(directory),
                "acme-eab-key-id: Let's Encrypt has no external accounts: add --acme-directory with the URL of the"
                        + " key's authority");
    }

    private static DomainSettings withoutProxies(DomainSettings settings) {
        return settings.toBuilder().clearTrustedProxies().clearProxyProtocol().build();
    }

    private static boolean isSameAuthority(DomainSettings first, DomainSettings second) {
        return CertificateSource.directory(first).equals(CertificateSource.directory(second));
    }

    /** Cancels the backoffs, because the new settings may be the fix. An authority's delay binds no other one. */
    private static List<Mutation> retryFailed(ClusterState state, boolean sameAuthority, long nowMillis) {
        Instant now = ProtoTime.toInstant(StateTime.wallTime(state, nowMillis));
        return CertificateObjects.all(state).stream().flatMap(object -> {
            DomainCertificate record = object.getCertificate();
            DomainCertificate next = new CertificateProgress(
                    sameAuthority ? record : record.toBuilder().clearNextOrder().clearFailedOrders().build(), now)
                    .retryNow();
            return CertificateObjects.putIfChanged(state, object.getName(), next).stream();
        }).limit(MAX_RETRIED_NAMES).toList();
    }

    private static String checkDirectory(String url) throws RejectedException {
        RequestChecks.require(url.isEmpty() || (url.length() <= MAX_TEXT_LENGTH && isHttpsUrl(url)),
                "acme-directory: expected an https URL without credentials, such as "
                        + CertificateSource.DEFAULT_DIRECTORY);
        return url;
    }

    private static boolean isHttpsUrl(String text) {
        try {
            URI url = new URI(text);
            return "https".equals(url.getScheme()) && url.getHost() != null && url.getUserInfo() == null;
        } catch (URISyntaxException e) {
            return false;
        }
    }

    private static String checkEmail(String email) throws RejectedException {
        RequestChecks.require(email.isEmpty() || (email.length() <= MAX_TEXT_LENGTH && EMAIL.matcher(email).matches()),
                "acme-email: " + SpecValidation.quote(email) + " is invalid: expected one address such as"
                        + " admin@example.com");
        return email;
    }

    /** Retains only the certificates, because readers see the settings and the file may have had more in it. */
    private static String normalizeRoots(String pem) throws RejectedException {
        RequestChecks.require(pem.length() <= MAX_ROOTS_LENGTH,
                "acme-roots: is larger than 16 KiB: give only the roots of the authority's own server");
        List<X509Certificate> roots = Certificates.parseAll(pem);
        RequestChecks.require(pem.isEmpty() || !roots.isEmpty(), "acme-roots: expected only certificates, in PEM");
        return roots.stream().map(Certificates::encoded).map(Certificates::toPem).collect(Collectors.joining());
    }

    private static List<String> normalizeProxies(List<String> ranges) throws RejectedException {
        RequestChecks.require(ranges.size() <= MAX_TRUSTED_PROXIES,
                "trusted-proxy: at most " + MAX_TRUSTED_PROXIES + " are allowed: combine addresses into ranges");
        List<String> normalized =
                ranges.stream().map(range -> range.strip().toLowerCase(Locale.ROOT)).distinct().sorted().toList();
        for (String range : normalized) {
            Optional<String> error = DomainSyntax.findRangeError(range);
            RequestChecks.require(error.isEmpty(),
                    "trusted-proxy: " + SpecValidation.quote(range) + " " + error.orElse(""));
        }
        return normalized;
    }
}
