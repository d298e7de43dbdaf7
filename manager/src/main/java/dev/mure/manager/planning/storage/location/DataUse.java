package dev.mure.manager.planning.storage.location;

import dev.mure.docker.StackLabel;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.node.registry.ImageName;
import dev.mure.v1.Mount;
import dev.mure.v1.Service;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * A service's use of a named volume or a writable directory, for telling whether two stacks share data.
 *
 * @param mount its source is expanded
 */
public record DataUse(VolumeClient client, Mount mount) {

    /** Returns the uses of a stored service. */
    public static List<DataUse> of(ClusterState state, Service service) {
        List<DataUse> uses = new ArrayList<>();
        if (!service.getRemoved() && !service.hasOneOff()) {
            state.currentRevision(service).map(revision -> new VolumeClient(service, revision))
                    .ifPresent(client -> client.dataMounts(state)
                            .forEach(mount -> uses.add(new DataUse(client, mount))));
        }
        return uses;
    }

    /** Returns the uses of all stored services. */
    public static Map<String, List<DataUse>> bySource(ClusterState state) {
        return state.services().stream().flatMap(service -> of(state, service).stream())
                .collect(Collectors.groupingBy(use -> use.mount.getSource()));
    }

    public Optional<String> stack() {
        return StackLabel.stackOf(client.service().getLabelsList());
    }

    public boolean isPath() {
        return mount.getType() == Mount.Type.BIND;
    }

    public String describe() {
        return (isPath() ? "bind source " : "volume ") + mount.getSource();
    }

    /** True if the service's stack counts the data as its own. Clients label every volume that is not external. */
    public boolean isClaimed() {
        return stack().isPresent()
                && (isPath() || StackLabel.stackOf(mount.getVolumeOptions().getLabelsList()).isPresent());
    }

    public boolean hasSameRepository(String image) {
        return ImageName.parse(image).hasSameRepository(ImageName.parse(client.task().getContainer().getImage()));
    }

}
