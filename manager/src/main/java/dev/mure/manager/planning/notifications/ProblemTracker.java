package dev.mure.manager.planning.notifications;

import dev.mure.manager.planning.explain.model.ProblemKeys;
import dev.mure.node.ExponentialBackoff;
import dev.mure.node.template.GoDuration;
import dev.mure.v1.Explanation;
import dev.mure.v1.Origin;
import dev.mure.v1.TrackedProblem;
import dev.mure.v1.TrackedProblem.Phase;
import dev.mure.v1.Urgency;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;

/** Advances the tracked problems by one evaluation, and collects those to announce as new or as resolved. */
final class ProblemTracker {
    /** Bounds the ledger. Further problems are tracked once others are resolved. */
    static final int MAX_PROBLEMS = 500;

    private static final long ANNOUNCE_AFTER_MILLIS = 60_000;
    /** How long a drained node may be down before that is announced. */
    private static final long MAINTENANCE_MILLIS = Duration.ofMinutes(10).toMillis();
    /** How long a machine that was shut down may be away before that is announced, unless a service is down. */
    private static final long REBOOT_MILLIS = Duration.ofMinutes(5).toMillis();
    /** How long a problem must be absent to count as ended. Each flap doubles it twice. */
    private static final ExponentialBackoff CLEAR_DELAY =
            new ExponentialBackoff(Duration.ofSeconds(30), Duration.ofMinutes(30));
    /** The least time between two messages about failed runs. The maximum still reports each night's failure. */
    private static final ExponentialBackoff REPEAT_DELAY =
            new ExponentialBackoff(Duration.ofHours(1), Duration.ofHours(12));
    private static final long FLAP_MEMORY_MILLIS = Duration.ofHours(2).toMillis();
    /** A new leader needs time to observe the other managers and to query the agents. */
    private static final long WARM_UP_MILLIS = 60_000;
    /** Problems that begin this soon after a node's outage are presumed to be its consequences. */
    private static final long FRESH_OUTAGE_MILLIS = Duration.ofMinutes(5).toMillis();
    /** The least time between two messages about an outage. Each further message doubles it three times. */
    private static final ExponentialBackoff FOLLOW_UP_DELAY =
            new ExponentialBackoff(Duration.ofMillis(FRESH_OUTAGE_MILLIS), Duration.ofHours(12));
    /** The time that the consequences of an outage get to end after it. */
    private static final Duration RECOVERY = Duration.ofMinutes(5);
    private static final int MAX_STORED_SUMMARY = 200;

    private final Map<String, TrackedProblem.Builder> tracked = new LinkedHashMap<>();
    private final CurrentProblems current;
    private final List<String> outages;
    private final long nowMillis;
    private final List<Explanation> announced = new ArrayList<>();
    private final List<Explanation> resolved = new ArrayList<>();

    ProblemTracker(List<TrackedProblem> problems, CurrentProblems current, long nowMillis) {
        this.current = current;
        this.nowMillis = nowMillis;
        for (TrackedProblem problem : problems) {
            if (problem.getPhase() != Phase.RESOLVED
                    || nowMillis - problem.getAbsentSinceClockMillis() < FLAP_MEMORY_MILLIS) {
                tracked.put(problem.getKey(), problem.toBuilder());
            }
        }
        for (String key : current.announceable().keySet()) {
            if (tracked.containsKey(key) || makeSpace()) {
                TrackedProblem.Builder problem = track(key);
                // Recorded, because the machine's agent may be back before its manager and its tasks are.
                if (problem.getPhase() == Phase.PENDING && current.isFromShutdown(key)) {
                    problem.setFromShutdown(true);
                }
            }
        }
        // Other problems must not wait for the message of an outage that is announced late, or never.
        outages = current.announceable().keySet().stream()
                .filter(key -> ProblemKeys.isOutage(key) && (delayMillis(key) == ANNOUNCE_AFTER_MILLIS || isOpen(key)))
                .toList();
    }

    private boolean isOpen(String key) {
        TrackedProblem.Builder problem = tracked.get(key);
        return problem != null && problem.getPhase() == Phase.OPEN;
    }

    /** Announces a failure at once, unless the problem was announced recently or is part of an outage. */
    void onFailure(Explanation content) {
        TrackedProblem.Builder problem = track(content.getKey());
        if (problem.getPhase() != Phase.OPEN) {
            if (!isCovered(problem) && outageToList(problem, content).isEmpty()) {
                announce(problem, content);
            }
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
    void onLatestFailure(Explanation content, long failedMillis) {
        TrackedProblem.Builder problem = tracked.get(content.getKey());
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
    void update(long leaderSinceMillis) {
        announceDue();
        boolean warm = nowMillis - leaderSinceMillis >= WARM_UP_MILLIS;
        for (TrackedProblem.Builder problem : List.copyOf(tracked.values())) {
            if (problem.getPhase() == Phase.RESOLVED || current.announceable().containsKey(problem.getKey())) {
                continue;
            }
            if ((problem.getPhase() == Phase.OPEN || isCovered(problem)) && current.isPresent(problem)) {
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

    /** Records that a problem is present. */
    private TrackedProblem.Builder track(String key) {
        TrackedProblem.Builder problem = tracked.computeIfAbsent(key,
                _ -> TrackedProblem.newBuilder().setKey(key).setSinceClockMillis(nowMillis));
        if (problem.getPhase() == Phase.RESOLVED) {
            problem.setPhase(Phase.PENDING).setSinceClockMillis(nowMillis).clearFromShutdown();
        }
        return problem.clearAbsentSinceClockMillis();
    }

    private void announceDue() {
        List<Explanation> separate = new ArrayList<>();
        Map<String, List<Explanation>> byOutage = new HashMap<>();
        for (Explanation content : current.announceable().values()) {
            TrackedProblem.Builder problem = tracked.get(content.getKey());
            if (problem != null && !isCovered(problem)) {
                outageToList(problem, content).map(key -> byOutage.computeIfAbsent(key, _ -> new ArrayList<>()))
                        .orElse(separate).add(content);
            }
        }
        for (Explanation content : separate) {
            TrackedProblem.Builder problem = problemOf(content);
            List<Explanation> consequences = byOutage.getOrDefault(content.getKey(), List.of());
            if (isDue(problem) || hasBecomeBroken(problem, content)) {
                announce(problem, listIn(content, consequences));
            } else if (isFollowUpDue(problem, consequences)) {
                announce(problem.setRepeats(problem.getRepeats() + 1), listIn(content, consequences));
            }
        }
    }

    private TrackedProblem.Builder problemOf(Explanation content) {
        return Objects.requireNonNull(tracked.get(content.getKey()));
    }

    private boolean isDue(TrackedProblem.Builder problem) {
        return problem.getPhase() == Phase.PENDING
                && nowMillis - problem.getSinceClockMillis() >= delayMillis(problem.getKey());
    }

    private long delayMillis(String key) {
        if (ProblemKeys.isLostWriter(key)) {
            return 0; // The service does not fail over unless an operator acts.
        }
        if (current.isMaintenance(key)) {
            return MAINTENANCE_MILLIS;
        }
        TrackedProblem.Builder problem = tracked.get(key);
        return problem != null && problem.getFromShutdown() && !current.leavesServiceDown(key)
                ? REBOOT_MILLIS
                : ANNOUNCE_AFTER_MILLIS;
    }

    /** For example, the certificate that was about to expire has expired. */
    private static boolean hasBecomeBroken(TrackedProblem.Builder problem, Explanation content) {
        return problem.getPhase() == Phase.OPEN && content.getUrgency() == Urgency.URGENCY_BROKEN
                && problem.getAnnounced().getUrgency() != Urgency.URGENCY_BROKEN;
    }

    private boolean isFollowUpDue(TrackedProblem.Builder outage, List<Explanation> consequences) {
        return outage.getPhase() == Phase.OPEN && consequences.stream().map(this::problemOf).anyMatch(this::isDue)
                && nowMillis - outage.getAnnouncedClockMillis() >= FOLLOW_UP_DELAY.delay(3 * outage.getRepeats())
                        .toMillis();
    }

    /**
     * Returns the key of the outage whose next message lists a new problem. The state does not say which services need
     * each other, so whatever breaks together with a node is listed too.
     */
    private Optional<String> outageToList(TrackedProblem.Builder problem, Explanation content) {
        if (problem.getPhase() != Phase.PENDING || !problem.getListedIn().isEmpty()
                || ProblemKeys.isOutage(problem.getKey()) || ProblemKeys.isLostWriter(problem.getKey())) {
            return Optional.empty();
        }
        // A backup fails only when it is due, which may be a day later.
        boolean backup = ProblemKeys.isBackup(problem.getKey());
        for (Origin origin : content.getFollowsFromList()) {
            String key = ProblemKeys.outage(origin.getId());
            if (outages.contains(key) && tracked.containsKey(key) && (backup || beganWith(problem, key))) {
                return Optional.of(key);
            }
        }
        return content.getUrgency() == Urgency.URGENCY_BROKEN
                ? outages.stream().filter(key -> beganWith(problem, key)).findFirst()
                : Optional.empty();
    }

    private boolean beganWith(TrackedProblem.Builder problem, String outageKey) {
        TrackedProblem.Builder outage = tracked.get(outageKey);
        return outage != null && problem.getSinceClockMillis() - outage.getSinceClockMillis() < FRESH_OUTAGE_MILLIS;
    }

    /** Adds problems to the message of an outage, and records that they need none of their own. */
    private Explanation listIn(Explanation outage, List<Explanation> consequences) {
        if (consequences.isEmpty()) {
            return outage;
        }
        Explanation.Builder message = outage.toBuilder().clearDetails().addDetails("affected: " + names(consequences))
                .addAllDetails(outage.getDetailsList());
        for (Explanation consequence : consequences) {
            problemOf(consequence).setListedIn(outage.getKey());
            message.addDetails(NotificationText.headline(consequence));
        }
        return message.build();
    }

    private static String names(List<Explanation> problems) {
        return NotificationText.list(problems.stream().map(Explanation::getName).distinct().toList());
    }

    /** True if the problem was listed in the message of an outage that lasts, or has only just ended. */
    private boolean isCovered(TrackedProblem.Builder problem) {
        TrackedProblem.Builder outage = tracked.get(problem.getListedIn());
        return outage != null && (outage.getAbsentSinceClockMillis() == 0
                || nowMillis - outage.getAbsentSinceClockMillis() < RECOVERY.toMillis());
    }

    private void announce(TrackedProblem.Builder problem, Explanation content) {
        if (problem.getPhase() == Phase.PENDING && problem.hasAnnounced()) {
            problem.setFlaps(problem.getFlaps() + 1);
        }
        problem.setPhase(Phase.OPEN).setAnnouncedClockMillis(nowMillis).clearUnannouncedFailures().clearListedIn()
                .setAnnounced(Explanation.newBuilder().setSubject(content.getSubject()).setId(content.getId())
                        .setName(content.getName()).setCause(content.getCause()).setUrgency(content.getUrgency())
                        .setSummary(NotificationText.shorten(content.getSummary(), MAX_STORED_SUMMARY)));
        announced.add(problem.getFlaps() == 0
                ? content
                : content.toBuilder().addDetails("it keeps returning, so it counts as resolved only after "
                        + GoDuration.format(clearDelay(problem)) + " without it").build());
    }

    private void onStillAbsent(TrackedProblem.Builder problem) {
        Duration delay = isCovered(problem) ? RECOVERY : CLEAR_DELAY.initial();
        if (problem.getPhase() == Phase.OPEN) {
            delay = clearDelay(problem);
        }
        if (nowMillis - problem.getAbsentSinceClockMillis() < delay.toMillis()) {
            return;
        }
        if (problem.getPhase() == Phase.OPEN) {
            resolved.add(describeEnd(problem));
        }
        if (problem.hasAnnounced()) {
            problem.setPhase(Phase.RESOLVED).clearRepeats().clearListedIn();
        } else {
            tracked.remove(problem.getKey());
        }
    }

    private Explanation describeEnd(TrackedProblem.Builder problem) {
        Explanation.Builder end = problem.getAnnounced().toBuilder().setKey(problem.getKey()).addDetails("it lasted "
                + GoDuration.formatRemaining(problem.getAbsentSinceClockMillis() - problem.getSinceClockMillis()));
        List<Explanation> remaining = current.announceable().values().stream()
                .filter(other -> tracked.containsKey(other.getKey())
                        && problemOf(other).getListedIn().equals(problem.getKey()))
                .toList();
        if (!remaining.isEmpty()) {
            end.addDetails("still affected: " + names(remaining));
        }
        return end.build();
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
