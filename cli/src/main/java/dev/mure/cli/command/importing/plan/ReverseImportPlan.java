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
    private final NodeMapping nodeMapping;
    private final List<List<ServiceMove>> steps;

    /**
     * Builds the plan.
     *
     * @param requested names of services or stacks; empty for all
     */
    public ReverseImportPlan(SwarmInventory swarm, MureInventory mure, List<String> requested) {
        this.swarm = swarm;
        this.mure = mure;
        this.nodeMapping = new NodeMapping(swarm, mure);
        this.steps = MigrationGroups.of(swarm, requested, findings).stream()
                .sorted(Comparator.comparing(group -> group.stream().noneMatch(SwarmService::isReturning)))
                .map(group -> group.stream().filter(service -> service.isParked() || mure.importOf(service).isPresent())
                        .map(this::planMove).toList())
                .filter(moves -> !moves.isEmpty())
                .toList();
    }

    /** Returns the names of the services in the requested groups whose rollback has started but not finished. */
    public static List<String> unfinishedRollbacks(SwarmInventory swarm, List<String> requested) {
        return MigrationGroups.of(swarm, requested, new PlanFindings()).stream().flatMap(List::stream)
                .filter(SwarmService::isReturning)
                .map(SwarmService::name).toList();
    }

    /** Returns the groups of services that are rolled back together. */
    public List<List<ServiceMove>> steps() {
        return steps;
    }

    public PlanFindings findings() {
        return findings;
    }

    private ServiceMove planMove(SwarmService service) {
        Optional<ImportView> imported = mure.importOf(service).filter(_ -> !service.isReturning());
        List<String> nodes =
                imported.map(view -> view.getArrival().getNodeIdsList().stream().map(nodeMapping::swarmId).toList())
                        .orElse(service.nodeIds());
        if (imported.isPresent() && service.isParked()) {
            check(service, imported.get(), nodes);
        }
        return new ServiceMove(service, nodes, nodeMapping.names(nodes), false);
    }

    private void check(SwarmService service, ImportView imported, List<String> nodes) {
        String subject = service.name() + ": ";
        if (imported.getUpdated()) {
            findings.addRisk(
                    subject + "was updated in Mure, and the swarm would run the old spec on the current data");
        }
        boolean pinned = service.spec().hasReplicated() && swarm.isBoundToNodes(service);
        int replicas = service.spec().getReplicated().getReplicas();
        if (pinned && nodes.size() > replicas) {
            findings.addRisk(
                    subject + "has " + nodes.size() + " replicas in Mure, and the swarm would run " + replicas);
        }
        PlacementRestorer.slotPlacementRisk(service, nodes).ifPresent(findings::addRisk);
        for (String node : nodes) {
            if (nodeMapping.mureNode(node).filter(mureNode -> !NodeMapping.isReady(mureNode)).isPresent()) {
                findings.addError("node " + nodeMapping.name(node)
                        + " is down in Mure, so its tasks can't be stopped: start its agent");
            }
            if (pinned && nodeMapping.swarmNode(node).filter(swarmNode -> swarmNode.ready() && swarmNode.isActive())
                    .isEmpty()) {
                findings.addError(subject + "has to stay on " + nodeMapping.name(node)
                        + ", which accepts no tasks in the swarm: " + swarm.dockerCommand("node ls"));
            }
        }
    }
}
