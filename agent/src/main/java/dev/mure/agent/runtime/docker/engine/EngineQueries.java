package dev.mure.agent.runtime.docker.engine;

import com.google.gson.Gson;
import dev.mure.agent.json.JsonView;
import dev.mure.agent.runtime.ContainerRuntimeException;
import dev.mure.agent.runtime.docker.engine.EngineConnection.EngineApiException;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.Function;

/**
 * Reads an engine's objects. The models of docker-java are not used for this, because they fail on values that the
 * agent never needs, such as a range of exposed ports.
 *
 * <p>An inspection fails with an {@linkplain EngineApiException#isUnreadable unreadable} response if a needed field has
 * an unknown form. In a listing such a field reads as empty, so that one object never hides the others.
 */
public record EngineQueries(EngineConnection engine, Duration timeout) {

    private static final Gson GSON = new Gson();

    public EngineVersion version() throws EngineApiException, ContainerRuntimeException, InterruptedException {
        return engine.get("version", timeout, "/version", json -> EngineVersion.of(JsonView.lenient(json)));
    }

    public DaemonInfo info() throws EngineApiException, ContainerRuntimeException, InterruptedException {
        return engine.get("info", timeout, "/info", json -> new DaemonInfo(JsonView.lenient(json)));
    }

    public InspectedContainer container(String id)
            throws EngineApiException, ContainerRuntimeException, InterruptedException {
        return inspect(id, "/containers/" + id + "/json", InspectedContainer::of);
    }

    /** Returns a container's labels, even if the rest of its description is unreadable. */
    public Map<String, String> labelsOf(String id)
            throws EngineApiException, ContainerRuntimeException, InterruptedException {
        return engine.get("inspect " + id, timeout, "/containers/" + id + "/json",
                json -> JsonView.lenient(json).object("Config").stringMap("Labels"));
    }

    public InspectedExec exec(String id) throws EngineApiException, ContainerRuntimeException, InterruptedException {
        return inspect("exec", "/exec/" + id + "/json", InspectedExec::of);
    }

    public EngineImage image(String name) throws EngineApiException, ContainerRuntimeException, InterruptedException {
        return inspect("image " + name, "/images/" + name + "/json", EngineImage::of);
    }

    public InspectedVolume volume(String name)
            throws EngineApiException, ContainerRuntimeException, InterruptedException {
        return inspect("volume " + name, "/volumes/" + name, InspectedVolume::of);
    }

    public List<ListedContainer> runningContainers(Map<String, List<String>> filters)
            throws EngineApiException, ContainerRuntimeException, InterruptedException {
        return list("containers", "/containers/json?" + query(filters), ListedContainer::of);
    }

    public List<ListedContainer> allContainers(Map<String, List<String>> filters)
            throws EngineApiException, ContainerRuntimeException, InterruptedException {
        return list("containers", "/containers/json?all=true&" + query(filters), ListedContainer::of);
    }

    /** Returns the containers, running or not, that have all the labels. */
    public List<ListedContainer> containersWith(Map<String, String> labels)
            throws EngineApiException, ContainerRuntimeException, InterruptedException {
        return allContainers(Map.of("label", labelFilter(labels)));
    }

    public List<EngineImage> images(String repository)
            throws EngineApiException, ContainerRuntimeException, InterruptedException {
        return list("images", "/images/json?" + query(Map.of("reference", List.of(repository))), EngineImage::of);
    }

    public List<ListedNetwork> networks(Map<String, List<String>> filters)
            throws EngineApiException, ContainerRuntimeException, InterruptedException {
        return list("networks", "/networks?" + query(filters), ListedNetwork::of);
    }

    public List<InspectedVolume> volumes() throws EngineApiException, ContainerRuntimeException, InterruptedException {
        return engine.get("list volumes", timeout, "/volumes",
                json -> JsonView.lenient(json).objects("Volumes").stream().map(InspectedVolume::of).toList());
    }

    /** Returns the values of a filter that demand all the labels. */
    public static List<String> labelFilter(Map<String, String> labels) {
        return labels.entrySet().stream().map(label -> label.getKey() + '=' + label.getValue()).toList();
    }

    private <T> T inspect(String object, String path, Function<JsonView, T> reader)
            throws EngineApiException, ContainerRuntimeException, InterruptedException {
        return engine.get("inspect " + object, timeout, path, json -> reader.apply(JsonView.strict(json)));
    }

    private <T> List<T> list(String objects, String path, Function<JsonView, T> reader)
            throws EngineApiException, ContainerRuntimeException, InterruptedException {
        return engine.get("list " + objects, timeout, path,
                json -> JsonView.listOf(json).stream().map(reader).toList());
    }

    private static String query(Map<String, List<String>> filters) {
        return "filters=" + URLEncoder.encode(GSON.toJson(filters), StandardCharsets.UTF_8);
    }
}
