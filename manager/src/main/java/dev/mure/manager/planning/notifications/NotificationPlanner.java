package dev.mure.manager.planning.notifications;

import dev.mure.manager.planning.explain.Explanations;
import dev.mure.manager.planning.explain.model.ManagerObservations;
import dev.mure.manager.planning.explain.model.ProblemKeys;
import dev.mure.manager.planning.schedule.ScheduledRuns;
import dev.mure.manager.planning.storage.backups.BackupGroups;
import dev.mure.manager.planning.storage.backups.BackupRecords;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.IdSource;
import dev.mure.manager.state.store.StateTime;
import dev.mure.spec.BackupPolicies;
import dev.mure.v1.Event;
import dev.mure.v1.Explanation;
import dev.mure.v1.Mutation;
import dev.mure.v1.NamedObject;
import dev.mure.v1.NamedObject.KindCase;
import dev.mure.v1.Notification;
import dev.mure.v1.NotificationLedger;
import dev.mure.v1.ScheduledRun;
import dev.mure.v1.Urgency;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Decides which notifications are due. Unlike the other planners it runs outside the leader's thread, on the applied
 * state, because explaining a large cluster takes too long for that thread.
 */
public final class NotificationPlanner {
    /** More notifications of one kind in one evaluation are sent as one. */
    private static final int MAX_SEPARATE = 5;
    /** Events wait this long, so that the stack of a service that rolls back has followed it. */
    private static final long EVENT_DELAY_MILLIS = 2_000;

    private final ClusterState state;
    private final long nowMillis;
    private final IdSource ids;
    private final NotificationLedger.Builder ledger;
    private final List<Explanation> rollbacks = new ArrayList<>();
    /** Problems that are told once, and are never resolved. */
    private final List<Explanation> notices = new ArrayList<>();
    private final List<Mutation> mutations = new ArrayList<>();

    private NotificationPlanner(ClusterState state, long nowMillis, IdSource ids, NotificationLedger ledger) {
        this.state = state;
        this.nowMillis = nowMillis;
        this.ids = ids;
        this.ledger = ledger.toBuilder();
    }

    /** Returns the ledger for a cluster's first receiver, which is told of current problems, but of no past events. */
    public static NotificationLedger newLedger(ClusterState state) {
        NotificationLedger.Builder ledger = NotificationLedger.newBuilder().setEventIndex(state.index());
        for (NamedObject stack : RollbackNotices.rolledBackStacks(state)) {
            ledger.addRolledBackDeployments(stack.getStack().getRollout().getIndex());
        }
        return ledger.build();
    }

    /** Returns the findings of the whole cluster, with those of the stacks' deployments. */
    public static List<Explanation> findings(ClusterState state, long nowMillis, ManagerObservations managers) {
        Explanations explanations = new Explanations(state, nowMillis, managers);
        List<Explanation> findings = new ArrayList<>(explanations.all());
        for (NamedObject stack : RollbackNotices.rolledBackStacks(state)) {
            findings.addAll(explanations.ofStack(Optional.of(stack), List.of()));
        }
        return findings.stream().distinct().toList();
    }

    /**
     * Returns the changes to the ledger and the queue; none while nothing happens. They are valid for as long as the
     * ledger is the one in {@code state}.
     *
     * @param leaderSinceMillis the state time since which this leader observes the cluster
     */
    public static List<Mutation> plan(ClusterState state, long nowMillis, List<Explanation> findings,
            long leaderSinceMillis, IdSource ids) {
        Optional<NotificationLedger> ledger = NotificationQueue.ledger(state);
        if (ledger.isEmpty()) {
            return List.of();
        }
        return new NotificationPlanner(state, nowMillis, ids, ledger.get()).evaluate(findings, leaderSinceMillis);
    }

    private List<Mutation> evaluate(List<Explanation> findings, long leaderSinceMillis) {
        NotificationLedger before = ledger.build();
        CurrentProblems current = new CurrentProblems(state, nowMillis, findings);
        ProblemTracker tracker = new ProblemTracker(before.getProblemsList(), current, nowMillis);
        handleStacks(before.getRolledBackDeploymentsList());
        handleEvents(findings, current, tracker);
        handleBackups(current, tracker);
        tracker.update(leaderSinceMillis);
        ledger.clearProblems().addAllProblems(tracker.problems());

        enqueue(Notification.Kind.ROLLBACK, rollbacks, "rollbacks");
        enqueue(Notification.Kind.PROBLEM, notices, "problems");
        enqueue(Notification.Kind.PROBLEM, tracker.announced(), "problems");
        enqueue(Notification.Kind.RESOLVED, tracker.resolved().stream().map(this::withRemoval).toList(), "problems");
        if (!ledger.build().equals(before)) {
            mutations.add(NotificationQueue.putLedger(ledger.build()));
        }
        mutations.addAll(NotificationQueue.prune(state, ledger.getSequence()));
        return mutations;
    }

    private void handleStacks(List<Long> announced) {
        ledger.clearRolledBackDeployments();
        for (NamedObject stack : RollbackNotices.rolledBackStacks(state)) {
            long deployment = stack.getStack().getRollout().getIndex();
            ledger.addRolledBackDeployments(deployment);
            if (!announced.contains(deployment)) {
                rollbacks.add(RollbackNotices.ofStack(state, stack));
            }
        }
    }

    /** A backup's problem lasts until a backup succeeds, and further failures produce no events. */
    private void handleBackups(CurrentProblems current, ProblemTracker tracker) {
        for (NamedObject record : BackupRecords.all(state)) {
            Explanation content = current.announceable().get(ProblemKeys.backup(record.getName()));
            Optional<ScheduledRun> failed = ScheduledRuns.lastResult(record.getVolumeBackups().getStatus())
                    .filter(run -> run.getState() == ScheduledRun.State.FAILED);
            if (content != null && failed.isPresent()) {
                tracker.onLatestFailure(content, StateTime.clockMillis(state, failed.get().getEndedAt()));
            }
        }
    }

    /** Moves the ledger's position only to events that matter, so that the others cause no write. */
    private void handleEvents(List<Explanation> findings, CurrentProblems current, ProblemTracker tracker) {
        for (List<Event> transaction : state.eventsAfter(ledger.getEventIndex()).values()) {
            for (Event event : transaction) {
                if (nowMillis - event.getClockMillis() < EVENT_DELAY_MILLIS) {
                    return;
                }
                Map<String, String> attributes = new HashMap<>();
                event.getAttributesList().forEach(label -> attributes.put(label.getKey(), label.getValue()));
                if (RollbackNotices.beginsRollback(attributes)) {
                    ledger.setEventIndex(event.getIndex());
                    if (!RollbackNotices.isPartOfStackRollback(state, event)) {
                        rollbacks.add(RollbackNotices.ofService(event, attributes, findings));
                    }
                } else if ("failed".equals(attributes.get("run.result"))) {
                    ledger.setEventIndex(event.getIndex());
                    tracker.onFailure(current.failedRun(event.getId(), attributes.getOrDefault("name", ""),
                            attributes.getOrDefault("run.number", ""), attributes.getOrDefault("run.error", "")));
                } else if (attributes.containsKey("shrank.message")) {
                    ledger.setEventIndex(event.getIndex());
                    notices.add(shrinkage(state, event.getId(), attributes));
                }
            }
        }
    }

    private static Explanation shrinkage(ClusterState state, String volume, Map<String, String> attributes) {
        return Explanation.newBuilder().setName(volume).setCause("volume-shrank").setUrgency(Urgency.URGENCY_WAITS)
                .setSummary(attributes.getOrDefault("shrank.message", ""))
                .setStep("if that was not intended, restore it")
                .setCommand("mure volume restore --snapshot "
                        + BackupPolicies.shortId(attributes.getOrDefault("shrank.snapshot", "")) + ' '
                        + BackupGroups.restoreArguments(state, volume))
                .build();
    }

    private Explanation withRemoval(Explanation resolved) {
        return describeRemoval(state, resolved)
                .map(removal -> resolved.toBuilder().clearDetails().addDetails("it ended because " + removal)
                        .addAllDetails(resolved.getDetailsList()).build())
                .orElse(resolved);
    }

    private void enqueue(Notification.Kind kind, List<Explanation> contents, String noun) {
        for (Explanation content : contents.size() > MAX_SEPARATE ? List.of(digest(kind, contents, noun)) : contents) {
            ledger.setSequence(ledger.getSequence() + 1);
            mutations.add(NotificationQueue.append(Notification.newBuilder().setId(ids.next())
                    .setSequence(ledger.getSequence()).setKind(kind).setAt(StateTime.wallTime(state, nowMillis))
                    .setContent(NotificationText.bounded(content)).build()));
        }
    }

    private Explanation digest(Notification.Kind kind, List<Explanation> contents, String noun) {
        Explanation.Builder digest = Explanation.newBuilder().setName("cluster").setCause("several")
                .setSummary(contents.size() + " " + noun).setUrgency(Urgency.URGENCY_NOTE);
        for (Explanation content : contents) {
            Optional<String> removal =
                    kind == Notification.Kind.RESOLVED ? describeRemoval(state, content) : Optional.empty();
            digest.addDetails(removal.orElse(NotificationText.headline(content)))
                    .setUrgencyValue(Math.min(digest.getUrgencyValue(), content.getUrgencyValue()));
        }
        if (kind != Notification.Kind.RESOLVED) {
            digest.setStep("see the causes and their next steps").setCommand("mure explain");
        }
        return digest.build();
    }

    /**
     * Returns, for example, {@code node n4 was removed}, because a reader would otherwise take the end of the problem
     * for a recovery; empty if what had the problem still exists.
     */
    private static Optional<String> describeRemoval(ClusterState state, Explanation problem) {
        Optional<String> volume = ProblemKeys.volumeOfBackup(problem.getKey());
        if (volume.isPresent() && state.objectNamed(KindCase.VOLUME, volume.get()).isEmpty()) {
            return Optional.of("volume " + volume.get() + " was removed");
        }
        String id = problem.getId();
        boolean removed = switch (problem.getSubject()) {
            case NODE -> state.node(id).isEmpty();
            case SERVICE -> state.service(id).filter(service -> !service.getRemoved()).isEmpty();
            case STACK -> state.object(id).filter(stack -> !stack.getStack().getRemoved()).isEmpty();
            case CLUSTER, TASK, UNRECOGNIZED -> false;
        };
        return removed ? Optional.of(NotificationText.subject(problem) + " was removed") : Optional.empty();
    }
}
