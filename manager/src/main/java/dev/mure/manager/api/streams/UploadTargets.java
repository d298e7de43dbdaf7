package dev.mure.manager.api.streams;

import dev.mure.docker.text.ByteSize;
import dev.mure.manager.api.common.Statuses;
import dev.mure.manager.planning.images.ImageCopies;
import dev.mure.manager.planning.images.PushedImages;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.NodeConditions;
import dev.mure.node.Deadline;
import dev.mure.v1.BlobChunk;
import dev.mure.v1.Node;
import dev.mure.v1.ReceiveImage;
import dev.mure.v1.UploadStart;
import io.grpc.Status;
import io.grpc.StatusException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.Collectors;

/**
 * The nodes that receive one upload: the three that lack the fewest bytes among those that were offered the image. A
 * target that fails is dropped, and the upload continues while enough remain. Used by one thread.
 */
final class UploadTargets implements AutoCloseable {

    /** A push survives the loss of one node, unless the cluster has only one that can store it. */
    private static final int MIN_COPIES = 2;
    private static final int OFFERS_PER_ROUND = 6;
    private static final int MAX_OFFERS = 24;
    private static final int MAX_REASONS = 3;

    /** An operation on the stream of one target. */
    interface TargetAction {
        void run(ImageReceiver target) throws StatusException, InterruptedException;
    }

    private final AgentStreams agents;
    private final UploadStart start;
    /** All nodes that responded. Those that are no targets may still have blobs that a target lacks. */
    private final List<ImageReceiver> responders = new ArrayList<>();
    private final List<ImageReceiver> targets = new ArrayList<>();
    private final List<String> failures = new ArrayList<>();
    private final Duration keepAliveInterval;
    private Deadline nextKeepAlive;
    private boolean transientFailure;
    private int requiredCopies;

    UploadTargets(AgentStreams agents, UploadStart start, Duration keepAliveInterval) {
        this.agents = agents;
        this.start = start;
        this.keepAliveInterval = keepAliveInterval;
        this.nextKeepAlive = Deadline.after(keepAliveInterval);
    }

    /** Offers the image to the nodes that most likely have its layers, until three have the disk space for it. */
    void select(ClusterState state, ReceiveImage image) throws StatusException, InterruptedException {
        List<Node> candidates = candidates(state);
        if (candidates.isEmpty()) {
            throw Status.FAILED_PRECONDITION.withDescription("no node can store image " + start.getName()
                    + ": that needs a ready node with a container engine and an agent of this version")
                    .asException();
        }
        List<Node> connected = new ArrayList<>();
        for (Node node : candidates) {
            if (node.getSession().getLostClockMillis() == 0) {
                connected.add(node);
            } else {
                // The loss of a manager must not reduce the number of copies that a push guarantees.
                recordFailure(node, Status.UNAVAILABLE.withDescription("its agent is reconnecting").asException());
            }
        }
        for (int i = 0; i < connected.size() && withSpace().size() < ImageCopies.DESIRED; i += OFFERS_PER_ROUND) {
            offer(connected.subList(i, Math.min(connected.size(), i + OFFERS_PER_ROUND)), image);
        }
        requiredCopies = Math.min(MIN_COPIES, withSpace().size() + failures.size());
        if (requiredCopies == 0) {
            throw noSpace();
        }
        withSpace().stream().sorted(Comparator.comparingLong(ImageReceiver::missingBytes)).limit(ImageCopies.DESIRED)
                .forEach(targets::add);
        requireEnoughTargets();
    }

    /** The order is deterministic, so that a repeated upload finds the blobs of an interrupted one. */
    private List<Node> candidates(ClusterState state) {
        String previous = PushedImages.newest(state, start.getName()).map(PushedImages::digest).orElse("");
        return state.nodes().stream()
                .filter(ImageCopies::canStoreImages)
                .sorted(Comparator.comparing(NodeConditions::hasDiskFault)
                        .thenComparing(node -> !ImageCopies.hasCopy(node, start.getContent().getDigest()))
                        .thenComparing(node -> !ImageCopies.hasCopy(node, previous))
                        .thenComparing(node -> !NodeConditions.isActive(node))
                        .thenComparingInt(node -> -node.getImages().getStoredCount())
                        .thenComparing(Node::getId))
                .limit(MAX_OFFERS)
                .toList();
    }

    private void offer(List<Node> nodes, ReceiveImage image) throws InterruptedException {
        List<Future<ImageReceiver>> responses;
        try (ExecutorService executor = Executors.newVirtualThreadPerTaskExecutor()) {
            responses =
                    nodes.stream().map(node -> executor.submit(() -> ImageReceiver.open(agents, node, image))).toList();
        }
        for (int i = 0; i < nodes.size(); i++) {
            try {
                responders.add(responses.get(i).get());
            } catch (ExecutionException e) {
                recordFailure(nodes.get(i), Objects.requireNonNullElse(e.getCause(), e));
            }
        }
    }

    private List<ImageReceiver> withSpace() {
        return responders.stream().filter(ImageReceiver::hasSpace).toList();
    }

    private StatusException noSpace() {
        String shortages = responders.stream().limit(MAX_REASONS)
                .map(receiver -> receiver.node().getName() + " needs " + ByteSize.format(receiver.missingBytes())
                        + " and has " + ByteSize.format(receiver.freeBytes()))
                .collect(Collectors.joining(", "));
        return Status.FAILED_PRECONDITION.withDescription("no node has the disk space for image " + start.getName()
                + " (" + shortages + "): free some, for example with 'mure image prune'").asException();
    }

    /** Returns a node that had the blob when the upload began, and that has not failed since. */
    Optional<Node> holderOf(String digest) {
        return responders.stream().filter(receiver -> !receiver.lacks(digest)).map(ImageReceiver::node).findFirst();
    }

    boolean isNeeded(String digest) {
        return targets.stream().anyMatch(target -> target.lacks(digest));
    }

    /** Sends a chunk to every target that lacks its blob. The slowest one applies backpressure. */
    void send(BlobChunk chunk) throws StatusException, InterruptedException {
        forEachTarget(target -> {
            if (target.lacks(chunk.getDigest())) {
                target.send(chunk);
            }
        });
        sendKeepAlivesIfDue();
    }

    /** A node that needs none of the current blobs would otherwise end its idle stream during a long upload. */
    private void sendKeepAlivesIfDue() throws InterruptedException {
        if (nextKeepAlive.isExpired()) {
            for (ImageReceiver responder : responders) {
                responder.keepAlive();
            }
            nextKeepAlive = Deadline.after(keepAliveInterval);
        }
    }

    /** Waits until the targets have the image on disk, and returns their ids. */
    List<String> finish() throws StatusException, InterruptedException {
        forEachTarget(ImageReceiver::endInput);
        forEachTarget(ImageReceiver::awaitStored);
        return targets.stream().map(target -> target.node().getId()).toList();
    }

    private void forEachTarget(TargetAction action) throws StatusException, InterruptedException {
        for (ImageReceiver target : List.copyOf(targets)) {
            try {
                action.run(target);
            } catch (StatusException e) {
                targets.remove(target);
                responders.remove(target);
                target.close();
                recordFailure(target.node(), e);
            }
        }
        requireEnoughTargets();
    }

    private void recordFailure(Node node, Throwable failure) {
        failures.add(node.getName() + ": " + Statuses.message(failure));
        transientFailure |= Status.fromThrowable(failure).getCode() != Status.Code.FAILED_PRECONDITION;
    }

    /** Fails with UNAVAILABLE if a retry may help, unlike after most errors that the agents report. */
    private void requireEnoughTargets() throws StatusException {
        if (targets.size() < requiredCopies) {
            throw (transientFailure ? Status.UNAVAILABLE : Status.FAILED_PRECONDITION)
                    .withDescription("image " + start.getName() + " could not be stored on "
                            + (requiredCopies == 1 ? "a node" : requiredCopies + " nodes") + " ("
                            + failures.stream().limit(MAX_REASONS).collect(Collectors.joining("; "))
                            + "); nothing was changed")
                    .asException();
        }
    }

    @Override
    public void close() {
        responders.forEach(ImageReceiver::close);
    }
}
