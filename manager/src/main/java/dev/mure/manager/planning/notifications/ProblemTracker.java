package dev.mure.manager.planning.notifications;

import dev.mure.node.ExponentialBackoff;
import dev.mure.node.template.GoDuration;
import dev.mure.v1.Explanation;
import dev.mure.v1.TrackedProblem;
import dev.mure.v1.TrackedProblem.Phase;
import dev.mure.v1.Urgency;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Advances the tracked problems by one evaluation, and collects those to announce as new or as resolved. */
final class ProblemTracker {
    /** Bounds the ledger. Further problems are tracked once others are resolved. */
    static final int MAX_PROBLEMS = 500;

    private static final long ANNOUNCE_AFTER_MILLIS = 60_000;
    /** How long a problem must be absent to count as ended. Each flap doubles it twice. */
    private static final ExponentialBackoff CLEAR_DELAY =
            new ExponentialBackoff(Duration.ofSeconds(30), Duration.ofMinutes(30));
    /** The least time between two messages about failed runs. The maximum still reports each night's failure. */
    private static final ExponentialBackoff REPEAT_DELAY =
            new ExponentialBackoff(Duration.ofHours(1), Duration.ofHours(12));
    private static final long FLAP_MEMORY_MILLIS = Duration.ofHours(2).toMillis();
    /** A new leader needs time to observe the other managers and to query the agents. */
    private static final long WARM_UP_MILLIS = 60_000;
    private static final int MAX_STORED_SUMMARY = 200;

    private final Map<String, TrackedProblem.Builder> tracked = new LinkedHashMap<>();
    private final long nowMillis;
    private final List<Explanation> announced = new ArrayList<>();
    private final List<Explanation> resolved = new ArrayList<>();

    ProblemTracker(List<TrackedProblem> problems, long nowMillis) {
        this.nowMillis = nowMillis;
        for (TrackedProblem problem : problems) {
            if (problem.getPhase() != Phase.RESOLVED
                    || nowMillis - problem.getAbsentSinceClockMillis() < FLAP_MEMORY_MILLIS) {
                tracked.put(problem.getKey(), problem.toBuilder());
            }
        }
    }

    /** Announces a failure at once, unless the problem was announced recently. */
    void onFailure(String key, Explanation content) {
        TrackedProblem.Builder problem = track(key);
        problem.clearAbsentSinceClockMillis();
        if (problem.getPhase() != Phase.OPEN) {
            announce(problem, content);
        } else if (!isRepeatDue(problem, nowMillis)) {
            problem.setUnannouncedFailures(problem.getUnannouncedFailures() + 1);
        } else {
            Explanation.Builder repeated = content.toBuilder();
            if (problem.getUnannouncedFailures() > 0) {
                repeated.addDetails("failures since the last message: " + (problem.getUnannouncedFailures() + 1));
            }
            announce(problem.setRepeats(problem.getRepeats() + 1), repeated.build());
        }
    }

    /** Announces an open problem again if it has had another failure, long enough after its last announcement. */
    void onLatestFailure(String key, Explanation content, long failedMillis) {
        TrackedProblem.Builder problem = tracked.get(key);
        // The time is derived from the wall clock, and so may be in the future.
        if (problem != null && problem.getPhase() == Phase.OPEN && failedMillis <= nowMillis
                && isRepeatDue(problem, failedMillis)) {
            announce(problem.setRepeats(problem.getRepeats() + 1), content);
        }
    }

    private static boolean isRepeatDue(TrackedProblem.Builder problem, long failedMillis) {
        return failedMillis - problem.getAnnouncedClockMillis() >= REPEAT_DELAY.delay(problem.getRepeats()).toMillis();
    }

    /** @param leaderSinceMillis the state time since which this leader observes the cluster */
    void update(CurrentProblems current, long leaderSinceMillis) {
        current.announceable().forEach((key, content) -> {
            if (tracked.containsKey(key) || makeSpace()) {
                onPresent(track(key), content);
            }
        });
        boolean warm = nowMillis - leaderSinceMillis >= WARM_UP_MILLIS;
        for (TrackedProblem.Builder problem : List.copyOf(tracked.values())) {
            if (problem.getPhase() == Phase.RESOLVED || current.announceable().containsKey(problem.getKey())) {
                continue;
            }
            if (problem.getPhase() == Phase.OPEN && current.isPresent(problem.getKey())) {
                problem.clearAbsentSinceClockMillis();
            } else if (problem.getAbsentSinceClockMillis() == 0) {
                problem.setAbsentSinceClockMillis(nowMillis);
            } else if (warm) {
                onStillAbsent(problem);
            }
        }
    }

    /** Returns false if the ledger is full of unresolved problems. */
    private boolean makeSpace() {
        if (tracked.size() >= MAX_PROBLEMS) {
            tracked.values().removeIf(problem -> problem.getPhase() == Phase.RESOLVED);
        }
        return tracked.size() < MAX_PROBLEMS;
    }

    private TrackedProblem.Builder track(String key) {
        TrackedProblem.Builder problem = tracked.computeIfAbsent(key,
                _ -> TrackedProblem.newBuilder().setKey(key).setSinceClockMillis(nowMillis));
        if (problem.getPhase() == Phase.RESOLVED) {
            problem.setPhase(Phase.PENDING).setSinceClockMillis(nowMillis);
        }
        return problem;
    }

    private void onPresent(TrackedProblem.Builder problem, Explanation content) {
        problem.clearAbsentSinceClockMillis();
        boolean due =
                problem.getPhase() == Phase.PENDING
                        && nowMillis - problem.getSinceClockMillis() >= ANNOUNCE_AFTER_MILLIS;
        // For example, the certificate that was about to expire has expired.
        boolean worse = problem.getPhase() == Phase.OPEN && content.getUrgency() == Urgency.URGENCY_BROKEN
                && problem.getAnnounced().getUrgency() != Urgency.URGENCY_BROKEN;
        if (due || worse) {
            announce(problem, content);
        }
    }

    private void announce(TrackedProblem.Builder problem, Explanation content) {
        if (problem.getPhase() == Phase.PENDING && problem.hasAnnounced()) {
            problem.setFlaps(problem.getFlaps() + 1);
        }
        problem.setPhase(Phase.OPEN).setAnnouncedClockMillis(nowMillis).clearUnannouncedFailures()
                .setAnnounced(Explanation.newBuilder().setSubject(content.getSubject()).setId(content.getId())
                        .setName(content.getName()).setCause(content.getCause()).setUrgency(content.getUrgency())
                        .setSummary(NotificationText.shorten(content.getSummary(), MAX_STORED_SUMMARY)));
        announced.add(problem.getFlaps() == 0
                ? content
                : content.toBuilder().addDetails("it keeps returning, so it counts as resolved only after "
                        + GoDuration.format(clearDelay(problem)) + " without it").build());
    }

    private void onStillAbsent(TrackedProblem.Builder problem) {
        Duration delay = problem.getPhase() == Phase.OPEN ? clearDelay(problem) : CLEAR_DELAY.initial();
        if (nowMillis - problem.getAbsentSinceClockMillis() < delay.toMillis()) {
            return;
        }
        if (problem.getPhase() == Phase.OPEN) {
            resolved.add(problem.getAnnounced().toBuilder().addDetails("it lasted "
                    + GoDuration.formatRemaining(problem.getAbsentSinceClockMillis() - problem.getSinceClockMillis()))
                    .build());
        }
        if (problem.hasAnnounced()) {
            problem.setPhase(Phase.RESOLVED).clearRepeats();
        } else {
            tracked.remove(problem.getKey());
        }
    }

    private static Duration clearDelay(TrackedProblem.Builder problem) {
        return CLEAR_DELAY.delay(2 * problem.getFlaps());
    }

    List<TrackedProblem> problems() {
        return tracked.values().stream().map(TrackedProblem.Builder::build).toList();
    }

    List<Explanation> announced() {
        return announced;
    }

    List<Explanation> resolved() {
        return resolved;
    }
}
