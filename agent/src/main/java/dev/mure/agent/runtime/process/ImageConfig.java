package dev.mure.agent.runtime.process;

import com.google.gson.Gson;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParseException;
import com.google.gson.JsonParser;
import com.google.gson.annotations.SerializedName;
import dev.mure.agent.runtime.ContainerRuntimeException;
import dev.mure.node.TextFile;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The content of an image directory's `image.json`: the fields of an OCI image config and Docker's `Healthcheck`, at
 * the top level or under `config`.
 *
 * @param directory the absolute path of the image's directory
 * @param env `KEY=value` entries
 * @param workingDir relative to the image's directory unless absolute; empty for that directory itself
 * @param stopSignal empty for SIGTERM
 */
record ImageConfig(Path directory, List<String> entrypoint, List<String> cmd, List<String> env, String workingDir,
        String stopSignal, Healthcheck healthcheck) {

    private static final String FILE = "image.json";

    static ImageConfig load(Path imagesDirectory, String reference) throws ContainerRuntimeException {
        Path directory = ImageDirectoryName.parse(reference).resolveIn(imagesDirectory).toAbsolutePath().normalize();
        Path file = directory.resolve(FILE);
        try {
            return parse(directory, TextFile.read(file));
        } catch (NoSuchFileException e) {
            throw new ContainerRuntimeException(ContainerRuntimeException.Kind.IMAGE, "No such image: " + reference, e);
        } catch (IOException e) {
            throw invalidImage(reference, file, "can't be read: " + e.getMessage());
        } catch (JsonParseException | IllegalStateException e) {
            throw invalidImage(reference, file, "is not an OCI image config: " + e.getMessage());
        }
    }

    private static ImageConfig parse(Path directory, String json) {
        JsonObject root = JsonParser.parseString(json).getAsJsonObject();
        JsonElement nested = root.get("config");
        Fields fields = new Gson().fromJson(nested != null && nested.isJsonObject() ? nested : root, Fields.class);
        for (List<String> values : List.of(orEmpty(fields.entrypoint), orEmpty(fields.cmd), orEmpty(fields.env),
                fields.healthcheck == null ? List.<String>of() : fields.healthcheck.test)) {
            if (values.stream().anyMatch(Objects::isNull)) {
                throw new JsonParseException("a list in it contains null");
            }
        }
        return new ImageConfig(directory, orEmpty(fields.entrypoint), orEmpty(fields.cmd), orEmpty(fields.env),
                orEmpty(fields.workingDir), orEmpty(fields.stopSignal),
                fields.healthcheck == null ? Healthcheck.NONE : fields.healthcheck);
    }

    private static ContainerRuntimeException invalidImage(String reference, Path file, String problem) {
        return new ContainerRuntimeException(ContainerRuntimeException.Kind.IMAGE,
                "image " + reference + ": " + file + " " + problem);
    }

    private static List<String> orEmpty(@Nullable List<String> list) {
        return list == null ? List.of() : Collections.unmodifiableList(list);
    }

    private static String orEmpty(@Nullable String text) {
        return text == null ? "" : text;
    }

    private record Fields(@SerializedName("Entrypoint") @Nullable List<String> entrypoint,
            @SerializedName("Cmd") @Nullable List<String> cmd, @SerializedName("Env") @Nullable List<String> env,
            @SerializedName("WorkingDir") @Nullable String workingDir,
            @SerializedName("StopSignal") @Nullable String stopSignal,
            @SerializedName("Healthcheck") @Nullable Healthcheck healthcheck) {}

    /**
     * The image's health check. All times are in nanoseconds, and 0 if unset.
     *
     * @param test as in Docker's image config; empty if there is none
     */
    record Healthcheck(@SerializedName("Test") List<String> test, @SerializedName("Interval") long interval,
            @SerializedName("Timeout") long timeout, @SerializedName("Retries") int retries,
            @SerializedName("StartPeriod") long startPeriod, @SerializedName("StartInterval") long startInterval) {

        static final Healthcheck NONE = new Healthcheck(List.of(), 0, 0, 0, 0, 0);

        Healthcheck(@Nullable List<String> test, long interval, long timeout, int retries, long startPeriod,
                long startInterval) {
            this.test = orEmpty(test);
            this.interval = interval;
            this.timeout = timeout;
            this.retries = retries;
            this.startPeriod = startPeriod;
            this.startInterval = startInterval;
        }
    }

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
}
