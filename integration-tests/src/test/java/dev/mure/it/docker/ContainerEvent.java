package dev.mure.it.docker;

/**
 * A container event reported by the engine.
 *
 * @param action the engine's name for the event, for example {@code start}, {@code kill} or {@code die}
 * @param timeNanos the time since the Unix epoch, by the engine's clock
 */
public record ContainerEvent(String container, String action, long timeNanos) {}
