package dev.mure.docker;

import java.util.List;
import java.util.Map;

/**
 * The inputs of one {@code docker build}.
 *
 * @param image the name that the result gets
 * @param context an absolute directory or a URL
 * @param options the options of {@code docker build} as {@code --NAME[=VALUE]}, without the name and the platform
 * @param serviceContexts the images of other builds that this one uses, by the name of the additional context
 * @param inlineDockerfile the Dockerfile to pass on standard input; empty if the Dockerfile is a file
 * @param secretVariables the environment variables that the options name as secrets, with their values
 * @param platforms the platforms that the sources support, such as {@code linux/arm64}; empty for any
 */
public record ImageBuild(String image, String context, List<String> options, Map<String, String> serviceContexts,
        String inlineDockerfile, Map<String, String> secretVariables, List<String> platforms) {

    /** Omits the secrets, and the options, whose build arguments may hold secrets too. */
    @Override
    public String toString() {
        return "build of " + image + " from " + context;
    }
}
