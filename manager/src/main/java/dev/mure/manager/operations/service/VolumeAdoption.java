package dev.mure.manager.operations.service;

import com.google.protobuf.Message;
import dev.mure.docker.StackLabel;
import dev.mure.manager.operations.NextState;
import dev.mure.manager.planning.node.NodeUnavailability;
import dev.mure.manager.planning.scheduler.VolumeGroups;
import dev.mure.manager.planning.service.ImportPhases;
import dev.mure.manager.planning.storage.location.ExcludedCopies;
import dev.mure.manager.planning.storage.location.LocalVolumes;
import dev.mure.manager.planning.storage.location.VolumeClient;
import dev.mure.manager.planning.storage.location.VolumeMoves;
import dev.mure.manager.planning.storage.location.VolumeRecords;
import dev.mure.manager.planning.storage.location.VolumeSurvey;
import dev.mure.manager.planning.storage.location.VolumeSurvey.Copy;
import dev.mure.manager.replication.leader.Decision;
import dev.mure.manager.replication.leader.DecisionResult;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.node.ShellQuoting;
import dev.mure.v1.Mount;
import dev.mure.v1.Mutation;
import dev.mure.v1.NamedObject;
import dev.mure.v1.Node;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.Task;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Lets the services of one request take over the volumes that nodes have without a record, for example from Docker
 * Compose. If a service may start without such data, and {@link EmptyStarts} allows that, the response gets a warning.
 */
public final class VolumeAdoption {

    private static final int MAX_LISTED = 5;

    private final ClusterState state;
    private final VolumeSurvey survey;
    private final List<Mutation> records = new ArrayList<>();
    /** The volumes whose services wait for a silent node. */
    private final Set<String> awaited = new HashSet<>();
    private final Set<String> warnings = new LinkedHashSet<>();

    private record Use(VolumeClient client, Mount mount) {}

    private VolumeAdoption(ClusterState state, VolumeSurvey survey) {
        this.state = state;
        this.survey = survey;
    }

    /** Returns the volumes of the specs for which the nodes must be queried. */
    public static Set<String> unknownVolumes(ClusterState state, List<ServiceSpec> specs) {
        return unknownAmong(state, usesByVolume(state, specs).keySet());
    }

    /**
     * Extends a decision that creates or updates services.
     *
     * @param decision its response has the fields {@code warnings} and {@code index}
     */
    public static <R extends Message> Decision<R> extend(Decision<R> decision, List<ServiceSpec> specs,
            VolumeSurvey survey) {
        return (pending, nowMillis) -> new VolumeAdoption(pending, survey)
                .addTo(decision.decide(pending, nowMillis), specs, nowMillis);
    }

    private <R extends Message> DecisionResult<R> addTo(DecisionResult<R> result, List<ServiceSpec> specs,
            long nowMillis) {
        // Another request may have claimed a volume since the query.
        Set<String> unknown = unknownAmong(state, survey.volumes());
        Map<String, List<Use>> uses = usesByVolume(state, specs);
        unknown.retainAll(uses.keySet());
        Set<String> unrecorded = new TreeSet<>();
        for (Map.Entry<String, List<Use>> volume : uses.entrySet()) {
            Optional<NamedObject> record = ExcludedCopies.recordWithHolders(state, volume.getKey());
            if (record.isPresent()) {
                VolumeRecords.foundNodeId(record.get()).flatMap(state::node)
                        .ifPresent(node -> warnOfConstraints(volume.getValue(), node));
            } else if (!unknown.contains(volume.getKey()) || !adopt(volume.getKey(), volume.getValue(), nowMillis)) {
                unrecorded.add(volume.getKey());
            }
        }
        unknown.removeAll(awaited);
        if (!unknown.isEmpty() && !survey.silentNodeIds().isEmpty()) {
            warnOfSilentNodes(unknown);
        }
        List<Mutation> mutations = new ArrayList<>(records);
        mutations.addAll(result.mutations());
        if (!unrecorded.isEmpty()) {
            warnings.addAll(VolumeGroups.warnings(NextState.of(state, mutations, nowMillis), unrecorded,
                    StackLabel.stackOf(specs.getFirst().getLabelsList())));
        }
        return warnings.isEmpty()
                ? result
                : ExtendedResult.of(state, result, mutations, warnings);
    }

    private static Map<String, List<Use>> usesByVolume(ClusterState state, List<ServiceSpec> specs) {
        Map<String, List<Use>> uses = new TreeMap<>();
        for (ServiceSpec spec : specs) {
            VolumeClient client = VolumeClient.of(state, spec);
            if (client.task().getPlacement().getVolumesElsewhere() || ImportPhases.isInProgress(client.service())) {
                continue;
            }
            for (Mount mount : client.localMounts(state)) {
                uses.computeIfAbsent(mount.getSource(), _ -> new ArrayList<>()).add(new Use(client, mount));
            }
        }
        return uses;
    }

    /** A volume's record lags behind the placement of its first task, and behind a restore. */
    private static Set<String> unknownAmong(ClusterState state, Set<String> volumes) {
        Set<String> unknown = new TreeSet<>(volumes);
        unknown.removeIf(volume -> ExcludedCopies.recordWithHolders(state, volume).isPresent()
                || VolumeMoves.active(state, volume).isPresent());
        if (unknown.isEmpty()) {
            return unknown;
        }
        for (VolumeClient client : VolumeClient.all(state)) {
            for (Task task : state.tasksOfService(client.service().getId())) {
                if (TaskStates.isLive(task)) {
                    LocalVolumes.of(state, task).forEach(unknown::remove);
                }
            }
        }
        return unknown;
    }

    /** Records the copy that changed last among those that the constraints allow. Returns true if a service can use it. */
    private boolean adopt(String volume, List<Use> uses, long nowMillis) {
        List<Copy> copies = survey.copiesOf(volume).stream().filter(Copy::hasData)
                .sorted(Comparator.comparing(Copy::changedAt).reversed()
                        .thenComparing(copy -> !uses.stream().allMatch(use -> use.client().mayRunOn(copy.node())))
                        .thenComparing(copy -> NodeUnavailability.of(copy.node()).isPresent())
                        .thenComparing(copy -> copy.node().getName()))
                .toList();
        if (copies.isEmpty()) {
            if (awaitSilentNode(volume, uses)) {
                return true;
            }
            warnOfOutdatedCopies(volume);
            return false;
        }
        Copy newest = copies.getFirst();
        Mount mount = uses.stream().filter(use -> use.client().followsItsData()).findFirst().orElse(uses.getFirst())
                .mount();
        Optional<Node> adopted = copies.stream().map(Copy::node).filter(
                node -> uses.stream().anyMatch(use -> use.client().followsItsData() && use.client().mayRunOn(node)))
                .findFirst();
        if (adopted.equals(Optional.of(newest.node()))) {
            // The other copies get no record, so that 'mure volume rm' never deletes data that no task has used.
            records.add(Mutation.newBuilder().setPutObject(VolumeRecords.found(mount, newest.node().getId())).build());
            warnings.add(describeAdoption(volume, copies));
        } else if (uses.stream().anyMatch(use -> use.client().followsItsData())) {
            // For 'mure explain', because 'docker stack deploy' discards the warning.
            records.add(Mutation.newBuilder().setPutObject(
                    ExcludedCopies.createRecord(mount, newest.node().getId(), adopted.map(Node::getId), nowMillis))
                    .build());
        }
        warnOfConstraints(uses, newest.node());
        return adopted.isPresent();
    }

    /** Records a silent node that had the volume, so that a first task waits for it. Returns true if there is one. */
    private boolean awaitSilentNode(String volume, List<Use> uses) {
        for (Node node : survey.silentHolders(state, volume)) {
            Optional<Use> waiting =
                    uses.stream().filter(use -> use.client().followsItsData() && !use.client().service().hasJob()
                            && use.client().mayRunOn(node) && !use.client().isScratch(state, use.mount())).findFirst();
            if (waiting.isPresent()) {
                records.add(Mutation.newBuilder().setPutObject(VolumeRecords.found(waiting.get().mount(), node.getId()))
                        .build());
                warnings.add("volume " + volume + " was on " + node.getName() + ", which does not respond, so its"
                        + " services wait for that node: to start empty instead, run 'mure volume release "
                        + ShellQuoting.quote(volume) + "'");
                awaited.add(volume);
                return true;
            }
        }
        return false;
    }

    private static String describeAdoption(String volume, List<Copy> newestFirst) {
        List<String> copies =
                newestFirst.stream().map(copy -> copy.node().getName() + " (" + copy.describe() + ")").toList();
        Node node = newestFirst.getFirst().node();
        String text = "volume " + volume + " exists on " + copies.getFirst() + ", so its services start there";
        Optional<NodeUnavailability> unavailable = NodeUnavailability.of(node);
        if (unavailable.isPresent()) {
            text += "; they wait, because " + unavailable.get().of(node.getName());
        }
        if (copies.size() > 1) {
            text += "; it also exists on " + list(copies.subList(1, copies.size()))
                    + ": to use that data instead, " + switchAdvice("the services", "its node");
        }
        return text;
    }

    private void warnOfConstraints(List<Use> uses, Node holder) {
        for (Use use : uses) {
            if (!use.client().mayRunOn(holder)) {
                warnings.add("volume " + use.mount().getSource() + " has data on " + holder.getName()
                        + ", but the constraints of " + use.client().name() + " exclude that node, so it does not get"
                        + " that data: to use it, " + switchAdvice("the service", holder.getName()));
            }
        }
    }

    private void warnOfOutdatedCopies(String volume) {
        List<String> outdated = survey.copiesOf(volume).stream().filter(copy -> copy.content().getOutdated())
                .map(copy -> copy.node().getName()).toList();
        if (!outdated.isEmpty()) {
            warnings.add("volume " + volume + " starts empty: its copy on " + list(outdated)
                    + " is outdated, because the data was moved or restored to another node");
        }
    }

    private void warnOfSilentNodes(Set<String> volumes) {
        List<String> nodes =
                survey.silentNodeIds().stream().map(id -> VolumeMoves.nodeName(state, id)).sorted().toList();
        warnings.add("cannot look for volume " + list(List.copyOf(volumes)) + " on " + list(nodes)
                + ", where the agent is older or does not respond: to use data that is there, "
                + switchAdvice("the services", "that node"));
    }

    /** By the time that a user reads the warning, a task may have data of its own elsewhere. */
    private static String switchAdvice(String services, String node) {
        return "constrain " + services + " to " + node + " and follow 'mure explain'";
    }

    /** Names the first few items for a warning, and counts the others. */
    static String list(List<String> items) {
        int shown = Math.min(items.size(), MAX_LISTED);
        return String.join(", ", items.subList(0, shown))
                + (shown < items.size() ? " and " + (items.size() - shown) + " more" : "");
    }
}
