package dev.mure.manager.planning.certificates;

import com.google.protobuf.Timestamp;
import dev.mure.features.ProtoTime;
import dev.mure.v1.DomainCertificate;
import dev.mure.v1.DomainCertificateOrBuilder;
import dev.mure.v1.NamedObject;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;

/**
 * Keeps orders below the rate limits of Let's Encrypt, which are 5 failed validations per name and hour, 5 certificates
 * per name and week, and 300 orders per account in 3 hours. Other authorities get only backoffs: certificates
 * that last for a day need 14 orders a week.
 */
final class OrderLimits {

    /** At most {@code count} events in any {@code window}. */
    private record Limit(int count, Duration window) {

        /** Returns the earliest time of another event. */
        Instant allowedAt(List<Timestamp> events) {
            return events.stream().map(ProtoTime::toInstant).sorted(Comparator.reverseOrder()).skip(count - 1L)
                    .findFirst()
                    .map(oldest -> oldest.plus(window)).orElse(Instant.EPOCH);
        }

        List<Timestamp> stillCounted(List<Timestamp> events, Instant now) {
            return events.stream().filter(time -> ProtoTime.toInstant(time).plus(window).isAfter(now)).toList();
        }
    }

    private static final Limit ORDERS_PER_NAME = new Limit(4, Duration.ofHours(1));
    private static final Limit ISSUANCES_PER_NAME = new Limit(5, Duration.ofDays(7));
    private static final Limit ORDERS_IN_TOTAL = new Limit(250, Duration.ofHours(3));

    private final boolean apply;
    private final Instant anyOrderAt;

    /** @param apply true if the authority is Let's Encrypt */
    OrderLimits(List<NamedObject> records, boolean apply) {
        this.apply = apply;
        anyOrderAt = ORDERS_IN_TOTAL.allowedAt(
                records.stream().flatMap(record -> record.getCertificate().getRecentOrdersList().stream()).toList());
    }

    /** Returns the earliest time of the name's next order. */
    Instant allowedAt(DomainCertificateOrBuilder record) {
        if (!apply) {
            return Instant.EPOCH;
        }
        return Instants.max(anyOrderAt, Instants.max(ORDERS_PER_NAME.allowedAt(record.getRecentOrdersList()),
                ISSUANCES_PER_NAME.allowedAt(record.getRecentIssuancesList())));
    }

    /** Describes the limit that {@link #allowedAt} results from. */
    String describe(DomainCertificateOrBuilder record) {
        Instant allowedAt = allowedAt(record);
        if (allowedAt.equals(anyOrderAt)) {
            return "the cluster has placed " + ORDERS_IN_TOTAL.count() + " orders within 3 hours";
        }
        return allowedAt.equals(ORDERS_PER_NAME.allowedAt(record.getRecentOrdersList()))
                ? "the name was ordered " + ORDERS_PER_NAME.count() + " times within an hour"
                : "the name got " + ISSUANCES_PER_NAME.count() + " certificates within a week";
    }

    /** Returns the time from which no limit counts any of the name's orders. */
    static Instant forgottenAt(DomainCertificate record) {
        return Instants.max(new Limit(1, ORDERS_IN_TOTAL.window()).allowedAt(record.getRecentOrdersList()),
                new Limit(1, ISSUANCES_PER_NAME.window()).allowedAt(record.getRecentIssuancesList()));
    }

    /** Drops the times that no limit counts any more. */
    static void prune(DomainCertificate.Builder record, Instant now) {
        List<Timestamp> orders = ORDERS_IN_TOTAL.stillCounted(record.getRecentOrdersList(), now);
        List<Timestamp> issuances = ISSUANCES_PER_NAME.stillCounted(record.getRecentIssuancesList(), now);
        record.clearRecentOrders().addAllRecentOrders(orders).clearRecentIssuances().addAllRecentIssuances(issuances);
    }
}
