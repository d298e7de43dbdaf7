package dev.mure.node.registry;

import dev.mure.node.TextFile;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;

/**
 * The logins of this machine's user, as Docker's client finds them: in {@code $DOCKER_AUTH_CONFIG}, in {@code config.json}, and with its
 * credential helpers. Looked up anew each time, for they are renewed while we run.
 */
public final class DockerLogins {

    /** Some ask the user for a password. */
    private static final Duration HELPER_LIMIT = Duration.ofSeconds(30);

    /** Of nobody. */
    public static final DockerLogins NONE = new DockerLogins(Path.of("/nonexistent"), "", Map.of(), HELPER_LIMIT);

    private static final String VARIABLE = "DOCKER_AUTH_CONFIG";
    private static final String HOME = "HOME";
    private static final String PATH = "PATH";
    /** Where a shell would look that a service manager does not, too. */
    private static final String USUAL_DIRECTORIES =
            "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin:/snap/bin";

    private final Path file;
    private final String inVariable;
    private final Map<String, String> helperEnvironment;
    private final Duration helperLimit;

    /**
     * Those in one directory.
     *
     * @param inVariable what has the same form and goes first; empty if there is nothing
     * @param helperEnvironment {@code HOME} and {@code PATH} of the credential helpers, which look for their data and for other programs there
     */
    DockerLogins(Path directory, String inVariable, Map<String, String> helperEnvironment, Duration helperLimit) {
        this.file = directory.resolve("config.json");
        this.inVariable = inVariable;
        this.helperEnvironment = Map.copyOf(helperEnvironment);
        this.helperLimit = helperLimit;
    }

    /** Those of the user whose environment that is: in {@code $DOCKER_CONFIG}, else in {@code ~/.docker}. A service has no {@code HOME}. */
    public static DockerLogins of(Map<String, String> environment) {
        String given = environment.getOrDefault(HOME, "");
        String home = given.isEmpty() ? System.getProperty("user.home", "/") : given;
        String chosen = environment.getOrDefault("DOCKER_CONFIG", "");
        String directories = environment.getOrDefault(PATH, "");
        return new DockerLogins(chosen.isEmpty() ? Path.of(home, ".docker") : Path.of(chosen),
                environment.getOrDefault(VARIABLE, ""),
                Map.of(HOME, home, PATH, directories.isEmpty() ? USUAL_DIRECTORIES : directories + ":" + USUAL_DIRECTORIES),
                HELPER_LIMIT);
    }

    /**
     * The login for a registry; empty if the user has none.
     *
     * @param registry see {@link RegistryName#of}
     * @throws IOException if that can't be told; its message is one line for the user
     */
    public Optional<StoredLogin> find(String registry) throws IOException, InterruptedException {
        Optional<IOException> trouble = Optional.empty();
        try {
            Optional<StoredLogin> found = DockerConfig.parse(inVariable).login(registry);
            if (found.isPresent()) {
                return found;
            }
        } catch (IOException e) {
            trouble = Optional.of(new IOException("$" + VARIABLE + ": " + e.getMessage(), e));
        }
        Optional<StoredLogin> found = findInFile(registry);
        if (found.isEmpty() && trouble.isPresent()) {
            throw trouble.get();
        }
        return found;
    }

    private Optional<StoredLogin> findInFile(String registry) throws IOException, InterruptedException {
        DockerConfig config = read();
        Optional<String> name = config.helper(registry);
        if (name.isEmpty()) {
            return config.login(registry);
        }
        try {
            return helper(name.get(), registry).get(RegistryName.address(registry));
        } catch (IOException e) {
            Optional<StoredLogin> inFile = config.login(registry);
            if (inFile.isEmpty()) {
                throw e;
            }
            return inFile;
        }
    }

    private CredentialHelper helper(String name, String registry) throws IOException {
        return CredentialHelper.find(name, helperEnvironment, helperLimit)
                .orElseThrow(
                        () -> new IOException(file + ": the credential helper " + CredentialHelper.programName(name)
                                + " is not installed: install it, or take its name out and run '"
                                + RegistryName.loginCommand(registry) + "'"));
    }

    private DockerConfig read() throws IOException {
        try {
            return DockerConfig.parse(TextFile.read(file));
        } catch (NoSuchFileException e) {
            return DockerConfig.EMPTY;
        } catch (AccessDeniedException e) {
            throw new IOException(file + ": permission denied", e);
        } catch (IOException e) {
            throw new IOException(file + ": " + e.getMessage(), e);
        }
    }
}
