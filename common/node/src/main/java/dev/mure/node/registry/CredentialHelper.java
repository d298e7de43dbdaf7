package dev.mure.node.registry;

import com.google.gson.stream.JsonReader;
import com.google.gson.stream.JsonToken;
import dev.mure.node.CommandResult;
import java.io.File;
import java.io.IOException;
import java.io.StringReader;
import java.lang.ProcessBuilder.Redirect;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeoutException;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Runs a Docker credential helper, an executable named {@code docker-credential-NAME} that stores registry logins. */
final class CredentialHelper {

    private static final String PREFIX = "docker-credential-";
    private static final String NOT_FOUND = "credentials not found in native keychain";
    /** The username that marks a login whose secret is an identity token. */
    private static final String TOKEN_USERNAME = "<token>";

    private final Path executable;
    private final Map<String, String> environment;
    private final Duration timeout;

    private CredentialHelper(Path executable, Map<String, String> environment, Duration timeout) {
        this.executable = executable;
        this.environment = environment;
        this.timeout = timeout;
    }

    /**
     * Finds a helper; returns empty if it is not installed.
     *
     * @param environment variables added to the helper's inherited environment; its {@code PATH} is searched for the
     *     helper
     * @param timeout the maximum time to wait for the helper's response
     */
    static Optional<CredentialHelper> find(String name, Map<String, String> environment, Duration timeout) {
        return Stream.of(environment.getOrDefault("PATH", "").split(File.pathSeparator, -1))
                .filter(directory -> !directory.isEmpty() && name.indexOf('/') < 0)
                .map(directory -> Path.of(directory, PREFIX + name))
                .filter(Files::isExecutable)
                .findFirst()
                .map(executable -> new CredentialHelper(executable, environment, timeout));
    }

    static String executableName(String name) {
        return PREFIX + name;
    }

    /**
     * Returns the login stored under the key; empty if there is none.
     *
     * @param showsErrors true to quote the first line of a failed helper's standard error
     * @throws IOException if the helper fails; the message names the helper
     */
    Optional<StoredLogin> get(String key, boolean showsErrors) throws IOException, InterruptedException {
        if (!showsErrors) {
            return get(key, Optional.empty());
        }
        // A daemon that the helper starts would keep a pipe open.
        Path errors = Files.createTempFile("mure-helper-", "");
        try {
            return get(key, Optional.of(errors));
        } finally {
            Files.deleteIfExists(errors);
        }
    }

    private Optional<StoredLogin> get(String key, Optional<Path> errors) throws IOException, InterruptedException {
        ProcessBuilder command = new ProcessBuilder(executable.toString(), "get")
                .redirectError(errors.map(file -> Redirect.to(file.toFile())).orElse(Redirect.DISCARD));
        command.environment().putAll(environment);
        try {
            CommandResult result = CommandResult.run(command, key, timeout);
            if (result.exitCode() == 0) {
                return Optional.of(parseLogin(result.output())).filter(login -> !login.isEmpty());
            }
            if (result.output().contains(NOT_FOUND)) {
                return Optional.empty();
            }
            String errorText =
                    errors.isEmpty() ? "" : new String(Files.readAllBytes(errors.get()), StandardCharsets.UTF_8);
            String reason = Stream.of(result.output(), errorText).flatMap(text -> text.strip().lines().limit(1))
                    .collect(Collectors.joining(": "));
            throw failure(reason.isEmpty() ? "exit code " + result.exitCode() : reason);
        } catch (TimeoutException e) {
            throw failure("no response within " + timeout.toSeconds() + " s");
        }
    }

    private StoredLogin parseLogin(String response) throws IOException {
        Map<String, String> fields = new HashMap<>();
        try (JsonReader in = new JsonReader(new StringReader(response))) {
            in.beginObject();
            while (in.hasNext()) {
                String name = in.nextName();
                if (in.peek() == JsonToken.STRING) {
                    fields.put(name, in.nextString());
                } else {
                    in.skipValue();
                }
            }
        } catch (IOException | IllegalStateException e) {
            // Omit the cause, because it may quote the response.
            throw failure("its response is not JSON");
        }
        String username = fields.getOrDefault("Username", "");
        String secret = fields.getOrDefault("Secret", "");
        return username.equals(TOKEN_USERNAME)
                ? new StoredLogin("", "", secret)
                : new StoredLogin(username, secret, "");
    }

    private IOException failure(String reason) {
        return new IOException("the credential helper " + executable.getFileName() + " failed: " + reason);
    }
}
