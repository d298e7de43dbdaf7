package dev.mure.manager.operations.object;

import dev.mure.manager.operations.ObjectLookup;
import dev.mure.manager.planning.storage.SoleCopies;
import dev.mure.manager.planning.storage.backups.BackupRecords;
import dev.mure.manager.planning.storage.location.MoveUsers;
import dev.mure.manager.planning.storage.location.VolumeMoves;
import dev.mure.manager.planning.storage.location.VolumeRecords;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.NamedObject;
import dev.mure.v1.Node;
import dev.mure.v1.NodeState;
import dev.mure.v1.Service;
import dev.mure.v1.SlotKey;
import dev.mure.v1.SoleCopy;
import dev.mure.v1.Task;
import dev.mure.v1.VolumeGone;
import dev.mure.v1.VolumeHolder;
import dev.mure.v1.VolumeMove;
import dev.mure.v1.VolumeMoveView;
import dev.mure.v1.VolumeNode;
import dev.mure.v1.VolumeView;
import java.util.ArrayList;
import java.util.List;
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
        volume.getVolume().getHoldersList().forEach(holder -> view.addNodes(nodeView(volume.getName(), holder)));
        VolumeMoves.active(state, volume.getName()).ifPresent(move -> view.setMove(moveView(move)));
        return view.build();
    }

    public VolumeMoveView moveView(NamedObject object) {
        VolumeMove move = object.getVolumeMove();
        VolumeMoveView.Builder view = VolumeMoveView.newBuilder().setId(object.getName()).setMove(move)
                .setSourceName(VolumeMoves.nodeName(state, move.getSourceNodeId()))
                .setTargetName(VolumeMoves.nodeName(state, move.getTargetNodeId()))
                .setActivity(VolumeMoves.activity(state, move));
        if (move.getPhase() == VolumeMove.Phase.COMPLETED) {
            view.setLeftOutdated(VolumeRecords.holder(state, move.getVolumes(0), move.getSourceNodeId())
                    .filter(VolumeHolder::getOutdated).isPresent());
            for (Task task : MoveUsers.followers(state, move.toBuilder().setSourceNodeId(move.getTargetNodeId()))) {
                if (TaskStates.isDesired(task) && !TaskStates.isRunning(task)) {
                    String error = task.getStatus().getError();
                    view.addStarting(MoveUsers.slotName(state, task) + (error.isEmpty() ? "" : ": " + error))
                            .setStartFailed(view.getStartFailed() || !error.isEmpty());
                }
            }
        }
        return view.build();
    }

    private VolumeNode nodeView(String volume, VolumeHolder holder) {
        Optional<Node> node = state.node(holder.getNodeId());
        return VolumeNode.newBuilder()
                .setId(holder.getNodeId())
                .setName(node.map(Node::getName)
                        .or(() -> Optional.of(holder.getRemovedNodeName()).filter(name -> !name.isEmpty()))
                        .orElse(holder.getNodeId()))
                .setRemoved(node.isEmpty())
                .setState(node.map(Node::getState).orElse(NodeState.NODE_STATE_UNKNOWN))
                .addAllUsers(VolumeRecords.currentUsers(state, volume, holder).stream().map(this::slotName).toList())
                .setOutdated(holder.getOutdated())
                .setBindsTasks(VolumeRecords.bindsTasks(state, holder))
                .setDeleting(holder.getDeleting())
                .setError(holder.getError())
                .build();
    }

    /** Describes the volumes that are lost with a node. */
    public List<VolumeGone> lostVolumes(String nodeId) {
        List<VolumeGone> lost = new ArrayList<>();
        for (String volume : SoleCopies.names(SoleCopies.lostWith(state, nodeId), SoleCopy.Kind.VOLUME)) {
            lost.add(VolumeGone.newBuilder().setName(volume)
                    .addAllUsers(VolumeRecords.users(VolumeRecords.holder(state, volume, nodeId).orElseThrow())
                            .filter(slot -> state.service(slot.getServiceId())
                                    .filter(service -> !service.getRemoved()).isPresent())
                            .map(this::slotName).toList())
                    .setBackedUp(BackupRecords.newestOutside(state, volume, nodeId).isPresent())
                    .setOutdatedNode(VolumeRecords.newestOutdatedNodeId(state, volume).filter(id -> !id.equals(nodeId))
                            .map(id -> VolumeMoves.nodeName(state, id)).orElse(""))
                    .build());
        }
        return lost;
    }

    private String slotName(SlotKey slot) {
        return state.service(slot.getServiceId()).map(Service::getName).orElse(slot.getServiceId()) + '.'
                + slot.getSlot();
    }
}
