package dev.mure.it.docker;

import com.google.gson.Gson;
import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import com.google.protobuf.ByteString;
import dev.mure.client.transport.HttpConnection;
import dev.mure.client.transport.HttpConnection.Request;
import dev.mure.client.transport.HttpConnection.Response;
import dev.mure.client.transport.HttpTarget;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** A minimal Docker Engine API client, for the calls that tests and benchmarks make directly, bypassing Mure. */
public final class EngineApi {

    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    private final HttpTarget engine;

    public EngineApi(Path socket) {
        this.engine = HttpTarget.unix(socket);
    }

    /** Returns true if the engine responds to a ping. */
    public boolean isReachable() {
        try {
            return HttpConnection.exchange(engine, Request.get("/_ping"), TIMEOUT).status() == 200;
        } catch (IOException e) {
            return false;
        }
    }

    /** Returns the engine's version. */
    public String version() {
        return version("Version");
    }

    /** Returns the highest minor API version that the engine supports, for example 48 for 1.48. */
    int minorVersion() {
        return parseMinorVersion(version("ApiVersion"));
    }

    static int parseMinorVersion(String version) {
        return Integer.parseInt(version.substring(version.indexOf('.') + 1));
    }

    private String version(String field) {
        return JsonParser.parseString(call(Request.get("/version"), 200)).getAsJsonObject()
                .get(field).getAsString();
    }

    public boolean hasImage(String reference) {
        try {
            return HttpConnection.exchange(engine, Request.get("/images/" + reference + "/json"), TIMEOUT)
                    .status() == 200;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Creates a single-layer image from a tar archive, as {@code docker import} does. */
    public void importImage(String repository, String tag, ByteString tar, List<String> command, int... ports) {
        String changes = Stream
                .concat(Stream.of("CMD " + new Gson().toJson(command)),
                        IntStream.of(ports).mapToObj(port -> "EXPOSE " + port))
                .map(change -> "&changes=" + URLEncoder.encode(change, StandardCharsets.UTF_8))
                .collect(Collectors.joining());
        call(Request.post("/images/create?fromSrc=-&repo=" + repository + "&tag=" + tag + changes)
                .withBody("application/x-tar", tar), 200);
    }

    /** Returns all containers that have the label, running or not. */
    public List<EngineContainer> containers(String label) {
        String filters = URLEncoder.encode(new Gson().toJson(Map.of("label", List.of(label))), StandardCharsets.UTF_8);
        JsonArray array = JsonParser
                .parseString(call(Request.get("/containers/json?all=1&filters=" + filters), 200))
                .getAsJsonArray();
        List<EngineContainer> containers = new ArrayList<>();
        for (JsonElement element : array) {
            JsonObject container = element.getAsJsonObject();
            Map<String, String> labels = new TreeMap<>();
            container.getAsJsonObject("Labels").entrySet()
                    .forEach(entry -> labels.put(entry.getKey(), entry.getValue().getAsString()));
            containers.add(new EngineContainer(container.get("Id").getAsString(), container.get("Image").getAsString(),
                    container.get("State").getAsString(), Map.copyOf(labels)));
        }
        return containers;
    }

    /** Returns the engine's full description of a container, as JSON. */
    public String inspect(String id) {
        return call(Request.get("/containers/" + id + "/json"), 200);
    }

    /** Returns the container events from the given time until now, in order. */
    public List<ContainerEvent> events(Instant since) {
        String filters = URLEncoder.encode(new Gson().toJson(Map.of("type", List.of("container"))),
                StandardCharsets.UTF_8);
        Instant now = Instant.now();
        String response = call(Request
                .get("/events?since=" + unixTime(since) + "&until=" + unixTime(now) + "&filters=" + filters), 200);
        return response.lines().map(line -> JsonParser.parseString(line).getAsJsonObject())
                .map(event -> new ContainerEvent(event.get("id").getAsString(), event.get("Action").getAsString(),
                        event.get("timeNano").getAsLong()))
                .toList();
    }

    private static String unixTime(Instant instant) {
        return "%d.%09d".formatted(instant.getEpochSecond(), instant.getNano());
    }

    /** Creates a container and returns its id. */
    public String create(String image) {
        String response =
                call(Request.post("/containers/create").withJson(new Gson().toJson(Map.of("Image", image))), 201);
        return JsonParser.parseString(response).getAsJsonObject().get("Id").getAsString();
    }

    public void start(String id) {
        call(Request.post("/containers/" + id + "/start"), 204);
    }

    /** Stops a container, killing it after ten seconds. */
    public void stop(String id) {
        call(Request.post("/containers/" + id + "/stop?t=10"), 204);
    }

    /** Removes a container, even if it is running. */
    public void remove(String id) {
        call(Request.of("DELETE", "/containers/" + id + "?force=1"), 204);
    }

    /** Returns the contents of a file as seen from inside a container. */
    public String readFile(String id, String path) {
        String archivePath = "/containers/" + id + "/archive?path=" + path;
        try {
            ByteString tar = HttpConnection.exchange(engine, Request.get(archivePath), TIMEOUT).body();
            int size = Integer.parseInt(tar.substring(124, 135).toStringUtf8().strip(), 8);
            return tar.substring(512, 512 + size).toStringUtf8();
        } catch (IOException e) {
            throw new UncheckedIOException(archivePath, e);
        }
    }

    public void createOverlayNetwork(String name) {
        call(Request.post("/networks/create").withJson(new Gson().toJson(Map.of("Name", name, "Driver", "overlay"))),
                201);
    }

    /** Returns the response. */
    public String createService(String specJson) {
        return call(Request.post("/services/create").withJson(specJson), 201);
    }

    public int taskCount() {
        return JsonParser.parseString(call(Request.get("/tasks"), 200)).getAsJsonArray().size();
    }

    private String call(Request request, int expectedStatus) {
        try {
            Response response = HttpConnection.exchange(engine, request, TIMEOUT);
            if (response.status() != expectedStatus) {
                throw new IllegalStateException(
                        request.method() + " " + request.path() + ": " + response.status() + " " + response.text());
            }
            return response.text();
        } catch (IOException e) {
            throw new UncheckedIOException(request.method() + " " + request.path(), e);
        }
    }
}
