package dev.mure.manager.api.control.image;

import dev.mure.manager.api.common.AgentQueries;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.node.Deadline;
import dev.mure.node.registry.ImageName;
import dev.mure.spec.Constraints;
import dev.mure.spec.Platforms;
import dev.mure.v1.AgentAnswer;
import dev.mure.v1.AgentQuestion;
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
    private static final int DESCRIBING = 10;
    private static final Duration LONGEST = Duration.ofSeconds(4);
    private static final int MAX_ATTEMPTS = 2;
    private static final int MAX_NODES_PER_PLATFORM = 16;

    private record Query(String nodeId, DescribeImage image) {}

    private final AgentQueries agents;
    private final ClusterState state;
    private final Duration timeout;
    private final Map<Query, Future<Optional<ImageDetails>>> answers = new ConcurrentHashMap<>();

    /**
     * @param timeLeft the time left for the whole request, of which the digest lookup may use half
     */
    public ImageDetailsQuery(AgentQueries agents, ClusterState state, Duration timeLeft) {
        this.agents = agents;
        this.state = state;
        Duration quarter = timeLeft.dividedBy(4);
        this.timeout = quarter.compareTo(LONGEST) < 0 ? quarter : LONGEST;
    }

    /**
     * Returns the connected nodes that have a container engine, meet the constraints, and have an agent of at least
     * this feature level.
     */
    public static Stream<Node> engines(ClusterState state, Placement placement, int level) {
        Constraints constraints = Constraints.of(placement);
        return state.nodes()
                .stream()
                .filter(node -> hasEngine(node) && node.getDescription().getFeatureLevel() >= level
                        && node.getState() == NodeState.NODE_STATE_READY && node.getMessage().isEmpty()
                        && node.getSession().getLostClockMillis() == 0 && constraints.metBy(node));
    }

    public static boolean hasEngine(Node node) {
        return node.getDescription().getRuntime().equals("docker");
    }

    /** Describes an image: from its registry if it has a digest, otherwise from the nodes' local copies. */
    public Optional<ImageDetails> describe(ImageName image, Placement placement, Optional<RegistryLogin> login)
            throws InterruptedException {
        List<Node> nodes = engines(state, placement, DESCRIBING)
                .sorted(Comparator.comparing(node -> node.getAvailability() != Node.Availability.ACTIVE))
                .toList();
        DescribeImage.Builder wanted = DescribeImage.newBuilder().setImage(image.reference());
        if (image.digest().isEmpty()) {
            return fromNodes(wanted.build(), nodes);
        }
        login.ifPresent(wanted::setLogin);
        Deadline end = Deadline.in(timeout);
        for (Node node : nodes.stream().limit(MAX_ATTEMPTS).toList()) {
            Optional<ImageDetails> found = end.isOver() ? Optional.empty() : await(ask(node, wanted.build(), end));
            if (found.isPresent()) {
                return found;
            }
        }
        return Optional.empty();
    }

    /**
     * Queries nodes of every platform and merges the responses, because each node may have its own build under the same
     * name.
     */
    private Optional<ImageDetails> fromNodes(DescribeImage wanted, List<Node> nodes) throws InterruptedException {
        Deadline end = Deadline.in(timeout);
        List<Future<Optional<ImageDetails>>> pending = nodes.stream()
                .collect(Collectors.groupingBy(node -> Platforms.ofNodes(List.of(node))))
                .values()
                .stream()
                .flatMap(group -> group.stream().limit(MAX_NODES_PER_PLATFORM))
                .map(node -> ask(node, wanted, end))
                .toList();
        Optional<ImageDetails> merged = Optional.empty();
        for (Future<Optional<ImageDetails>> answer : pending) {
            Optional<ImageDetails> found = await(answer);
            if (found.isPresent()) {
                merged = Optional.of(merge(merged.orElse(found.get()), found.get()));
            }
        }
        return merged;
    }

    /**
     * Returns the union of both. Unknown platforms allow every node, so if either side's are unknown, so are the
     * result's.
     */
    public static ImageDetails merge(ImageDetails some, ImageDetails other) {
        ImageDetails.Builder merged = ImageDetails.newBuilder().addAllVolumes(
                Stream.concat(some.getVolumesList().stream(), other.getVolumesList().stream())
                        .distinct().sorted().toList());
        if (some.getPlatformsCount() > 0 && other.getPlatformsCount() > 0) {
            merged.addAllPlatforms(Stream.concat(some.getPlatformsList().stream(), other.getPlatformsList().stream())
                    .distinct().toList());
        }
        return merged.build();
    }

    private Future<Optional<ImageDetails>> ask(Node node, DescribeImage wanted, Deadline end) {
        return answers.computeIfAbsent(new Query(node.getId(), wanted), query -> {
            FutureTask<Optional<ImageDetails>> answer = new FutureTask<>(() -> call(query, end));
            Thread.ofVirtual().name("describe-image").start(answer);
            return answer;
        });
    }

    private Optional<ImageDetails> call(Query query, Deadline end) throws InterruptedException {
        try {
            AgentAnswer answer = agents.ask(query.nodeId(),
                    AgentQuestion.newBuilder().setDescribeImage(query.image()).build(), end.left());
            return answer.hasImageDetails() ? Optional.of(answer.getImageDetails()) : Optional.empty();
        } catch (StatusException e) {
            return Optional.empty();
        }
    }

    /** Needs no timeout, because the call itself has a deadline. */
    private static Optional<ImageDetails> await(Future<Optional<ImageDetails>> answer) throws InterruptedException {
        try {
            return answer.get();
        } catch (ExecutionException e) {
            throw new IllegalStateException(e.getCause());
        }
    }
}
