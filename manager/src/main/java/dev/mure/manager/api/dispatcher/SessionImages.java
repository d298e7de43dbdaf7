package dev.mure.manager.api.dispatcher;

import dev.mure.manager.planning.images.ImageCopies;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.Heartbeat;
import dev.mure.v1.ImageInventory;
import dev.mure.v1.NodeImages;
import dev.mure.v1.RetainedImages;
import java.util.Optional;
import java.util.Set;

/**
 * The pushed images of one session: the inventory that the agent last reported, and the images that it was told to
 * keep. Used by the session's thread.
 */
final class SessionImages {

    private Optional<ImageInventory> inventory = Optional.empty();
    private Optional<RetainedImages> sentKept = Optional.empty();
    private NodeImages summary = NodeImages.getDefaultInstance();
    private RetainedImages kept = RetainedImages.getDefaultInstance();
    /** The state at the latest heartbeat, for which {@code summary} and {@code kept} are valid. */
    private Optional<ClusterState> derivedFrom = Optional.empty();

    /** Processes a heartbeat. The other methods reflect the state at the latest one. */
    void onHeartbeat(Heartbeat heartbeat, ClusterState state, String nodeId) {
        if (heartbeat.hasImages()) {
            inventory = Optional.of(heartbeat.getImages());
        }
        if (inventory.isPresent() && (heartbeat.hasImages()
                || derivedFrom.filter(state::hasSameObjects).filter(state::hasSameNodes).isEmpty())) {
            summary = ImageCopies.summarize(state, inventory.get());
            Set<String> stored = Set.copyOf(summary.getStoredList());
            kept = RetainedImages.newBuilder().addAllDigests(ImageCopies.keptBy(state, nodeId, stored)).build();
        }
        derivedFrom = Optional.of(state);
    }

    /** Returns the node's images if the state does not match them, so a lost report is sent again. */
    Optional<NodeImages> uncommitted(ClusterState state, String nodeId) {
        return inventory.map(_ -> summary).filter(images -> ImageCopies.update(state, nodeId, images).isPresent());
    }

    /** Returns the images to keep if the agent has yet to be told. An agent without any images is told nothing. */
    Optional<RetainedImages> takeUnsent() {
        boolean unused = sentKept.isEmpty() && kept.getDigestsCount() == 0
                && inventory.map(ImageInventory::getDigestsCount).orElse(0) == 0;
        if (unused || sentKept.equals(Optional.of(kept))) {
            return Optional.empty();
        }
        sentKept = Optional.of(kept);
        return sentKept;
    }
}
