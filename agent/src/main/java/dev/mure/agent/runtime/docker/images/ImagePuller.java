package dev.mure.agent.runtime.docker.images;

import com.github.dockerjava.transport.DockerHttpClient;
import com.google.gson.JsonObject;
import com.google.gson.JsonParseException;
import com.google.gson.JsonStreamParser;
import dev.mure.agent.error.CodedError;
import dev.mure.agent.runtime.ContainerRuntimeException;
import dev.mure.agent.runtime.docker.engine.EngineConnection;
import dev.mure.agent.runtime.docker.engine.EngineErrors;
import dev.mure.node.registry.ImageName;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.Reader;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Pulls images from registries. A pull has no overall timeout as long as it makes progress. */
public final class ImagePuller {

    private static final Logger log = LoggerFactory.getLogger(ImagePuller.class);

    private static final int MAX_CONCURRENT_PULLS = 3;
    private static final Pattern PLATFORM_MISMATCH = Pattern.compile("no matching manifest|no match for platform");
    /** Time after which a silent registry is reported. Engines take half a minute to give up on it. */
    private static final Duration SILENCE_THRESHOLD = Duration.ofSeconds(3);
    private static final Duration POLL_INTERVAL = Duration.ofSeconds(1);
    /** Maximum time until the first progress message. */
    private static final Duration FIRST_RESPONSE_TIMEOUT = Duration.ofMinutes(1);

    private final EngineConnection engine;
    private final Duration progressTimeout;
    private final Emulators emulators;
    private final Semaphore permits = new Semaphore(MAX_CONCURRENT_PULLS, true);

    public ImagePuller(EngineConnection engine, Duration progressTimeout) {
        this(engine, progressTimeout, Emulators.SYSTEM);
    }

    public ImagePuller(EngineConnection engine, Duration progressTimeout, Emulators emulators) {
        this.emulators = emulators;
        this.engine = engine;
        this.progressTimeout = progressTimeout;
    }

    /**
     * Pulls one image.
     *
     * @param access the image and the credentials for its registry
     * @param onWait receives an error while the registry has not responded, then {@link CodedError#NONE}
     * @throws ContainerRuntimeException IMAGE if the registry reports that the image does not exist or denies access,
     *     REGISTRY if the registry is busy or unreachable, UNREACHABLE if the engine does not respond, INFRASTRUCTURE
     *     for any other failure
     */
    public void pull(RegistryAccess access, Consumer<CodedError> onWait)
            throws ContainerRuntimeException, InterruptedException {
        ImageName image = access.image();
        permits.acquire();
        try {
            log.info("Pulling {}", image.reference());
            Optional<String> error = pullWithProgressTimeout(access, access.platform(), onWait);
            if (access.platform().isEmpty() && isPlatformMismatch(error)) {
                error = pullEmulated(access, error, onWait);
            }
            if (error.filter(EngineErrors::lacksRegistryCode).isPresent()) {
                // A lookup still reports the code, with either store.
                error = Optional.of(new ImageDigests(engine).lookupError(access).orElse(error.orElseThrow()));
            }
            if (error.isPresent()) {
                throw access.toException(error.get());
            }
            log.info("Pulled {}", image.reference());
        } finally {
            permits.release();
        }
    }

    private static boolean isPlatformMismatch(Optional<String> error) {
        return error.filter(text -> PLATFORM_MISMATCH.matcher(text).find()).isPresent();
    }

    /**
     * Retries with each emulated platform: the engine pulls a foreign image from an index only if the platform is
     * specified.
     */
    private Optional<String> pullEmulated(RegistryAccess access, Optional<String> nativeError,
            Consumer<CodedError> onWait)
            throws ContainerRuntimeException, InterruptedException {
        // In reverse order, 64-bit architectures come before their 32-bit predecessors.
        for (String architecture : emulators.architectures().reversed()) {
            Optional<String> error = pullWithProgressTimeout(access, "linux/" + architecture, onWait);
            if (!isPlatformMismatch(error)) {
                return error;
            }
        }
        return nativeError;
    }

    /**
     * Pulls until the pull finishes or stalls, and returns the error, if any.
     *
     * @param platform empty for the engine's native platform
     */
    private Optional<String> pullWithProgressTimeout(RegistryAccess access, String platform,
            Consumer<CodedError> onWait)
            throws ContainerRuntimeException, InterruptedException {
        ImageName image = access.image();
        long startNanos = System.nanoTime();
        boolean responded = false;
        boolean silenceReported = false;
        AtomicLong lastProgress = new AtomicLong(startNanos);
        FutureTask<Optional<String>> pull = new FutureTask<>(() -> requestPull(access, platform, lastProgress));
        Thread thread = Thread.ofVirtual().name("pull-" + image.reference()).start(pull);
        try {
            while (true) {
                if (!responded && lastProgress.get() != startNanos) {
                    responded = true;
                    onWait.accept(CodedError.NONE);
                } else if (!responded && !silenceReported
                        && System.nanoTime() - startNanos >= SILENCE_THRESHOLD.toNanos()) {
                    silenceReported = true;
                    onWait.accept(access.noResponse());
                }
                Duration timeout = responded || progressTimeout.compareTo(FIRST_RESPONSE_TIMEOUT) < 0
                        ? progressTimeout
                        : FIRST_RESPONSE_TIMEOUT;
                long remainingNanos = timeout.toNanos() - (System.nanoTime() - lastProgress.get());
                if (remainingNanos <= 0) {
                    throw new ContainerRuntimeException(ContainerRuntimeException.Kind.REGISTRY,
                            access.unreachable("no progress for " + timeout.toSeconds() + " s"));
                }
                long waitNanos = responded ? remainingNanos : Math.min(remainingNanos, POLL_INTERVAL.toNanos());
                try {
                    return pull.get(waitNanos, TimeUnit.NANOSECONDS);
                } catch (TimeoutException e) {
                    log.debug("Checking pull progress of {}", image.reference());
                }
            }
        } catch (ExecutionException e) {
            switch (e.getCause()) {
                case ContainerRuntimeException failure -> throw failure;
                case null, default -> throw new IllegalStateException(e.getCause());
            }
        } finally {
            thread.interrupt();
        }
    }

    /** Requests the pull and returns the error that the engine reported, if any. */
    private Optional<String> requestPull(RegistryAccess access, String platform, AtomicLong lastProgress)
            throws ContainerRuntimeException, InterruptedException {
        try {
            return engine.stream("pull " + access.image().reference(), DockerHttpClient.Request.Method.POST,
                    path(access.image(), platform), access.headers(), response -> {
                        try (Reader reader = new InputStreamReader(response.getBody(), StandardCharsets.UTF_8)) {
                            return lastError(reader, lastProgress);
                        }
                    });
        } catch (EngineConnection.EngineApiException e) {
            return Optional.of(e.reason());
        }
    }

    /**
     * Reads the engine's pull progress stream to its end and returns the last error in it.
     *
     * @throws IOException if the stream is truncated or malformed
     */
    public static Optional<String> lastError(Reader reader, AtomicLong lastProgress) throws IOException {
        JsonStreamParser messages = new JsonStreamParser(reader);
        PullProgress progress = new PullProgress();
        Optional<String> error = Optional.empty();
        try {
            while (messages.hasNext()) {
                if (messages.next() instanceof JsonObject message) {
                    if (progress.update(message)) {
                        lastProgress.set(System.nanoTime());
                    }
                    Optional<String> reported = PullProgress.error(message);
                    error = reported.isPresent() ? reported : error;
                }
            }
        } catch (JsonParseException e) {
            throw new IOException("the engine's response is not JSON: " + e.getMessage(), e);
        }
        return error;
    }

    private static String path(ImageName image, String platform) {
        return "/images/create?fromImage=" + URLEncoder.encode(image.name(), StandardCharsets.UTF_8) + "&tag="
                + URLEncoder.encode(image.version(), StandardCharsets.UTF_8)
                + (platform.isEmpty() ? "" : "&platform=" + URLEncoder.encode(platform, StandardCharsets.UTF_8));
    }
}
