package dev.mure.cli.command.importing.plan;

import dev.mure.docker.swarm.SwarmNetwork;
import dev.mure.docker.swarm.SwarmService;
import dev.mure.docker.swarm.UnreadableService;
import dev.mure.spec.InvalidSpecException;
import dev.mure.spec.SpecValidation;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Finds the services that Mure cannot run, regardless of the state of the swarm. They stay in the swarm, together with
 * all services that share a network with them.
 */
record UnsupportedServices(SwarmInventory swarm, NodeMapping nodeMapping) {

    static String reason(UnreadableService service) {
        return service.name() + ": Mure cannot read its spec: " + service.reason();
    }

    /** Returns one line for each reason why the group must stay in the swarm; empty if it can move. */
    List<String> reasons(List<SwarmService> group) {
        List<String> reasons = new ArrayList<>();
        List<SwarmNetwork> overlays = swarm.overlaysOf(group);
        for (UnreadableService unreadable : swarm.unreadable()) {
            unreadable.networks().stream().map(swarm::network).filter(overlays::contains).findFirst()
                    .ifPresent(
                            network -> reasons.add("network " + network.name() + " is shared with " + unreadable.name()
                                    + ", whose spec Mure cannot read: " + unreadable.reason()));
        }
        for (SwarmService service : group) {
            if (!service.isParked()) {
                swarm.networksOf(service).stream().filter(network -> !network.isOverlay() && !network.isBuiltIn())
                        .forEach(network -> reasons.add("network " + network.name() + " has the driver "
                                + network.driver() + ", which Mure lacks: take " + service.name() + " out of it"));
                validationError(service).ifPresent(reasons::add);
            }
        }
        return reasons;
    }

    private Optional<String> validationError(SwarmService service) {
        ServiceMove move = new ServiceMove(service, List.of(), "", false);
        try {
            SpecValidation
                    .check(new ServiceTranslator(swarm, nodeMapping, new PlanFindings()).translate(move).getSpec());
            return Optional.empty();
        } catch (InvalidSpecException e) {
            return Optional.of(service.name() + ": " + e.getMessage());
        }
    }
}
