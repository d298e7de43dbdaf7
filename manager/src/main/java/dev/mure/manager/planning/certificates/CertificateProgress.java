package dev.mure.manager.planning.certificates;

import com.google.protobuf.Timestamp;
import dev.mure.features.ProtoTime;
import dev.mure.node.ExponentialBackoff;
import dev.mure.v1.AcmeOrder;
import dev.mure.v1.DomainCertificate;
import dev.mure.v1.DomainProblem;
import dev.mure.v1.ServerCertificate;
import java.time.Duration;
import java.time.Instant;

/** Computes a name's record after the outcome of a step, including its backoffs and its renewal time. */
public record CertificateProgress(DomainCertificate record, Instant now) {

    private static final ExponentialBackoff ATTEMPT_BACKOFF =
            new ExponentialBackoff(Duration.ofSeconds(10), Duration.ofMinutes(5));
    private static final ExponentialBackoff ORDER_BACKOFF =
            new ExponentialBackoff(Duration.ofMinutes(5), Duration.ofHours(12));
    private static final ExponentialBackoff UNPROBED_ORDER_BACKOFF =
            new ExponentialBackoff(Duration.ofHours(1), Duration.ofHours(12));
    /** How long a failing probe delays the first order, because a new name's DNS records often come a little later. */
    private static final Duration FIRST_UNPROBED_ORDER = Duration.ofMinutes(10);
    /** Longer than a validation takes. A request without a result by then may never have arrived. */
    private static final Duration VALIDATION_TIMEOUT = Duration.ofMinutes(2);
    /** ZeroSSL has asked for a day between polls of orders that it finished within a minute. */
    private static final Duration MAX_POLL_RETRY_AFTER = Duration.ofMinutes(1);
    /** Prevents a loop of orders if an authority's certificates or renewal windows are always due at once. */
    private static final Duration MIN_RENEWAL_DELAY = Duration.ofMinutes(1);
    private static final Duration MIN_POLL_INTERVAL = Duration.ofSeconds(1);
    private static final Duration SLOW_ORDER = Duration.ofMinutes(10);
    /** ZeroSSL may leave an order in progress until it expires, after 90 days. */
    private static final Duration MAX_ORDER_AGE = Duration.ofDays(1);
    /** The longest window of a known rate limit. Keeps a faulty Retry-After from blocking a name for good. */
    private static final Duration MAX_RETRY_AFTER = Duration.ofDays(7);
    private static final Duration RENEWAL_CHECK_INTERVAL = Duration.ofHours(12);
    /** Each query is a write to the state. */
    private static final Duration MIN_RENEWAL_CHECK_INTERVAL = Duration.ofHours(1);
    /** An authority may give only a day's notice of a revocation. */
    private static final Duration MAX_RENEWAL_CHECK_INTERVAL = Duration.ofDays(1);
    private static final Duration SHORT_LIFETIME = Duration.ofDays(10);
    private static final int MAX_MESSAGE_LENGTH = 500;

    /** Records a probe or request that failed. That costs an order only if the order is overdue. */
    public DomainCertificate attemptFailed(DomainProblem.Kind kind, String message) {
        if (isOrderOverdue()) {
            return orderFailed(kind, message);
        }
        return withProblem(kind, message).toBuilder()
                .setFailedAttempts(record.getFailedAttempts() + 1)
                .setNextAttempt(retryAt(ATTEMPT_BACKOFF, record.getFailedAttempts()))
                .build();
    }

    /** True if the next order needs no probe. */
    public boolean skipsProbe() {
        return record.hasSkipProbeAt() && !skipProbeAt().isAfter(now);
    }

    public DomainCertificate probePassed() {
        return record.toBuilder().clearSkipProbeAt().build();
    }

    /**
     * Records a failed probe, which only delays the order: the leader may see the name differently from the authority,
     * because of split DNS or a router without hairpin NAT.
     *
     * @param renewal true if the authority has validated the name before
     */
    public DomainCertificate probeFailed(DomainProblem.Kind kind, String message, boolean renewal) {
        // Silence says least, because many hosts cannot reach their own public address.
        Instant skipAt = renewal || kind == DomainProblem.Kind.PORT_CLOSED ? now : now.plus(FIRST_UNPROBED_ORDER);
        boolean failedWithoutProbe = record.hasSkipProbeAt() && record.getFailedOrders() > 0;
        if (failedWithoutProbe || (record.hasSkipProbeAt() && skipAt.isAfter(skipProbeAt()))) {
            skipAt = skipProbeAt();
        }
        if (!skipAt.isAfter(now)) {
            return record.toBuilder().setSkipProbeAt(ProtoTime.toTimestamp(skipAt)).build();
        }
        DomainCertificate.Builder next = attemptFailed(kind, message).toBuilder();
        if (failedWithoutProbe && record.hasProblem()) {
            // The authority's reason counts, and may be another one than the probe's.
            next.setProblem(record.getProblem());
        }
        Instant nextAttempt = Instants.min(skipAt, ProtoTime.toInstant(next.getNextAttempt()));
        return next.setSkipProbeAt(ProtoTime.toTimestamp(skipAt)).setNextAttempt(ProtoTime.toTimestamp(nextAttempt))
                .build();
    }

    private Instant skipProbeAt() {
        return ProtoTime.toInstant(record.getSkipProbeAt());
    }

    /** Counts an order before it is sent, because the leader may fail before it learns the outcome. */
    public DomainCertificate orderAttempted() {
        DomainCertificate.Builder next = record.toBuilder().addRecentOrders(ProtoTime.toTimestamp(now));
        OrderLimits.prune(next, now);
        return next.build();
    }

    public DomainCertificate orderPlaced(AcmeOrder order) {
        return record.toBuilder().setOrder(order.toBuilder().setPlacedAt(ProtoTime.toTimestamp(now)))
                .clearNextAttempt().clearFailedAttempts().build();
    }

    /** True if this or an earlier leader has requested the validation, and its result can still be expected. */
    public boolean awaitsValidationResult() {
        return ProtoTime.toInstant(record.getOrder().getValidationRequestedAt()).plus(VALIDATION_TIMEOUT).isAfter(now);
    }

    /** Records the request to validate before it is sent, so that no leader sends it again. */
    public DomainCertificate validationRequested() {
        DomainCertificate.Builder next = record.toBuilder();
        if (record.hasOrder()) {
            next.getOrderBuilder().setValidationRequestedAt(ProtoTime.toTimestamp(now));
        }
        return next.build();
    }

    /**
     * Schedules the next poll of an order that the authority is working on. Older orders are polled less often, and
     * an overdue one fails.
     *
     * @param advanced true if the step has requested the validation or the finalization, whose result may come soon
     * @param retryAfter the time that the authority suggests
     */
    public DomainCertificate orderPending(boolean advanced, Instant retryAfter) {
        if (!record.hasOrder()) {
            return record;
        }
        if (isOrderOverdue() && !advanced) {
            return orderFailed(DomainProblem.Kind.FAILED, "the authority has not finished the order in time");
        }
        Duration waited = advanced ? Duration.ZERO : orderAge();
        Instant byAge = Instants.min(now.plus(ATTEMPT_BACKOFF.max()),
                Instants.max(now.plus(MIN_POLL_INTERVAL), now.plus(waited.dividedBy(4))));
        Instant poll = Instants.max(byAge, Instants.min(retryAfter, now.plus(MAX_POLL_RETRY_AFTER)));
        DomainCertificate.Builder next = (isOrderSlow() && !advanced
                ? withProblem(DomainProblem.Kind.FAILED, "the authority has not finished the order yet")
                : record).toBuilder();
        return next.setNextAttempt(ProtoTime.toTimestamp(poll)).clearFailedAttempts().build();
    }

    private Duration orderAge() {
        return record.hasOrder()
                ? Duration.between(ProtoTime.toInstant(record.getOrder().getPlacedAt()), now)
                : Duration.ZERO;
    }

    private boolean isOrderSlow() {
        return orderAge().compareTo(SLOW_ORDER) >= 0;
    }

    /** An eighth of the current certificate's lifetime leaves time for further orders before it expires. */
    private boolean isOrderOverdue() {
        ServerCertificate current = record.getCurrent();
        boolean endangersRenewal =
                current.hasNotAfter() && isOrderSlow() && orderAge().compareTo(lifetime(current).dividedBy(8)) >= 0;
        return endangersRenewal || orderAge().compareTo(MAX_ORDER_AGE) >= 0;
    }

    private static Duration lifetime(ServerCertificate certificate) {
        return Duration.between(ProtoTime.toInstant(certificate.getNotBefore()),
                ProtoTime.toInstant(certificate.getNotAfter()));
    }

    /**
     * Withdraws the challenge before the order is finalized.
     *
     * @param counted true to count the issuance for the rate limits, once per order
     */
    public DomainCertificate finalizing(boolean counted) {
        if (record.getOrder().getPublishedIndex() == 0) {
            return record;
        }
        DomainCertificate.Builder next = record.toBuilder();
        if (counted) {
            next.addRecentIssuances(ProtoTime.toTimestamp(now));
        }
        return next.setOrder(record.getOrder().toBuilder().clearChallenge().clearPublishedIndex()).build();
    }

    /** Takes back the count of {@link #finalizing}, because the authority has definitely issued nothing. */
    public DomainCertificate notIssued() {
        boolean counted = record.hasOrder() && record.getOrder().getPublishedIndex() == 0
                && record.getRecentIssuancesCount() > 0;
        return counted
                ? record.toBuilder().removeRecentIssuances(record.getRecentIssuancesCount() - 1).build()
                : record;
    }

    /** After an order without a passed probe, only further such orders back off: a fixed name need not wait for hours. */
    public DomainCertificate orderFailed(DomainProblem.Kind kind, String message) {
        int earlier = record.getFailedOrders();
        DomainCertificate.Builder next = withProblem(kind, message).toBuilder().clearOrder().clearNextAttempt()
                .clearFailedAttempts().setFailedOrders(earlier + 1);
        if (record.hasSkipProbeAt()) {
            return next.setSkipProbeAt(retryAt(UNPROBED_ORDER_BACKOFF, earlier))
                    .setNextOrder(retryAt(ORDER_BACKOFF, 0)).build();
        }
        return next.setNextOrder(retryAt(ORDER_BACKOFF, earlier)).build();
    }

    /**
     * Delays all requests for the name until the time that the authority has demanded. Such a delay has no failed
     * orders, which distinguishes it from a backoff that {@link #retryNow} may cancel.
     */
    public DomainCertificate retryAfter(Instant time) {
        Instant until = Instants.min(time, now.plus(MAX_RETRY_AFTER));
        return until.isAfter(now) && until.isAfter(ProtoTime.toInstant(record.getNextOrder()))
                ? record.toBuilder().setNextOrder(ProtoTime.toTimestamp(until)).clearFailedOrders().build()
                : record;
    }

    /** Cancels the backoffs, except for a delay that the authority has demanded. */
    public DomainCertificate retryNow() {
        DomainCertificate.Builder next = record.toBuilder().clearNextAttempt().clearFailedAttempts();
        if (record.hasSkipProbeAt()) {
            next.setSkipProbeAt(Timestamp.getDefaultInstance());
        }
        boolean demanded = record.getFailedOrders() == 0
                || record.getProblem().getKind() == DomainProblem.Kind.RATE_LIMITED;
        return (demanded ? next : next.clearNextOrder().clearFailedOrders()).build();
    }

    /** Makes an order due without a probe, whatever window the authority suggests. Abandons an order that is stuck. */
    public DomainCertificate renewNow() {
        DomainCertificate.Builder next = retryNow().toBuilder().setSkipProbeAt(Timestamp.getDefaultInstance());
        if (isOrderSlow() || (record.getOrder().hasChallenge() && record.getFailedAttempts() > 0)) {
            next.clearOrder();
        }
        if (record.getCurrent().hasRenewAt()) {
            next.getCurrentBuilder().setRenewAt(ProtoTime.toTimestamp(now)).clearNextRenewalCheck();
        }
        return next.build();
    }

    /**
     * Stores a certificate, and retains only the counts for the rate limits.
     *
     * @param certificate one with a {@code pem} is renewed after two thirds of its lifetime, or half of a short one
     */
    public DomainCertificate issued(ServerCertificate certificate) {
        ServerCertificate.Builder current = certificate.toBuilder();
        if (!certificate.getPem().isEmpty()) {
            Instant notBefore = ProtoTime.toInstant(certificate.getNotBefore());
            Duration lifetime = lifetime(certificate);
            Instant renewAt = notBefore.plus(lifetime.compareTo(SHORT_LIFETIME) < 0
                    ? lifetime.dividedBy(2)
                    : lifetime.multipliedBy(2).dividedBy(3));
            current.setRenewAt(ProtoTime.toTimestamp(Instants.max(renewAt, now.plus(MIN_RENEWAL_DELAY))));
        }
        DomainCertificate.Builder next = DomainCertificate.newBuilder().setCurrent(current)
                .addAllRecentOrders(record.getRecentOrdersList())
                .addAllRecentIssuances(record.getRecentIssuancesList());
        if (record.getFailedOrders() == 0 && ProtoTime.toInstant(record.getNextOrder()).isAfter(now)) {
            next.setNextOrder(record.getNextOrder());
        }
        return next.build();
    }

    /**
     * Moves the renewal into the window that the authority suggests (RFC 9773), unless it is in there already.
     *
     * @param fraction a random number from 0 to 1 that selects the time in the window
     */
    public DomainCertificate renewalWindow(Instant start, Instant end, double fraction) {
        ServerCertificate current = record.getCurrent();
        Instant renewAt = ProtoTime.toInstant(current.getRenewAt());
        Instant last = Instants.min(end, ProtoTime.toInstant(current.getNotAfter()));
        if (!current.hasNextRenewalCheck() || !start.isBefore(last)
                || (!renewAt.isBefore(start) && !renewAt.isAfter(last))) {
            return record;
        }
        Instant chosen = Instants.max(now.plus(MIN_RENEWAL_DELAY),
                start.plusMillis((long) (Duration.between(start, last).toMillis() * fraction)));
        return record.toBuilder().setCurrent(current.toBuilder().setRenewAt(ProtoTime.toTimestamp(chosen))).build();
    }

    /**
     * Schedules the next query for the renewal window, unless a user has demanded the renewal meanwhile.
     *
     * @param retryAfter the authority's Retry-After; the epoch for the default interval
     */
    public DomainCertificate renewalChecked(Instant retryAfter) {
        if (!record.getCurrent().hasNextRenewalCheck()) {
            return record;
        }
        Instant next = retryAfter.equals(Instant.EPOCH)
                ? now.plus(RENEWAL_CHECK_INTERVAL)
                : Instants.max(now.plus(MIN_RENEWAL_CHECK_INTERVAL),
                        Instants.min(retryAfter, now.plus(MAX_RENEWAL_CHECK_INTERVAL)));
        return record.toBuilder()
                .setCurrent(record.getCurrent().toBuilder().setNextRenewalCheck(ProtoTime.toTimestamp(next))).build();
    }

    /** Sets the problem. The message may come from another host, so it is reduced to one printable line. */
    public DomainCertificate withProblem(DomainProblem.Kind kind, String message) {
        String line = message.replaceAll("[\\p{Cc}\\p{Cf}\\s]+", " ").strip();
        return record.toBuilder().setProblem(DomainProblem.newBuilder()
                .setKind(kind)
                .setMessage(line.length() <= MAX_MESSAGE_LENGTH ? line : line.substring(0, MAX_MESSAGE_LENGTH) + '…')
                .setSince(record.getProblem().getKind() == kind
                        ? record.getProblem().getSince()
                        : ProtoTime.toTimestamp(now)))
                .build();
    }

    /** Omits the record, which has private keys. */
    @Override
    public String toString() {
        return "CertificateProgress[" + now + ']';
    }

    private Timestamp retryAt(ExponentialBackoff backoff, int earlierFailures) {
        return ProtoTime.toTimestamp(now.plus(backoff.delay(earlierFailures)));
    }
}
