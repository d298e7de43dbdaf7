package dev.mure.manager.api.enrolment;

import dev.mure.features.BuildTime;
import dev.mure.manager.replication.leader.RejectedException;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Optional;

/** The time by which certificates are dated. One that is dated by a clock which can't be right locks its holder out. */
public final class CertificateTime {

    private CertificateTime() {}

    /** Now, unless the clock can't be right. */
    public static Instant now(InstantSource wallTime) throws RejectedException {
        Instant now = wallTime.instant();
        Optional<String> objection = BuildTime.objectionTo(now);
        if (objection.isPresent()) {
            throw new RejectedException(RejectedException.Kind.FAILED_PRECONDITION,
                    "where the manager runs that leads, " + objection.get());
        }
        return now;
    }
}
