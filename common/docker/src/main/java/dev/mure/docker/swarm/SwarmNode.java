package dev.mure.docker.swarm;

import dev.mure.docker.InvalidFieldException;
import dev.mure.docker.JsonObjectReader;
import dev.mure.v1.Label;
import java.util.List;

/**
 * A node of a Docker Swarm.
 *
 * @param availability {@code active}, {@code pause} or {@code drain}
 */
public record SwarmNode(String id, String hostname, boolean ready, String availability, List<Label> labels,
        List<Label> engineLabels) {

    public static SwarmNode of(JsonObjectReader node) throws InvalidFieldException {
        JsonObjectReader description = node.object("Description");
        return new SwarmNode(node.string("ID"), description.string("Hostname"),
                node.object("Status").string("State").equals("ready"), node.object("Spec").string("Availability"),
                node.object("Spec").labels("Labels"), description.object("Engine").labels("Labels"));
    }

    public boolean isActive() {
        return availability.equals("active");
    }
}
