package dev.mure.manager.planning.explain;

import com.google.protobuf.util.Durations;
import dev.mure.manager.planning.NodeUnavailability;
import dev.mure.manager.planning.PlacementFailure;
import dev.mure.manager.planning.EffectiveTaskState;
import dev.mure.manager.planning.scheduler.FailingNodes;
import dev.mure.manager.planning.scheduler.RejectedNode;
import dev.mure.manager.planning.scheduler.ResourceShortage;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.spec.TimeText;
import dev.mure.v1.Explanation;
import dev.mure.v1.Node;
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
    private static final int MOST_DETAILS = 6;

    private final ClusterState state;
    private final long nowMillis;
    private final TaskProblem troubles;
    private final Remediation steps;
    private final RootCauses origins;

    FindingText(ClusterState state, long nowMillis, RootCauses origins) {
        this.state = state;
        this.nowMillis = nowMillis;
        this.troubles = new TaskProblem(state);
        this.steps = new Remediation(state);
        this.origins = origins;
    }

    Explanation of(Finding finding) {
        Cause cause = finding.cause();
        Remediation.Step step = steps.of(cause);
        Explanation.Builder words = Explanation.newBuilder()
                .setSubject(finding.subject())
                .setId(finding.id())
                .setName(finding.name())
                .addAllOthers(finding.others())
                .setCause(cause.trouble().code())
                .setSummary(summary(cause))
                .addAllDetails(shortened(details(cause)))
                .addAllLastOutput(lastOutput(cause))
                .setStep(step.words())
                .setCommand(step.command())
                .setUrgency(finding.urgency())
                .addAllFollowsFrom(origins.of(cause));
        origins.since(cause).ifPresent(words::setSince);
        step.action().ifPresent(words::setAction);
        if (cause instanceof Cause.Failed failed && failed.nextMillis() > nowMillis) {
            words.setNextTry(Durations.fromMillis(failed.nextMillis() - nowMillis));
        }
        return words.build();
    }

    private String summary(Cause cause) {
        return switch (cause) {
            case Cause.Leaderless(ProblemKind _, String words) -> words;
            case Cause.RootOutOfTime(String dates) -> "its root certificate is good from " + dates
                    + " and not now: a clock was wrong when it was made";
            case Cause.SilentManager(Node _, var since) ->
                    "its manager does not answer since " + since.truncatedTo(ChronoUnit.SECONDS);
            case Cause.ClosedNode(Node _, NodeUnavailability why) -> why.words();
            case Cause.Draining(Node _, var tasks) ->
                    "drained, and " + tasks.size() + (tasks.size() == 1 ? " task is" : " tasks are") + " still there";
            case Cause.Detour(Node _, var way, var networks) -> way.getSubnet() + " (" + way.getInterface()
                    + ") takes what is meant for other nodes"
                    + (networks.isEmpty() ? "" : " in " + namesOf("network", networks));
            case Cause.OutdatedNetwork(Node _, String network, var _) -> "network " + network
                    + " has to be made anew, as soon as nothing is in it: its container engine closes it to other nodes";
            case Cause.AvoidedNode(Node _, var service, Task _) ->
                    "avoided by " + service.getName() + " for a while: it fails there again and again";
            case Cause.Unplaced(ProblemKind _, Task task, var _) -> task.getStatus().getError();
            case Cause.DataAway(Task task, var _) -> task.getStatus().getError();
            case Cause.DataInUse(Task task, var _) -> troubles.waitsForData(task).orElseThrow();
            case Cause.NodeAway(Task task) -> troubles.of(task);
            case Cause.Failed(ProblemKind _, Task task, int inARow, long _) -> TaskProblem.end(task).isEmpty()
                    ? task.getStatus().getError().isEmpty() ? TaskProblem.FORGOTTEN : task.getStatus().getError()
                    : TaskProblem.end(task) + repeats(task, inARow);
            case Cause.GivenUp(Task task) -> troubles.of(task);
            case Cause.Slow(Task task) -> doing(task) + " on " + nodeName(task.getNodeId()) + " for " + since(task);
            case Cause.Stopped(ProblemKind trouble, var _, var rollout) -> trouble == ProblemKind.ROLLED_BACK
                    ? "rolled back to revision " + rollout.getToRevision() + ": revision " + rollout.getFromRevision()
                            + " failed: " + rollout.getFailure().getError()
                    : new PauseText(state, nowMillis).why(rollout);
            case Cause.Deployment deployment -> DeploymentCauses.summary(deployment);
            case Cause.ClosedPort(var _, var port) -> port.words();
            case Cause.Nowhere(ProblemKind _, var _, String why) -> "no task: " + why;
            case Cause.Remains(var _, var tasks) -> "removed, and " + tasks.size()
                    + (tasks.size() == 1 ? " task has" : " tasks have") + " not ended yet";
        };
    }

    /** A rejected task never ran, so nothing crashed. */
    private static String repeats(Task failed, int inARow) {
        if (inARow <= 1) {
            return "";
        }
        return failed.getStatus().getState() == TaskState.TASK_STATE_REJECTED
                ? "; " + inARow + " attempts in a row"
                : "; " + TaskProblem.crashLoop(inARow);
    }

    private List<String> details(Cause cause) {
        return switch (cause) {
            case Cause.Leaderless _,Cause.SilentManager _,Cause.Detour _,Cause.Nowhere _,Cause.DataAway _,Cause.NodeAway _,Cause.Slow _ ->
                    List.of();
            case Cause.DataInUse(Task _, var blocker) -> List.of(remaining(blocker.task()));
            case Cause.ClosedNode(Node node, NodeUnavailability _) -> bound(node);
            case Cause.ClosedPort(var _, var port) -> port.nodes().size() == 1
                    ? List.of()
                    : port.nodes().stream().map(at -> at.node().getName() + ": " + at.reason()).toList();
            case Cause.RootOutOfTime _ -> List.of("nodes go on to trust each other; curl and other programs don't trust"
                    + " managers");
            case Cause.Draining(Node _, var tasks) -> tasks.stream()
                    .map(staying -> SlotName.of(state, staying.task()) + ": " + staying.why()
                            + staying.behind().map(behind -> ": " + summary(behind)).orElse(""))
                    .toList();
            case Cause.OutdatedNetwork(Node _, String _, var tasks) -> List.of("in it: " + (tasks.isEmpty()
                    ? "containers that are no tasks"
                    : String.join(", ", shortened(tasks.stream().map(task -> SlotName.of(state, task)).toList()))));
            case Cause.AvoidedNode(Node _, var _, Task failed) ->
                    List.of(SlotName.of(state, failed) + ": " + failed.getStatus().getError());
            case Cause.Unplaced(ProblemKind _, Task _, var refusing) -> shortened(
                    refusing.stream().sorted(Comparator.comparing(refused -> refused.node().getName())).toList(),
                    this::refusal);
            case Cause.Failed(ProblemKind trouble, Task task, int _, long _) -> tries(trouble, task);
            case Cause.GivenUp(Task task) ->
                    Stream.concat(tries(FailureClassifier.of(task), task).stream(), wholeLog(task).stream()).toList();
            case Cause.Stopped(ProblemKind _, var _, var rollout) ->
                    rollout.hasFailure() && !rollout.getFailure().getNodeName()
                            .isEmpty() ? List.of("failed on " + rollout.getFailure().getNodeName()) : List.of();
            case Cause.Deployment deployment -> DeploymentCauses.details(deployment);
            case Cause.Remains(var _, var tasks) -> tasks.stream().map(this::remaining).toList();
        };
    }

    private static String namesOf(String kind, List<String> names) {
        return kind + (names.size() == 1 ? " " : "s ") + String.join(", ", names);
    }

    private static List<String> lastOutput(Cause cause) {
        return switch (cause) {
            case Cause.Failed(ProblemKind _, Task task, int _, long _) -> task.getStatus().getLastOutputList();
            case Cause.GivenUp(Task task) -> task.getStatus().getLastOutputList();
            case Cause.AvoidedNode(Node _, var _, Task task) -> task.getStatus().getLastOutputList();
            case Cause.Deployment deployment -> lastOutput(deployment.rollout().getFailure());
            case Cause.Stopped(ProblemKind trouble, var _, var rollout) -> switch (trouble) {
                case UPDATE_FAILED, UPDATE_STUCK, ROLLED_BACK -> lastOutput(rollout.getFailure());
                default -> List.of();
            };
            default -> List.of();
        };
    }

    private static List<String> lastOutput(RolloutFailure failure) {
        return failure.getLastOutputList();
    }

    private static List<String> shortened(List<String> lines) {
        return shortened(lines, line -> line);
    }

    /** Formats only the items that are shown, because there may be hundreds. */
    private static <T> List<String> shortened(List<T> all, Function<T, String> words) {
        int shown = all.size() <= MOST_DETAILS ? all.size() : MOST_DETAILS - 1;
        List<String> lines = new ArrayList<>(all.subList(0, shown).stream().map(words).toList());
        if (shown < all.size()) {
            lines.add("and " + (all.size() - shown) + " more");
        }
        return lines;
    }

    /** Returns, for example, {@code n1: needs 64GiB of memory, 7.5GiB left}. */
    private String refusal(RejectedNode refusing) {
        Node node = refusing.node();
        String why = switch (refusing.obstacle()) {
            case RESOURCES -> refusing.shortages().stream().map(ResourceShortage::words).collect(Collectors.joining("; "));
            case NOT_AVAILABLE -> NodeUnavailability.of(node).map(NodeUnavailability::words).orElse("not available");
            case OLDER_AGENT -> "its agent is older: " + version(node);
            case VOLUME -> "a volume of that name is being removed there";
            case DATA_IN_USE -> "a task of a removed service is still stopping on its data there";
            case MAX_REPLICAS -> "it has as many tasks of the service as it may have";
            case CONSTRAINTS, PLATFORM, UNSUPPORTED, HOST_PORT, NETWORK, ADDRESS ->
                    String.join("; ", refusing.reasons());
        };
        boolean constrained = refusing.obstacle() != PlacementFailure.CONSTRAINTS
                && refusing.lasting().filter(PlacementFailure.CONSTRAINTS::equals).isPresent();
        return node.getName() + ": " + why + (constrained ? "; it does not meet the constraints either" : "");
    }

    private static String version(Node node) {
        String version = node.getDescription().getMureVersion();
        return version.isEmpty() ? "it does not say its version" : "Mure " + version;
    }

    /** Points to the full log of a failed job, because its last lines are often only the end of a stack trace. */
    private Optional<String> wholeLog(Task task) {
        return state.service(task.getServiceId()).filter(Service::hasJob)
                .map(job -> "whole log: mure service logs " + job.getName());
    }

    /** Lists how often the slot failed on each node, and further details on this kind of failure. */
    private List<String> tries(ProblemKind trouble, Task failed) {
        List<String> lines = new ArrayList<>();
        Map<String, Integer> byNode = new TreeMap<>();
        for (Task task : state.tasksOfSlot(failed.getServiceId(), failed.getSlot())) {
            if (task.getRevision() == failed.getRevision() && !TaskProblem.end(task).isEmpty()) {
                byNode.merge(nodeName(task.getNodeId()), 1, Integer::sum);
            }
        }
        if (!byNode.isEmpty()) {
            lines.add("tried on " + byNode.entrySet()
                    .stream()
                    .map(tried -> tried.getKey() + (tried.getValue() > 1 ? " (" + tried.getValue() + " times)" : ""))
                    .collect(Collectors.joining(", ")));
        }
        if (trouble == ProblemKind.OUT_OF_MEMORY) {
            lines.add(memory(failed));
        }
        if (trouble == ProblemKind.PROGRAM_KILLED) {
            lines.add("exit code 137 is SIGKILL: somebody sent it, or the machine ran out of memory");
        }
        FailingNodes.of(state, failed.getServiceId(), failed.getRevision(), nowMillis)
                .stream()
                .sorted()
                .map(node -> nodeName(node) + " is avoided for a while: the service fails there again and again")
                .forEach(lines::add);
        return lines;
    }

    private String memory(Task failed) {
        long limit = state.revision(failed.getServiceId(), failed.getRevision())
                .map(Revision::getTask)
                .map(spec -> spec.getResources().getLimits().getMemoryBytes())
                .orElse(0L);
        return limit > 0
                ? "its limit is " + new ResourceShortage(ResourceShortage.Resource.MEMORY, limit, 0).amount(limit)
                : "it has no limit, so its machine ran out of memory";
    }

    private List<String> bound(Node node) {
        List<String> waiting = state.tasksOnNode(node.getId())
                .stream()
                .filter(task -> TaskStates.wanted(task) && EffectiveTaskState.lost(state, task))
                .map(task -> SlotName.of(state, task))
                .toList();
        return waiting.isEmpty() ? List.of() : List.of("waiting for it: " + String.join(", ", shortened(waiting)));
    }

    private String remaining(Task task) {
        String name =
                SlotName.of(state, task) + (task.getNodeId().isEmpty() ? "" : " on " + nodeName(task.getNodeId()));
        return name + ": " + (EffectiveTaskState.lost(state, task) ? "its node is down" : "is stopping");
    }

    private String doing(Task task) {
        if (TaskStates.before(task.getStatus().getState(), TaskState.TASK_STATE_READY)) {
            return "being prepared";
        }
        return troubles.isChecked(task) ? "waiting for its health check" : "starting";
    }

    private String since(Task task) {
        return TimeText.left(nowMillis - task.getStatus().getClockMillis());
    }

    private String nodeName(String id) {
        return state.node(id).map(Node::getName).orElse(id);
    }
}
