package dev.mure.agent.runtime.docker.engine;

import dev.mure.agent.runtime.ContainerRuntimeException;
import dev.mure.agent.runtime.ContainerRuntimeException.Kind;
import dev.mure.agent.runtime.docker.engine.EngineConnection.Refused;
import dev.mure.node.registry.ImageName;
import java.util.Locale;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Who is to blame for what an engine says. By the words, since engines give the same status to most of them; they are those of
 * Docker Engine 20.10 to 28, of Podman, which writes some of them in small letters, and of the registries' specification.
 */
public final class EngineErrors {

    /** The registry was reached and won't give that image: another node would hear the same. */
    private static final Pattern REGISTRY_SAYS_NO = Pattern.compile(
            "manifest unknown|name unknown|not found: |not found$|does not exist|no matching manifest"
                    + "|access denied|access to the resource is denied|^denied: |: denied: |unauthorized|403 forbidden"
                    + "|authentication required|no basic auth credentials|invalid reference|repository name must");
    private static final Pattern MACHINE = Pattern.compile(
            "no space left|disk quota|read-only file system|input/output error|cannot allocate memory"
                    + "|resource temporarily unavailable|too many open files|device or resource busy|dial unix");
    /** Of the engine's own work. */
    private static final Pattern ENGINE = Pattern.compile(
            "timeout|timed out|deadline exceeded|connection refused|connection reset"
                    + "|cgroup|container networking|failed to create endpoint");
    /** It counts requests, or has trouble of its own. */
    private static final Pattern REGISTRY_BUSY = Pattern.compile(
            "toomanyrequests|too many requests|http (?:status: )?(?:429|5\\d\\d)"
                    + "|: 5\\d\\d (?:internal server error|bad gateway|service unavailable|gateway time-?out)");
    private static final Pattern REGISTRY_AWAY = Pattern.compile(
            "timeout|timed out|deadline exceeded|connection refused|connection reset|broken pipe|\\beof\\b|no such host"
                    + "|name resolution|server misbehaving|network is unreachable|no route to host|no progress for");
    /** What another node may have, whatever status the engine gives to it. */
    private static final Pattern NODE_LACKS = Pattern.compile(
            "port is already allocated|address already in use|cannot assign requested address|external connectivity"
                    + "|range of cpus is from|bind source path does not exist");
    /** The kernel was asked to run the command and refused. */
    private static final Pattern COMMAND = Pattern.compile(
            "exec: \".*\": |executable file not found|exec format error|exec user process");
    private static final Pattern SPEC = Pattern.compile(
            "oci runtime|unable to find user|unable to find group|no matching entries in passwd file|cannot mkdir");

    private static final Pattern NO_NETWORK = Pattern.compile("network \\S+ not found");

    private static final int NOT_FOUND = 404;
    private static final int SERVER_ERROR = 500;

    private EngineErrors() {}

    /** A container that was not created because the engine lacks the image. */
    public static boolean isMissingImage(int status, String reason) {
        return status == NOT_FOUND && reason.toLowerCase(Locale.ROOT).contains("no such image");
    }

    /** A container that is not there; a command in it that is missing gets the same status. */
    public static boolean isMissingContainer(int status, String reason) {
        return status == NOT_FOUND && reason.toLowerCase(Locale.ROOT).contains("no such container");
    }

    /** A network that a container is to be in and that is not there. */
    public static boolean isMissingNetwork(int status, String reason) {
        return status == NOT_FOUND && NO_NETWORK.matcher(reason).find();
    }

    /** A pull that failed. */
    public static Kind ofPull(ImageName image, String reason) {
        String words = withoutName(reason, image);
        if (REGISTRY_BUSY.matcher(words).find()) {
            return Kind.REGISTRY;
        }
        if (MACHINE.matcher(words).find()) {
            return Kind.INFRASTRUCTURE;
        }
        if (REGISTRY_AWAY.matcher(words).find()) {
            return Kind.REGISTRY;
        }
        return REGISTRY_SAYS_NO.matcher(words).find() ? Kind.IMAGE : Kind.INFRASTRUCTURE;
    }

    /** Whether a registry that gives nothing at the moment was reached. */
    public static boolean isBusy(ImageName image, String reason) {
        return REGISTRY_BUSY.matcher(withoutName(reason, image)).find();
    }

    /** A container that the engine, which has the image, did not create. */
    public static Kind ofCreate(int status, String reason) {
        return reason.toLowerCase(Locale.ROOT).contains("invalid reference")
                ? Kind.IMAGE
                : ofStart(status, reason);
    }

    /** A container that the engine did not start. */
    public static Kind ofStart(int status, String reason) {
        String words = reason.toLowerCase(Locale.ROOT);
        if (COMMAND.matcher(words).find()) {
            return Kind.APPLICATION;
        }
        if (NODE_LACKS.matcher(words).find()) {
            return Kind.INFRASTRUCTURE;
        }
        if (status < SERVER_ERROR) {
            return Kind.APPLICATION;
        }
        // What the OCI runtime refuses is the spec's or the image's fault, unless it is the machine that is in its way.
        return SPEC.matcher(words).find() && !MACHINE.matcher(words).find() && !ENGINE.matcher(words).find()
                ? Kind.APPLICATION
                : Kind.INFRASTRUCTURE;
    }

    public static ContainerRuntimeException noSuchContainer(Refused e) {
        return new ContainerRuntimeException(Kind.NO_SUCH_CONTAINER, e.reason(), e);
    }

    /** What was no more than a question, or an order that every engine can follow. */
    public static ContainerRuntimeException infrastructure(Refused e) {
        return new ContainerRuntimeException(Kind.INFRASTRUCTURE, e.reason(), e);
    }

    /** An image may be called `timeout`. */
    private static String withoutName(String reason, ImageName image) {
        String words = reason.toLowerCase(Locale.ROOT);
        String name = image.name().toLowerCase(Locale.ROOT);
        return Stream.of(MACHINE, REGISTRY_BUSY, REGISTRY_AWAY, REGISTRY_SAYS_NO)
                .anyMatch(pattern -> pattern.matcher(name).find()) ? words.replace(name, "") : words;
    }
}
