package dev.mure.agent.runtime.process;

import dev.mure.agent.runtime.ContainerRuntimeException;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The name of an image directory, such as `web:1` or `team/web:1`; the default tag is `latest`. As in Docker,
 * `docker.io/library/web:1` and `library/web:1` are the same as `web:1`.
 */
record ImageDirectoryName(String name, String tag) {

    /**
     * Docker's syntax. A component cannot start or end with a dot, which prevents path traversal out of the images
     * directory.
     */
    private static final String COMPONENT = "[a-z0-9]+(?:[._-]+[a-z0-9]+)*";
    private static final Pattern REFERENCE =
            Pattern.compile("(?:docker\\.io/)?(?:library/)?(?<name>" + COMPONENT + "(?:/"
                    + COMPONENT + ")*)(?::(?<tag>\\w[\\w.-]{0,127}))?");
    private static final int MAX_LENGTH = 300;

    static ImageDirectoryName parse(String text) throws ContainerRuntimeException {
        Matcher matcher = REFERENCE.matcher(text);
        if (text.length() > MAX_LENGTH || !matcher.matches()) {
            throw new ContainerRuntimeException(ContainerRuntimeException.Kind.IMAGE,
                    "No such image: " + text
                            + " (the process runtime takes NAME[:TAG], the name of an image directory)");
        }
        String tag = matcher.group("tag");
        return new ImageDirectoryName(matcher.group("name"), tag == null ? "latest" : tag);
    }

    Path resolveIn(Path imagesDirectory) {
        return imagesDirectory.resolve(name).resolve(tag);
    }
}
