package dev.mure.agent.volumes;

import dev.mure.node.Deadline;
import dev.mure.v1.BackupRepository;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;

/** Runs restic on one repository of a volume. Credentials are passed only in the environment. */
final class ResticRunner {

    /** Stands for the host in every snapshot, so that a snapshot does not depend on the node that took it. */
    static final String HOST = "--host=mure";

    private static final String UNLOCK = "unlock";

    private final String volume;
    final BackupRepository repository;
    final VolumeSettings settings;
    final Path directory;
    final String location;
    private final ToolProcess.Check limit;

    /** Consumes restic's standard output. */
    interface OutputReader {
        OutputReader DISCARD = output -> output.transferTo(OutputStream.nullOutputStream());

        void read(InputStream output) throws IOException;
    }

    /**
     * @param directory an existing directory for the volume's local repositories and for the cache
     */
    ResticRunner(String volume, BackupRepository repository, Path directory, VolumeSettings settings) {
        this(volume, repository, directory, settings, ToolProcess.Check.NONE);
    }

    private ResticRunner(String volume, BackupRepository repository, Path directory, VolumeSettings settings,
            ToolProcess.Check limit) {
        this.limit = limit;
        this.volume = volume;
        this.repository = repository;
        this.settings = settings;
        this.directory = directory;
        String url = repository.getS3().replaceFirst("/+$", "");
        location = isLocal()
                ? localRepository(directory, number()).toString()
                : (url.startsWith("s3:") ? "" : "s3:") + url + (number() == 0 ? "" : "/~" + number()) + "/" + volume;
    }

    static Path localRepository(Path directory, int number) {
        return directory.resolve(number == 0 ? "repository" : "repository-" + number);
    }

    boolean isLocal() {
        return repository.getS3().isEmpty();
    }

    int number() {
        return repository.getNumber();
    }

    ResticRunner successor(int number) {
        return new ResticRunner(volume, repository.toBuilder().setNumber(number).clearMustExist().build(), directory,
                settings);
    }

    /** Returns a runner whose processes are killed once the check fails. */
    ResticRunner withLimit(ToolProcess.Check check) {
        return new ResticRunner(volume, repository, directory, settings, check);
    }

    /** Removes the locks of killed processes, and shows whether the repository exists. */
    ResticResult unlock() throws IOException, InterruptedException {
        return runBriefly(UNLOCK);
    }

    ResticResult runBriefly(String... arguments) throws IOException, InterruptedException {
        return run(directory, List.of(arguments), OutputReader.DISCARD, ToolProcess.Check.NONE,
                Optional.of(settings.repositoryTimeout()));
    }

    ResticResult run(List<String> arguments) throws IOException, InterruptedException {
        return run(directory, arguments, OutputReader.DISCARD, ToolProcess.Check.NONE, Optional.empty());
    }

    /** @param timeout newer versions retry an unreachable server for a quarter of an hour */
    ResticResult run(Path workingDirectory, List<String> arguments, OutputReader reader,
            ToolProcess.Check check, Optional<Duration> timeout) throws IOException, InterruptedException {
        // Restic builds a snapshot's absolute path from PWD, and this one is the same on every node.
        List<String> command = new ArrayList<>(List.of("env", "PWD=/proc/self/cwd", "restic"));
        command.add(isLocal() ? "--no-cache" : "--cache-dir=" + directory.resolve("cache"));
        command.addAll(arguments);
        Optional<Deadline> deadline = timeout.map(Deadline::after);
        AtomicReference<String> lastLine = new AtomicReference<>("");
        try (ToolProcess restic = ToolProcess.start(workingDirectory, command, environment(), line -> {
            lastLine.set(line);
            return true;
        })) {
            int exitCode = ToolProcess.await(ToolProcess.background(() -> {
                reader.read(restic.output());
                return restic.waitFor();
            }), () -> {
                check.run();
                limit.run();
                String line = Objects.requireNonNull(lastLine.get());
                // Other commands delete their lock after their work, and must live to report its success.
                if (ResticResult.announcesFutileRetry(line)
                        || (arguments.contains(UNLOCK) && ResticResult.reportsRemainingLock(line))) {
                    restic.kill();
                } else if (deadline.filter(Deadline::isExpired).isPresent()) {
                    throw timedOut(timeout.orElseThrow(), ResticResult.cause(ResticResult.decode(line)));
                }
            });
            return new ResticResult(exitCode, restic.messages().stream().map(ResticResult::decode).toList());
        }
    }

    private VolumeException timedOut(Duration timeout, String cause) {
        return cause.isEmpty()
                ? new VolumeException(VolumeException.Kind.SLOW, "repository " + location + " does not respond within "
                        + Math.ceilDiv(timeout.toMillis(), 1000) + "s: check its address and credentials")
                : VolumeException.retryable("repository " + location + ": " + hideSecrets(cause));
    }

    String hideSecrets(String text) {
        String hidden = text;
        for (String secret : List.of(repository.getPassword(), repository.getSecretAccessKey(),
                repository.getAccessKeyId())) {
            hidden = secret.isEmpty() ? hidden : hidden.replace(secret, "***");
        }
        return hidden;
    }

    VolumeException failure(ResticResult result) {
        return result.failure(location, this::hideSecrets);
    }

    private Map<String, String> environment() throws VolumeException {
        Map<String, String> environment = new HashMap<>(Map.of("RESTIC_REPOSITORY", location, "RESTIC_PASSWORD",
                repository.getPassword(), "PATH", settings.searchPath(), "TZ", "UTC", "RESTIC_PROGRESS_FPS", "0.1"));
        if (!isLocal()) {
            environment.put("AWS_ACCESS_KEY_ID", repository.getAccessKeyId());
            environment.put("AWS_SECRET_ACCESS_KEY", repository.getSecretAccessKey());
        }
        if (!repository.getRegion().isEmpty()) {
            environment.put("AWS_DEFAULT_REGION", repository.getRegion());
        }
        // Without a key, restic would use the credentials of the host.
        if (environment.values().stream().anyMatch(value -> value.isEmpty() || value.contains("\0"))) {
            throw VolumeException.permanent(
                    "the password or the access key of repository " + location + " is empty or is not text");
        }
        return environment;
    }
}
