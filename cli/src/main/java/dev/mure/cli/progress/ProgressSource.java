package dev.mure.cli.progress;

import dev.mure.cli.process.CommandException;
import dev.mure.v1.ServiceProgress;
import java.time.Duration;

/** Supplies progress updates for a service. */
public interface ProgressSource extends AutoCloseable {

    /** A result of polling the source. */
    sealed interface Event {}

    /** The service changed, or this is its initial state. */
    record Changed(ServiceProgress progress) implements Event {}

    /** The service was removed. This is the last event. */
    record Removed() implements Event {}

    /** No further updates can be received. This is the last event. */
    record Failed(CommandException failure) implements Event {}

    /** No event arrived within the timeout. */
    record TimedOut() implements Event {}

    /** Waits for the next event. */
    Event next(Duration timeout);

    @Override
    void close();
}
