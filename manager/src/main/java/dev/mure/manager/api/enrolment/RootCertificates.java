package dev.mure.manager.api.enrolment;

import com.google.protobuf.util.Durations;
import dev.mure.features.ProtoTime;
import dev.mure.manager.api.common.Statuses;
import dev.mure.manager.operations.RequestChecks;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.trust.CertificateAuthority;
import dev.mure.v1.RotateRootRequest;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Optional;
import java.util.random.RandomGenerator;

/**
 * Validates an operator's root rotation request and turns it into a decision.
 *
 * @param random a secure source of keys and secrets
 * @param wallTime the clock that dates certificates
 */
public record RootCertificates(RandomGenerator random, InstantSource wallTime) {

    static final Duration MAX_GRACE = Duration.ofDays(30);

    private static final Duration DEFAULT_GRACE = Duration.ofHours(1);

    public RotateRoot rotate(RotateRootRequest request) throws RejectedException {
        Instant now = CertificateTime.now(wallTime);
        return new RotateRoot(parseSuppliedCa(request), absentGrace(request), random, now);
    }

    private Optional<CertificateAuthority> parseSuppliedCa(RotateRootRequest request) throws RejectedException {
        if (request.getRootCertificate().isEmpty() && request.getRootKey().isEmpty()) {
            return Optional.empty();
        }
        try {
            return Optional.of(CertificateAuthority.ofOperator(request.getRootCertificate().toByteArray(),
                    request.getRootKey().toByteArray(), wallTime.instant()));
        } catch (IllegalArgumentException e) {
            throw new RejectedException(RejectedException.Kind.INVALID, Statuses.message(e));
        }
    }

    private static Duration absentGrace(RotateRootRequest request) throws RejectedException {
        if (!request.hasAbsentGrace()) {
            return DEFAULT_GRACE;
        }
        RequestChecks.require(Durations.isValid(request.getAbsentGrace()), "absent grace: invalid duration");
        Duration grace = ProtoTime.toDuration(request.getAbsentGrace());
        RequestChecks.require(!grace.isNegative() && grace.compareTo(MAX_GRACE) <= 0,
                "absent grace: must be from 0s to " + MAX_GRACE.toHours() + "h (30 days)");
        return grace;
    }
}
