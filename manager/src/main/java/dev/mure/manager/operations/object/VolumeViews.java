package dev.mure.manager.operations.object;

import dev.mure.manager.operations.ObjectLookup;
import dev.mure.manager.planning.storage.VolumeRecords;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.NamedObject;
import dev.mure.v1.Node;
import dev.mure.v1.NodeState;
import dev.mure.v1.Service;
import dev.mure.v1.SlotKey;
import dev.mure.v1.VolumeGone;
import dev.mure.v1.VolumeHolder;
import dev.mure.v1.VolumeNode;
import dev.mure.v1.VolumeView;
import java.util.Optional;

/** Builds the API views of volumes. */
public final class VolumeViews {

    private final ClusterState state;

    public VolumeViews(ClusterState state) {
        this.state = state;
    }

    /** Returns the volume with this name. */
    public static NamedObject find(ClusterState state, String name) throws RejectedException {
        Optional<NamedObject> found = state.objectNamed(NamedObject.KindCase.VOLUME, name);
        if (found.isEmpty()) {
            throw new RejectedException(RejectedException.Kind.NOT_FOUND,
                    "no such volume: " + ObjectLookup.formatReference(name));
        }
        return found.get();
    }

    public VolumeView view(NamedObject volume) {
        VolumeView.Builder view = VolumeView.newBuilder().setVolume(volume);
        BackupViews.of(state, volume.getName()).ifPresent(view::setBackups);
        volume.getVolume().getHoldersList().forEach(holder -> view.addNodes(nodeView(holder)));
        return view.build();
    }

    private VolumeNode nodeView(VolumeHolder holder) {
        Optional<Node> node = state.node(holder.getNodeId());
        return VolumeNode.newBuilder()
                .setId(holder.getNodeId())
                .setName(node.map(Node::getName)
                        .or(() -> Optional.of(holder.getRemovedNodeName()).filter(name -> !name.isEmpty()))
                        .orElse(holder.getNodeId()))
                .setRemoved(node.isEmpty())
                .setState(node.map(Node::getState).orElse(NodeState.NODE_STATE_UNKNOWN))
                .addAllUsers(VolumeRecords.users(holder).map(this::slotName).toList())
                .setDeleting(holder.getDeleting())
                .setError(holder.getError())
                .build();
    }

    /** Describes a volume that was lost with a node. Slots of removed services are omitted. */
    public VolumeGone lostVolume(NamedObject volume, String nodeId) {
        return VolumeGone.newBuilder()
                .setName(volume.getName())
                .addAllUsers(VolumeRecords.holder(volume, nodeId)
                        .stream()
                        .flatMap(VolumeRecords::users)
                        .filter(slot -> state.service(slot.getServiceId())
                                .filter(service -> !service.getRemoved())
                                .isPresent())
                        .map(this::slotName)
                        .toList())
                .build();
    }

    /** Falls back to the service id if the service no longer exists. */
    private String slotName(SlotKey slot) {
        return state.service(slot.getServiceId()).map(Service::getName).orElse(slot.getServiceId()) + '.'
                + slot.getSlot();
    }
}
