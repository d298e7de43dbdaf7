package dev.mure.manager;

import ch.qos.logback.classic.Logger;
import org.awaitility.Awaitility;
import org.slf4j.LoggerFactory;

/**
 * Provides the real Logback loggers. While another test class is initializing logging, SLF4J returns only substitute
 * loggers.
 */
public final class Loggers {

    private Loggers() {}

    /** Returns the logger with the given name, usually a class name. */
    public static Logger named(String name) {
        return (Logger) Awaitility.await().until(() -> LoggerFactory.getLogger(name), Logger.class::isInstance);
    }
}
