package dev.mure.agent.runtime.docker.engine;

import dev.mure.agent.json.JsonView;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The {@code Config} of an image, or of a container, into which the engine has merged that of the image.
 *
 * @param image the reference that a container was created from
 * @param stopSignal empty for the default
 */
public record ProcessConfig(String image, String hostname, Map<String, String> labels, List<String> entrypoint,
        List<String> command, List<String> shell, String stopSignal, Set<String> volumes, boolean exposesTcpPort,
        HealthCheck healthCheck) {

    /** The times are in nanoseconds. A number is 0 if the engine's default applies. */
    public record HealthCheck(List<String> test, long interval, long timeout, long startPeriod, long startInterval,
            long retries) {

        static HealthCheck of(JsonView json) {
            return new HealthCheck(json.strings("Test"), json.number("Interval"), json.number("Timeout"),
                    json.number("StartPeriod"), json.number("StartInterval"), json.number("Retries"));
        }
    }

    public static ProcessConfig of(JsonView json) {
        return new ProcessConfig(json.string("Image"), json.string("Hostname"), json.stringMap("Labels"),
                json.strings("Entrypoint"), json.strings("Cmd"), json.strings("Shell"), json.string("StopSignal"),
                Set.copyOf(json.object("Volumes").names()),
                json.object("ExposedPorts").names().stream().anyMatch(port -> !port.endsWith("/udp")),
                HealthCheck.of(json.object("Healthcheck")));
    }
}
