package dev.mure.manager.operations.service;

import com.google.protobuf.Message;
import dev.mure.docker.StackLabel;
import dev.mure.manager.operations.NextState;
import dev.mure.manager.planning.storage.location.ExclusiveReplicas;
import dev.mure.manager.planning.storage.location.MountClasses;
import dev.mure.manager.planning.storage.location.MountedData;
import dev.mure.manager.planning.storage.location.VolumeClient;
import dev.mure.manager.replication.leader.Decision;
import dev.mure.manager.replication.leader.DecisionResult;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.spec.MountWriters;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.spec.ShareVolumes;
import dev.mure.v1.DeployStackResponse;
import dev.mure.v1.Mount;
import dev.mure.v1.MountClass;
import dev.mure.v1.Node;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.StackChange;
import dev.mure.v1.StackSpec;
import java.util.List;
import java.util.Optional;

/**
 * Refuses a request that adds a writer to the data of an exclusive mount: a further replica, or a {@link SecondWriter}.
 * Wraps a decision that includes its survey of paths, which tells files and shared storage apart.
 */
public final class OneWriterCheck {

    private OneWriterCheck() {}

    /**
     * Extends the creation or update of a service.
     *
     * @param fromDocker true if the request came through Docker's API. That client sends a stack's services one by one,
     *     so a partner or the twin's own change may be yet to come, and the extra tasks wait instead.
     */
    public static <R extends Message> Decision<R> forService(Decision<R> decision, ServiceSpec spec,
            boolean fromDocker) {
        if (spec.getTask().getContainer().getMountsCount() == 0) {
            return decision;
        }
        String onPurpose = fromDocker ? "add the service label " + ShareVolumes.LABEL + "=true" : "add --share-volumes";
        Optional<String> partOfStack = StackLabel.stackOf(spec.getLabelsList()).filter(_ -> fromDocker);
        return (pending, nowMillis) -> {
            DecisionResult<R> result = decision.decide(pending, nowMillis);
            PlannedServices before = new PlannedServices(pending, Optional.empty());
            PlannedServices after =
                    new PlannedServices(NextState.of(pending, result.mutations(), nowMillis), Optional.empty());
            Optional<VolumeClient> next = after.named(spec.getName());
            Optional<SecondWriter> twin = next.flatMap(client -> SecondWriter.introduced(before, after, client));
            Optional<String> hazard = twin.map(SecondWriter::describe)
                    .or(() -> next.flatMap(client -> findExtraReplicas(pending, after.state(), client)));
            if (hazard.isEmpty()) {
                return result;
            }
            if (partOfStack.isEmpty()
                    || twin.filter(second -> second.isBeyond(after.state(), partOfStack.get())).isPresent()) {
                throw new RejectedException(RejectedException.Kind.FAILED_PRECONDITION, hazard.get() + onPurpose);
            }
            return ExtendedResult.of(pending, result, result.mutations(), List.of(
                    (twin.isPresent() ? "the new tasks wait: " : "the extra replicas wait: ") + hazard.get()
                            + onPurpose));
        };
    }

    /** Extends a deployment, and adds the classes of the mounts to its changes. */
    public static Decision<DeployStackResponse> forDeployment(Decision<DeployStackResponse> deployment,
            StackSpec stack) {
        if (stack.getServicesList().stream()
                .allMatch(service -> service.getSpec().getTask().getContainer().getMountsCount() == 0)) {
            return deployment;
        }
        return (pending, nowMillis) -> {
            DecisionResult<DeployStackResponse> result = deployment.decide(pending, nowMillis);
            PlannedServices before = new PlannedServices(pending, Optional.empty());
            PlannedServices after = new PlannedServices(NextState.of(pending, result.mutations(), nowMillis),
                    Optional.of(stack.getName()));
            DeployStackResponse.Builder response = result.response().toBuilder();
            for (StackChange.Builder change : response.getChangesBuilderList()) {
                Optional<VolumeClient> next = change.getKind().equals("service")
                        && (change.getEffect() == StackChange.Effect.CREATED
                                || change.getEffect() == StackChange.Effect.CHANGED)
                                        ? after.named(change.getName())
                                        : Optional.empty();
                if (next.isPresent()) {
                    requireOneWriter(before, after, next.get());
                    List<MountClass> classes = next.get().mountClasses(after.state());
                    change.addAllMountClasses(classes).addAllExclusiveMounts(MountClasses.exclusiveTargets(classes));
                }
            }
            return new DecisionResult<>(result.mutations(), result.request(), response.build());
        };
    }

    private static void requireOneWriter(PlannedServices before, PlannedServices after, VolumeClient next)
            throws RejectedException {
        Optional<String> hazard = SecondWriter.introduced(before, after, next).map(SecondWriter::describe)
                .or(() -> findExtraReplicas(before.state(), after.state(), next));
        if (hazard.isPresent()) {
            throw new RejectedException(RejectedException.Kind.FAILED_PRECONDITION,
                    "service " + next.name() + ": " + hazard.get() + "add 'x-mure: {share-volumes: true}'");
        }
    }

    private static Optional<VolumeClient> stored(ClusterState state, String name) {
        return state.serviceByName(name)
                .flatMap(service -> state.currentRevision(service).map(current -> new VolumeClient(service, current)));
    }

    /** Returns the refusal, up to the words that say "on purpose" in the client's syntax. */
    private static Optional<String> findExtraReplicas(ClusterState before, ClusterState after, VolumeClient next) {
        for (Mount mount : ExclusiveReplicas.commonMounts(after, next.service(), next.revision())) {
            boolean shared = MountedData.isSameOnAllNodes(after, next.service(), mount);
            long writers = writers(after, next, shared);
            if (writers < 2) {
                continue;
            }
            boolean hasHazard = ExclusiveReplicas.shareNow(after, next.service(), mount)
                    ? ShareVolumes.of(next.service()).all().isEmpty() || hasChosen(before, next)
                    : stored(before, next.name())
                            .filter(old -> writes(old, mount) && writers(before, old, shared) >= writers).isPresent();
            if (!hasHazard) {
                return Optional.of(describe(next, mount, writers, shared));
            }
        }
        return Optional.empty();
    }

    /** True if the service had ruled out sharing before this request. */
    private static boolean hasChosen(ClusterState before, VolumeClient next) {
        return before.serviceByName(next.name()).flatMap(service -> ShareVolumes.of(service).all())
                .equals(Optional.of(false));
    }

    /** Counts the replicas that nothing in the spec keeps off the same data. */
    private static long writers(ClusterState state, VolumeClient client, boolean shared) {
        long replicas = client.service().hasGlobal()
                ? state.nodes().stream().filter(Node::hasDescription).filter(client::mayRunOn).count()
                : client.replicas();
        return !shared && ExclusiveReplicas.runsOncePerNode(client.service(), client.revision()) ? 1 : replicas;
    }

    private static boolean writes(VolumeClient client, Mount mount) {
        return MountWriters.writtenMounts(client.task()).anyMatch(other -> other.getSource().equals(mount.getSource()));
    }

    private static String describe(VolumeClient client, Mount mount, long writers, boolean shared) {
        boolean path = mount.getType() == Mount.Type.BIND;
        return (path ? "bind source " : "volume ") + mount.getSource() + " at " + mount.getTarget()
                + " allows one writer, but the service would have " + writers + " replicas: "
                + (client.service().hasGlobal() ? "constrain it to one node" : "run one")
                + ", or give each its own data with {{.Task.Slot}} in the " + (path ? "path" : "volume's name")
                + (shared ? "" : " or a limit of one replica per node") + "; to share it on purpose, ";
    }
}
