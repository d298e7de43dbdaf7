package dev.mure.manager.operations.service;

import com.google.protobuf.Message;
import dev.mure.docker.StackLabel;
import dev.mure.manager.operations.NextState;
import dev.mure.manager.planning.storage.location.ExclusiveMounts;
import dev.mure.manager.planning.storage.location.ExclusiveReplicas;
import dev.mure.manager.planning.storage.location.MountedData;
import dev.mure.manager.planning.storage.location.VolumeClient;
import dev.mure.manager.replication.leader.Decision;
import dev.mure.manager.replication.leader.DecisionResult;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.spec.StackWriters;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.spec.ShareVolumes;
import dev.mure.v1.DeployStackResponse;
import dev.mure.v1.Mount;
import dev.mure.v1.NamedObject;
import dev.mure.v1.Node;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.StackChange;
import dev.mure.v1.StackSpec;
import java.util.List;
import java.util.Optional;

/**
 * Refuses a request that asks for several replicas on the data of an exclusive mount, unless the service has them
 * already. Wraps a decision that includes its survey of paths, which tells files and shared storage apart.
 */
public final class ExclusiveMountCheck {

    private ExclusiveMountCheck() {}

    /**
     * Extends the creation or update of a service.
     *
     * @param fromDocker true if the request came through Docker's API. That client sends a stack's services one by one,
     *     so another writer may be yet to come, and the extra replicas wait instead.
     */
    public static <R extends Message> Decision<R> forService(Decision<R> decision, ServiceSpec spec,
            boolean fromDocker) {
        if (spec.getTask().getContainer().getMountsCount() == 0) {
            return decision;
        }
        return (pending, nowMillis) -> {
            DecisionResult<R> result = decision.decide(pending, nowMillis);
            ClusterState after = NextState.of(pending, result.mutations(), nowMillis);
            Optional<String> hazard = stored(after, spec.getName()).flatMap(next -> findHazard(pending, after, next));
            if (hazard.isEmpty()) {
                return result;
            }
            if (fromDocker && StackLabel.stackOf(spec.getLabelsList()).isPresent()) {
                return ExtendedResult.of(pending, result, result.mutations(), List.of("the extra replicas wait: "
                        + hazard.get() + "add the service label " + ShareVolumes.LABEL + "=true"));
            }
            throw new RejectedException(RejectedException.Kind.FAILED_PRECONDITION,
                    hazard.get() + (fromDocker
                            ? "add the service label " + ShareVolumes.LABEL + "=true"
                            : "add --share-volumes"));
        };
    }

    /** Extends a deployment, and adds the exclusive mounts to its changes. */
    public static Decision<DeployStackResponse> forDeployment(Decision<DeployStackResponse> deployment,
            StackSpec stack) {
        if (stack.getServicesList().stream()
                .allMatch(service -> service.getSpec().getTask().getContainer().getMountsCount() == 0)) {
            return deployment;
        }
        return (pending, nowMillis) -> {
            DecisionResult<DeployStackResponse> result = deployment.decide(pending, nowMillis);
            ClusterState after = NextState.of(pending, result.mutations(), nowMillis);
            DeployStackResponse.Builder response = result.response().toBuilder();
            for (StackChange.Builder change : response.getChangesBuilderList()) {
                if (change.getKind().equals("service") && (change.getEffect() == StackChange.Effect.CREATED
                        || change.getEffect() == StackChange.Effect.CHANGED)) {
                    Optional<VolumeClient> next = planned(after, Optional.of(stack.getName()), change.getName());
                    Optional<String> hazard = next.flatMap(client -> findHazard(pending, after, client));
                    if (hazard.isPresent()) {
                        throw new RejectedException(RejectedException.Kind.FAILED_PRECONDITION, "service "
                                + change.getName() + ": " + hazard.get() + "add 'x-mure: {share-volumes: true}'");
                    }
                    next.ifPresent(client -> change
                            .addAllExclusiveMounts(
                                    ExclusiveMounts.targets(after, client.service(), client.revision())));
                }
            }
            return new DecisionResult<>(result.mutations(), result.request(), response.build());
        };
    }

    /** Returns a service as it will be once its stack's deployment has reached it. */
    static Optional<VolumeClient> planned(ClusterState state, Optional<String> stack, String name) {
        return stack.flatMap(found -> state.objectNamed(NamedObject.KindCase.STACK, found)).stream()
                .flatMap(object -> object.getStack().getRollout().getStepsList().stream())
                .filter(step -> step.hasNext() && step.getServiceName().equals(name)).findFirst()
                .map(step -> VolumeClient.of(state, step.getNext())).or(() -> stored(state, name));
    }

    private static Optional<VolumeClient> stored(ClusterState state, String name) {
        return state.serviceByName(name)
                .flatMap(service -> state.currentRevision(service).map(current -> new VolumeClient(service, current)));
    }

    /** Returns the refusal, up to the words that say "on purpose" in the client's syntax. */
    private static Optional<String> findHazard(ClusterState before, ClusterState after, VolumeClient next) {
        for (Mount mount : ExclusiveReplicas.commonMounts(after, next.service(), next.revision())) {
            boolean shared = MountedData.isSameOnAllNodes(after, next.service(), mount);
            long writers = writers(after, next, shared);
            if (writers < 2) {
                continue;
            }
            boolean hasHazard = ExclusiveReplicas.shareNow(after, next.service(), mount)
                    ? ShareVolumes.of(next.service()).isEmpty() || hasChosen(before, next)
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
        return before.serviceByName(next.name()).flatMap(ShareVolumes::of).equals(Optional.of(false));
    }

    /** Counts the replicas that nothing in the spec keeps off the same data. */
    private static long writers(ClusterState state, VolumeClient client, boolean shared) {
        long replicas = client.service().hasGlobal()
                ? state.nodes().stream().filter(Node::hasDescription).filter(client::mayRunOn).count()
                : client.replicas();
        return !shared && ExclusiveReplicas.runsOncePerNode(client.service(), client.revision()) ? 1 : replicas;
    }

    private static boolean writes(VolumeClient client, Mount mount) {
        return StackWriters.writtenMounts(client.task()).anyMatch(other -> other.getSource().equals(mount.getSource()));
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
