package dev.mure.manager.operations.object;

import dev.mure.manager.operations.ObjectLookup;
import dev.mure.manager.replication.leader.Decision;
import dev.mure.manager.replication.leader.DecisionResult;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.spec.TaskNetworks;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.Mutation;
import dev.mure.v1.NamedObject;
import dev.mure.v1.NamedObject.KindCase;
import dev.mure.v1.RemoveNetworkResponse;
import dev.mure.v1.Service;
import java.util.List;
import java.util.Optional;

/**
 * Removes a network that is unused: no service's spec refers to it, and no task in it is running or may have to
 * restart. A revision without tasks does not prevent the removal, but is no longer a valid rollback target. While tasks
 * of removed services are still stopping in the network, it is only marked as superseded, which hides it and frees its
 * name.
 */
public record RemoveNetwork(String reference) implements Decision<RemoveNetworkResponse> {

    @Override
    public DecisionResult<RemoveNetworkResponse> decide(ClusterState pending, long nowMillis) throws RejectedException {
        NamedObject network = ObjectLookup.object(pending, KindCase.NETWORK, reference);
        List<Service> users = users(pending, network);
        List<String> names =
                users.stream().filter(service -> !service.getRemoved()).map(Service::getName).sorted().toList();
        if (!names.isEmpty()) {
            throw new RejectedException(RejectedException.Kind.FAILED_PRECONDITION,
                    network.getName() + " is used by service"
                            + (names.size() == 1 ? " " : "s ") + String.join(", ", names));
        }
        Mutation.Builder removal = users.isEmpty()
                ? Mutation.newBuilder().setRemoveObject(network.getId())
                : Mutation.newBuilder().setPutObject(network.toBuilder().clearMeta().setSuperseded(true));
        return new DecisionResult<>(List.of(removal.build()), Optional.empty(),
                RemoveNetworkResponse.newBuilder().setId(network.getId()).setIndex(pending.index() + 1).build());
    }

    private static List<Service> users(ClusterState state, NamedObject network) {
        return state.services()
                .stream()
                .filter(service -> TaskNetworks.of(state, service).contains(network.getId()))
                .toList();
    }

    /** True if the network is used only by removed services whose tasks are still stopping. */
    public static boolean hasOnlyStoppingTasks(ClusterState state, String reference) {
        try {
            List<Service> users = users(state, ObjectLookup.object(state, KindCase.NETWORK, reference));
            return !users.isEmpty() && users.stream().allMatch(Service::getRemoved);
        } catch (RejectedException e) {
            return false;
        }
    }
}
