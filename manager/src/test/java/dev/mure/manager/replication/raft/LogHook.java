package dev.mure.manager.replication.raft;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import dev.mure.manager.Loggers;

/**
 * Runs an action on the logging thread when a class logs a given message, so that a test can intervene between two
 * steps.
 */
final class LogHook implements AutoCloseable {

    private final Logger logger;
    private final AppenderBase<ILoggingEvent> appender;

    private LogHook(Logger logger, AppenderBase<ILoggingEvent> appender) {
        this.logger = logger;
        this.appender = appender;
    }

    /**
     * Installs a hook that stays active until it is closed.
     *
     * @param logger name of the class that logs
     * @param message part of the message pattern, before its arguments are substituted
     */
    static LogHook when(String logger, String message, Runnable action) {
        AppenderBase<ILoggingEvent> appender = new AppenderBase<>() {
            @Override
            protected void append(ILoggingEvent event) {
                if (event.getFormattedMessage().contains(message)) {
                    action.run();
                }
            }
        };
        appender.start();
        LogHook hook = new LogHook(Loggers.named(logger), appender);
        synchronized (hook.logger) {
            hook.logger.addAppender(appender);
            hook.logger.setAdditive(false);
            hook.logger.setLevel(Level.INFO);
        }
        return hook;
    }

    @Override
    public void close() {
        synchronized (logger) {
            logger.detachAppender(appender);
            // Another test class may have a hook on the same logger.
            if (!logger.iteratorForAppenders().hasNext()) {
                logger.setLevel(null);
                logger.setAdditive(true);
            }
        }
    }
}
