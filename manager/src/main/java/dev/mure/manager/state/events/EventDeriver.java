package dev.mure.manager.state.events;

import com.google.protobuf.util.Timestamps;
import dev.mure.docker.DockerText;
import dev.mure.docker.NodeDocument;
import dev.mure.manager.state.history.History;
import dev.mure.manager.state.spec.ServiceDomain;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.StateDelta;
import dev.mure.spec.BackupPolicies;
import dev.mure.spec.LifecycleHooks;
import dev.mure.spec.domain.ProtectionChange;
import dev.mure.v1.Cluster;
import dev.mure.v1.DivergedNode;
import dev.mure.v1.DomainCertificate;
import dev.mure.v1.Event;
import dev.mure.v1.FailureHistory;
import dev.mure.v1.Label;
import dev.mure.v1.NamedObject;
import dev.mure.v1.NamedObject.KindCase;
import dev.mure.v1.Node;
import dev.mure.v1.PathDeparture;
import dev.mure.v1.Revision;
import dev.mure.v1.Rollout;
import dev.mure.v1.RolloutState;
import dev.mure.v1.ScheduleStatus;
import dev.mure.v1.ScheduledRun;
import dev.mure.v1.ServerCertificate;
import dev.mure.v1.Service;
import dev.mure.v1.SettledRoutes;
import dev.mure.v1.Task;
import dev.mure.v1.TrafficVerdict;
import dev.mure.v1.VolumeBackups;
import dev.mure.v1.VolumeMove;
import dev.mure.v1.VolumeShrinkage;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/**
 * Derives user-visible events from the difference between two states. Mure's internal bookkeeping produces no
 * events. Neither do task-level changes, which are too numerous, except planned stops, kills, a user's restart of a slot, and the
 * failures that a planner has selected.
 *
 * @param author the user who caused the change; empty if no user requested it
 */
record EventDeriver(ClusterState before, ClusterState after, String author) {

    private static final String CREATE = "create";
    private static final String UPDATE = "update";
    private static final String REMOVE = "remove";
    private static final String DOMAIN_FAILING = "domain-failing";
    private static final String HISTORY_LOST = "history-lost";

    /**
     * Returns the events.
     *
     * @param delta the objects that may differ
     */
    List<Event> derive(StateDelta delta) {
        List<Event> events = new ArrayList<>();
        delta.objects().forEach(id -> ofObject(id).ifPresent(events::add));
        delta.objects().forEach(id -> ofCertificate(id).ifPresent(events::add));
        delta.objects().forEach(id -> events.addAll(ofMove(id)));
        delta.objects().forEach(id -> ofBackups(id).ifPresent(events::add));
        delta.nodes().forEach(id -> ofNode(id).ifPresent(events::add));
        events.addAll(ofTimedOutHolds());
        if (delta.cluster()) {
            events.addAll(ofLostHistory());
        }
        delta.services().forEach(id -> ofService(id).ifPresent(events::add));
        if (!author.isEmpty()) {
            delta.tasks().forEach(id -> after.task(id).flatMap(this::ofRestartedSlot).ifPresent(events::add));
        }
        delta.services().forEach(id -> after.service(id).ifPresent(service -> events.addAll(ofFailedRuns(service))));
        delta.services().forEach(id -> after.service(id).ifPresent(service -> events.addAll(ofRequests(service))));
        delta.services().forEach(id -> after.service(id).flatMap(this::ofLateVerdict).ifPresent(events::add));
        delta.services().forEach(id -> after.service(id).flatMap(this::ofFailedTasks).ifPresent(events::add));
        delta.services().forEach(id -> after.service(id).ifPresent(service -> events.addAll(ofDepartures(service))));
        PlannedStops.between(before, after, delta.tasks()).forEach(
                tasks -> after.service(tasks.getFirst().getServiceId())
                        .ifPresent(service -> events.add(ofStops(service, tasks))));
        HookFailures.between(before, after, delta.tasks()).forEach(
                (id, tasks) -> after.service(id).ifPresent(service -> events.add(ofFailedHooks(service, tasks))));
        TaskKills.between(before, after, delta.tasks())
                .forEach((id, tasks) -> after.service(id).ifPresent(service -> events.add(ofKills(service, tasks))));
        if (delta.services().stream().anyMatch(id -> ServiceDomain.differ(before.service(id), after.service(id)))) {
            events.addAll(ofLostProtections());
        }
        return events;
    }

    /** Returns an event for each address that is still served, but has just lost a protection. */
    private List<Event> ofLostProtections() {
        List<Event> events = new ArrayList<>();
        for (ProtectionChange loss : ProtectionChange.losses(ServiceDomain.served(before),
                ServiceDomain.served(after))) {
            Map<String, String> attributes = nameAttributes(loss.name());
            attributes.put("path", loss.path().isEmpty() ? "/" : loss.path());
            attributes.put("protection.removed", loss.lostOptions());
            events.add(event("domain", UPDATE, loss.name(), attributes));
        }
        return events;
    }

    private Optional<Event> ofService(String id) {
        Optional<Service> old = before.service(id).filter(service -> !service.getRemoved());
        Optional<Service> current = after.service(id).filter(service -> !service.getRemoved());
        if (old.isEmpty() || current.isEmpty()) {
            return createOrRemoveEvent("service", id, old.map(Service::getName), current.map(Service::getName));
        }
        RolloutState oldState =
                before.rollout(id).map(Rollout::getState).orElse(RolloutState.ROLLOUT_STATE_UNSPECIFIED);
        Optional<Rollout> rollout = after.rollout(id).filter(latest -> latest.getState() != oldState);
        if (old.get().getSpecVersion() == current.get().getSpecVersion() && rollout.isEmpty()) {
            return Optional.empty();
        }
        Map<String, String> attributes = nameAttributes(current.get().getName());
        putIfChanged(attributes, "image", image(before, old.get()), image(after, current.get()));
        if (old.get().hasReplicated() && current.get().hasReplicated()) {
            putIfChanged(attributes, "replicas", Integer.toUnsignedString(old.get().getReplicated().getReplicas()),
                    Integer.toUnsignedString(current.get().getReplicated().getReplicas()));
        }
        putIfChanged(attributes, "revision", Long.toString(old.get().getRevision()),
                Long.toString(current.get().getRevision()));
        if (old.get().getSpecVersion() != current.get().getSpecVersion()) {
            ChangedSettings.addTo(attributes, ChangedSettings.ofService(before, old.get(), after, current.get()));
            addRestartOrRun(attributes, old.get(), current.get());
        }
        rollout.ifPresent(latest -> {
            attributes.put("revision", Long.toString(latest.getToRevision()));
            if (oldState != RolloutState.ROLLOUT_STATE_UNSPECIFIED) {
                attributes.put("updatestate.old", DockerText.of(oldState));
            }
            attributes.put("updatestate.new", DockerText.of(latest.getState()));
            addRolloutReason(attributes, latest);
        });
        return Optional.of(event("service", UPDATE, id, attributes));
    }

    /** Notes a restart, or the run of a job that the update has started. A rollback to a stored revision is neither. */
    private void addRestartOrRun(Map<String, String> attributes, Service old, Service current) {
        Optional<Revision> created = after.currentRevision(current)
                .filter(revision -> before.revision(current.getId(), revision.getNumber()).isEmpty());
        if (current.hasSchedule()) {
            newRun(old.getScheduleStatus(), current.getScheduleStatus()).ifPresent(run -> {
                attributes.put("run", "started");
                attributes.put("run.number", Long.toString(run.getNumber()));
            });
        } else if (current.hasJob()) {
            created.filter(revision -> revision.getContinuesRun() == 0)
                    .ifPresent(_ -> attributes.put("run", "started"));
        } else if (created.isPresent() && before.currentRevision(old)
                .filter(left -> left.getTask().getForceUpdate() < created.get().getTask().getForceUpdate())
                .isPresent()) {
            attributes.put("restart", "true");
        }
    }

    /** Returns the run that has just started outside the schedule. */
    private static Optional<ScheduledRun> newRun(ScheduleStatus old, ScheduleStatus current) {
        long known = old.getRunsCount() == 0 ? 0 : old.getRunsList().getLast().getNumber();
        return current.getRunsList().stream().filter(run -> run.getNumber() > known && !run.hasDue()).findFirst();
    }

    /** A user's restart marks the slot's task, or creates the next one if the slot is down. */
    private Optional<Event> ofRestartedSlot(Task task) {
        boolean restarted = before.task(task.getId())
                .map(old -> task.getRestartRequested() && !old.getRestartRequested())
                .orElse(!task.getPredecessorId().isEmpty());
        return after.service(task.getServiceId()).filter(_ -> restarted).map(service -> {
            Map<String, String> attributes = nameAttributes(service.getName());
            attributes.put("restart", "true");
            attributes.put("slot", Integer.toString(task.getSlot()));
            return event("service", UPDATE, service.getId(), attributes);
        });
    }

    /** Returns an event for each scheduled run that has just failed. Successful runs may be too numerous. */
    private List<Event> ofFailedRuns(Service job) {
        List<ScheduledRun> known = before.service(job.getId())
                .map(old -> old.getScheduleStatus().getRunsList())
                .orElse(List.of());
        List<Event> events = new ArrayList<>();
        for (ScheduledRun run : job.getScheduleStatus().getRunsList()) {
            if (hasFailed(run) && !known.contains(run)) {
                Map<String, String> attributes = nameAttributes(job.getName());
                attributes.put("run.number", Long.toString(run.getNumber()));
                attributes.put("run.result", "failed");
                attributes.put("run.error", run.getError());
                events.add(event("service", UPDATE, job.getId(), attributes));
            }
        }
        return events;
    }

    /** Describes the newest of the failures that have just been marked as reported, and counts the others. */
    private Optional<Event> ofFailedTasks(Service service) {
        FailureHistory history = TaskFailures.of(after, service.getId());
        long count = history.getReportedCount() - TaskFailures.of(before, service.getId()).getReportedCount();
        if (count <= 0) {
            return Optional.empty();
        }
        Task task = history.getNewest().getTask();
        Map<String, String> attributes = taskAttributes(service, task, count);
        attributes.put("task.error", task.getStatus().getError());
        // By service, because a crash loop soon pushes this task out of the retained failures.
        if (task.getStatus().getContainer().getStarted()) {
            attributes.put("logs", "mure service logs " + service.getName());
        }
        return Optional.of(event("service", TaskFailures.EVENT_ACTION, service.getId(), attributes));
    }

    private Event ofStops(Service service, List<Task> tasks) {
        Map<String, String> attributes = taskAttributes(service, tasks.getFirst(), tasks.size());
        attributes.put("cause", DockerText.of(tasks.getFirst().getDesired().getStopCause()));
        return event("service", PlannedStops.EVENT_ACTION, service.getId(), attributes);
    }

    /** A removed service has this event too, because nothing else remains of its tasks. */
    private Event ofKills(Service service, List<Task> killed) {
        Map<String, String> attributes = taskAttributes(service, killed.getFirst(), killed.size());
        attributes.put("advice", "raise --stop-grace-period if it needs longer; if it ignores its stop signal, set"
                + " --init or --stop-signal");
        return event("service", TaskKills.EVENT_ACTION, service.getId(), attributes);
    }

    private Event ofFailedHooks(Service service, List<Task> tasks) {
        Map<String, String> attributes = taskAttributes(service, tasks.getFirst(), tasks.size());
        attributes.put("task.hook", LifecycleHooks.describe(HookFailures.of(tasks.getFirst())));
        return event("service", HookFailures.EVENT_ACTION, service.getId(), attributes);
    }

    /** Describes one of {@code count} tasks. */
    private Map<String, String> taskAttributes(Service service, Task task, long count) {
        Map<String, String> attributes = nameAttributes(service.getName());
        attributes.put("task.id", task.getId());
        attributes.put("task.node", after.node(task.getNodeId()).map(Node::getName).orElse(task.getNodeId()));
        attributes.put("revision", Long.toString(task.getRevision()));
        if (task.getStatus().getContainer().hasKilledAfter()) {
            attributes.put("task.message", task.getStatus().getMessage());
        }
        if (count > 1) {
            attributes.put("omitted", Long.toString(count - 1));
        }
        return attributes;
    }

    /** Returns an event for each slot that has just started away from the data of its bind mounts. */
    private List<Event> ofDepartures(Service service) {
        List<Event> events = new ArrayList<>();
        for (PathDeparture departure : BindRecords.of(after, service.getId()).getDeparturesList()) {
            List<PathDeparture> known = BindRecords.of(before, service.getId()).getDeparturesList();
            // A departure that has only been dismissed is not new.
            if (!known.contains(departure) && !known.contains(departure.toBuilder().clearIntended().build())) {
                Map<String, String> attributes = nameAttributes(service.getName());
                putIfChanged(attributes, "problem", "none", "directory-left-behind");
                attributes.put("problem.message", BindRecords.describeNew(before, service, departure));
                events.add(event("service", UPDATE, service.getId(), attributes));
            }
        }
        return events;
    }

    /** Returns an event for a new verdict against an update that has completed, whose state therefore does not tell. */
    private Optional<Event> ofLateVerdict(Service service) {
        Optional<Rollout> judgedBad = after.rollout(service.getId()).filter(EventDeriver::hasLateVerdict);
        if (judgedBad.isEmpty() || before.rollout(service.getId()).filter(EventDeriver::hasLateVerdict).isPresent()) {
            return Optional.empty();
        }
        Map<String, String> attributes = nameAttributes(service.getName());
        attributes.put("revision", Long.toString(judgedBad.get().getToRevision()));
        attributes.put("problem.old", "none");
        attributes.put("problem.new", "update-judged-bad");
        attributes.put("problem.message", judgedBad.get().getVerdict().getSummary());
        return Optional.of(event("service", UPDATE, service.getId(), attributes));
    }

    private static boolean hasLateVerdict(Rollout rollout) {
        TrafficVerdict.Outcome outcome = rollout.getVerdict().getOutcome();
        return rollout.getState() == RolloutState.ROLLOUT_STATE_COMPLETED
                && (outcome == TrafficVerdict.Outcome.ERRORS || outcome == TrafficVerdict.Outcome.SLOW);
    }

    /** Returns an event for each revision that has begun or ceased to fail the requests to the service's domains. */
    private List<Event> ofRequests(Service service) {
        List<Event> events = new ArrayList<>();
        for (Revision revision : after.revisionsOf(service.getId())) {
            boolean failed =
                    before.revision(service.getId(), revision.getNumber()).filter(Revision::hasFailing).isPresent();
            if (failed != revision.hasFailing() && !service.getRemoved()) {
                Map<String, String> attributes = nameAttributes(service.getName());
                attributes.put("revision", Long.toString(revision.getNumber()));
                attributes.put("problem.old", failed ? DOMAIN_FAILING : "none");
                attributes.put("problem.new", failed ? "none" : DOMAIN_FAILING);
                if (revision.hasFailing()) {
                    attributes.put("problem.message", revision.getFailing().getSummary());
                }
                events.add(event("service", UPDATE, service.getId(), attributes));
            }
        }
        return events;
    }

    private static String image(ClusterState state, Service service) {
        return state.currentRevision(service).map(Revision::getTask).map(task -> task.getContainer().getImage())
                .orElse("");
    }

    /** Adds the reason why a rollout paused or is rolling back. */
    private static void addRolloutReason(Map<String, String> attributes, Rollout rollout) {
        switch (rollout.getState()) {
            case ROLLOUT_STATE_PAUSED, ROLLOUT_STATE_ROLLBACK_STARTED, ROLLOUT_STATE_ROLLBACK_PAUSED -> {
                attributes.put("updatestate.message", rollout.getMessage());
                String error = rollout.getFailure().getError();
                if (!error.isEmpty()) {
                    attributes.put("updatestate.error", error);
                }
            }
            case ROLLOUT_STATE_UNSPECIFIED, ROLLOUT_STATE_UPDATING, ROLLOUT_STATE_COMPLETED,
                    ROLLOUT_STATE_ROLLBACK_COMPLETED, UNRECOGNIZED -> {
            }
        }
    }

    private Optional<Event> ofNode(String id) {
        Optional<Node> old = before.node(id);
        Optional<Node> current = after.node(id);
        if (old.isEmpty() || current.isEmpty()) {
            return createOrRemoveEvent("node", id, old.map(Node::getName), current.map(Node::getName));
        }
        Map<String, String> attributes = nameAttributes(current.get().getName());
        putIfChanged(attributes, "availability", DockerText.of(old.get().getAvailability()),
                DockerText.of(current.get().getAvailability()));
        putIfChanged(attributes, "role", role(old.get()), role(current.get()));
        putIfChanged(attributes, "state", DockerText.of(old.get().getState()), DockerText.of(current.get().getState()));
        boolean specChanged = old.get().getSpecVersion() != current.get().getSpecVersion();
        if (specChanged) {
            putIfChanged(attributes, "name", old.get().getName(), current.get().getName());
            ChangedSettings.addTo(attributes, ChangedSettings.ofNode(old.get(), current.get()));
        }
        return specChanged || attributes.size() > 1
                ? Optional.of(event("node", UPDATE, id, attributes))
                : Optional.empty();
    }

    /** Returns an event for each node that may still forward connections to tasks whose stops were just released. */
    private List<Event> ofTimedOutHolds() {
        SettledRoutes old = before.cluster().orElseGet(Cluster::getDefaultInstance).getSettledRoutes();
        SettledRoutes current = after.cluster().orElseGet(Cluster::getDefaultInstance).getSettledRoutes();
        List<Event> events = new ArrayList<>();
        if (current.getIndex() > old.getIndex()) {
            for (String id : current.getTimedOutNodeIdsList()) {
                Optional<Node> node = after.node(id);
                if (node.isEmpty()) {
                    continue; // Removed since the leader's check.
                }
                Map<String, String> attributes = nameAttributes(node.get().getName());
                attributes.put("routes", "timed-out");
                attributes.put("message", "tasks are stopping although this node may still send them connections");
                events.add(event("node", UPDATE, id, attributes));
            }
        }
        return events;
    }

    /** Returns an event for each node that has begun or ceased to count as diverged. */
    private List<Event> ofLostHistory() {
        List<Event> events = new ArrayList<>();
        for (DivergedNode node : divergedOnlyIn(after, before)) {
            Map<String, String> attributes = nameAttributes(node.getNodeName());
            putIfChanged(attributes, "problem", "none", HISTORY_LOST);
            attributes.put("problem.message", "its " + (History.isManager(node) ? "manager" : "agent")
                    + " has changes that the cluster has lost: recover them from a manager that has them, or accept"
                    + " the loss; see 'mure explain'");
            events.add(event("node", UPDATE, node.getNodeId(), attributes));
        }
        Set<String> resolved = new HashSet<>();
        for (DivergedNode node : divergedOnlyIn(before, after)) {
            if (resolved.add(node.getNodeId())) {
                Map<String, String> attributes = nameAttributes(node.getNodeName());
                putIfChanged(attributes, "problem", HISTORY_LOST, "none");
                events.add(event("node", UPDATE, node.getNodeId(), attributes));
            }
        }
        return events;
    }

    private static List<DivergedNode> divergedOnlyIn(ClusterState state, ClusterState other) {
        Set<List<String>> inOther = new HashSet<>();
        for (DivergedNode node : History.diverged(other)) {
            inOther.add(List.of(node.getNodeId(), node.getRaftPeerId()));
        }
        List<DivergedNode> nodes = new ArrayList<>();
        for (DivergedNode node : History.diverged(state)) {
            if (!inOther.contains(List.of(node.getNodeId(), node.getRaftPeerId()))) {
                nodes.add(node);
            }
        }
        return nodes;
    }

    private static String role(Node node) {
        return NodeDocument.isManager(node) ? "manager" : "worker";
    }

    /**
     * A new version of a secret, config or image is an update of that name. Changes to superseded versions, and to the
     * nodes that keep an image, produce no event.
     */
    private Optional<Event> ofObject(String id) {
        Optional<NamedObject> old = before.object(id).filter(object -> !object.getSuperseded());
        Optional<NamedObject> current = after.object(id).filter(object -> !object.getSuperseded());
        String type = current.or(() -> old).map(NamedObject::getKindCase).map(EventDeriver::type).orElse("");
        // A removed network is only marked as superseded until its last task has stopped.
        boolean removedNetwork = old.filter(NamedObject::hasNetwork).isPresent();
        if (type.isEmpty() || (current.isEmpty() && after.object(id).isPresent() && !removedNetwork)) {
            return Optional.empty();
        }
        if (old.isPresent() && current.filter(NamedObject::hasImage).isPresent()) {
            return Optional.empty();
        }
        boolean isUpdate = current.isPresent()
                && before.objectNamed(current.get().getKindCase(), current.get().getName()).isPresent();
        return isUpdate
                ? Optional.of(event(type, UPDATE, id, nameAttributes(current.get().getName())))
                : createOrRemoveEvent(type, id, old.map(NamedObject::getName), current.map(NamedObject::getName));
    }

    /** Reports a new certificate, one that is close to its expiry, and a change of the kind of problem. */
    private Optional<Event> ofCertificate(String id) {
        return after.object(id).filter(NamedObject::hasCertificate).flatMap(object -> {
            DomainCertificate old =
                    before.object(id).map(NamedObject::getCertificate).orElseGet(DomainCertificate::getDefaultInstance);
            DomainCertificate current = object.getCertificate();
            ServerCertificate certificate = current.getCurrent();
            Map<String, String> attributes = nameAttributes(object.getName());
            boolean issued = certificate.hasNotAfter() && !(certificate.getPem().equals(old.getCurrent().getPem())
                    && certificate.getSource().equals(old.getCurrent().getSource()));
            if (issued || (certificate.getExpiring() && !old.getCurrent().getExpiring())) {
                attributes.put("certificate", issued ? "issued" : "expiring");
                attributes.put("expires", Timestamps.toString(certificate.getNotAfter()));
            }
            putIfChanged(attributes, "problem", problemCode(old), problemCode(current));
            if (attributes.containsKey("problem.new") && current.hasProblem()) {
                attributes.put("problem.message", current.getProblem().getMessage());
            }
            return attributes.size() > 1
                    ? Optional.of(event("domain", UPDATE, object.getName(), attributes))
                    : Optional.empty();
        });
    }

    /** Reports a new kind of problem, a volume that has shrunk, and some backups. */
    private Optional<Event> ofBackups(String id) {
        Optional<NamedObject> old = before.object(id);
        Optional<NamedObject> current = after.object(id);
        return current.or(() -> old).filter(NamedObject::hasVolumeBackups).flatMap(object -> {
            Map<String, String> attributes = nameAttributes(object.getName());
            putIfChanged(attributes, "problem", backupProblemCode(old), backupProblemCode(current));
            VolumeShrinkage shrinkage = object.getVolumeBackups().getShrinkage();
            if (old.filter(was -> !was.getVolumeBackups().getShrinkage().equals(shrinkage)).isPresent()) {
                attributes.put("shrank.message", shrinkage.getMessage());
                attributes.put("shrank.snapshot", shrinkage.getBefore().getId());
            }
            if (attributes.size() > 1) {
                current.map(NamedObject::getVolumeBackups).filter(VolumeBackups::hasProblem)
                        .ifPresent(backups -> attributes.put("problem.message", backups.getProblem().getMessage()));
            }
            addBackupRun(attributes, old.orElseGet(NamedObject::getDefaultInstance).getVolumeBackups().getStatus(),
                    object.getVolumeBackups().getStatus());
            return attributes.size() > 1
                    ? Optional.of(event("volume", UPDATE, object.getName(), attributes))
                    : Optional.empty();
        });
    }

    /** Notes each failure, and the start and end of a backup outside the schedule. The others may be too numerous. */
    private static void addBackupRun(Map<String, String> attributes, ScheduleStatus old, ScheduleStatus current) {
        current.getRunsList().reversed().stream()
                .filter(run -> (!run.hasDue() || hasFailed(run)) && !old.getRunsList().contains(run))
                // A failure matters more than a run that starts at the same time.
                .max(Comparator.comparing(EventDeriver::hasFailed))
                .ifPresent(run -> {
                    attributes.put("backup", switch (run.getState()) {
                        case SUCCEEDED -> "succeeded";
                        case FAILED -> "failed";
                        case INTERRUPTED -> "interrupted";
                        case RUNNING, STATE_UNSPECIFIED, UNRECOGNIZED -> "started";
                    });
                    if (!run.getError().isEmpty()) {
                        attributes.put("backup.error", run.getError());
                    }
                });
    }

    private static boolean hasFailed(ScheduledRun run) {
        return run.getState() == ScheduledRun.State.FAILED;
    }

    private static String backupProblemCode(Optional<NamedObject> record) {
        return record.map(NamedObject::getVolumeBackups).filter(VolumeBackups::hasProblem)
                .map(backups -> "backup-" + BackupPolicies.describe(backups.getProblem())).orElse("none");
    }

    /** Reports the start and the end of a move or restore, for each of its volumes. */
    private List<Event> ofMove(String id) {
        VolumeMove move = after.object(id).map(NamedObject::getVolumeMove).orElseGet(VolumeMove::getDefaultInstance);
        String state = moveState(move);
        if (before.object(id).filter(old -> moveState(old.getVolumeMove()).equals(state)).isPresent()) {
            return List.of();
        }
        List<Event> events = new ArrayList<>();
        for (String volume : move.getVolumesList()) {
            Map<String, String> attributes = nameAttributes(volume);
            attributes.put(move.hasRestore() ? "restore" : "move", state);
            after.node(move.getSourceNodeId()).ifPresent(node -> attributes.put("from", node.getName()));
            after.node(move.getTargetNodeId()).ifPresent(node -> attributes.put("to", node.getName()));
            if (move.getPhase() == VolumeMove.Phase.CANCELLED) {
                attributes.put("message", move.getMessage());
            }
            events.add(event("volume", UPDATE, volume, attributes));
        }
        return List.copyOf(events);
    }

    private static String moveState(VolumeMove move) {
        return switch (move.getPhase()) {
            case COMPLETED -> "completed";
            case CANCELLED -> "cancelled";
            default -> "started";
        };
    }

    private static String problemCode(DomainCertificate record) {
        return record.hasProblem() ? ServiceDomain.problemCode(record.getProblem().getKind()) : "none";
    }

    /** Returns the event type; empty for kinds that users do not see as swarm objects. */
    private static String type(KindCase kind) {
        return switch (kind) {
            case SECRET -> "secret";
            case CONFIG -> "config";
            case NETWORK -> "network";
            case IMAGE -> "image";
            case VOLUME, VOLUME_MOVE, VOLUME_BACKUPS, REGISTRY_LOGIN, STACK, CERTIFICATE, ACME_ACCOUNT,
                    INTERNAL_AUTHORITY, RECEIVER, NOTIFICATION, NOTIFICATION_LEDGER, KIND_NOT_SET -> "";
        };
    }

    private Optional<Event> createOrRemoveEvent(String type, String id, Optional<String> old,
            Optional<String> current) {
        return current.isPresent()
                ? Optional.of(event(type, CREATE, id, nameAttributes(current.get())))
                : old.map(name -> event(type, REMOVE, id, nameAttributes(name)));
    }

    private static Map<String, String> nameAttributes(String name) {
        Map<String, String> attributes = new TreeMap<>();
        attributes.put("name", name);
        return attributes;
    }

    private static void putIfChanged(Map<String, String> attributes, String key, String old, String current) {
        if (!old.equals(current)) {
            attributes.put(key + ".old", old);
            attributes.put(key + ".new", current);
        }
    }

    private Event event(String type, String action, String id, Map<String, String> attributes) {
        if (!author.isEmpty()) {
            attributes.put("by", author);
        }
        Event.Builder event = Event.newBuilder().setType(type).setAction(action).setId(id);
        attributes.forEach((key, value) -> event.addAttributes(Label.newBuilder().setKey(key).setValue(value)));
        return event.build();
    }
}
