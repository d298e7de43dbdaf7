package dev.mure.agent.runtime.docker.engine;

import com.google.gson.JsonParseException;
import dev.mure.agent.json.JsonView;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The fields of a container's inspection that the agent needs.
 *
 * @param execIds the commands that are being executed in the container
 * @param publishes true if a port is to be published on the engine's host
 * @param ports the ports that are published now
 */
public record InspectedContainer(String imageId, State state, ProcessConfig config, Logging logging,
        List<String> nameServers, List<String> execIds, boolean publishes, List<PublishedPort> ports,
        List<NetworkEndpoint> endpoints) {

    /** @param health empty without a health check */
    public record State(String status, boolean running, long pid, int exitCode, boolean outOfMemory, String error,
            Instant startedAt, Optional<Instant> finishedAt, Optional<Health> health) {

        static State of(JsonView json) {
            if (!json.has("Status")) {
                throw new JsonParseException("State.Status is missing");
            }
            return new State(json.string("Status"), json.isTrue("Running"), json.number("Pid"),
                    (int) json.number("ExitCode"), json.isTrue("OOMKilled"), json.string("Error"),
                    json.time("StartedAt").orElse(Instant.EPOCH), json.time("FinishedAt"),
                    json.has("Health") ? Optional.of(Health.of(json.object("Health"))) : Optional.empty());
        }
    }

    /** @param checks the latest checks, oldest first */
    public record Health(String status, long failingStreak, List<Check> checks) {

        static Health of(JsonView json) {
            return new Health(json.string("Status"), json.number("FailingStreak"),
                    json.objects("Log").stream().map(Check::of).toList());
        }
    }

    /** One run of the health command. */
    public record Check(Instant start, Instant end, long exitCode, String output) {

        static Check of(JsonView json) {
            return new Check(json.time("Start").orElse(Instant.EPOCH), json.time("End").orElse(Instant.EPOCH),
                    json.number("ExitCode"), json.string("Output"));
        }
    }

    /** The container's log driver. */
    public record Logging(String driver, Map<String, String> options) {

        public boolean isJsonFile() {
            return driver.equals("json-file");
        }
    }

    /** A container's port at one address of the engine's host. */
    public record PublishedPort(int port, boolean udp, String hostAddress, int hostPort) {

        /** An image may expose a range of ports under one name, but the engine publishes only single ports. */
        private static final Pattern SINGLE_PORT = Pattern.compile("([0-9]{1,5})/([a-z]+)");

        static Stream<PublishedPort> allOf(JsonView ports) {
            return ports.names().stream().map(SINGLE_PORT::matcher).filter(Matcher::matches)
                    .flatMap(name -> ports.objects(name.group()).stream()
                            .map(binding -> new PublishedPort(Integer.parseInt(name.group(1)),
                                    name.group(2).equals("udp"), binding.string("HostIp"),
                                    (int) binding.number("HostPort"))));
        }
    }

    public static InspectedContainer of(JsonView json) {
        JsonView host = json.object("HostConfig");
        JsonView log = host.object("LogConfig");
        JsonView network = json.object("NetworkSettings");
        return new InspectedContainer(json.string("Image"), State.of(json.object("State")),
                ProcessConfig.of(json.object("Config")), new Logging(log.string("Type"), log.stringMap("Config")),
                host.strings("Dns"), json.strings("ExecIDs"), !host.object("PortBindings").names().isEmpty(),
                PublishedPort.allOf(network.object("Ports")).toList(), NetworkEndpoint.allOf(network));
    }
}
