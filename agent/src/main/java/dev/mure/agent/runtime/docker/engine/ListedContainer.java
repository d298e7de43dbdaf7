package dev.mure.agent.runtime.docker.engine;

import dev.mure.agent.json.JsonView;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The fields of a listed container that the agent needs.
 *
 * @param image the reference that it was created from, or the image's id once that tag has moved
 */
public record ListedContainer(String id, String name, String image, String imageId, String state,
        Map<String, String> labels, List<MountPoint> mounts, List<NetworkEndpoint> endpoints) {

    /** @param volume empty unless it is a volume */
    public record MountPoint(String volume, String source, String destination, boolean writable) {

        static MountPoint of(JsonView json) {
            return new MountPoint(json.string("Name"), json.string("Source"), json.string("Destination"),
                    json.isTrue("RW"));
        }
    }

    static ListedContainer of(JsonView json) {
        // Names with a second slash belong to legacy links.
        String name = json.strings("Names").stream().filter(candidate -> candidate.lastIndexOf('/') == 0).findFirst()
                .map(found -> found.substring(1)).orElse(json.string("Id"));
        return new ListedContainer(json.string("Id"), name, json.string("Image"), json.string("ImageID"),
                json.string("State"), json.stringMap("Labels"),
                json.objects("Mounts").stream().map(MountPoint::of).toList(),
                NetworkEndpoint.allOf(json.object("NetworkSettings")));
    }

    /** Returns the label's value, or the empty string. */
    public String label(String key) {
        return labels.getOrDefault(key, "");
    }

    /** False only if the engine says so. */
    public boolean mayBeRunning() {
        return !Set.of("created", "exited", "dead", "removing").contains(state);
    }
}
