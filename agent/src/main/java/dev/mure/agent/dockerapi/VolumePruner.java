package dev.mure.agent.dockerapi;

import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import dev.mure.agent.runtime.VolumeHost;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Serves {@code docker volume prune}: removes the volumes that no container mounts, except those that services use.
 * The engine can spare volumes only by their labels, so they are removed one by one.
 */
record VolumePruner(Backend engine, UsedVolumeLookup usedVolumes) {

    private static final String WITHOUT_LABEL = "label!";
    private static final String ANONYMOUS_LABEL = "com.docker.volume.anonymous";
    /** From this minor version of the API on, a prune removes named volumes only with the filter {@code all}. */
    private static final int ALL_FILTER_VERSION = 42;

    ProxyResponse prune(ProxyRequest request) throws ApiException {
        FilterParameter filters = FilterParameter.of(request);
        ProxyResponse unmounted = engine.call(new FilterParameter(Map.of("dangling", List.of("true")))
                .applyTo(request.asGet().withPath("volumes"))).orThrow();
        List<String> names = select(unmounted, filters, prunesNamedVolumes(request, unmounted, filters));
        if (!names.isEmpty()) {
            names.removeAll(findUsed(names));
        }
        Map<String, Long> sizes = names.isEmpty() ? Map.of() : sizes();
        JsonArray deleted = new JsonArray();
        long reclaimed = 0;
        for (String name : names) {
            // The engine rejects the removal if a container has mounted the volume in the meantime.
            if (engine.call(ProxyRequest.of(HttpMethod.DELETE, "/").withPath("volumes", name)).isSuccess()) {
                deleted.add(name);
                reclaimed += sizes.getOrDefault(name, 0L);
            }
        }
        JsonObject report = new JsonObject();
        report.add("VolumesDeleted", deleted);
        report.addProperty("SpaceReclaimed", reclaimed);
        return ProxyResponse.json(HttpResponseStatus.OK, report);
    }

    /** A request without a version has the engine's. */
    private static boolean prunesNamedVolumes(ProxyRequest request, ProxyResponse ofEngine, FilterParameter filters)
            throws ApiException {
        String version = request.apiVersion().orElseGet(() -> ofEngine.headers().get("Api-Version", ""));
        boolean isOld = version.matches("1\\.\\d{1,4}") && Integer.parseInt(version.substring(2)) < ALL_FILTER_VERSION;
        for (String key : filters.values().keySet()) {
            if (!Set.of("label", WITHOUT_LABEL).contains(key)
                    && !(key.equals("all") && filters.flag(key).isPresent())) {
                throw new ApiException(HttpResponseStatus.BAD_REQUEST, "invalid filter '" + key + "'");
            }
        }
        return isOld || filters.flag("all").orElse(false);
    }

    /** Selects what the engine would remove, except for mirrors: during a move, one may have the only current data. */
    private static List<String> select(ProxyResponse unmounted, FilterParameter filters, boolean withNamed) {
        List<String> names = new ArrayList<>();
        for (JsonObject volume : volumesIn(unmounted)) {
            JsonObject labels = JsonFields.object(volume, "Labels");
            if (JsonFields.string(volume, "Driver").equals("local") && JsonFields.object(volume, "Options").isEmpty()
                    && (withNamed || labels.has(ANONYMOUS_LABEL)) && !labels.has(VolumeHost.MIRROR_LABEL)
                    && filters.matchesAll("label", labels)
                    && (filters.get(WITHOUT_LABEL).isEmpty() || !filters.matchesAll(WITHOUT_LABEL, labels))) {
                names.add(JsonFields.string(volume, "Name"));
            }
        }
        return names;
    }

    private List<String> findUsed(List<String> names) throws ApiException {
        try {
            return usedVolumes.findUsed(names);
        } catch (IOException e) {
            throw ApiException.unavailable("no volume was removed, because no manager says which ones services use ("
                    + e.getMessage() + "): retry later, or name the volumes with 'docker volume rm'");
        }
    }

    /** The sizes serve only the report, so the prune continues without them. */
    private Map<String, Long> sizes() throws ApiException {
        Map<String, Long> sizes = new HashMap<>();
        for (JsonObject volume : volumesIn(engine.call(ProxyRequest.get("/system/df?type=volume")))) {
            String size = JsonFields.string(JsonFields.object(volume, "UsageData"), "Size");
            if (size.matches("\\d{1,18}")) {
                sizes.put(JsonFields.string(volume, "Name"), Long.parseLong(size));
            }
        }
        return sizes;
    }

    private static List<JsonObject> volumesIn(ProxyResponse response) {
        return JsonFields.parseObject(response.body()).map(body -> JsonFields.objects(body, "Volumes"))
                .orElse(List.of());
    }
}
