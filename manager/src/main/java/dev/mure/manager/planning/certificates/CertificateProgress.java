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
    private static final Duration MIN_POLL_INTERVAL = Duration.ofSeconds(1);
    private static final Duration SLOW_ORDER = Duration.ofMinutes(10);
    /** The longest window of a known rate limit. Keeps a faulty Retry-After from blocking a name for good. */
    private static final Duration MAX_RETRY_AFTER = Duration.ofDays(7);
    private static final Duration RENEWAL_CHECK_INTERVAL = Duration.ofHours(12);
    private static final Duration SHORT_LIFETIME = Duration.ofDays(10);
    private static final int MAX_MESSAGE_LENGTH = 500;

    /** Records a probe or request that failed without costing an order. */
    public DomainCertificate attemptFailed(DomainProblem.Kind kind, String message) {
        return withProblem(kind, message).toBuilder()
                .setFailedAttempts(record.getFailedAttempts() + 1)
                .setNextAttempt(retryAt(ATTEMPT_BACKOFF, record.getFailedAttempts()))
                .build();
    }

    /** Counts an order before it is sent, because the leader may fail before it learns the outcome. */
    public DomainCertificate orderAttempted() {
        DomainCertificate.Builder next = record.toBuilder().addRecentOrders(ProtoTime.toTimestamp(now));
        OrderLimits.prune(next, now);
        return next.build();
    }

    public DomainCertificate orderPlaced(AcmeOrder order) {
        return record.toBuilder().setOrder(order).clearNextAttempt().clearFailedAttempts().build();
    }

    /** Schedules the next poll of an order that the authority is working on. Older orders are polled less often. */
    public DomainCertificate orderPending() {
        Instant placedAt = record.getRecentOrdersCount() == 0
                ? now
                : ProtoTime.toInstant(record.getRecentOrdersList().getLast());
        Duration age = Duration.between(placedAt, now);
        Instant next = Instants.min(now.plus(ATTEMPT_BACKOFF.max()),
                Instants.max(now.plus(MIN_POLL_INTERVAL), now.plus(age.dividedBy(4))));
        DomainCertificate base = age.compareTo(SLOW_ORDER) < 0
                ? record
                : withProblem(DomainProblem.Kind.FAILED, "the authority has not finished the order yet");
        return base.toBuilder().setNextAttempt(ProtoTime.toTimestamp(next)).clearFailedAttempts().build();
    }

    /** Counts the issuance before the order is finalized, once per order, and withdraws the challenge. */
    public DomainCertificate finalizing() {
        if (record.getOrder().getPublishedIndex() == 0) {
            return record;
        }
        return record.toBuilder().addRecentIssuances(ProtoTime.toTimestamp(now))
                .setOrder(record.getOrder().toBuilder().clearChallenge().clearPublishedIndex()).build();
    }

    /** Takes back the count of {@link #finalizing}, because the authority has definitely issued nothing. */
    public DomainCertificate notIssued() {
        boolean counted = record.hasOrder() && record.getOrder().getPublishedIndex() == 0
                && record.getRecentIssuancesCount() > 0;
        return counted
                ? record.toBuilder().removeRecentIssuances(record.getRecentIssuancesCount() - 1).build()
                : record;
    }

    public DomainCertificate orderFailed(DomainProblem.Kind kind, String message) {
        return withProblem(kind, message).toBuilder().clearOrder().clearNextAttempt().clearFailedAttempts()
                .setFailedOrders(record.getFailedOrders() + 1)
                .setNextOrder(retryAt(ORDER_BACKOFF, record.getFailedOrders()))
                .build();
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
        boolean demanded = record.getFailedOrders() == 0
                || record.getProblem().getKind() == DomainProblem.Kind.RATE_LIMITED;
        return (demanded ? next : next.clearNextOrder().clearFailedOrders()).build();
    }

    /** Makes the renewal due, whatever window the authority suggests. */
    public DomainCertificate renewNow() {
        DomainCertificate.Builder next = retryNow().toBuilder();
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
            Duration lifetime = Duration.between(notBefore, ProtoTime.toInstant(certificate.getNotAfter()));
            current.setRenewAt(ProtoTime.toTimestamp(notBefore.plus(lifetime.compareTo(SHORT_LIFETIME) < 0
                    ? lifetime.dividedBy(2)
                    : lifetime.multipliedBy(2).dividedBy(3))));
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
        Instant chosen = start.plusMillis((long) (Duration.between(start, last).toMillis() * fraction));
        return record.toBuilder().setCurrent(current.toBuilder().setRenewAt(ProtoTime.toTimestamp(chosen))).build();
    }

    /**
     * Schedules the next query for the renewal window, unless a user has demanded the renewal meanwhile.
     *
     * @param notBefore the authority's Retry-After
     */
    public DomainCertificate renewalChecked(Instant notBefore) {
        if (!record.getCurrent().hasNextRenewalCheck()) {
            return record;
        }
        Instant next =
                Instants.max(now.plus(RENEWAL_CHECK_INTERVAL), Instants.min(notBefore, now.plus(Duration.ofDays(1))));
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
