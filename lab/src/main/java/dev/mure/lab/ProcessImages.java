package dev.mure.lab;

import com.google.gson.Gson;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;

/**
 * Images for the process runtime, in a directory. Every cluster has these; those named {@code redis} only stand in for the tutorial's.
 * <ul>
 * <li>{@code web:1} to {@code web:4}: answer HTTP on port {@code PORT}; the fourth first says what its secret {@code password} is;
 * <li>{@code web:broken}: ends with code 1 at once;
 * <li>{@code redis:3.0.6}, {@code redis:3.0.7}: run until they are told to stop, and stop at once;
 * <li>{@code redis:bad}: ends with code 1 at once, until {@link Steering#repairBadImage};
 * <li>{@code steered:1}, {@code steered:2}: run until they are told to stop, and end when a {@link Steering} lets them;
 * <li>{@code ending:1}: ends by itself when a {@link Steering} says so.
 * </ul>
 */
public final class ProcessImages {

    private static final Pattern NAME = Pattern.compile("[a-z0-9][a-z0-9._-]*:\\w[\\w.-]*");

    private static final String BAD = "if ! [ -e \"$STEERING/repaired\" ]; then echo 'bad configuration'; exit 1; fi; ";
    private static final String SERVE = "trap 'kill $!; exit 0' TERM INT; sleep 100000 & wait";

    /** When told to stop it writes {@code stopping.TASK} and ends once there is no file {@code hold} any more. */
    private static final String STEERED = """
            cd "$STEERING" || exit 99
            trap ': >"stopping.$MURE_TASK_ID"; while [ -e hold ]; do sleep 0.05; done; kill $!; exit 0' TERM
            sleep 100000 & wait
            """;
    /** Ends with the code that a file {@code end.TASK} holds. */
    private static final String ENDING = """
            until read -r code 2>/dev/null <"$STEERING/end.$MURE_TASK_ID"; do sleep 0.05; done
            exit "$code"
            """;

    private final Path directory;

    ProcessImages(Path directory, Path steering) {
        this.directory = directory;
        for (int version = 1; version <= 3; version++) {
            add("web:" + version, web(version));
        }
        add("web:4", "read -r password <$CREDENTIALS_DIRECTORY/password; echo The password is $password; " + web(4));
        add("web:broken", "echo 'web is broken' >&2; exit 1");
        String steered = "STEERING=" + steering;
        add("redis:3.0.6", SERVE);
        add("redis:3.0.7", SERVE);
        add("redis:bad", BAD + SERVE, steered);
        add("steered:1", STEERED, steered);
        add("steered:2", STEERED, steered);
        add("ending:1", ENDING, steered);
    }

    /**
     * One more, for all agents.
     *
     * @param name {@code NAME:TAG}
     * @param script what {@code /bin/sh} runs as a task
     * @param environment {@code NAME=VALUE} each
     */
    public void add(String name, String script, String... environment) {
        if (!NAME.matcher(name).matches()) {
            throw new IllegalArgumentException("image \"" + name + "\": expected NAME:TAG, such as shop:1");
        }
        try {
            Path image = Files.createDirectories(directory.resolve(name.replace(':', '/')));
            Files.writeString(image.resolve("image.json"), new Gson().toJson(Map.of(
                    "Entrypoint", List.of("/bin/sh", "-c"),
                    "Cmd", List.of(script),
                    "Env", List.of(environment),
                    "WorkingDir", "",
                    "StopSignal", "SIGTERM")));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** By the same Java and jar as this program: nothing else is sure to be on the machine. */
    private static String web(int version) {
        Path jar = Path.of(URI.create(Web.class.getProtectionDomain().getCodeSource().getLocation().toString()));
        return "exec " + quoted(Path.of(System.getProperty("java.home"), "bin", "java"))
                + " -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -XX:-UsePerfData -Xmx32m -cp " + quoted(jar) + " "
                + Web.class.getName() + " 'web " + version + "'";
    }

    private static String quoted(Path path) {
        return "'" + path.toString().replace("'", "'\\''") + "'";
    }
}
