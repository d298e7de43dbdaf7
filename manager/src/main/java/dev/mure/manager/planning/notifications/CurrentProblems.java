package dev.mure.manager.planning.notifications;

import com.google.protobuf.util.Timestamps;
import dev.mure.manager.planning.explain.ProblemKind;
import dev.mure.manager.planning.schedule.ScheduledRuns;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.Explanation;
import dev.mure.v1.Explanation.Subject;
import dev.mure.v1.Origin;
import dev.mure.v1.ScheduledRun;
import dev.mure.v1.Service;
import dev.mure.v1.Urgency;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Groups the findings of {@code explain} into problems. A problem has a key that stays the same while its tasks are
 * replaced and its cause changes.
 */
final class CurrentProblems {
    /** A finding that begins this long after a node failed is news, even if the node would have prevented it. */
    private static final Duration CONSEQUENCE_WINDOW = Duration.ofMinutes(10);
    private static final int MAX_NAMES = 6;

    /** Rollbacks are announced when they begin, and whoever paused an update knows about it. */
    private static final Set<String> NEVER_ANNOUNCED =
            codes(ProblemKind.ROLLED_BACK, ProblemKind.DEPLOYMENT_ROLLED_BACK, ProblemKind.UPDATE_PAUSED);
    private static final Set<String> NODE_OUTAGES = codes(ProblemKind.NODE_DOWN, ProblemKind.ENGINE_TROUBLE,
            ProblemKind.MANAGER_SILENT, ProblemKind.MANAGER_STALLED);
    private static final Set<String> CERTIFICATE_PROBLEMS = codes(ProblemKind.ACME_TERMS_NOT_AGREED,
            ProblemKind.DOMAIN_UNRESOLVED, ProblemKind.DOMAIN_POINTS_ELSEWHERE, ProblemKind.DOMAIN_PORT_CLOSED,
            ProblemKind.CERTIFICATE_RATE_LIMITED, ProblemKind.CERTIFICATE_FAILED, ProblemKind.CERTIFICATE_EXPIRING);
    private static final Set<String> BACKUP_PROBLEMS = codes(ProblemKind.BACKUP_FAILED, ProblemKind.BACKUP_OVERDUE);
    /** Findings of a service as a whole that stand in for those of its tasks. */
    private static final Set<String> TASK_PROBLEMS = codes(ProblemKind.RUN_TIMED_OUT, ProblemKind.IMAGE_UNREACHABLE);

    private final ClusterState state;
    private final Map<String, Explanation> announceable = new LinkedHashMap<>();
    private final Set<String> present = new HashSet<>();

    /** @param findings most urgent first */
    CurrentProblems(ClusterState state, List<Explanation> findings) {
        this.state = state;
        Map<String, Explanation> outages = new HashMap<>();
        for (Explanation finding : findings) {
            if (finding.getSubject() == Subject.NODE && NODE_OUTAGES.contains(finding.getCause())) {
                outages.put(finding.getId(), finding);
            }
        }
        Map<String, List<String>> affected = new HashMap<>();
        for (Explanation original : findings) {
            Explanation finding = ofService(original);
            String key = keyOf(original, finding);
            present.add(key);
            if (!needsOperator(finding)) {
                continue;
            }
            Optional<Explanation> root = rootCause(finding, outages);
            if (root.isPresent()) {
                affected.computeIfAbsent(outageKey(root.get().getId()), _ -> new ArrayList<>()).add(finding.getName());
            } else {
                announceable.putIfAbsent(key, finding);
            }
        }
        affected.forEach((key, names) -> announceable.computeIfPresent(key, (_, outage) -> outage.toBuilder()
                .addDetails("affected: " + list(names.stream().distinct().toList())).build()));
        for (Service service : state.services()) {
            if (!service.getRemoved() && hasLastRunFailed(service)) {
                present.add(tasksKey(service.getId()));
            }
        }
    }

    /** Returns the problems that deserve a message of their own, by key, most urgent first. */
    Map<String, Explanation> announceable() {
        return announceable;
    }

    /** True if a problem has not ended, although it may now be a mere note, or the consequence of another one. */
    boolean isPresent(String key) {
        return present.contains(key);
    }

    static String tasksKey(String serviceId) {
        return "tasks/" + serviceId;
    }

    static String backupKey(String volume) {
        return "backup/" + volume;
    }

    private static String outageKey(String nodeId) {
        return "outage/" + nodeId;
    }

    private static String keyOf(Explanation original, Explanation finding) {
        String cause = finding.getCause();
        if (original.getSubject() == Subject.TASK || TASK_PROBLEMS.contains(cause)) {
            return tasksKey(finding.getId());
        }
        if (finding.getSubject() == Subject.NODE && NODE_OUTAGES.contains(cause)) {
            return outageKey(finding.getId());
        }
        if (CERTIFICATE_PROBLEMS.contains(cause)) {
            // The summary begins with the domain's name. A service may have several names, and may share them.
            return "certificate/" + finding.getSummary().split("[: ]", 2)[0];
        }
        if (BACKUP_PROBLEMS.contains(cause)) {
            // Likewise for volumes.
            return backupKey(finding.getSummary().replaceFirst("^the backup of volume ", "").split(" ", 2)[0]);
        }
        return cause + '/' + (finding.getId().isEmpty() ? finding.getName() : finding.getId());
    }

    /** Attributes the finding of a slot to its service. */
    private Explanation ofService(Explanation finding) {
        Optional<Service> service = finding.getSubject() == Subject.TASK
                ? state.task(finding.getId()).flatMap(task -> state.service(task.getServiceId()))
                : Optional.empty();
        if (service.isEmpty()) {
            return finding;
        }
        List<String> slots = new ArrayList<>(List.of(finding.getName()));
        slots.addAll(finding.getOthersList());
        return finding.toBuilder().setSubject(Subject.SERVICE).setId(service.get().getId())
                .setName(service.get().getName()).clearOthers().clearDetails().addDetails("tasks: " + list(slots))
                .addAllDetails(finding.getDetailsList()).build();
    }

    private boolean needsOperator(Explanation finding) {
        return finding.getUrgency() != Urgency.URGENCY_NOTE && !NEVER_ANNOUNCED.contains(finding.getCause())
                && !isFailedJobOfRollback(finding);
    }

    /** A failed migration stays failed after its stack was rolled back, and the rollback's message names it. */
    private boolean isFailedJobOfRollback(Explanation finding) {
        return state.service(finding.getId()).filter(job -> job.hasJob() && !job.hasSchedule())
                .flatMap(job -> RollbackNotices.deploymentOf(state, job))
                .filter(deployment -> deployment.getFailedService().equals(finding.getName())
                        && (!deployment.hasEndedAt()
                                || Timestamps.compare(finding.getSince(), deployment.getEndedAt()) <= 0))
                .isPresent();
    }

    private static Optional<Explanation> rootCause(Explanation finding, Map<String, Explanation> outages) {
        for (Origin origin : finding.getFollowsFromList()) {
            Explanation outage = outages.get(origin.getId());
            // A drained node is an origin too, whatever else is wrong with it.
            if (outage != null && outage.getCause().equals(origin.getCause()) && !isMuchLater(finding, outage)) {
                return Optional.of(outage);
            }
        }
        return Optional.empty();
    }

    private static boolean isMuchLater(Explanation finding, Explanation outage) {
        return finding.hasSince() && outage.hasSince()
                && finding.getSince().getSeconds() - outage.getSince().getSeconds() > CONSEQUENCE_WINDOW.toSeconds();
    }

    /** The findings of a failed run end when the next run starts, which proves nothing yet. */
    private static boolean hasLastRunFailed(Service job) {
        return job.hasSchedule() && ScheduledRuns.lastResult(job.getScheduleStatus())
                .filter(run -> run.getState() == ScheduledRun.State.FAILED).isPresent();
    }

    private static String list(List<String> names) {
        return names.size() <= MAX_NAMES
                ? String.join(", ", names)
                : String.join(", ", names.subList(0, MAX_NAMES)) + " and " + (names.size() - MAX_NAMES) + " more";
    }

    private static Set<String> codes(ProblemKind... kinds) {
        return Stream.of(kinds).map(ProblemKind::code).collect(Collectors.toUnmodifiableSet());
    }
}
