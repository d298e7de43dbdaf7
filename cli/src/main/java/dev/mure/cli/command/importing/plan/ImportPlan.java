package dev.mure.cli.command.importing.plan;

import dev.mure.docker.swarm.SwarmService;
import dev.mure.docker.swarm.SwarmTask;
import dev.mure.v1.Arrival;
import dev.mure.v1.ImportView;
import dev.mure.v1.UpdateNodeRequest;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * Plans the import into Mure from the current state of both clusters, so an interrupted run can resume without saved
 * state.
 */
public final class ImportPlan {

    private final SwarmInventory swarm;
    private final MureInventory mure;
    private final PlanFindings findings = new PlanFindings();
    private final NodeMapping machines;
    private final ImportDependencies belongings;
    private final List<ImportStep> steps = new ArrayList<>();
    private final List<UpdateNodeRequest> labels;

    /**
     * Builds the plan.
     *
     * @param requested names of services or stacks; empty for all
     */
    public ImportPlan(SwarmInventory swarm, MureInventory mure, List<String> wanted) {
        this.swarm = swarm;
        this.mure = mure;
        this.machines = new NodeMapping(swarm, mure);
        this.belongings = new ImportDependencies(swarm, mure, findings);
        List<String> staying = new ArrayList<>();
        // Groups in progress go first, because their services are down.
        MigrationGroups.of(swarm, wanted, findings).stream().sorted(Comparator.comparing(group -> !isBegun(group)))
                .forEach(group -> {
                    List<String> reasons = isBegun(group) ? List.of() : new UnsupportedServices(swarm, machines).reasons(group);
                    if (reasons.isEmpty()) {
                        plan(group);
                    }
                    String names = group.stream().map(SwarmService::name).collect(Collectors.joining(", "));
                    reasons.forEach(reason -> staying.add(reason + "; staying in the swarm: " + names));
                });
        swarm.unreadable().stream()
                .filter(service -> wanted.isEmpty() || wanted.stream().anyMatch(name -> MigrationGroups.isMeant(service, name)))
                .forEach(service -> staying.add(UnsupportedServices.reason(service) + "; it stays in the swarm"));
        // Skipped services block a run only if services were requested by name, or if nothing else is left to move.
        staying.forEach(wanted.isEmpty() && !steps.isEmpty() ? findings::note : findings::obstacle);
        if (!steps.isEmpty()) {
            machines.check(
                    steps.stream().flatMap(step -> step.moves().stream()).flatMap(move -> move.nodeIds().stream())
                            .collect(Collectors.toSet()),
                    findings);
        }
        labels = steps.isEmpty() ? List.of() : machines.labels(findings);
    }

    public List<ImportStep> steps() {
        return List.copyOf(steps);
    }

    /** Returns the node label updates to apply before the first step. */
    public List<UpdateNodeRequest> labels() {
        return labels;
    }

    public PlanFindings findings() {
        return findings;
    }

    private boolean isBegun(List<SwarmService> group) {
        return group.stream().anyMatch(service -> mure.has(service, Arrival.Phase.STARTED)
                || (service.isParked() && mure.has(service, Arrival.Phase.HELD)));
    }

    private void plan(List<SwarmService> group) {
        boolean begun = isBegun(group);
        List<ServiceMove> moves = new ArrayList<>();
        List<ServiceMove> fresh = new ArrayList<>();
        for (SwarmService service : group) {
            SwarmServiceInspector inspection = new SwarmServiceInspector(swarm, machines, findings, service);
            Optional<ImportView> there = mure.importOf(service);
            if (mure.has(service, Arrival.Phase.DONE)) {
                checkArrived(service);
            } else if (there.isPresent() && begun) {
                List<String> nodes = there.get().getArrival().getNodeIdsList().stream().map(machines::swarmId).toList();
                moves.add(new ServiceMove(service, nodes, machines.names(nodes), nodes.isEmpty() && inspection.isFinished()));
            } else if (service.isParked()) {
                findings.note(service.name() + ": was moved, and is in Mure no longer; to run it in the swarm: "
                        + swarm.wayBack(service));
            } else {
                // Recreate a service that an earlier run only prepared: the swarm may have changed since.
                inspection.move().ifPresent(fresh::add);
            }
        }
        moves.addAll(fresh);
        if (!moves.isEmpty()) {
            List<SwarmService> services = ServiceMove.services(fresh);
            belongings.checkSecrets(services);
            steps.add(new ImportStep(moves, begun, belongings.networks(services), belongings.configs(services),
                    fresh.stream().map(new ServiceTranslator(swarm, machines, findings)::of).toList()));
        }
    }

    /**
     * Checks that an imported service does not also run in the swarm: a pipeline that still deploys there restarts it.
     */
    private void checkArrived(SwarmService service) {
        if (swarm.tasksOf(service).stream().anyMatch(SwarmTask::isWanted)) {
            findings.obstacle(service.name() + ": was moved, and runs in the swarm again; end one of the two: "
                    + swarm.docker("service rm " + service.name()) + ", or " + swarm.wayBack(service));
        }
    }
}
