package dev.mure.cli.command.importing;

import com.google.protobuf.ByteString;
import dev.mure.cli.command.importing.plan.SwarmInventory;
import dev.mure.cli.connect.Endpoint;
import dev.mure.cli.connect.EngineClient;
import dev.mure.cli.process.CommandException;
import dev.mure.cli.process.ExitCode;
import dev.mure.cli.process.TimeSource;
import dev.mure.client.transport.HttpConnection;
import dev.mure.docker.InvalidFieldException;
import dev.mure.docker.JsonObjectReader;
import dev.mure.docker.swarm.SwarmNetwork;
import dev.mure.docker.swarm.SwarmNode;
import dev.mure.docker.swarm.SwarmResponses;
import dev.mure.docker.swarm.SwarmResponses.Reader;
import dev.mure.docker.swarm.SwarmService;
import dev.mure.docker.swarm.SwarmTask;
import dev.mure.docker.swarm.UnreadableService;
import dev.mure.node.Deadline;
import dev.mure.v1.CreateFileRequest;
import dev.mure.v1.NetworkAttachment;
import java.io.IOException;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Client for the Docker Swarm that services are imported from, through the engine of one of its managers. */
final class SourceSwarm {

    /** Maximum time to retry a request. Swarm takes up to half a minute to elect a new leader. */
    private static final Duration RETRY_TIMEOUT = Duration.ofMinutes(1);
    private static final Duration RETRY_DELAY = Duration.ofMillis(250);
    /**
     * Matches the engine's messages for transient errors. The status does not identify them, because many permanent
     * errors are also 500.
     */
    private static final Pattern TRANSIENT_ERROR =
            Pattern.compile("out of sequence|leader|DeadlineExceeded|deadline exceeded|Unavailable");
    private static final int OK = 200;

    private final Endpoint.UnixSocket engine;
    private final TimeSource time;

    SourceSwarm(Endpoint.UnixSocket engine, TimeSource time) {
        this.engine = engine;
        this.time = time;
    }

    /** Reads the inventory that a plan needs. */
    SwarmInventory read() {
        requireManager();
        List<UnreadableService> unreadable = new ArrayList<>();
        List<SwarmService> services =
                getList("/services", json -> parseService(json, unreadable)).stream().flatMap(Optional::stream)
                        .toList();
        Map<String, SwarmNetwork> networks = new HashMap<>();
        // Fetch networks individually: the list contains the engine's local "host" network instead of the one that
        // services reference.
        Stream.concat(unreadable.stream().flatMap(service -> service.networks().stream()),
                services.stream().flatMap(service -> service.spec().getTask().getNetworksList().stream())
                        .map(NetworkAttachment::getTarget))
                .forEach(target -> networks.computeIfAbsent(target,
                        id -> getObject("/networks/" + urlEncode(id), SwarmNetwork::of)));
        return new SwarmInventory(engine.toString(), getList("/nodes", SwarmNode::of), services,
                getList("/tasks", SwarmTask::of).stream().collect(Collectors.groupingBy(SwarmTask::serviceId)),
                networks,
                listFiles("/configs"), listFiles("/secrets"), List.copyOf(unreadable));
    }

    private static Optional<SwarmService> parseService(JsonObjectReader json, List<UnreadableService> unreadable)
            throws InvalidFieldException {
        try {
            return Optional.of(new SwarmService(json));
        } catch (InvalidFieldException e) {
            unreadable.add(UnreadableService.of(json, e));
            return Optional.empty();
        }
    }

    /** Returns the swarm's id; empty if the engine does not report it. */
    String id() {
        return getObject("/info", info -> info.object("Swarm").object("Cluster").string("ID"));
    }

    private void requireManager() {
        if (getObject("/version", SourceSwarm::isMure)) {
            throw failure("is Mure itself: specify the socket of Docker's engine, usually unix:///var/run/docker.sock");
        }
        String problem = getObject("/info", info -> switch (info.object("Swarm").string("LocalNodeState")) {
            case "inactive", "" -> "is not part of a swarm: run this on a manager of the swarm";
            case "locked" -> "is locked: run 'docker swarm unlock' first";
            default -> info.object("Swarm").isTrue("ControlAvailable")
                    ? ""
                    : "is a worker: run this on a manager of the swarm";
        });
        if (!problem.isEmpty()) {
            throw failure(problem);
        }
    }

    private static boolean isMure(JsonObjectReader version) throws InvalidFieldException {
        for (JsonObjectReader component : version.objects("Components")) {
            if (component.string("Name").equals("Mure")) {
                return true;
            }
        }
        return version.object("Platform").string("Name").equals("Mure");
    }

    private Map<String, CreateFileRequest> listFiles(String path) {
        return getList(path, SwarmResponses::readFile).stream()
                .collect(Collectors.toMap(CreateFileRequest::getName, file -> file));
    }

    /** Fetches the current version of the service. */
    SwarmService refresh(SwarmService service) {
        return getObject("/services/" + urlEncode(service.id()), SwarmService::new);
    }

    List<SwarmTask> tasksOf(SwarmService service) {
        return getList("/tasks?filters=" + urlEncode("{\"service\":[\"" + service.id() + "\"]}"), SwarmTask::of);
    }

    /**
     * Updates a service. Each attempt reads the service again, so a change whose response was lost is not applied
     * twice.
     *
     * @param change returns the new spec, or empty to leave the service unchanged
     */
    void update(SwarmService service, Function<SwarmService, Optional<String>> change) {
        String _ = withRetries(() -> {
            SwarmService current = refresh(service);
            return change.apply(current)
                    .map(spec -> send("POST",
                            "/services/" + urlEncode(current.id()) + "/update?version=" + current.version(),
                            spec))
                    .orElse(new HttpConnection.Response(OK, ByteString.EMPTY));
        });
    }

    private <T> T getObject(String path, Reader<T> reader) {
        try {
            return SwarmResponses.parseObject(withRetries(() -> send("GET", path, "")), reader);
        } catch (InvalidFieldException e) {
            throw malformedResponse(path, e);
        }
    }

    private <T> List<T> getList(String path, Reader<T> reader) {
        try {
            return SwarmResponses.parseList(withRetries(() -> send("GET", path, "")), reader);
        } catch (InvalidFieldException e) {
            throw malformedResponse(path, e);
        }
    }

    private String withRetries(Supplier<HttpConnection.Response> call) {
        Deadline deadline = Deadline.after(RETRY_TIMEOUT, time::nanoTime);
        while (true) {
            HttpConnection.Response response = call.get();
            if (response.status() == OK) {
                return response.text();
            }
            String message = errorMessage(response);
            if (deadline.isExpired() || !TRANSIENT_ERROR.matcher(message).find()) {
                throw failure("says: " + message);
            }
            time.sleep(RETRY_DELAY);
        }
    }

    private static String errorMessage(HttpConnection.Response response) {
        String status = "HTTP status " + response.status();
        try {
            return SwarmResponses.parseObject(response.text(),
                    error -> error.has("message") ? error.string("message") : status);
        } catch (InvalidFieldException e) {
            return status;
        }
    }

    private HttpConnection.Response send(String method, String path, String json) {
        try {
            return EngineClient.send(engine, method, path, json);
        } catch (IOException e) {
            throw new CommandException(ExitCode.UNREACHABLE,
                    "cannot reach Docker's engine at " + engine + ": " + e.getMessage());
        }
    }

    private CommandException malformedResponse(String path, InvalidFieldException e) {
        return failure("returned a response to " + path + " that can't be parsed: " + e.getMessage());
    }

    private CommandException failure(String message) {
        return new CommandException(ExitCode.FAILURE, engine + " " + message);
    }

    private static String urlEncode(String text) {
        return URLEncoder.encode(text, StandardCharsets.UTF_8);
    }
}
