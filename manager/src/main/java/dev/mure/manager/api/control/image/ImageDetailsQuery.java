package dev.mure.manager.api.control.image;

import dev.mure.manager.api.common.AgentQueries;
import dev.mure.manager.operations.service.ResolvedImage;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.node.Deadline;
import dev.mure.node.registry.ImageName;
import dev.mure.spec.placement.Constraints;
import dev.mure.spec.placement.Platforms;
import dev.mure.v1.AgentQuery;
import dev.mure.v1.AgentResponse;
import dev.mure.v1.DescribeImage;
import dev.mure.v1.ImageDetails;
import dev.mure.v1.Node;
import dev.mure.v1.NodeState;
import dev.mure.v1.Placement;
import dev.mure.v1.RegistryLogin;
import io.grpc.StatusException;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Queries agents for the platforms and volumes of the images in one request. Responses are cached, so services with the
 * same image share them. A missing response is not an error: the image is then assumed to run anywhere.
 */
public final class ImageDetailsQuery {

    /** The feature level from which agents can describe images. */
    private static final int MIN_FEATURE_LEVEL = 10;
    private static final Duration MAX_TIMEOUT = Duration.ofSeconds(4);
    private static final int MAX_ATTEMPTS = 2;
    private static final int MAX_NODES_PER_PLATFORM = 16;

    private record Query(String nodeId, DescribeImage image) {}

    private final AgentQueries agents;
    private final ClusterState state;
    private final Duration timeout;
    private final Map<Query, Future<Optional<ImageDetails>>> responses = new ConcurrentHashMap<>();

    /**
     * @param timeLeft the time left for the whole request, of which the digest lookup may use half
     */
    public ImageDetailsQuery(AgentQueries agents, ClusterState state, Duration timeLeft) {
        this.agents = agents;
        this.state = state;
        Duration quarter = timeLeft.dividedBy(4);
        this.timeout = quarter.compareTo(MAX_TIMEOUT) < 0 ? quarter : MAX_TIMEOUT;
    }

    /**
     * Returns the connected nodes that have a container engine, meet the constraints, and have an agent of at least
     * this feature level.
     */
    public static Stream<Node> engineNodes(ClusterState state, Placement placement, int level) {
        Constraints constraints = Constraints.of(placement);
        return state.nodes()
                .stream()
                .filter(node -> hasEngine(node) && node.getDescription().getFeatureLevel() >= level
                        && node.getState() == NodeState.NODE_STATE_READY && node.getMessage().isEmpty()
                        && node.getSession().getLostClockMillis() == 0 && constraints.isMetBy(node));
    }

    public static boolean hasEngine(Node node) {
        return node.getDescription().getRuntime().equals("docker");
    }

    /** Describes an image: from its registry if it has a digest, otherwise from the nodes' local copies. */
    public Optional<ImageDetails> describe(ImageName image, Placement placement, Optional<RegistryLogin> login)
            throws InterruptedException {
        List<Node> nodes = engineNodes(state, placement, MIN_FEATURE_LEVEL)
                .sorted(Comparator.comparing(node -> node.getAvailability() != Node.Availability.ACTIVE))
                .toList();
        DescribeImage.Builder request = DescribeImage.newBuilder().setImage(image.reference());
        if (image.digest().isEmpty()) {
            return fromNodes(request.build(), nodes);
        }
        login.ifPresent(request::setLogin);
        Deadline deadline = Deadline.after(timeout);
        for (Node node : nodes.stream().limit(MAX_ATTEMPTS).toList()) {
            Optional<ImageDetails> details =
                    deadline.isExpired() ? Optional.empty() : await(queryAsync(node, request.build(), deadline));
            if (details.isPresent()) {
                return details;
            }
        }
        return Optional.empty();
    }

    /**
     * Queries nodes of every platform and merges the responses, because each node may have its own build under the same
     * name.
     */
    private Optional<ImageDetails> fromNodes(DescribeImage request, List<Node> nodes) throws InterruptedException {
        Deadline deadline = Deadline.after(timeout);
        List<Future<Optional<ImageDetails>>> pending = nodes.stream()
                .collect(Collectors.groupingBy(node -> Platforms.formatNodePlatforms(List.of(node))))
                .values()
                .stream()
                .flatMap(group -> group.stream().limit(MAX_NODES_PER_PLATFORM))
                .map(node -> queryAsync(node, request, deadline))
                .toList();
        Optional<ImageDetails> merged = Optional.empty();
        for (Future<Optional<ImageDetails>> response : pending) {
            Optional<ImageDetails> details = await(response);
            if (details.isPresent()) {
                merged = Optional.of(ResolvedImage.merge(merged.orElse(details.get()), details.get()));
            }
        }
        return merged;
    }

    private Future<Optional<ImageDetails>> queryAsync(Node node, DescribeImage request, Deadline deadline) {
        return responses.computeIfAbsent(new Query(node.getId(), request), query -> {
            FutureTask<Optional<ImageDetails>> response = new FutureTask<>(() -> call(query, deadline));
            Thread.ofVirtual().name("describe-image").start(response);
            return response;
        });
    }

    private Optional<ImageDetails> call(Query query, Deadline deadline) throws InterruptedException {
        try {
            AgentResponse response = agents.query(query.nodeId(),
                    AgentQuery.newBuilder().setDescribeImage(query.image()).build(), deadline.remaining());
            return response.hasImageDetails() ? Optional.of(response.getImageDetails()) : Optional.empty();
        } catch (StatusException e) {
            return Optional.empty();
        }
    }

    /** Needs no timeout, because the call itself has a deadline. */
    private static Optional<ImageDetails> await(Future<Optional<ImageDetails>> response) throws InterruptedException {
        try {
            return response.get();
        } catch (ExecutionException e) {
            throw new IllegalStateException(e.getCause());
        }
    }
}
