package dev.mure.cli.command.importing.plan;

import dev.mure.docker.swarm.SwarmService;
import dev.mure.v1.ImportView;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * Plans the rollback to the swarm from the current state of both clusters. Each slot goes to the node that now holds
 * its data.
 */
public final class ReverseImportPlan {

    private final SwarmInventory swarm;
    private final MureInventory mure;
    private final PlanFindings findings = new PlanFindings();
    private final NodeMapping machines;
    private final List<List<ServiceMove>> steps;

    /**
     * Builds the plan.
     *
     * @param requested names of services or stacks; empty for all
     */
    public ReverseImportPlan(SwarmInventory swarm, MureInventory mure, List<String> wanted) {
        this.swarm = swarm;
        this.mure = mure;
        this.machines = new NodeMapping(swarm, mure);
        this.steps = MigrationGroups.of(swarm, wanted, findings).stream()
                .sorted(Comparator.comparing(group -> group.stream().noneMatch(SwarmService::isReturning)))
                .map(group -> group.stream().filter(service -> service.isParked() || mure.importOf(service).isPresent())
                        .map(this::move).toList())
                .filter(moves -> !moves.isEmpty())
                .toList();
    }

    /** Returns the names of the services in the requested groups whose rollback has started but not finished. */
    public static List<String> unfinished(SwarmInventory swarm, List<String> wanted) {
        return MigrationGroups.of(swarm, wanted, new PlanFindings()).stream().flatMap(List::stream).filter(SwarmService::isReturning)
                .map(SwarmService::name).toList();
    }

    /** Returns the groups of services that are rolled back together. */
    public List<List<ServiceMove>> steps() {
        return steps;
    }

    public PlanFindings findings() {
        return findings;
    }

    private ServiceMove move(SwarmService service) {
        Optional<ImportView> there = mure.importOf(service).filter(_ -> !service.isReturning());
        List<String> nodes =
                there.map(view -> view.getArrival().getNodeIdsList().stream().map(machines::swarmId).toList())
                        .orElse(service.nodeIds());
        if (there.isPresent() && service.isParked()) {
            check(service, there.get(), nodes);
        }
        return new ServiceMove(service, nodes, machines.names(nodes), false);
    }

    private void check(SwarmService service, ImportView there, List<String> nodes) {
        String subject = service.name() + ": ";
        if (there.getUpdated()) {
            findings.risk(subject + "was updated in Mure, and the swarm would run what it ran before on today's data");
        }
        boolean steered = service.spec().hasReplicated() && swarm.isBoundToNodes(service);
        int replicas = service.spec().getReplicated().getReplicas();
        if (steered && nodes.size() > replicas) {
            findings.risk(subject + "has " + nodes.size() + " replicas in Mure, and the swarm would run " + replicas);
        }
        PlacementRestorer.doubt(service, nodes).ifPresent(findings::risk);
        for (String node : nodes) {
            if (machines.inMure(node).filter(ours -> !NodeMapping.isReady(ours)).isPresent()) {
                findings.obstacle("node " + machines.name(node)
                        + " is down in Mure, so its tasks can't be stopped: start its agent");
            }
            if (steered && machines.inSwarm(node).filter(known -> known.ready() && known.isActive()).isEmpty()) {
                findings.obstacle(subject + "has to stay on " + machines.name(node)
                        + ", which takes no tasks of the swarm: " + swarm.docker("node ls"));
            }
        }
    }
}
