package dev.mure.manager.planning.storage.location;

import dev.mure.docker.StackLabel;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.node.registry.ImageName;
import dev.mure.v1.ContainerSpec;
import dev.mure.v1.ImageDetails;
import dev.mure.v1.Mount;
import dev.mure.v1.Node;
import dev.mure.v1.Service;
import dev.mure.v1.Task;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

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

    public boolean isExternal() {
        return stack().isPresent() && !isClaimed();
    }

    public boolean hasSameRepository(String image) {
        return ImageName.parse(image).hasSameRepository(ImageName.parse(client.task().getContainer().getImage()));
    }

    /** Returns the nodes on which this use would surely start a second database on the data of the other one. */
    public List<Node> nodesOfFirstDatabase(ClusterState state, DataUse other) {
        // A request's revision lacks the details of its image, which is of the same repository.
        ImageDetails image = other.client.revision().getImageDetails();
        boolean sameDatabase =
                isClaimed() && !stack().equals(other.stack()) && mayBeDatabase(image) && other.mayBeDatabase(image)
                        && mount.getSource().equals(other.mount.getSource())
                        && mount.getVolumeOptions().getSubpath().equals(other.mount.getVolumeOptions().getSubpath())
                        && other.hasSameRepository(client.task().getContainer().getImage())
                        && program().equals(other.program());
        List<Node> nodes = new ArrayList<>();
        if (sameDatabase) {
            for (Task task : state.tasksOfService(other.client.service().getId())) {
                if (TaskStates.isRunning(task)) {
                    state.node(task.getNodeId()).filter(client::mayRunOn).ifPresent(nodes::add);
                }
            }
        }
        return nodes;
    }

    /** Tells a database from a tool in the same image, such as a loop that dumps it. */
    private List<String> program() {
        ContainerSpec container = client.task().getContainer();
        return Stream.concat(container.getCommandList().stream(), container.getArgsList().stream().limit(1)).toList();
    }

    private boolean mayBeDatabase(ImageDetails image) {
        return (isPath() || LocalVolumes.isLocal(mount))
                && (client.replicas() > 0 || client.service().hasGlobal())
                && ExclusiveMounts.looksLikeDatabase(client.service(),
                        client.revision().toBuilder().setImageDetails(image).build(), mount);
    }
}
