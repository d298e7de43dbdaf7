package dev.mure.manager.operations.object;

import dev.mure.manager.operations.NextState;
import dev.mure.manager.operations.RequestChecks;
import dev.mure.manager.planning.images.ImageCopies;
import dev.mure.manager.planning.images.ImageOrigins;
import dev.mure.manager.planning.images.PushedImages;
import dev.mure.manager.replication.leader.Decision;
import dev.mure.manager.replication.leader.DecisionResult;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.Mutation;
import dev.mure.v1.NamedObject;
import dev.mure.v1.Node;
import dev.mure.v1.PutImageRequest;
import dev.mure.v1.PutImageResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Makes uploaded content the newest version of an image. The nodes that received it become its keepers. Their copies
 * are recorded here, so that a task can fetch the image before their agents have reported it.
 */
public record PutImage(PutImageRequest request) implements Decision<PutImageResponse> {

    @Override
    public DecisionResult<PutImageResponse> decide(ClusterState pending, long nowMillis) throws RejectedException {
        ImageValidation.checkImage(pending, request.getName(), request.getContent());
        String name = PushedImages.storedName(request.getName());
        String digest = request.getContent().getDigest();
        ImageValidation.checkOrigin(request.getOrigin());
        List<Node> nodes = receivers(pending);
        Optional<NamedObject> existing = PushedImages.version(pending, name, digest);
        boolean changed = existing.map(NamedObject::getSuperseded).orElse(true);
        List<Mutation> mutations = new ArrayList<>();
        List<String> nodeIds = nodes.stream().map(Node::getId).toList();
        NamedObject version = existing.orElseGet(() -> PushedImages.newVersion(name, request.getContent(), nodeIds));
        NamedObject.Builder image = ImageOrigins.withBuild(version, request.getOrigin()).toBuilder();
        // A push of unchanged content counts too, because a deployment may follow it.
        image.getImageBuilder().setPushedClockMillis(nowMillis).clearUnusedSinceClockMillis();
        mutations.add(Mutation.newBuilder().setPutObject(image.clearMeta().clearSuperseded()).build());
        nodes.stream().filter(node -> !ImageCopies.hasCopy(node, digest))
                .forEach(node -> mutations.add(ImageCopies.addCopy(node, digest)));
        PutImageResponse.Builder response = PutImageResponse.newBuilder()
                .setName(name)
                .setChanged(changed)
                .setIndex(NextState.index(pending, mutations));
        singleCopyWarning(pending, nodes).ifPresent(response::addWarnings);
        return new DecisionResult<>(mutations, Optional.empty(), response.build());
    }

    private List<Node> receivers(ClusterState state) throws RejectedException {
        RequestChecks.require(request.getNodeIdsCount() > 0 && request.getNodeIdsCount() <= ImageCopies.DESIRED,
                "node_ids: specify the nodes that UploadImage returned");
        List<Node> nodes =
                request.getNodeIdsList().stream().distinct().sorted().flatMap(id -> state.node(id).stream()).toList();
        if (nodes.isEmpty()) {
            throw new RejectedException(RejectedException.Kind.FAILED_PRECONDITION,
                    "the nodes that received image " + request.getName() + " were removed: push it again");
        }
        return nodes;
    }

    private static Optional<String> singleCopyWarning(ClusterState state, List<Node> receivers) {
        return receivers.size() == 1 && state.nodes().stream().filter(Node::hasDescription).count() > 1
                ? Optional.of("only " + receivers.getFirst().getName() + " has a copy: the other nodes are down, lack"
                        + " disk space, or run an older version or no container engine")
                : Optional.empty();
    }
}
