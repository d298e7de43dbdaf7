package dev.mure.cli.command.importing.plan;

import com.google.protobuf.ByteString;
import dev.mure.docker.swarm.SwarmService;
import dev.mure.v1.Arrival;
import dev.mure.v1.ImportView;
import dev.mure.v1.Network;
import dev.mure.v1.Node;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * What the cluster has.
 *
 * @param imports those that are not removed, by the id of their service in the swarm
 * @param networks by name
 * @param configs by name: the content of those that the swarm has too
 * @param secrets their names
 */
public record MureInventory(List<Node> nodes, Map<String, ImportView> imports, Map<String, Network> networks,
        Map<String, ByteString> configs, Set<String> secrets) {

    Optional<ImportView> importOf(SwarmService service) {
        return Optional.ofNullable(imports.get(service.id()));
    }

    boolean has(SwarmService service, Arrival.Phase phase) {
        return importOf(service).filter(view -> view.getArrival().getPhase() == phase).isPresent();
    }
}
