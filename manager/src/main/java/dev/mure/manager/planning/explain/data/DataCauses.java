package dev.mure.manager.planning.explain.data;

import dev.mure.manager.planning.explain.model.Advice;
import dev.mure.manager.planning.explain.model.Cause;
import dev.mure.manager.planning.explain.model.ProblemKind;
import dev.mure.manager.planning.node.HeldNodes;
import dev.mure.manager.planning.node.NodeUnavailability;
import dev.mure.manager.planning.scheduler.ClusterCapacity;
import dev.mure.manager.planning.storage.location.BindLocator;
import dev.mure.manager.planning.storage.location.DataLocator;
import dev.mure.manager.planning.storage.location.ExcludedCopies;
import dev.mure.manager.planning.storage.location.LocalVolumes;
import dev.mure.manager.planning.storage.location.MoveUsers;
import dev.mure.manager.planning.storage.location.SplitVolumes;
import dev.mure.manager.planning.storage.location.Twins;
import dev.mure.manager.planning.storage.location.VolumeMoves;
import dev.mure.manager.planning.storage.location.VolumeRecords;
import dev.mure.manager.planning.storage.location.VolumeSurvey;
import dev.mure.manager.planning.traffic.TaskStop;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.spec.placement.Constraints;
import dev.mure.v1.ExcludedCopy;
import dev.mure.v1.Explanation;
import dev.mure.v1.NamedObject;
import dev.mure.v1.Node;
import dev.mure.v1.Placement;
import dev.mure.v1.Revision;
import dev.mure.v1.Service;
import dev.mure.v1.Task;
import dev.mure.v1.Urgency;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Advises on volumes whose data is not where their services need it. Where two nodes have data under one name, only the
 * user knows which is the real one, so the advice shows both and recommends neither.
 */
public final class DataCauses {

    private static final int MAX_COPIES = 4;
    private static final long NOTE_MILLIS = Duration.ofDays(7).toMillis();

    private final ClusterState state;
    private final VolumeSurvey survey;
    private final MoveCauses moves;
    private final DataLocator locator;
    /** The notes on split volumes by service id. Found on first use, because that visits every volume. */
    private @Nullable Map<String, List<Cause>> splits;

    public DataCauses(ClusterState state, VolumeSurvey survey) {
        this.state = state;
        this.survey = survey;
        this.moves = new MoveCauses(state);
        this.locator = new DataLocator(state);
    }

    /** True if the explanation's advice may depend on what the nodes have. */
    public static boolean needsSurvey(Explanation explanation) {
        return explanation.getCause().equals(ProblemKind.DATA_ELSEWHERE.code())
                || explanation.getCause().equals(ProblemKind.VOLUME_SPLIT.code());
    }

    /** Returns the volumes for which the advice depends on what the nodes have. */
    public static Set<String> volumesToSurvey(ClusterState state) {
        Set<String> volumes = new TreeSet<>();
        DataLocator locator = new DataLocator(state);
        for (Task task : state.unassignedTasks()) {
            locator.bindingVolumes(task).forEach((volume, nodeIds) -> {
                if (!volumes.contains(volume) && !task.getStatus().getError().isEmpty()
                        && state.node(nodeIds.first()).filter(HeldNodes::isReadyAndNotHeld).isPresent()) {
                    volumes.addAll(MoveUsers.tiedVolumes(state, volume, nodeIds.first()));
                }
            });
        }
        for (NamedObject volume : state.objects(NamedObject.KindCase.VOLUME)) {
            for (String nodeId : SplitVolumes.of(state, volume).keySet()) {
                volumes.addAll(MoveUsers.tiedVolumes(state, volume.getName(), nodeId));
            }
        }
        return volumes;
    }

    /** Recommends a move for a task that cannot run where its data is, or the outdated copy if that data is gone. */
    public Optional<Advice> adviseOnData(Task task, Optional<Node> dataNode) {
        SortedMap<String, SortedSet<String>> paths = locator.bindingDirectories(task);
        if (dataNode.isPresent() && !paths.isEmpty()) {
            return Optional.of(adviseOnDirectories(task, paths.keySet(), dataNode.get()));
        }
        SortedMap<String, SortedSet<String>> volumes = locator.bindingVolumes(task);
        if (volumes.isEmpty()) {
            return adviseOnScatteredDirectories(task, paths);
        }
        String volume = volumes.firstKey();
        if (dataNode.isEmpty()) {
            return VolumeRecords.newestOutdatedNodeId(state, volume)
                    .filter(_ -> volumes.values().stream().flatMap(Set::stream)
                            .allMatch(node -> state.node(node).isEmpty()))
                    .map(node -> new Advice("return to the outdated copy on " + nodeName(node)
                            + ", which lacks everything that was written since it was moved",
                            moves.moveCommand(volume, "", node, true)))
                    .or(() -> adviseOnScatteredData(task, volumes, paths))
                    .or(() -> adviseOnScatteredDirectories(task, paths));
        }
        Node holder = dataNode.get();
        boolean drained = holder.getAvailability() == Node.Availability.DRAIN;
        if (holder.getLeaving() || !(drained || NodeUnavailability.of(holder).isEmpty())) {
            return Optional.empty();
        }
        List<Transfer> transfers = ClusterCapacity.candidates(state).stream()
                .filter(node -> ClusterCapacity.successorsBlocker(state, node, List.of(task)).isEmpty())
                .sorted(Comparator.comparingInt(node -> state.loadOn(node.getId()).live()))
                .map(node -> new Transfer(volume, holder.getId(), node.getId())).toList();
        return adviseOnTransfers(task, transfers);
    }

    /** Mure moves no directory, so the user copies it, and then frees the task with a constraint. */
    private Advice adviseOnDirectories(Task task, Set<String> paths, Node holder) {
        Service service = state.service(task.getServiceId()).orElseThrow();
        return new Advice(
                "copy " + String.join(", ", paths) + " to another node if you need it, and keep"
                        + " the service off " + holder.getName()
                        + Advice.inComposeFile(service, "deploy.placement.constraints"),
                "mure service update -d " + ConstraintFlags.add("node.hostname!=" + holder.getName())
                        + service.getName());
    }

    private Optional<Advice> adviseOnScatteredDirectories(Task task, SortedMap<String, SortedSet<String>> paths) {
        return paths.entrySet().stream().findFirst().flatMap(path -> state.node(path.getValue().first())
                .map(holder -> adviseOnDirectories(task, Set.of(path.getKey()), holder)));
    }

    /** Recommends a move that brings one of a task's volumes to its other data. */
    private Optional<Advice> adviseOnScatteredData(Task task, SortedMap<String, SortedSet<String>> volumes,
            SortedMap<String, SortedSet<String>> paths) {
        List<SortedSet<String>> locations = new ArrayList<>(volumes.values());
        locations.addAll(paths.values());
        List<Transfer> transfers = new ArrayList<>();
        volumes.forEach((volume, sources) -> {
            for (SortedSet<String> others : locations) {
                if (Collections.disjoint(sources, others) && state.node(others.first()).isPresent()) {
                    transfers.add(new Transfer(volume, sources.first(), others.first()));
                }
            }
        });
        return adviseOnTransfers(task, transfers);
    }

    /** Recommends the first transfer that displaces nothing, or else offers the choice between two copies. */
    private Optional<Advice> adviseOnTransfers(Task task, List<Transfer> transfers) {
        for (Transfer transfer : transfers) {
            if (transfer.isPossible() && !transfer.displacesData()) {
                String target = nodeName(transfer.targetId);
                return Optional.of(transfer.isSurveyed()
                        ? new Advice("move the data to " + target, transfer.command())
                        : new Advice("check what a move of the data to " + target + " would do",
                                transfer.command() + " --plan"));
            }
        }
        return transfers.stream().filter(Transfer::displacesData).findFirst()
                .map(transfer -> offerBoth(task, transfer));
    }

    private Advice offerBoth(Task task, Transfer transfer) {
        Service service = state.service(task.getServiceId()).orElseThrow();
        List<String> released = locator.bindingVolumes(task).entrySet().stream()
                .filter(volume -> !volume.getValue().contains(transfer.targetId)).map(Map.Entry::getKey).toList();
        String keepSource = transfer.isPossible() && !transfer.isTargetInUse()
                ? transfer.command()
                : allowCommand(service, transfer.sourceId).orElse("");
        return choice("choose the data to keep", List.of(
                describe(transfer.volumes(), transfer.sourceId) + ", which " + service.getName() + " has now",
                keepLine(keepSource),
                describe(transfer.volumes(), transfer.targetId),
                keepLine(switchCommand(List.of(service), released, transfer.targetId))));
    }

    /** Returns the notes on the service's volumes that other services, or its own replicas, use in other copies. */
    public List<Cause> splitVolumes(Service service) {
        if (splits == null) {
            splits = new HashMap<>();
            for (NamedObject volume : state.objects(NamedObject.KindCase.VOLUME)) {
                Map<String, List<Service>> users = SplitVolumes.of(state, volume);
                for (Service user : users.values().stream().flatMap(List::stream).distinct().toList()) {
                    splits.computeIfAbsent(user.getId(), _ -> new ArrayList<>()).add(split(volume.getName(), users));
                }
                for (Service user : SplitVolumes.withSplitReplicas(state, volume)) {
                    splits.computeIfAbsent(user.getId(), _ -> new ArrayList<>()).add(splitReplicas(volume.getName()));
                }
            }
        }
        return splits.getOrDefault(service.getId(), List.of());
    }

    /** Notes for a week that the service has started without data that its constraints excluded. */
    public Optional<Cause> excludedCopy(Service service, long nowMillis) {
        for (Task task : state.tasksOfService(service.getId())) {
            for (String volume : LocalVolumes.of(state, task)) {
                ExcludedCopy copy =
                        ExcludedCopies.recordWithHolders(state, volume).orElseGet(NamedObject::getDefaultInstance)
                                .getVolume().getExcludedCopy();
                Node node = state.node(copy.getNodeId()).orElse(null);
                // Once the service is constrained to that node, its waiting task offers the choice.
                if (node != null && nowMillis - copy.getClockMillis() < NOTE_MILLIS && TaskStates.isLive(task)
                        && !service.hasGlobal() && VolumeRecords.holder(state, volume, node.getId()).isEmpty()
                        && state.node(task.getNodeId()).filter(Constraints.of(placement(service))::isMetBy)
                                .isPresent()) {
                    return Optional.of(new Cause(ProblemKind.VOLUME_DATA_EXCLUDED, Urgency.URGENCY_NOTE,
                            "volume " + volume + " started without its data on " + node.getName()
                                    + ", which the constraints excluded",
                            () -> new Advice("to use that data, constrain the service to " + node.getName()
                                    + Advice.inComposeFile(service, "deploy.placement.constraints")
                                    + ", and choose the copy with 'mure explain'; otherwise this note expires after a week",
                                    pinCommand(service, node))));
                }
            }
        }
        return Optional.empty();
    }

    private String pinCommand(Service service, Node node) {
        return "mure service update -d " + new ConstraintFlags(state, service).pinTo(node) + service.getName();
    }

    private Cause split(String volume, Map<String, List<Service>> usersByNode) {
        return new Cause(ProblemKind.VOLUME_SPLIT, Urgency.URGENCY_NOTE,
                "volume " + volume + " is not shared: its services use separate copies on " + usersByNode.size()
                        + " nodes",
                () -> adviseOnTwins(usersByNode).orElseGet(() -> adviseOnSplit(volume, usersByNode)));
    }

    /** Uniting the copies would leave one of two twins without a task. */
    private Optional<Advice> adviseOnTwins(Map<String, List<Service>> usersByNode) {
        List<Service> users = usersByNode.values().stream().flatMap(List::stream).distinct().toList();
        Twins twins = new Twins(state);
        return users.stream()
                .flatMap(first -> users.stream().filter(second -> twins.takeTurns(first, second))
                        .map(second -> new Advice(first.getName() + " and " + second.getName()
                                + " may not write one copy: give each its own volume; if they can share the data, set"
                                + " --share-volumes on both, and ask 'mure explain' again", "")))
                .findFirst();
    }

    private static Cause splitReplicas(String volume) {
        return new Cause(ProblemKind.VOLUME_SPLIT, Urgency.URGENCY_NOTE,
                "volume " + volume + " is not shared: the replicas use separate copies on several nodes",
                () -> new Advice("to unite it, scale the service to 0, merge the files into one copy, constrain the"
                        + " service to its node, run 'mure volume release " + volume + "', and scale it up again; if"
                        + " separate copies are intended, set a limit of replicas per node", ""));
    }

    private Advice adviseOnSplit(String volume, Map<String, List<Service>> usersByNode) {
        List<String> lines = new ArrayList<>();
        for (String nodeId : usersByNode.keySet().stream().sorted(Comparator.comparing(this::nodeName))
                .limit(MAX_COPIES).toList()) {
            List<Service> users = usersByNode.getOrDefault(nodeId, List.of());
            List<Service> others = usersByNode.values().stream().flatMap(List::stream).distinct()
                    .filter(service -> !users.contains(service)).toList();
            lines.add(describe(MoveUsers.tiedVolumes(state, volume, nodeId), nodeId) + ", used by "
                    + users.stream().map(Service::getName).collect(Collectors.joining(", ")));
            lines.add(keepLine(uniteCommand(volume, nodeId, users, others)));
        }
        return choice("to unite it, choose the data to keep", lines);
    }

    /** The other services come to the kept copy. If they would leave further data behind, that copy moves to them. */
    private String uniteCommand(String volume, String keptNodeId, List<Service> users, List<Service> others) {
        Optional<Task> tied = others.stream().flatMap(service -> state.tasksOfService(service.getId()).stream())
                .filter(task -> TaskStates.isLive(task) && hasFurtherData(task)).findFirst();
        if (tied.isEmpty()) {
            return switchCommand(others, List.of(volume), keptNodeId);
        }
        Transfer transfer = new Transfer(volume, keptNodeId, tied.get().getNodeId());
        StringBuilder stop = new StringBuilder("mure service scale");
        StringBuilder start = new StringBuilder("mure service scale");
        long stopMillis = 0;
        for (Service service : others) {
            stopMillis = Math.max(stopMillis, TaskStop.overdueMillis(state, service));
            stop.append(' ').append(service.getName()).append("=0");
            start.append(' ').append(service.getName()).append('=').append(service.getReplicated().getReplicas());
        }
        List<String> commands = new ArrayList<>();
        for (Service user : users) {
            allowCommand(user, transfer.targetId).ifPresent(commands::add);
        }
        // Scaling does not wait for the tasks to stop, and the move is refused until they have.
        commands.addAll(List.of(stop.toString(), "sleep " + Math.ceilDiv(stopMillis, 1_000), transfer.command()));
        // The services start again even if the move is refused.
        return transfer.isPossible() ? String.join(" && ", commands) + "; " + start : "";
    }

    private boolean hasFurtherData(Task task) {
        return LocalVolumes.of(state, task).size() > 1 || !new BindLocator(state).dataPaths(task).isEmpty();
    }

    /** Returns the commands that make services give up their data of the volumes for that on a node. */
    private String switchCommand(List<Service> services, List<String> volumes, String nodeId) {
        List<String> commands = new ArrayList<>();
        for (Service service : services) {
            List<String> allowed = ClusterCapacity.candidates(state).stream()
                    .filter(Constraints.of(placement(service))::isMetBy).map(Node::getId).toList();
            if (!allowed.equals(List.of(nodeId))) {
                commands.add(pinCommand(service, state.node(nodeId).orElseThrow()));
            }
        }
        commands.add("mure volume release " + String.join(" ", volumes));
        return String.join(" && ", commands);
    }

    /** Returns the command that lets a service run on a node; empty if no constraint prevents that. */
    private Optional<String> allowCommand(Service service, String nodeId) {
        return state.node(nodeId).map(new ConstraintFlags(state, service)::allow).filter(flags -> !flags.isEmpty())
                .map(flags -> "mure service update -d " + flags + service.getName());
    }

    private Placement placement(Service service) {
        return state.currentRevision(service).orElseGet(Revision::getDefaultInstance).getTask().getPlacement();
    }

    private String describe(Set<String> volumes, String nodeId) {
        return "on " + nodeName(nodeId) + ": " + volumes.stream()
                .map(volume -> volume + " (" + survey.describe(volume, nodeId) + ")").collect(Collectors.joining(", "));
    }

    private static String keepLine(String command) {
        return command.isEmpty() ? "  to keep it, copy it by hand: it cannot be moved" : "  to keep it: " + command;
    }

    private static Advice choice(String text, List<String> lines) {
        return new Advice(text + ": 'mure explain' has a command for each copy, and none deletes the other", "",
                Optional.empty(), lines);
    }

    private String nodeName(String nodeId) {
        return VolumeMoves.nodeName(state, nodeId);
    }

    /** A move that the advice considers. */
    private final class Transfer {
        final String volume;
        final String sourceId;
        final String targetId;

        Transfer(String volume, String sourceId, String targetId) {
            this.volume = volume;
            this.sourceId = sourceId;
            this.targetId = targetId;
        }

        Set<String> volumes() {
            return MoveUsers.tiedVolumes(state, volume, sourceId);
        }

        boolean isPossible() {
            return VolumeMoves.findTransferProblem(state, targetId).isEmpty()
                    && VolumeMoves.findOwnerProblem(state, sourceId, targetId).isEmpty()
                    && VolumeMoves.canSend(state, sourceId, volumes());
        }

        boolean isSurveyed() {
            return volumes().stream().allMatch(name -> survey.covers(name, targetId));
        }

        boolean isTargetInUse() {
            return volumes().stream().anyMatch(name -> VolumeRecords.holder(state, name, targetId)
                    .filter(holder -> !VolumeRecords.currentUsers(state, name, holder).isEmpty()).isPresent());
        }

        boolean displacesData() {
            return volumes().stream().anyMatch(name -> VolumeRecords.holder(state, name, targetId)
                    .map(holder -> !holder.getOutdated())
                    .orElseGet(() -> survey.copyOn(name, targetId).filter(VolumeSurvey.Copy::hasData).isPresent()));
        }

        String command() {
            return moves.moveCommand(volume, sourceId, targetId, false);
        }
    }
}
