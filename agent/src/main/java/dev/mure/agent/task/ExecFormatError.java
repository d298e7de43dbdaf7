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

    private static final String MESSAGE = "exec format error";
    private static final Duration TIMEOUT = Duration.ofSeconds(2);

    private ExecFormatError() {}

    /** Checks only the last line: a program that continued after such an error failed for another reason. */
    static boolean isIn(List<String> output) {
        return !output.isEmpty() && output.getLast().toLowerCase(Locale.ROOT).contains(MESSAGE);
    }

    static String describe(ContainerRuntime runtime, ContainerRef container) throws InterruptedException {
        Optional<ImageDetails> image;
        try {
            image = runtime.describeImageOf(container, TIMEOUT);
        } catch (ContainerRuntimeException e) {
            image = Optional.empty();
        }
        String nodePlatform = Platform.os() + '/' + Architecture.normalize(Platform.architecture());
        return MESSAGE + ": " + image.stream()
                .flatMap(details -> details.getPlatformsList().stream())
                .map(platform -> platform.getOs() + '/' + Architecture.normalize(platform.getArchitecture()))
                .map(imagePlatform -> imagePlatform.equals(nodePlatform)
                        ? "image and node are both " + nodePlatform + ", but the program is not built for that"
                        : "the image is for " + imagePlatform + ", the node is " + nodePlatform)
                .findFirst()
                .orElse("the node is " + nodePlatform);
    }
}
