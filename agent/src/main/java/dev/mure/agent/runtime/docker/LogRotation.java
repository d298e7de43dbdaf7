package dev.mure.agent.runtime.docker;

import com.github.dockerjava.api.model.LogConfig;
import dev.mure.agent.runtime.LogRetention;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;

/**
 * What containers are made with so that their logs don't fill the disk. An engine tells how it keeps logs only by a container that was
 * made without a wish, and it can't be told otherwise until it is restarted.
 *
 * @param losses
 *            how often the engine had been out of reach when it was asked
 * @param config
 *            empty where the engine bounds logs itself
 */
record LogRotation(int losses, Optional<LogConfig> config) {

    static final LogRotation UNKNOWN = new LogRotation(-1, Optional.empty());

    /** The library has two constants for it. */
    private static final String JSON_FILE = LogConfig.LoggingType.JSON_FILE.getType();
    private static final String MAX_SIZE = "max-size";
    private static final LogConfig BOUNDED = new LogConfig(LogConfig.LoggingType.JSON_FILE, Map.of(MAX_SIZE,
            Long.toString(LogRetention.FILE_BYTES), "max-file", Integer.toString(LogRetention.FILES)));

    /** @param given what a container got that asked for nothing */
    static LogRotation of(int losses, LogConfig given) {
        boolean endless = given.getType() != null && JSON_FILE.equals(given.getType().getType())
                && !Objects.requireNonNullElse(given.getConfig(), Map.<String, String>of()).containsKey(MAX_SIZE);
        return new LogRotation(losses, endless ? Optional.of(BOUNDED) : Optional.empty());
    }
}
