package dev.mure.manager.planning.certificates;

import dev.mure.features.ProtoTime;
import dev.mure.manager.planning.certificates.CertificateStep.Action;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.AcmeAccount;
import dev.mure.v1.AcmeOrder;
import dev.mure.v1.DomainCertificate;
import dev.mure.v1.DomainProblem;
import dev.mure.v1.NamedObject;
import dev.mure.v1.NamedObject.KindCase;
import dev.mure.v1.ServerCertificate;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.stream.Stream;

/** Determines the next step for each name, from one state at one wall time. */
public final class CertificateSchedule {

    private static final Duration MAX_EXPIRY_WARNING = Duration.ofDays(14);

    private final ClusterState state;
    private final Instant now;
    private final SortedMap<String, CertificateSource> sources;
    private final List<NamedObject> records;
    private final OrderLimits limits;
    private final boolean termsAgreed;
    private final String directory;

    public CertificateSchedule(ClusterState state, Instant now) {
        this.state = state;
        this.now = now;
        this.sources = CertificateSource.byName(state);
        this.records = CertificateObjects.all(state);
        this.limits = new OrderLimits(records, CertificateSource.usesLetsEncrypt(state));
        this.termsAgreed = CertificateSource.settings(state).getAcmeTermsAgreed();
        this.directory = CertificateSource.directory(CertificateSource.settings(state));
    }

    /** Returns the source of a name's certificate; empty if no domain needs one for the name. */
    public Optional<CertificateSource> source(String name) {
        return Optional.ofNullable(sources.get(name));
    }

    /** Returns the next step of every name that has one, and of the account, the earliest first. */
    public List<CertificateStep> steps() {
        Stream<String> names = Stream.concat(sources.keySet().stream(), records.stream().map(NamedObject::getName));
        return Stream.concat(Stream.of(directory), names).distinct().flatMap(name -> next(name).stream())
                .sorted(Comparator.comparing(CertificateStep::at)).toList();
    }

    /** Returns the next step of a name; empty if only a change of the state can lead to one. */
    public Optional<CertificateStep> next(String name) {
        if (name.equals(directory)) {
            return accountUpdate();
        }
        DomainCertificate record = CertificateObjects.record(state, name);
        if (!reconciled(name).equals(record)) {
            return Optional.of(new CertificateStep(name, Action.RECONCILE, now));
        }
        CertificateSource source = sources.get(name);
        if (source == null) {
            return state.objectNamed(KindCase.CERTIFICATE, name)
                    .map(_ -> new CertificateStep(name, Action.DELETE, deletableAt(record)));
        }
        List<CertificateStep> steps = new ArrayList<>();
        nextAttempt(name).ifPresent(steps::add);
        ServerCertificate current = record.getCurrent();
        if (current.hasNotAfter() && !current.getExpiring()) {
            steps.add(new CertificateStep(name, Action.RECONCILE, expiringAt(current)));
        }
        if (termsAgreed && current.hasNextRenewalCheck() && !needsCertificate(record, source)) {
            steps.add(new CertificateStep(name, Action.CHECK_RENEWAL,
                    ProtoTime.toInstant(current.getNextRenewalCheck())));
        }
        return steps.stream().min(Comparator.comparing(CertificateStep::at));
    }

    /** Returns the next step towards a new certificate for a name, if there is one. */
    Optional<CertificateStep> nextAttempt(String name) {
        DomainCertificate record = CertificateObjects.record(state, name);
        return source(name).flatMap(source -> {
            Instant neededAt = neededAt(record, source);
            return switch (source.kind()) {
                case SECRET -> source.issued(record)
                        ? Optional.empty()
                        : Optional.of(new CertificateStep(name, Action.READ_SECRET, neededAt));
                case INTERNAL -> Optional.of(new CertificateStep(name, Action.ISSUE_INTERNAL, neededAt));
                case ACME -> termsAgreed ? Optional.of(acmeStep(name, record, neededAt)) : Optional.empty();
            };
        });
    }

    private CertificateStep acmeStep(String name, DomainCertificate record, Instant neededAt) {
        Instant retryAt =
                Instants.max(ProtoTime.toInstant(record.getNextAttempt()), ProtoTime.toInstant(record.getNextOrder()));
        return record.hasOrder()
                ? new CertificateStep(name, Action.CONTINUE_ORDER, retryAt)
                : new CertificateStep(name, Action.ORDER,
                        Instants.max(Instants.max(neededAt, retryAt), limits.allowedAt(record)));
    }

    private Optional<CertificateStep> accountUpdate() {
        String email = CertificateSource.settings(state).getAcmeEmail();
        return CertificateObjects.account(state, directory)
                .filter(account -> termsAgreed && (account.hasNextExternalKey()
                        || (!account.getUrl().isEmpty() && !account.getEmail().equals(email))))
                .map(account -> new CertificateStep(directory, Action.UPDATE_ACCOUNT,
                        ProtoTime.toInstant(account.getNextUpdate())));
    }

    /** Returns a name's record, adjusted to the time and to the current domains and settings. */
    public DomainCertificate reconciled(String name) {
        DomainCertificate stored = CertificateObjects.record(state, name);
        DomainCertificate.Builder record = stored.toBuilder();
        CertificateSource source = sources.get(name);
        if (source != null && stored.getCurrent().hasNotAfter() && !expiringAt(stored.getCurrent()).isAfter(now)) {
            record.getCurrentBuilder().setExpiring(true);
        }
        if (source != null && source.kind() == CertificateSource.Kind.ACME && needsCertificate(stored, source)) {
            return reconcileAcme(record);
        }
        // The problem of an unusable secret lasts until the secret changes.
        boolean keepsProblem =
                source != null && source.kind() == CertificateSource.Kind.SECRET && source.issued(stored);
        return abandonAttempt(keepsProblem ? record : record.clearProblem()).build();
    }

    private DomainCertificate reconcileAcme(DomainCertificate.Builder record) {
        if (!termsAgreed) {
            return new CertificateProgress(abandonAttempt(record).build(), now).withProblem(
                    DomainProblem.Kind.TERMS_NOT_AGREED, "nobody has agreed to the authority's terms of service");
        }
        if (record.getProblem().getKind() == DomainProblem.Kind.TERMS_NOT_AGREED) {
            record.clearProblem();
        }
        if (record.hasOrder() && !belongsToAccount(record.getOrder())) {
            abandonAttempt(record);
        }
        // The problem that made earlier orders fail is more useful than the limit that they have led to.
        return record.hasOrder() || record.hasProblem() || !limits.allowedAt(record).isAfter(now)
                ? record.build()
                : new CertificateProgress(record.build(), now).withProblem(DomainProblem.Kind.RATE_LIMITED,
                        limits.describe(record));
    }

    private boolean belongsToAccount(AcmeOrder order) {
        String account = CertificateObjects.account(state, directory).map(AcmeAccount::getUrl).orElse("");
        return order.getDirectory().equals(directory) && order.getAccount().equals(account);
    }

    /** Retains the backoff of orders and the counts, so that removing and adding a domain does not reset them. */
    private static DomainCertificate.Builder abandonAttempt(DomainCertificate.Builder record) {
        return record.clearOrder().clearProbeToken().clearNextAttempt().clearFailedAttempts();
    }

    private boolean needsCertificate(DomainCertificate record, CertificateSource source) {
        return !neededAt(record, source).isAfter(now);
    }

    /** An order in progress counts as a need, so that a leader with a slower clock does not abandon it. */
    private static Instant neededAt(DomainCertificate record, CertificateSource source) {
        return source.issued(record) && !record.getOrder().getDirectory().equals(source.id())
                ? ProtoTime.toInstant(record.getCurrent().getRenewAt())
                : Instant.EPOCH;
    }

    private static Instant expiringAt(ServerCertificate certificate) {
        Instant notAfter = ProtoTime.toInstant(certificate.getNotAfter());
        Duration lifetime = Duration.between(ProtoTime.toInstant(certificate.getNotBefore()), notAfter);
        return Instants.max(notAfter.minus(MAX_EXPIRY_WARNING), notAfter.minus(lifetime.dividedBy(4)));
    }

    private static Instant deletableAt(DomainCertificate record) {
        Instant expiry = record.getCurrent().getPem().isEmpty()
                ? Instant.EPOCH
                : ProtoTime.toInstant(record.getCurrent().getNotAfter());
        return Instants.max(Instants.max(expiry, ProtoTime.toInstant(record.getNextOrder())),
                OrderLimits.forgottenAt(record));
    }
}
