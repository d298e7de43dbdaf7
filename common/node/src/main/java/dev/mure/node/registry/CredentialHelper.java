package dev.mure.node.registry;

import com.google.gson.stream.JsonReader;
import com.google.gson.stream.JsonToken;
import java.io.File;
import java.io.IOException;
import java.io.OutputStream;
import java.io.StringReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;

/** Asks a program {@code docker-credential-NAME}, which keeps logins for Docker. */
final class CredentialHelper {

    private static final String PREFIX = "docker-credential-";
    private static final String NOT_FOUND = "credentials not found in native keychain";
    /** Username of a login whose secret is an identity token. */
    private static final String TOKEN = "<token>";
    private static final int MAX_ANSWER = 1 << 16;

    private final Path program;
    private final Map<String, String> environment;
    private final Duration limit;

    private CredentialHelper(Path program, Map<String, String> environment, Duration limit) {
        this.program = program;
        this.environment = environment;
        this.limit = limit;
    }

    /**
     * Looks for a helper; empty if it is not installed.
     *
     * @param environment what it has of its own besides ours; it is looked for in {@code PATH}
     * @param limit for its answer
     */
    static Optional<CredentialHelper> find(String name, Map<String, String> environment, Duration limit) {
        return Stream.of(environment.getOrDefault("PATH", "").split(File.pathSeparator, -1))
                .filter(directory -> !directory.isEmpty() && name.indexOf('/') < 0)
                .map(directory -> Path.of(directory, PREFIX + name))
                .filter(Files::isExecutable)
                .findFirst()
                .map(program -> new CredentialHelper(program, environment, limit));
    }

    static String programName(String name) {
        return PREFIX + name;
    }

    /**
     * The login that it has under that key; empty if it has none.
     *
     * @throws IOException if it does not do its work; the message says which helper
     */
    Optional<StoredLogin> get(String key) throws IOException, InterruptedException {
        ProcessBuilder command =
                new ProcessBuilder(program.toString(), "get").redirectError(ProcessBuilder.Redirect.DISCARD);
        command.environment().putAll(environment);
        Process process = command.start();
        FutureTask<String> answer = new FutureTask<>(() -> talk(process, key));
        Thread.ofVirtual().name("credential-helper").start(answer);
        try {
            String text = answer.get(limit.toNanos(), TimeUnit.NANOSECONDS);
            if (process.waitFor() == 0) {
                return Optional.of(login(text)).filter(login -> !login.isEmpty());
            }
            if (text.contains(NOT_FOUND)) {
                return Optional.empty();
            }
            throw failed("it says: " + text.strip().lines().findFirst().orElse("nothing"));
        } catch (TimeoutException e) {
            throw failed("no answer within " + limit.toSeconds() + " s");
        } catch (ExecutionException e) {
            throw failed(String.valueOf(e.getCause()));
        } finally {
            process.destroyForcibly();
        }
    }

    private static String talk(Process process, String key) throws IOException {
        try (OutputStream in = process.getOutputStream()) {
            in.write(key.getBytes(StandardCharsets.UTF_8));
        } catch (IOException e) {
            // One that does not read to the end may answer all the same.
        }
        return new String(process.getInputStream().readNBytes(MAX_ANSWER), StandardCharsets.UTF_8);
    }

    private StoredLogin login(String answer) throws IOException {
        Map<String, String> texts = new HashMap<>();
        try (JsonReader in = new JsonReader(new StringReader(answer))) {
            in.beginObject();
            while (in.hasNext()) {
                String name = in.nextName();
                if (in.peek() == JsonToken.STRING) {
                    texts.put(name, in.nextString());
                } else {
                    in.skipValue();
                }
            }
        } catch (IOException | IllegalStateException e) {
            // Without the cause, which may quote the answer.
            throw failed("its answer is not JSON");
        }
        String username = texts.getOrDefault("Username", "");
        String secret = texts.getOrDefault("Secret", "");
        return username.equals(TOKEN) ? new StoredLogin("", "", secret) : new StoredLogin(username, secret, "");
    }

    private IOException failed(String why) {
        return new IOException("the credential helper " + program.getFileName() + " failed: " + why);
    }
}
