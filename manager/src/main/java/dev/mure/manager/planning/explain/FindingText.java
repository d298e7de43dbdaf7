package dev.mure.manager.planning.explain;

import com.google.protobuf.util.Durations;
import com.google.protobuf.util.Timestamps;
import dev.mure.features.ProtoTime;
import dev.mure.manager.planning.EffectiveTaskState;
import dev.mure.manager.planning.NodeUnavailability;
import dev.mure.manager.planning.PlacementFailure;
import dev.mure.manager.planning.judging.Verdicts;
import dev.mure.manager.planning.schedule.ScheduledRuns;
import dev.mure.manager.planning.scheduler.FailingNodes;
import dev.mure.manager.planning.scheduler.RejectedNode;
import dev.mure.manager.planning.scheduler.ResourceShortage;
import dev.mure.manager.state.history.LostHistory;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.node.template.GoDuration;
import dev.mure.v1.Explanation;
import dev.mure.v1.Node;
import dev.mure.v1.RefusedAgent;
import dev.mure.v1.Revision;
import dev.mure.v1.RolloutFailure;
import dev.mure.v1.Service;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Renders findings as human-readable explanations. All text is built here, except the advice ({@link Remediation}) and
 * messages that listings show too.
 */
final class FindingText {

    /** Limits the details so that one explanation fits on a screen. */
    private static final int MAX_DETAILS = 6;

    private final ClusterState state;
    private final long nowMillis;
    private final TaskProblem taskProblems;
    private final Remediation remediation;
    private final RootCauses rootCauses;

    FindingText(ClusterState state, long nowMillis, RootCauses rootCauses) {
        this.state = state;
        this.nowMillis = nowMillis;
        this.taskProblems = new TaskProblem(state);
        this.remediation = new Remediation(state);
        this.rootCauses = rootCauses;
    }

    Explanation render(Finding finding) {
        Cause cause = finding.cause();
        BackupCauses backups = new BackupCauses(state, nowMillis);
        Remediation.Advice advice = backups.adviseRestore(cause).orElseGet(() -> remediation.advise(cause));
        Explanation.Builder description = Explanation.newBuilder()
                .setSubject(finding.subject())
                .setId(finding.id())
                .setName(finding.name())
                .addAllOthers(finding.others())
                .setKey(ProblemKeys.of(state, finding))
                .setCause(cause.problem().code())
                .setSummary(summary(cause))
                .addAllDetails(truncate(details(cause)))
                .addAllDetails(truncate(backups.details(cause)))
                .addAllLastOutput(lastOutput(cause))
                .setStep(advice.text())
                .setCommand(advice.command())
                .setUrgency(finding.urgency())
                .addAllFollowsFrom(rootCauses.of(cause));
        rootCauses.since(cause).ifPresent(description::setSince);
        advice.action().ifPresent(description::setAction);
        if (cause instanceof Cause.Failed failed && failed.nextRetryMillis() > nowMillis) {
            description.setNextTry(Durations.fromMillis(failed.nextRetryMillis() - nowMillis));
        }
        if (cause instanceof Cause.Uncertified(var _, var view, var now) && view.hasNextAttempt()) {
            description.setNextTry(Timestamps.between(ProtoTime.toTimestamp(now), view.getNextAttempt()));
        }
        return description.build();
    }

    private String summary(Cause cause) {
        return switch (cause) {
            case Cause.Leaderless(ProblemKind _, String description) -> description;
            case Cause.HistoryLost(LostHistory lost) -> LostHistoryText.summary(lost);
            case Cause.FailingDomain failing -> FailingDomains.summary(failing);
            case Cause.DeployCertificatesExpiring expiring -> DeployCertificateCauses.summary(expiring);
            case Cause.RootNotValid(String validity) -> "its root certificate is valid only from " + validity
                    + ": a clock was wrong when it was created";
            case Cause.UnreachableManager(Node _, var since) ->
                    "its manager has been unreachable since " + since.truncatedTo(ChronoUnit.SECONDS);
            case Cause.StalledManager _ ->
                    "its manager runs but does not advance, and so does not count for the quorum";
            case Cause.ClonedNode(Node _, var refused) -> "its machine was cloned: "
                    + (refused.size() == 1 ? "another agent" : refused.size() + " other agents") + " with its identity "
                    + (refused.size() == 1 ? "is" : "are") + " refused";
            case Cause.UnavailableNode(Node _, NodeUnavailability reason) -> reason.description();
            case Cause.Draining(Node _, var tasks) ->
                    "drained, and " + tasks.size() + (tasks.size() == 1 ? " task is" : " tasks are") + " still there";
            case Cause.ConflictingRoute(Node _, var route, var networks) ->
                    route.getSubnet() + " (" + route.getInterface()
                            + ") captures traffic for other nodes"
                            + (networks.isEmpty() ? "" : " in " + namesOf("network", networks));
            case Cause.OutdatedNetwork(Node _, String network, var _) -> "network " + network
                    + " must be recreated once it is empty: its container engine blocks traffic from other"
                    + " nodes";
            case Cause.AvoidedNode(Node _, var service, Task _) ->
                    "avoided by " + service.getName() + " for a while: it fails there repeatedly";
            case Cause.Unschedulable(ProblemKind _, Task task, var _) -> task.getStatus().getError();
            case Cause.DataUnavailable(Task task, var _) -> task.getStatus().getError();
            case Cause.DataInUse(Task task, var _) -> taskProblems.dataWaitReason(task).orElseThrow();
            case Cause.Moving(var move) -> new MoveCauses(state).summary(move);
            case Cause.NodeDown(Task task) -> taskProblems.describe(task);
            case Cause.RunBlocked(Task task) ->
                    "the run has not started: " + ScheduledRuns.describeBlocking(state, task);
            case Cause.RunTimedOut(var _, String error) -> "the run " + error;
            case Cause.RunOverdue overdue -> RunCauses.summary(overdue);
            case Cause.NotBackedUp failed -> BackupCauses.summary(failed);
            case Cause.Failed(ProblemKind _, Task task, int consecutiveRestarts, long _) ->
                    TaskProblem.describeExit(task).isEmpty()
                            ? task.getStatus().getError().isEmpty()
                                    ? TaskProblem.PREDECESSOR_PRUNED
                                    : task.getStatus().getError()
                            : TaskProblem.describeExit(task) + repeatSuffix(task, consecutiveRestarts);
            case Cause.NotRestarted(Task task) -> taskProblems.describe(task);
            case Cause.FailingReceiver failing -> ReceiverCauses.summary(failing);
            case Cause.ProbeRedirected redirected -> HealthCheckCauses.summary(redirected);
            case Cause.SlowStart(Task task) ->
                    startPhase(task) + " on " + nodeName(task.getNodeId()) + " for " + timeInState(task);
            case Cause.RolloutStopped stopped when stopped.problem() == ProblemKind.UPDATE_JUDGED_BAD ->
                    "the update completed, but " + stopped.rollout().getVerdict().getSummary();
            case Cause.RolloutStopped(ProblemKind problem, var _, var rollout) -> problem == ProblemKind.ROLLED_BACK
                    ? "rolled back to revision " + rollout.getToRevision() + ": "
                            + (Verdicts.isVerdict(rollout.getFailure())
                                    ? ""
                                    : "revision " + rollout.getFromRevision() + " failed: ")
                            + rollout.getFailure().getError()
                    : new PauseText(state, nowMillis).describe(rollout);
            case Cause.Deployment deployment -> DeploymentCauses.summary(deployment);
            case Cause.UnfinishedImport unfinished -> ImportCauses.summary(unfinished);
            case Cause.ImageUnreachable image -> ImageCauses.summary(image);
            case Cause.Uncertified domain -> DomainCauses.summary(domain);
            case Cause.DomainsUnsupported unsupported -> DomainCauses.summary(unsupported);
            case Cause.NotListening refused -> RefusedDomains.summary(refused);
            case Cause.ClosedDomainPort(var port) -> port.describe();
            case Cause.ClosedPort(var _, var port) -> port.describe();
            case Cause.NoEligibleNodes(ProblemKind _, var _, String reason) -> "no task: " + reason;
            case Cause.RemovalPending(var _, var tasks) -> "removed, and " + tasks.size()
                    + (tasks.size() == 1 ? " task has" : " tasks have") + " not stopped yet";
        };
    }

    /** A rejected task never ran, so nothing crashed. */
    private static String repeatSuffix(Task failed, int consecutiveRestarts) {
        if (consecutiveRestarts <= 1) {
            return "";
        }
        return failed.getStatus().getState() == TaskState.TASK_STATE_REJECTED
                ? "; " + consecutiveRestarts + " attempts in a row"
                : "; " + TaskProblem.describeCrashLoop(consecutiveRestarts);
    }

    /** Includes the addresses, because a clone usually has the original's host name. */
    private static List<String> cloneDetails(Node node, List<RefusedAgent> refused) {
        List<String> details = new ArrayList<>();
        details.add("the node belongs to the agent on "
                + machine(node.getDescription().getHostname(), node.getDescription().getTrafficAddress()));
        for (RefusedAgent agent : refused) {
            details.add("refused: agent " + agent.getId() + " on " + machine(agent.getHostname(), agent.getAddress()));
        }
        return details;
    }

    private static String machine(String hostname, String address) {
        return address.isEmpty() ? hostname : hostname + " (" + address + ")";
    }

    private List<String> details(Cause cause) {
        return switch (cause) {
            case Cause.HistoryLost(LostHistory lost) -> LostHistoryText.details(lost);
            case Cause.FailingDomain _,Cause.ProbeRedirected _ -> List.of();
            case Cause.Leaderless _,Cause.UnreachableManager _,Cause.ConflictingRoute _,Cause.NoEligibleNodes _,Cause.DataUnavailable _,Cause.NodeDown _,Cause.SlowStart _ ->
                    List.of();
            case Cause.StalledManager _,Cause.FailingReceiver _,Cause.Moving _ -> List.of();
            case Cause.ClonedNode(Node node, var refused) -> cloneDetails(node, refused);
            case Cause.DataInUse(Task _, var blocker) -> List.of(describeRemaining(blocker.task()));
            case Cause.RunBlocked(Task task) -> List.of(describeRemaining(task));
            case Cause.RunTimedOut(var job, var _) -> List.of(fullLogHint(job));
            case Cause.RunOverdue(var job) -> List.of(fullLogHint(job));
            case Cause.NotBackedUp _ -> List.of();
            case Cause.UnavailableNode(Node node, NodeUnavailability _) -> waitingTaskDetails(node);
            case Cause.ClosedPort(var _, var port) -> port.nodes().size() == 1
                    ? List.of()
                    : port.nodes().stream().map(failure -> failure.node().getName() + ": " + failure.reason()).toList();
            case Cause.DeployCertificatesExpiring expiring -> DeployCertificateCauses.details(expiring);
            case Cause.RootNotValid _ ->
                    List.of("nodes still trust each other; curl and other programs don't trust managers");
            case Cause.Draining(Node _, var tasks) -> tasks.stream()
                    .map(remaining -> SlotName.of(state, remaining.task()) + ": " + remaining.reason()
                            + remaining.blockedBy().map(blockedBy -> ": " + summary(blockedBy)).orElse(""))
                    .toList();
            case Cause.OutdatedNetwork(Node _, String _, var tasks) -> List.of("attached: " + (tasks.isEmpty()
                    ? "containers that are not tasks"
                    : String.join(", ", truncate(tasks.stream().map(task -> SlotName.of(state, task)).toList()))));
            case Cause.AvoidedNode(Node _, var _, Task failed) ->
                    List.of(SlotName.of(state, failed) + ": " + failed.getStatus().getError());
            case Cause.Unschedulable(ProblemKind _, Task _, var rejected) -> truncate(
                    rejected.stream().sorted(Comparator.comparing(candidate -> candidate.node().getName())).toList(),
                    this::describeRejection);
            case Cause.Failed(ProblemKind problem, Task task, int _, long _) -> attemptDetails(problem, task);
            case Cause.NotRestarted(Task task) ->
                    Stream.concat(attemptDetails(FailureClassifier.classify(task), task).stream(),
                            fullLogHint(task).stream()).toList();
            case Cause.RolloutStopped(ProblemKind _, var _, var rollout) ->
                    rollout.hasFailure() && !rollout.getFailure().getNodeName()
                            .isEmpty() ? List.of("failed on " + rollout.getFailure().getNodeName()) : List.of();
            case Cause.Deployment deployment -> DeploymentCauses.details(deployment);
            case Cause.UnfinishedImport _ -> List.of();
            case Cause.ImageUnreachable image -> ImageCauses.details(image);
            case Cause.Uncertified domain -> DomainCauses.details(domain);
            case Cause.ClosedDomainPort _,Cause.DomainsUnsupported _,Cause.NotListening _ -> List.of();
            case Cause.RemovalPending(var _, var tasks) -> tasks.stream().map(this::describeRemaining).toList();
        };
    }

    private static String namesOf(String kind, List<String> names) {
        return kind + (names.size() == 1 ? " " : "s ") + String.join(", ", names);
    }

    private static List<String> lastOutput(Cause cause) {
        return switch (cause) {
            case Cause.Failed(ProblemKind _, Task task, int _, long _) -> task.getStatus().getLastOutputList();
            case Cause.NotRestarted(Task task) -> task.getStatus().getLastOutputList();
            case Cause.AvoidedNode(Node _, var _, Task task) -> task.getStatus().getLastOutputList();
            case Cause.Deployment deployment -> lastOutput(deployment.rollout().getFailure());
            case Cause.RolloutStopped(ProblemKind problem, var _, var rollout) -> switch (problem) {
                case UPDATE_FAILED, UPDATE_STUCK, ROLLED_BACK -> lastOutput(rollout.getFailure());
                default -> List.of();
            };
            default -> List.of();
        };
    }

    private static List<String> lastOutput(RolloutFailure failure) {
        return failure.getLastOutputList();
    }

    private static List<String> truncate(List<String> lines) {
        return truncate(lines, line -> line);
    }

    /** Formats only the items that are shown, because there may be hundreds. */
    private static <T> List<String> truncate(List<T> items, Function<T, String> description) {
        int shown = items.size() <= MAX_DETAILS ? items.size() : MAX_DETAILS - 1;
        List<String> lines = new ArrayList<>(items.subList(0, shown).stream().map(description).toList());
        if (shown < items.size()) {
            lines.add("and " + (items.size() - shown) + " more");
        }
        return lines;
    }

    /** Returns, for example, {@code n1: needs 64GiB of memory, 7.5GiB left}. */
    private String describeRejection(RejectedNode rejected) {
        Node node = rejected.node();
        String reason = switch (rejected.failure()) {
            case RESOURCES ->
                    rejected.shortages().stream().map(ResourceShortage::describe).collect(Collectors.joining("; "));
            case NOT_AVAILABLE ->
                    NodeUnavailability.of(node).map(NodeUnavailability::description).orElse("not available");
            case OLDER_AGENT -> "its agent is older: " + version(node);
            case VOLUME_OUTDATED -> "its volume is outdated there";
            case VOLUME_MOVING -> "its volume is being moved or restored there";
            case VOLUME -> "a volume of that name is being removed there";
            case DATA_IN_USE -> "a task of a removed service is still stopping on its data there";
            case MAX_REPLICAS -> "it already has the service's maximum replicas per node";
            case CONSTRAINTS, PLATFORM, UNSUPPORTED, DEVICE, HOST_PORT, NETWORK, ADDRESS ->
                    String.join("; ", rejected.reasons());
        };
        boolean alsoViolatesConstraints = rejected.failure() != PlacementFailure.CONSTRAINTS
                && rejected.permanentFailure().filter(PlacementFailure.CONSTRAINTS::equals).isPresent();
        return node.getName() + ": " + reason
                + (alsoViolatesConstraints ? "; it does not meet the constraints either" : "");
    }

    private static String version(Node node) {
        String version = node.getDescription().getMureVersion();
        return version.isEmpty() ? "it does not report its version" : "Mure " + version;
    }

    /** Points to the full log of a failed job, because its last lines are often only the end of a stack trace. */
    private Optional<String> fullLogHint(Task task) {
        return state.service(task.getServiceId()).filter(Service::hasJob).map(FindingText::fullLogHint);
    }

    private static String fullLogHint(Service job) {
        return "full log: mure service logs " + job.getName();
    }

    /** Lists how often the slot failed on each node, and further details on this kind of failure. */
    private List<String> attemptDetails(ProblemKind problem, Task failed) {
        List<String> lines = new ArrayList<>();
        Map<String, Integer> byNode = new TreeMap<>();
        for (Task task : state.tasksOfSlot(failed.getServiceId(), failed.getSlot())) {
            if (task.getRevision() == failed.getRevision() && !TaskProblem.describeExit(task).isEmpty()) {
                byNode.merge(nodeName(task.getNodeId()), 1, Integer::sum);
            }
        }
        if (!byNode.isEmpty()) {
            lines.add("tried on " + byNode.entrySet()
                    .stream()
                    .map(entry -> entry.getKey() + (entry.getValue() > 1 ? " (" + entry.getValue() + " times)" : ""))
                    .collect(Collectors.joining(", ")));
        }
        if (problem == ProblemKind.OUT_OF_MEMORY) {
            lines.add(memoryDetail(failed));
        }
        if (problem == ProblemKind.PROGRAM_KILLED) {
            lines.add("exit code 137 is SIGKILL: it was killed, or the machine ran out of memory");
        }
        FailingNodes.of(state, failed.getServiceId(), failed.getRevision(), nowMillis)
                .stream()
                .sorted()
                .map(node -> nodeName(node) + " is avoided for a while: the service fails there repeatedly")
                .forEach(lines::add);
        return lines;
    }

    private String memoryDetail(Task failed) {
        long limit = state.revision(failed.getServiceId(), failed.getRevision())
                .map(Revision::getTask)
                .map(spec -> spec.getResources().getLimits().getMemoryBytes())
                .orElse(0L);
        return limit > 0
                ? "its limit is " + new ResourceShortage(ResourceShortage.Resource.MEMORY, limit, 0).format(limit)
                : "it has no limit, so its machine ran out of memory";
    }

    private List<String> waitingTaskDetails(Node node) {
        List<String> waiting = state.tasksOnNode(node.getId())
                .stream()
                .filter(task -> TaskStates.isDesired(task) && EffectiveTaskState.isLost(state, task))
                .map(task -> SlotName.of(state, task))
                .toList();
        return waiting.isEmpty() ? List.of() : List.of("waiting for it: " + String.join(", ", truncate(waiting)));
    }

    private String describeRemaining(Task task) {
        String name =
                SlotName.of(state, task) + (task.getNodeId().isEmpty() ? "" : " on " + nodeName(task.getNodeId()));
        return name + ": " + (EffectiveTaskState.isLost(state, task) ? "its node is down" : "is stopping");
    }

    private String startPhase(Task task) {
        if (TaskStates.isBefore(task.getStatus().getState(), TaskState.TASK_STATE_READY)) {
            return "being prepared";
        }
        return taskProblems.hasHealthCheck(task) ? "waiting for its health check" : "starting";
    }

    private String timeInState(Task task) {
        return GoDuration.formatRemaining(nowMillis - task.getStatus().getClockMillis());
    }

    private String nodeName(String id) {
        return state.node(id).map(Node::getName).orElse(id);
    }
}
