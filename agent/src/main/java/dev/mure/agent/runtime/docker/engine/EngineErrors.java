package dev.mure.agent.runtime.docker.engine;

import dev.mure.agent.runtime.ContainerRuntimeException;
import dev.mure.agent.runtime.ContainerRuntimeException.Kind;
import dev.mure.agent.runtime.docker.engine.EngineConnection.EngineApiException;
import dev.mure.node.registry.ImageName;
import java.util.Locale;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Classifies engine errors by cause. Matches on the message, because engines return the same status for most errors.
 * The patterns cover Docker Engine 20.10 to 28, Podman (which writes some messages in lower case) and the registry
 * specification.
 */
public final class EngineErrors {

    /** The registry was reached and does not serve the image; another node would get the same response. */
    private static final Pattern REGISTRY_REJECTION = Pattern.compile(
            "manifest unknown|name unknown|not found: |not found$|does not exist|no matching manifest"
                    + "|access denied|access to the resource is denied|^denied: |: denied: |unauthorized|403 forbidden"
                    + "|authentication required|no basic auth credentials|invalid reference|repository name must");
    private static final Pattern HOST_FAILURE = Pattern.compile(
            "no space left|disk quota|read-only file system|input/output error|cannot allocate memory"
                    + "|resource temporarily unavailable|too many open files|device or resource busy|dial unix");
    /** Failures of the engine's own operations. */
    private static final Pattern ENGINE_FAILURE = Pattern.compile(
            "timeout|timed out|deadline exceeded|connection refused|connection reset"
                    + "|cgroup|container networking|failed to create endpoint");
    /** The registry is rate-limiting or has a server error. */
    private static final Pattern REGISTRY_BUSY = Pattern.compile(
            "toomanyrequests|too many requests|http (?:status: )?(?:429|5\\d\\d)"
                    + "|: 5\\d\\d (?:internal server error|bad gateway|service unavailable|gateway time-?out)");
    private static final Pattern REGISTRY_UNREACHABLE = Pattern.compile(
            "timeout|timed out|deadline exceeded|connection refused|connection reset|broken pipe|\\beof\\b|no such host"
                    + "|name resolution|server misbehaving|network is unreachable|no route to host");
    /** Missing resources that another node may have, regardless of the status that the engine returns. */
    private static final Pattern NODE_RESOURCE_MISSING = Pattern.compile(
            "port is already allocated|address already in use|cannot assign requested address|external connectivity"
                    + "|range of cpus is from|bind source path does not exist");
    /** The kernel failed to execute the command. */
    private static final Pattern EXEC_FAILURE = Pattern.compile(
            "exec: \".*\": |executable file not found|exec format error|exec user process");
    private static final Pattern SPEC_FAILURE = Pattern.compile(
            "oci runtime|unable to find user|unable to find group|no matching entries in passwd file|cannot mkdir");

    private static final Pattern IMAGE_NOT_FOUND =
            Pattern.compile("no such image|does not (?:match|provide) the specified platform");
    private static final Pattern NETWORK_NOT_FOUND = Pattern.compile("network \\S+ not found");
    /** The containerd image store keeps the name of an image that it failed to unpack. */
    private static final Pattern LAYER_NOT_FOUND =
            Pattern.compile("failed to extract layer .* content digest \\S+ not found");
    private static final Pattern INVALID_LAYER =
            Pattern.compile("invalid tar header|unexpected eof|max depth exceeded");

    /** The containerd image store puts this before a registry's message, and omits the registry's error code. */
    private static final String REGISTRY_MESSAGE = "error from registry: ";

    private static final int NOT_FOUND = 404;
    private static final int SERVER_ERROR = 500;

    private EngineErrors() {}

    /** Returns true if container creation failed because the engine lacks the image, its platform or a layer. */
    public static boolean isMissingImage(int status, String reason) {
        return (status == NOT_FOUND && IMAGE_NOT_FOUND.matcher(reason.toLowerCase(Locale.ROOT)).find())
                || LAYER_NOT_FOUND.matcher(reason).find();
    }

    /**
     * Returns true if the container does not exist. The status alone is ambiguous: a missing command in the container
     * also returns 404.
     */
    public static boolean isMissingContainer(int status, String reason) {
        return status == NOT_FOUND && reason.toLowerCase(Locale.ROOT).contains("no such container");
    }

    /** Returns true if one of the container's networks does not exist. */
    public static boolean isMissingNetwork(int status, String reason) {
        return status == NOT_FOUND && NETWORK_NOT_FOUND.matcher(reason).find();
    }

    /** Returns true if the message of a failed pull lacks the registry's error code. */
    public static boolean lacksRegistryCode(String reason) {
        return reason.contains(REGISTRY_MESSAGE);
    }

    /** Classifies a failed pull. */
    public static Kind classifyPull(ImageName image, String reason) {
        String message = withoutImageName(reason, image);
        if (isRegistryBusy(image, reason)) {
            return Kind.REGISTRY;
        }
        if (HOST_FAILURE.matcher(message).find()) {
            return Kind.INFRASTRUCTURE;
        }
        if (REGISTRY_UNREACHABLE.matcher(message).find()) {
            return Kind.REGISTRY;
        }
        return REGISTRY_REJECTION.matcher(message).find() ? Kind.IMAGE : Kind.INFRASTRUCTURE;
    }

    /** Returns true if the registry was reached but is rate-limiting or has a server error. */
    public static boolean isRegistryBusy(ImageName image, String reason) {
        String message = withoutImageName(reason, image);
        // Registries word their limits freely, so a message without a code counts unless it is a known rejection.
        return REGISTRY_BUSY.matcher(message).find()
                || (lacksRegistryCode(reason) && !REGISTRY_REJECTION.matcher(message).find());
    }

    /** Classifies a failure to load a pushed image. */
    public static Kind classifyLoad(String reason) {
        return INVALID_LAYER.matcher(reason.toLowerCase(Locale.ROOT)).find() ? Kind.IMAGE : Kind.INFRASTRUCTURE;
    }

    /** Classifies a failure to create a container whose image is present. */
    public static Kind classifyCreate(int status, String reason) {
        return reason.toLowerCase(Locale.ROOT).contains("invalid reference")
                ? Kind.IMAGE
                : classifyStart(status, reason);
    }

    /** Classifies a failure to start a container. */
    public static Kind classifyStart(int status, String reason) {
        String message = reason.toLowerCase(Locale.ROOT);
        if (EXEC_FAILURE.matcher(message).find()) {
            return Kind.APPLICATION;
        }
        if (NODE_RESOURCE_MISSING.matcher(message).find()) {
            return Kind.INFRASTRUCTURE;
        }
        if (status < SERVER_ERROR) {
            return Kind.APPLICATION;
        }
        // An OCI runtime error is caused by the spec or the image, unless the message points to the host or the engine.
        return SPEC_FAILURE.matcher(message).find() && !HOST_FAILURE.matcher(message).find()
                && !ENGINE_FAILURE.matcher(message).find()
                        ? Kind.APPLICATION
                        : Kind.INFRASTRUCTURE;
    }

    public static ContainerRuntimeException noSuchContainer(EngineApiException e) {
        return new ContainerRuntimeException(Kind.NO_SUCH_CONTAINER, e.reason(), e);
    }

    /** Wraps the failure of a read-only call, or of a command that any working engine can execute. */
    public static ContainerRuntimeException infrastructure(EngineApiException e) {
        return new ContainerRuntimeException(Kind.INFRASTRUCTURE, e.reason(), e);
    }

    /**
     * Removes the image name from the message if the name itself matches a pattern: an image may be named `timeout`.
     */
    private static String withoutImageName(String reason, ImageName image) {
        String message = reason.toLowerCase(Locale.ROOT);
        String name = image.name().toLowerCase(Locale.ROOT);
        return Stream.of(HOST_FAILURE, REGISTRY_BUSY, REGISTRY_UNREACHABLE, REGISTRY_REJECTION)
                .anyMatch(pattern -> pattern.matcher(name).find()) ? message.replace(name, "") : message;
    }
}
