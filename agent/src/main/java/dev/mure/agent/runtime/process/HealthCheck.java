package dev.mure.agent.runtime.process;

import dev.mure.agent.runtime.ContainerRuntimeException;
import dev.mure.agent.runtime.health.HealthTimings;
import dev.mure.features.ProtoTime;
import dev.mure.v1.HealthConfig;
import java.util.List;
import java.util.stream.Stream;

/**
 * The health check settings of a task, with Docker's defaults. All times are in nanoseconds.
 *
 * @param test the program and its arguments; empty for no check
 */
record HealthCheck(List<String> test, long interval, long timeout, int retries, long startPeriod, long startInterval)
        implements
            HealthTimings {

    static final HealthCheck NONE = new HealthCheck(List.of(), 0, 0, 0, 0, 0);

    private static final int DEFAULT_RETRIES = 3;

    /**
     * Returns the image's check, overridden by the spec's settings.
     *
     * @throws ContainerRuntimeException if the test is invalid: APPLICATION if it comes from the spec, IMAGE if from
     *     the image
     */
    static HealthCheck of(HealthConfig spec, ImageConfig.Healthcheck image) throws ContainerRuntimeException {
        List<String> test = spec.getTestCount() > 0
                ? parseTest(spec.getTestList(), ContainerRuntimeException.Kind.APPLICATION)
                : parseTest(image.test(), ContainerRuntimeException.Kind.IMAGE);
        if (test.isEmpty()) {
            return NONE;
        }
        return new HealthCheck(test,
                firstPositive(ProtoTime.toNanos(spec.getInterval()), image.interval(), DEFAULT_INTERVAL),
                firstPositive(ProtoTime.toNanos(spec.getTimeout()), image.timeout(), DEFAULT_TIMEOUT),
                Math.toIntExact(firstPositive(spec.getRetries(), image.retries(), DEFAULT_RETRIES)),
                firstPositive(ProtoTime.toNanos(spec.getStartPeriod()), image.startPeriod(), 0),
                firstPositive(ProtoTime.toNanos(spec.getStartInterval()), image.startInterval(),
                        DEFAULT_START_INTERVAL));
    }

    boolean isNone() {
        return test.isEmpty();
    }

    private static List<String> parseTest(List<String> test, ContainerRuntimeException.Kind failureKind)
            throws ContainerRuntimeException {
        String kind = test.isEmpty() ? "NONE" : test.getFirst();
        List<String> arguments = test.isEmpty() ? List.of() : test.subList(1, test.size());
        // Like an engine, runs no check for NONE and for unknown kinds.
        if (!kind.equals("CMD") && !kind.equals("CMD-SHELL")) {
            return List.of();
        }
        if (kind.equals("CMD") && !arguments.isEmpty()) {
            return List.copyOf(arguments);
        }
        if (kind.equals("CMD-SHELL") && !arguments.isEmpty()) {
            return Stream.concat(Stream.of("/bin/sh", "-c"), arguments.stream()).toList();
        }
        throw new ContainerRuntimeException(failureKind, "Invalid health check " + test
                + " (expected: NONE, CMD and a command, or CMD-SHELL and one line)");
    }

    private static long firstPositive(long spec, long image, long fallback) {
        return spec > 0 ? spec : image > 0 ? image : fallback;
    }
}
