package dev.mure.agent.runtime.docker;

import com.github.dockerjava.api.model.LogConfig;
import dev.mure.agent.runtime.LogRetention;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;

/**
 * The log configuration that keeps containers' logs from filling the disk. An engine reveals its default log
 * configuration only through a container created without one, and the default cannot change until the engine restarts.
 *
 * @param outages the engine's outage count when the default was detected
 * @param config empty if the engine limits logs itself
 */
record LogRotation(int outages, Optional<LogConfig> config) {

    static final LogRotation UNKNOWN = new LogRotation(-1, Optional.empty());

    /** Compared as a string, because the Docker library has two constants for this driver. */
    private static final String JSON_FILE = LogConfig.LoggingType.JSON_FILE.getType();
    private static final String MAX_SIZE = "max-size";
    private static final LogConfig BOUNDED = new LogConfig(LogConfig.LoggingType.JSON_FILE, Map.of(MAX_SIZE,
            Long.toString(LogRetention.MAX_FILE_BYTES), "max-file", Integer.toString(LogRetention.MAX_FILES)));

    /**
     * @param engineDefault the log configuration of a container that was created without one
     */
    static LogRotation of(int outages, LogConfig engineDefault) {
        boolean unbounded = engineDefault.getType() != null && JSON_FILE.equals(engineDefault.getType().getType())
                && !Objects.requireNonNullElse(engineDefault.getConfig(), Map.<String, String>of()).containsKey(MAX_SIZE);
        return new LogRotation(outages, unbounded ? Optional.of(BOUNDED) : Optional.empty());
    }
}
