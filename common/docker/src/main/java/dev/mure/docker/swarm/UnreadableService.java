package dev.mure.docker.swarm;

import dev.mure.docker.InvalidFieldException;
import dev.mure.docker.JsonObjectReader;
import dev.mure.docker.StackLabel;
import java.util.ArrayList;
import java.util.List;

/**
 * A Swarm service whose spec Mure cannot express, for example because it publishes an SCTP port.
 *
 * @param stack empty if the service belongs to no stack
 * @param networks the ids of its networks
 */
public record UnreadableService(String name, String stack, List<String> networks, String reason) {

    /**
     * Reads the few fields that an import needs in order to skip the service.
     *
     * @throws InvalidFieldException the given cause if the service is parked, because a partly imported service must
     *     not be skipped
     */
    public static UnreadableService of(JsonObjectReader service, InvalidFieldException cause)
            throws InvalidFieldException {
        JsonObjectReader spec = service.object("Spec");
        if (spec.object("Labels").has(SwarmService.LABEL)) {
            throw cause;
        }
        List<String> networks = new ArrayList<>();
        for (JsonObjectReader holder : List.of(spec.object("TaskTemplate"), spec)) {
            for (JsonObjectReader network : holder.objects("Networks")) {
                networks.add(network.string("Target"));
            }
        }
        return new UnreadableService(spec.string("Name"), spec.object("Labels").string(StackLabel.KEY),
                List.copyOf(networks), String.valueOf(cause.getMessage()));
    }
}
