package dev.mure.manager.api.enrolment;

import dev.mure.features.BuildTime;
import dev.mure.manager.replication.leader.RejectedException;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Optional;

/** The time source for dating certificates. A certificate dated by an implausible clock would lock its holder out. */
public final class CertificateTime {

    private CertificateTime() {}

    /** Returns the current time, or rejects the request if the clock is implausible. */
    public static Instant now(InstantSource wallTime) throws RejectedException {
        Instant now = wallTime.instant();
        Optional<String> problem = BuildTime.checkClock(now);
        if (problem.isPresent()) {
            throw new RejectedException(RejectedException.Kind.FAILED_PRECONDITION,
                    "on the leader's machine, " + problem.get());
        }
        return now;
    }
}
