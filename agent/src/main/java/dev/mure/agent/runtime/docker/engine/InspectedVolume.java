package dev.mure.agent.runtime.docker.engine;

import dev.mure.agent.json.JsonView;
import java.util.Map;

/** The fields of a volume that the agent needs. */
public record InspectedVolume(String name, String driver, String mountPoint, Map<String, String> labels,
        Map<String, String> options) {

    static InspectedVolume of(JsonView json) {
        return new InspectedVolume(json.string("Name"), json.string("Driver"), json.string("Mountpoint"),
                json.stringMap("Labels"), json.stringMap("Options"));
    }
}
