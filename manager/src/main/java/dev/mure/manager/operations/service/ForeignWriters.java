package dev.mure.manager.operations.service;

import com.google.protobuf.Message;
import dev.mure.docker.StackLabel;
import dev.mure.manager.operations.NextState;
import dev.mure.manager.planning.storage.location.DataUse;
import dev.mure.manager.planning.storage.location.LocalVolumes;
import dev.mure.manager.planning.storage.location.PathCopies;
import dev.mure.manager.planning.storage.location.RunData;
import dev.mure.manager.planning.storage.location.VolumeClient;
import dev.mure.manager.planning.storage.location.VolumeSurvey;
import dev.mure.manager.planning.storage.location.VolumeSurvey.Copy;
import dev.mure.manager.replication.leader.Decision;
import dev.mure.manager.replication.leader.DecisionResult;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.spec.BindSources;
import dev.mure.manager.state.spec.ExpandedSpec;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.node.ShellQuoting;
import dev.mure.node.registry.ImageName;
import dev.mure.v1.ForeignWriter;
import dev.mure.v1.Mount;
import dev.mure.v1.Node;
import dev.mure.v1.PathCopy;
import dev.mure.v1.Revision;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.Task;
import dev.mure.v1.UpdateConfig;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * Checks that neither another stack nor a container outside the cluster uses the volumes and bind sources on which
 * services are about to start. A container with the same program is refused. Any other use, and a silent node, cause a
 * warning.
 */
public final class ForeignWriters {

    private final List<FirstStart> starts = new ArrayList<>();
    /** The mounts that no revision of their service has had. A deploy certificate cannot add one. */
    private final List<DataUse> newUses = new ArrayList<>();
    /** {@link VolumeAdoption} names the silent nodes for these. */
    private final Set<String> unknownVolumes;

    /** A service and one of its writable mounts, whose source is expanded. */
    private record FirstStart(VolumeClient client, Mount mount, boolean startFirst) {
        boolean isPath() {
            return mount.getType() == Mount.Type.BIND;
        }

        String describe() {
            return (isPath() ? "bind source " : "volume ") + mount.getSource();
        }
    }

    /** Finds the first starts among the specs of the services for which a request may start tasks. */
    public ForeignWriters(ClusterState state, List<ServiceSpec> specs) {
        unknownVolumes = VolumeAdoption.unknownVolumes(state, specs);
        for (ServiceSpec spec : specs) {
            VolumeClient client = VolumeClient.of(state, spec);
            addNewUses(state, client);
            // A new service without replicas counts, because 'mure run' uses its data.
            if (client.replicas() == 0 && !client.service().hasGlobal()
                    && state.serviceByName(spec.getName()).isPresent()) {
                continue;
            }
            Set<String> inUse = sourcesInUse(state, client);
            for (Mount mount : client.writableMounts(state)) {
                if (!inUse.contains(mount.getSource())) {
                    starts.add(new FirstStart(client, mount,
                            spec.getUpdate().getOrder() == UpdateConfig.Order.START_FIRST));
                }
            }
        }
    }

    private void addNewUses(ClusterState state, VolumeClient client) {
        Set<String> known = new HashSet<>();
        for (Revision revision : state.revisionsOf(client.service().getId())) {
            new VolumeClient(client.service(), revision).dataMounts(state)
                    .forEach(mount -> known.add(mount.getSource()));
        }
        for (Mount mount : client.dataMounts(state)) {
            DataUse use = new DataUse(client, mount);
            if (use.isClaimed() && !known.contains(mount.getSource())) {
                newUses.add(use);
            }
        }
    }

    /** Returns the sources on which the service runs already, between restarts too, on nodes where it may stay. */
    private static Set<String> sourcesInUse(ClusterState state, VolumeClient client) {
        Collection<Task> tasks = state.tasksOfService(client.service().getId());
        Set<String> sources = new HashSet<>();
        for (Task task : tasks) {
            if ((TaskStates.isDesired(task) || client.service().hasJob())
                    && state.node(task.getNodeId()).filter(client::mayRunOn).isPresent()) {
                ExpandedSpec.of(state, task).getContainer().getMountsList().stream().filter(RunData::isWritable)
                        .forEach(mount -> sources.add(BindSources.normalize(mount.getSource())));
            }
        }
        return tasks.stream().anyMatch(TaskStates::hasStarted) ? sources : Set.of();
    }

    /** Returns the volumes and paths for which the nodes must be queried. */
    public Set<String> sources() {
        return starts.stream().map(start -> start.mount.getSource()).collect(Collectors.toSet());
    }

    /** Extends the request's decision by the check. */
    public <R extends Message> Decision<R> extend(Decision<R> decision, VolumeSurvey survey, PathCopies paths) {
        return (pending, nowMillis) -> {
            DecisionResult<R> result = decision.decide(pending, nowMillis);
            Set<String> warnings = new LinkedHashSet<>();
            Supplier<ClusterState> after = () -> NextState.of(pending, result.mutations(), nowMillis);
            for (FirstStart start : starts) {
                for (Copy copy : survey.copiesOf(start.mount.getSource())) {
                    check(pending, after, start, copy, paths.on(copy.node().getId(), start.mount.getSource())
                            .orElseGet(PathCopy::getDefaultInstance), warnings);
                }
            }
            checkOtherStacks(pending, paths, warnings);
            warnOfSilentNodes(pending, survey, warnings);
            return warnings.isEmpty() ? result : ExtendedResult.of(pending, result, result.mutations(), warnings);
        };
    }

    private void checkOtherStacks(ClusterState state, PathCopies paths, Set<String> warnings) {
        if (newUses.isEmpty()) {
            return;
        }
        Map<String, List<DataUse>> existing = DataUse.bySource(state);
        for (DataUse use : newUses) {
            List<DataUse> others = existing.getOrDefault(use.mount().getSource(), List.of());
            // A stack that shares today may rename its service.
            if (others.stream().noneMatch(other -> other.stack().equals(use.stack())
                    && use.hasSameRepository(other.client().task().getContainer().getImage()))) {
                for (DataUse other : others) {
                    checkSharing(state, use, other, paths).ifPresent(warnings::add);
                }
            }
        }
    }

    private static Optional<String> checkSharing(ClusterState state, DataUse use, DataUse other, PathCopies paths) {
        String owner = other.stack().map(stack -> "stack " + stack).orElse("service " + other.client().name());
        String remedy = use.isPath()
                ? "give this stack its own directory"
                : "give this stack's volume another name; to share it on purpose, declare it with 'external: true'";
        boolean shares = other.isClaimed() && !other.stack().equals(use.stack()) && (!use.isPath()
                || state.nodes().stream().anyMatch(node -> use.client().mayRunOn(node) && other.client().mayRunOn(node)
                        && paths.on(node.getId(), use.mount().getSource())
                                .filter(path -> path.getFile() || path.getKind() == PathCopy.Kind.SPECIAL).isEmpty()));
        return shares
                ? Optional.of(use.describe() + " belongs to " + owner
                        + ", so both stacks share its data: if that is not meant, " + remedy)
                : Optional.empty();
    }

    private static void check(ClusterState state, Supplier<ClusterState> after, FirstStart start, Copy copy,
            PathCopy path, Set<String> warnings)
            throws RejectedException {
        String node = copy.node().getName();
        boolean sameData = start.client.mayRunOn(copy.node()) || path.getShared()
                || (!start.isPath() && !LocalVolumes.isLocal(start.mount));
        for (ForeignWriter writer : copy.content().getWritersList()) {
            // Nodes that share an engine report each other's tasks.
            String taskId = writer.getName().substring(writer.getName().lastIndexOf('.') + 1);
            if (!sameData || state.task(taskId).isPresent() || path.getKind() == PathCopy.Kind.SPECIAL) {
                continue;
            }
            String fact = start.describe() + " is in use by container " + writer.getName() + " on " + node;
            // A single file is usually a configuration that lacks ':ro'.
            if (!copy.content().getOutdated() && !path.getFile() && isSecondInstance(start, writer, after)) {
                String command = writer.getComposeProject().isEmpty()
                        ? "docker stop " + writer.getName()
                        : "docker compose -p " + ShellQuoting.quote(writer.getComposeProject()) + " down";
                throw new RejectedException(RejectedException.Kind.FAILED_PRECONDITION, fact + ", and service "
                        + start.client.name() + " would run a second time on the same data: run '" + command + "' on "
                        + node + " first" + (start.isPath() ? ", or add ':ro' if the service only reads it" : ""));
            }
            warnings.add(fact + ", which can write to it: stop that container unless it is meant to share the data");
        }
    }

    /** Directories and network volumes are often shared on purpose, so they need more evidence than a local volume. */
    private static boolean isSecondInstance(FirstStart start, ForeignWriter writer, Supplier<ClusterState> after) {
        VolumeClient client = start.client;
        if (client.isSharedByChoice(start.mount)) {
            return false;
        }
        String prefix = StackLabel.stackOf(client.service().getLabelsList()).map(stack -> stack + '_').orElse("");
        boolean sameService = client.name().equals(prefix + writer.getComposeService())
                || client.name().equals(writer.getComposeProject() + '_' + writer.getComposeService());
        boolean sameRepository = ImageName.parse(writer.getImage())
                .hasSameRepository(ImageName.parse(client.task().getContainer().getImage()));
        if (!start.isPath() && LocalVolumes.isLocal(start.mount)) {
            return sameService || sameRepository;
        }
        // Only the decision has the details of the image.
        return sameRepository && (sameService || writer.getComposeService().isEmpty())
                && (!start.startFirst || isExclusive(after.get(), start));
    }

    private static boolean isExclusive(ClusterState state, FirstStart start) {
        return new PlannedServices(state, StackLabel.stackOf(start.client.service().getLabelsList()))
                .named(start.client.name()).filter(next -> next.isExclusive(state, start.mount)).isPresent();
    }

    private void warnOfSilentNodes(ClusterState state, VolumeSurvey survey, Set<String> warnings) {
        Set<String> data = new TreeSet<>();
        Set<String> nodes = new TreeSet<>();
        for (FirstStart start : starts) {
            Set<String> reporting = new HashSet<>();
            survey.copiesOf(start.mount.getSource()).forEach(copy -> reporting.add(copy.node().getId()));
            for (Node node : state.nodes()) {
                // An agent without access to its engine's files responds without the paths.
                boolean silent = survey.silentNodeIds().contains(node.getId()) || (start.isPath()
                        && VolumeSurvey.includes(node) && !reporting.contains(node.getId()));
                if (silent && start.client.mayRunOn(node) && !unknownVolumes.contains(start.mount.getSource())) {
                    data.add(start.describe());
                    nodes.add(node.getName());
                }
            }
        }
        if (!nodes.isEmpty()) {
            warnings.add("cannot check whether a container on " + VolumeAdoption.list(List.copyOf(nodes))
                    + " writes to " + VolumeAdoption.list(List.copyOf(data))
                    + ", because the agent is older or does not respond: check with 'docker ps' there");
        }
    }
}
