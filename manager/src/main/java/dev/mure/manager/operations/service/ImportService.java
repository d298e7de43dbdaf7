package dev.mure.manager.operations.service;

import dev.mure.manager.operations.NextState;
import dev.mure.manager.operations.ObjectLookup;
import dev.mure.manager.operations.RequestChecks;
import dev.mure.manager.planning.storage.location.ImportedData;
import dev.mure.manager.replication.leader.Decision;
import dev.mure.manager.replication.leader.DecisionResult;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.spec.TaskNetworks;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.spec.placement.Constraints;
import dev.mure.v1.Arrival;
import dev.mure.v1.CreateServiceResponse;
import dev.mure.v1.Mutation;
import dev.mure.v1.Node;
import dev.mure.v1.Service;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;
import java.util.regex.Pattern;

/**
 * Creates a service that will take over from a Docker Swarm service: in the HELD phase, and with each slot on the node
 * where the swarm runs it.
 */
public record ImportService(CreateService creation, Arrival arrival) implements Decision<CreateServiceResponse> {

    private static final Pattern SWARM_ID = Pattern.compile("[a-z0-9]{1,64}");
    private static final Pattern OPTION = Pattern.compile("\\P{Cc}{1,256}");
    private static final int MAX_OPTIONS = 8;

    @Override
    public DecisionResult<CreateServiceResponse> decide(ClusterState pending, long nowMillis) throws RejectedException {
        RequestChecks.require(SWARM_ID.matcher(arrival.getSwarmServiceId()).matches(),
                "arrival: expected the id that the service has in the swarm");
        RequestChecks.require(arrival.getPhase() == Arrival.Phase.HELD, "arrival: the first phase is HELD");
        RequestChecks.require(arrival.getCommandOptionsCount() <= MAX_OPTIONS
                && arrival.getCommandOptionsList().stream().allMatch(OPTION.asMatchPredicate()),
                "arrival: expected at most " + MAX_OPTIONS + " command options, each a line of up to 256 characters");
        DecisionResult<CreateServiceResponse> created = creation.decide(pending, nowMillis);
        List<Mutation> mutations = new ArrayList<>(created.mutations());
        mutations.replaceAll(mutation -> mutation.hasPutService()
                ? Mutation.newBuilder().setPutService(mutation.getPutService().toBuilder().setArrival(arrival)).build()
                : mutation);
        ClusterState next = NextState.of(pending, mutations, nowMillis);
        Service service = next.service(creation.id()).orElseThrow();
        RequestChecks.require(service.hasGlobal() || arrival.getNodeIdsCount() == service.getReplicated().getReplicas(),
                "arrival: expected one node for each replica");
        for (String node : new TreeSet<>(arrival.getNodeIdsList())) {
            requireEligibleNode(pending, node);
        }
        ImportedData.of(next, service)
                .forEach(volume -> mutations.add(Mutation.newBuilder().setPutObject(volume).build()));
        return new DecisionResult<>(mutations, Optional.empty(), created.response());
    }

    private void requireEligibleNode(ClusterState state, String nodeId) throws RejectedException {
        Node node = state.node(nodeId).orElseThrow(
                () -> new RejectedException(RejectedException.Kind.NOT_FOUND,
                        "arrival: no node has the id " + ObjectLookup.formatReference(nodeId)));
        String problem = node.getDescription().getNetworks().getTrouble();
        if (!problem.isEmpty() && !TaskNetworks.of(creation.spec().getTask()).isEmpty()) {
            throw new RejectedException(RejectedException.Kind.FAILED_PRECONDITION,
                    "it runs on " + node.getName() + ", which can't join Mure's networks: " + problem);
        }
        Optional<String> unmet = Constraints.of(creation.spec().getTask().getPlacement()).firstUnmetBy(node);
        if (unmet.isPresent()) {
            throw new RejectedException(RejectedException.Kind.FAILED_PRECONDITION, "it runs on " + node.getName()
                    + ", which in Mure does not meet the constraint " + unmet.get()
                    + ": give the node the role and labels that it has in the swarm");
        }
    }
}
