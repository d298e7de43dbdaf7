package dev.mure.manager.api.control.image;

import dev.mure.manager.api.common.AgentQueries;
import dev.mure.manager.api.common.AgentResult;
import dev.mure.manager.api.common.FanOut;
import dev.mure.manager.api.common.SharedQueries;
import dev.mure.manager.operations.service.ResolvedImage;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.NodeConditions;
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
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Queries agents for the platforms and volumes of the images in one request. Responses are cached, so services with the
 * same image share them. A missing response is not an error: the image is then assumed to run anywhere.
 */
public final class ImageDetailsQuery {

    private static final Duration MAX_TIMEOUT = Duration.ofSeconds(4);
    private static final int MAX_NODES_PER_PLATFORM = 16;

    private final SharedQueries agents;
    private final ClusterState state;
    private final Duration timeout;

    /**
     * @param timeLeft the time left for the whole request, of which the digest lookup may use half
     */
    public ImageDetailsQuery(AgentQueries agents, ClusterState state, Duration timeLeft) {
        this.agents = new SharedQueries(agents, timeLeft, System::nanoTime);
        this.state = state;
        Duration quarter = timeLeft.dividedBy(4);
        this.timeout = quarter.compareTo(MAX_TIMEOUT) < 0 ? quarter : MAX_TIMEOUT;
    }

    /** Returns the connected nodes that have a container engine and meet the constraints. */
    public static Stream<Node> engineNodes(ClusterState state, Placement placement) {
        Constraints constraints = Constraints.of(placement);
        return state.nodes()
                .stream()
                .filter(node -> hasEngine(node) && !NodeConditions.isAgentTooOld(node)
                        && node.getState() == NodeState.NODE_STATE_READY && node.getMessage().isEmpty()
                        && node.getSession().getLostClockMillis() == 0 && constraints.isMetBy(node));
    }

    public static boolean hasEngine(Node node) {
        return node.getDescription().getRuntime().equals("docker");
    }

    /** Describes an image: from its registry if it has a digest, otherwise from the nodes' local copies. */
    public Optional<ImageDetails> describe(ImageName image, Placement placement, Optional<RegistryLogin> login)
            throws InterruptedException {
        List<Node> nodes = engineNodes(state, placement)
                .sorted(Comparator.comparing(node -> node.getAvailability() != Node.Availability.ACTIVE))
                .toList();
        DescribeImage.Builder request = DescribeImage.newBuilder().setImage(image.reference());
        if (image.digest().isEmpty()) {
            return fromNodes(request.build(), nodes);
        }
        login.ifPresent(request::setLogin);
        Deadline deadline = Deadline.after(timeout);
        AgentQuery query = AgentQuery.newBuilder().setDescribeImage(request).build();
        return FanOut.queryAny(nodes, deadline, node -> agents.tryQuery(node.getId(), query, deadline.remaining()),
                result -> result.response().hasImageDetails()).flatMap(ImageDetailsQuery::details);
    }

    /**
     * Queries nodes of every platform and merges the responses, because each node may have its own build under the same
     * name.
     */
    private Optional<ImageDetails> fromNodes(DescribeImage request, List<Node> nodes) throws InterruptedException {
        AgentQuery query = AgentQuery.newBuilder().setDescribeImage(request).build();
        List<Node> sample = nodes.stream()
                .collect(Collectors.groupingBy(node -> Platforms.formatNodePlatforms(List.of(node))))
                .values()
                .stream()
                .flatMap(group -> group.stream().limit(MAX_NODES_PER_PLATFORM))
                .toList();
        Optional<ImageDetails> merged = Optional.empty();
        for (AgentResult result : FanOut.queryAll(sample, node -> agents.tryQuery(node.getId(), query, timeout))) {
            Optional<ImageDetails> details = details(result);
            if (details.isPresent()) {
                merged = Optional.of(ResolvedImage.merge(merged.orElse(details.get()), details.get()));
            }
        }
        return merged;
    }

    private static Optional<ImageDetails> details(AgentResult result) {
        return Optional.of(result.response()).filter(AgentResponse::hasImageDetails)
                .map(AgentResponse::getImageDetails);
    }
}
