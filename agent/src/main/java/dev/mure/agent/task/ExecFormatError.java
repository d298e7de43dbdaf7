package dev.mure.agent.task;

import dev.mure.agent.runtime.ContainerRef;
import dev.mure.agent.runtime.ContainerRuntime;
import dev.mure.agent.runtime.ContainerRuntimeException;
import dev.mure.node.Architecture;
import dev.mure.node.Platform;
import dev.mure.v1.ImageDetails;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/**
 * Explains why the kernel could not execute a task's program. The engine reports only an exit code; the cause is in the
 * container's output.
 */
final class ExecFormatError {

    private static final String TEXT = "exec format error";
    private static final Duration LIMIT = Duration.ofSeconds(2);

    private ExecFormatError() {}

    /** Checks only the last line: a program that continued after such an error failed for another reason. */
    static boolean isIn(List<String> output) {
        return !output.isEmpty() && output.getLast().toLowerCase(Locale.ROOT).contains(TEXT);
    }

    static String describe(ContainerRuntime runtime, ContainerRef container) throws InterruptedException {
        Optional<ImageDetails> image;
        try {
            image = runtime.describeImageOf(container, LIMIT);
        } catch (ContainerRuntimeException e) {
            image = Optional.empty();
        }
        String node = Platform.os() + '/' + Architecture.normalize(Platform.architecture());
        return TEXT + ": " + image.stream()
                .flatMap(details -> details.getPlatformsList().stream())
                .map(platform -> platform.getOs() + '/' + Architecture.normalize(platform.getArchitecture()))
                .map(name -> name.equals(node)
                        ? "image and node are both " + node + ", but the program is not built for that"
                        : "the image is for " + name + ", the node is " + node)
                .findFirst()
                .orElse("the node is " + node);
    }
}
