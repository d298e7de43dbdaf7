package dev.mure.manager.lifecycle.start;

import ch.qos.logback.classic.pattern.ClassicConverter;
import ch.qos.logback.classic.spi.ILoggingEvent;
import java.util.function.LongSupplier;

/**
 * The Logback converter for {@code %term}, the current Raft term. The term is static, because a process has one manager
 * just as it has one log.
 */
public final class RaftTermConverter extends ClassicConverter {

    private static volatile LongSupplier term = () -> 0;

    /** Sets the source of the term for subsequent log lines. */
    public static void setTermSupplier(LongSupplier supplier) {
        term = supplier;
    }

    @Override
    public String convert(ILoggingEvent event) {
        return Long.toString(term.getAsLong());
    }
}
