package dev.mure.cli.command.image;

import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import dev.mure.docker.ImageBuild;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Translates builds from the options of {@code docker build} to the JSON definition of Buildx Bake. */
final class BakeFile {
    private static final Map<String, String> TEXT_ATTRIBUTES =
            Map.of("--file", "dockerfile", "--target", "target", "--network", "network", "--shm-size", "shm-size");
    private static final Map<String, String> LIST_ATTRIBUTES = Map.of("--tag", "tags", "--platform", "platforms",
            "--cache-from", "cache-from", "--cache-to", "cache-to", "--no-cache-filter", "no-cache-filter",
            "--allow", "entitlements", "--ssh", "ssh", "--secret", "secret", "--ulimit", "ulimits");
    private static final Map<String, String> MAP_ATTRIBUTES =
            Map.of("--build-arg", "args", "--label", "labels", "--build-context", "contexts");

    private final JsonObject targets = new JsonObject();
    private final Set<String> entitlements = new LinkedHashSet<>();

    /** Adds a build with all its options, after the builds whose images it uses. */
    void add(ImageBuild build, List<String> options) {
        JsonObject target = new JsonObject();
        target.addProperty("context", escape(build.context()));
        for (String option : options) {
            String[] parts = option.split("=", 2);
            addOption(target, parts[0], parts.length > 1 ? parts[1] : "");
        }
        if (!build.inlineDockerfile().isEmpty()) {
            target.remove("dockerfile");
            target.addProperty("dockerfile-inline", escape(build.inlineDockerfile()));
        }
        build.serviceContexts().forEach((name, image) -> put(target, "contexts", name, "target:" + targetName(image)));
        targets.add(targetName(build.image()), target);
    }

    private void addOption(JsonObject target, String name, String value) {
        if (TEXT_ATTRIBUTES.containsKey(name)) {
            target.addProperty(TEXT_ATTRIBUTES.get(name), escape(value));
        } else if (LIST_ATTRIBUTES.containsKey(name)) {
            target.asMap().computeIfAbsent(LIST_ATTRIBUTES.get(name), _ -> new JsonArray()).getAsJsonArray()
                    .add(escape(value));
        } else if (MAP_ATTRIBUTES.containsKey(name)) {
            String[] entry = value.split("=", 2);
            put(target, MAP_ATTRIBUTES.get(name), entry[0], entry.length > 1 ? entry[1] : "");
        } else if (name.equals("--add-host")) {
            addHost(target, value.split(":", 2));
        } else if (name.equals("--pull") || name.equals("--no-cache")) {
            target.addProperty(name.substring("--".length()), true);
        } else {
            throw new IllegalArgumentException("no attribute of Bake corresponds to " + name);
        }
        if (name.equals("--allow")) {
            entitlements.add(value);
        } else if (name.equals("--network") && value.equals("host")) {
            entitlements.add("network.host");
        }
    }

    /** Bake has one entry per host, with its addresses separated by commas. */
    private static void addHost(JsonObject target, String[] entry) {
        JsonObject hosts = target.getAsJsonObject("extra-hosts");
        String earlier = hosts != null && hosts.has(entry[0]) ? hosts.get(entry[0]).getAsString() + ',' : "";
        put(target, "extra-hosts", entry[0], earlier + (entry.length > 1 ? entry[1] : ""));
    }

    private static void put(JsonObject target, String attribute, String key, String value) {
        target.asMap().computeIfAbsent(attribute, _ -> new JsonObject()).getAsJsonObject()
                .addProperty(escape(key), escape(value));
    }

    /** Bake evaluates every string as an HCL template, in which these characters may start an expression. */
    private static String escape(String text) {
        return text.replaceAll("[$%]", "\\${\"$0\"}");
    }

    /** Replaces the characters that Bake rejects in a name, without mapping two images to one target. */
    private static String targetName(String image) {
        String name = image.replaceAll("[^\\w-]", "-");
        return name.equals(image) ? name : name + '-' + Integer.toHexString(image.hashCode());
    }

    /** Returns the arguments of {@code bake} that grant the requested entitlements and select all targets. */
    List<String> arguments() {
        List<String> arguments = new ArrayList<>();
        entitlements.forEach(entitlement -> arguments.add("--allow=" + entitlement));
        arguments.addAll(targets.keySet());
        return arguments;
    }

    String toJson() {
        JsonObject file = new JsonObject();
        file.add("target", targets);
        return file.toString();
    }
}
