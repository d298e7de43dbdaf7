package dev.mure.manager.lifecycle.start;

import ch.qos.logback.classic.pattern.ClassicConverter;
import ch.qos.logback.classic.spi.ILoggingEvent;
import java.util.function.LongSupplier;

/** The Raft term for the lines of the log: {@code %term}. A process has one manager, as it has one log. */
public final class RaftTermConverter extends ClassicConverter {

    private static volatile LongSupplier term = () -> 0;

    /** From now on lines tell this term. */
    public static void follow(LongSupplier present) {
        term = present;
    }

    @Override
    public String convert(ILoggingEvent event) {
        return Long.toString(term.getAsLong());
    }
}
