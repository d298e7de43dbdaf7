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
 * Finds the local user's registry logins the way Docker's client does: in {@code $DOCKER_AUTH_CONFIG}, in
 * {@code config.json}, and through credential helpers. Nothing is cached, because logins may be renewed while the
 * process runs.
 */
public final class DockerLogins {

    /** Generous, because some helpers prompt the user for a password. */
    private static final Duration HELPER_TIMEOUT = Duration.ofSeconds(30);

    /** An instance without any logins. */
    public static final DockerLogins NONE = new DockerLogins(Path.of("/nonexistent"), "", Map.of(), HELPER_TIMEOUT);

    private static final String AUTH_CONFIG_VARIABLE = "DOCKER_AUTH_CONFIG";
    private static final String HOME = "HOME";
    private static final String PATH = "PATH";
    /** Appended to PATH, because a service manager's PATH may lack directories that a shell would search. */
    private static final String DEFAULT_PATH =
            "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin:/snap/bin";

    private final Path file;
    private final String inlineConfig;
    private final Map<String, String> helperEnvironment;
    private final Duration helperTimeout;
    private final boolean showsHelperErrors;

    /**
     * Creates an instance for one config directory.
     *
     * @param inlineConfig content in the format of {@code config.json} that takes precedence over the file; empty if
     *     there is none
     * @param helperEnvironment {@code HOME} and {@code PATH} for the credential helpers, which use them to find their
     *     data and other executables
     */
    DockerLogins(Path directory, String inlineConfig, Map<String, String> helperEnvironment, Duration helperTimeout) {
        this(directory.resolve("config.json"), inlineConfig, helperEnvironment, helperTimeout, false);
    }

    private DockerLogins(Path file, String inlineConfig, Map<String, String> helperEnvironment, Duration helperTimeout,
            boolean showsHelperErrors) {
        this.file = file;
        this.inlineConfig = inlineConfig;
        this.helperEnvironment = Map.copyOf(helperEnvironment);
        this.helperTimeout = helperTimeout;
        this.showsHelperErrors = showsHelperErrors;
    }

    /**
     * Returns logins whose errors quote a credential helper's standard error. That may contain secrets, so it is only
     * for the user who owns them, and not for the status of a task.
     */
    public DockerLogins showingHelperErrors() {
        return new DockerLogins(file, inlineConfig, helperEnvironment, helperTimeout, true);
    }

    /**
     * Returns the logins of the user with this environment: from {@code $DOCKER_CONFIG}, otherwise from
     * {@code ~/.docker}. A system service has no {@code HOME}.
     */
    public static DockerLogins of(Map<String, String> environment) {
        String homeVariable = environment.getOrDefault(HOME, "");
        String home = homeVariable.isEmpty() ? System.getProperty("user.home", "/") : homeVariable;
        String configDirectory = environment.getOrDefault("DOCKER_CONFIG", "");
        String searchPath = environment.getOrDefault(PATH, "");
        return new DockerLogins(configDirectory.isEmpty() ? Path.of(home, ".docker") : Path.of(configDirectory),
                environment.getOrDefault(AUTH_CONFIG_VARIABLE, ""),
                Map.of(HOME, home, PATH, searchPath.isEmpty() ? DEFAULT_PATH : searchPath + ":" + DEFAULT_PATH),
                HELPER_TIMEOUT);
    }

    /**
     * Returns the login for a registry; empty if the user has none.
     *
     * @param registry see {@link RegistryName#of}
     * @throws IOException if the lookup fails; the message is one line for the user
     */
    public Optional<StoredLogin> find(String registry) throws IOException, InterruptedException {
        Optional<IOException> inlineError = Optional.empty();
        try {
            Optional<StoredLogin> found = DockerConfig.parse(inlineConfig).login(registry);
            if (found.isPresent()) {
                return found;
            }
        } catch (IOException e) {
            inlineError = Optional.of(new IOException("$" + AUTH_CONFIG_VARIABLE + ": " + e.getMessage(), e));
        }
        Optional<StoredLogin> found = findInFile(registry);
        if (found.isEmpty() && inlineError.isPresent()) {
            throw inlineError.get();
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
            return helper(name.get(), registry).get(RegistryName.address(registry), showsHelperErrors);
        } catch (IOException e) {
            Optional<StoredLogin> inFile = config.login(registry);
            if (inFile.isEmpty()) {
                throw e;
            }
            return inFile;
        }
    }

    private CredentialHelper helper(String name, String registry) throws IOException {
        return CredentialHelper.find(name, helperEnvironment, helperTimeout)
                .orElseThrow(
                        () -> new IOException(file + ": the credential helper " + CredentialHelper.executableName(name)
                                + " is not installed: install it, or remove its entry and run '"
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
