package dev.mure.spec;

import dev.mure.node.Architecture;
import dev.mure.v1.ImagePlatform;
import dev.mure.v1.Node;
import dev.mure.v1.NodeDescription;
import dev.mure.v1.Placement;
import dev.mure.v1.Revision;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The platforms on which a service's tasks can run. A node must support one from each list, natively or by emulation;
 * an empty list allows any node.
 *
 * @param placementPlatforms the platforms that the spec requests
 * @param imagePlatforms the platforms that the image was built for
 */
public record Platforms(List<ImagePlatform> ofPlacement, List<ImagePlatform> ofImage) {

    public static final Platforms ANY = new Platforms(List.of(), List.of());

    /** 64-bit processors also run executables for their 32-bit predecessors. */
    private static final Map<String, String> PREDECESSOR = Map.of("amd64", "386", "arm64", "arm");
    /** The placeholder architecture of image index entries that hold attestations instead of an image. */
    private static final String UNKNOWN = "unknown";

    public static Platforms of(Revision revision) {
        return of(revision.getTask().getPlacement(), revision.getImageDetails().getPlatformsList());
    }

    public static Platforms of(Placement placement, List<ImagePlatform> ofImage) {
        return new Platforms(placement.getPlatformsList(), ofImage);
    }

    public boolean metBy(Node node) {
        return runsOneOf(ofPlacement, node.getDescription()) && runsImage(node.getDescription());
    }

    /** Returns the requirement that the node does not meet, for example {@code the image is for linux/arm64}. */
    public Optional<String> unmetBy(Node node) {
        if (!runsImage(node.getDescription())) {
            return Optional.of("the image is for " + names(ofImage));
        }
        return metBy(node) ? Optional.empty() : Optional.of("the service is for " + names(ofPlacement));
    }

    /** Formats the native platforms of nodes, for example {@code linux/amd64, linux/arm64}. */
    public static String ofNodes(Collection<Node> nodes) {
        return join(nodes.stream().map(node -> name(node.getDescription().getOs(),
                node.getDescription().getArchitecture())));
    }

    /** Formats platforms, for example {@code linux/amd64, linux/arm64}. */
    public static String names(Collection<ImagePlatform> platforms) {
        return join(platforms.stream()
                .filter(platform -> !platform.getArchitecture().equals(UNKNOWN))
                .map(platform -> name(platform.getOs(), platform.getArchitecture())));
    }

    /** Always true for the process runtime, which does not use container images. */
    private boolean runsImage(NodeDescription node) {
        return node.getRuntime().equals("process") || runsOneOf(ofImage, node);
    }

    private static boolean runsOneOf(List<ImagePlatform> platforms, NodeDescription node) {
        return platforms.isEmpty() || platforms.stream().anyMatch(platform -> runs(platform, node));
    }

    private static boolean runs(ImagePlatform platform, NodeDescription node) {
        String wanted = Architecture.normalize(platform.getArchitecture());
        String own = Architecture.normalize(node.getArchitecture());
        return (platform.getOs().isEmpty() || node.getOs().isEmpty() || platform.getOs().equalsIgnoreCase(node.getOs()))
                && (wanted.isEmpty() || own.isEmpty() || wanted.equals(own) || wanted.equals(PREDECESSOR.get(own))
                        || node.getEmulatedArchitecturesList().contains(wanted));
    }

    private static String name(String os, String architecture) {
        return Stream.of(os.toLowerCase(Locale.ROOT), Architecture.normalize(architecture))
                .filter(part -> !part.isEmpty())
                .collect(Collectors.joining("/"));
    }

    private static String join(Stream<String> names) {
        return names.distinct().sorted().collect(Collectors.joining(", "));
    }
}
