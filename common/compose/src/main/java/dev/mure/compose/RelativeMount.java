package dev.mure.compose;

import dev.mure.compose.yaml.InputQuoting;
import dev.mure.compose.yaml.SourceLocation;
import dev.mure.compose.yaml.YamlValue;
import dev.mure.spec.SpecLimits;
import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;

/**
 * A mount whose source was written as a relative path, and so may exist only on the deploying host.
 *
 * @param service the key of the service
 * @param constraints the service's placement constraints
 * @param source the absolute path that the nodes must have
 * @param directory the directory that the service's relative paths start at
 * @param configKey an unused key under {@code configs}; empty if the mount is a volume, which no config can replace
 * @param writable true if any service of the stack can write to the source
 */
public record RelativeMount(SourceLocation location, String service, List<String> constraints, Path source,
        String target, Path directory, String configKey, boolean writable) {
    private static final int MAX_KEY_LENGTH = 20;

    /** Returns a config key for the file that is not yet in the set, and adds it. */
    public static String reserveConfigKey(Path file, Set<String> usedKeys) {
        String words = String.valueOf(file.getFileName()).replaceAll("[^A-Za-z0-9]+", " ").strip();
        String preferred = words.isEmpty()
                ? "file"
                : words.substring(0, Math.min(words.length(), MAX_KEY_LENGTH)).strip().replace(' ', '_');
        String key = preferred;
        for (int suffix = 2; !usedKeys.add(key.toLowerCase(Locale.ROOT)); suffix++) {
            key = preferred + '_' + suffix;
        }
        return key;
    }

    /** Returns the warning for a problem with the source, such as {@code is missing on n2}. */
    public String warning(String problem) {
        return InputQuoting.sanitize(location.format(source + " " + problem));
    }

    /**
     * Returns what to do about a missing source. If {@link #fitsInConfig}, the advice refers to lines that follow. A
     * writable source must not be copied, because a task could later start on the stale copy.
     *
     * @param holders the names of the nodes that are known to have the source
     */
    public String advice(List<String> holders) {
        if (writable) {
            String constraint = holders.size() == 1
                    ? "keep the service on " + holders.getFirst() + " with the constraint node.hostname=="
                            + holders.getFirst()
                    : "keep its data on one node, and the service with the constraint node.hostname==NODE";
            return constraint + (fitsInConfig()
                    ? "; if the service only reads the file, replace the mount with the lines below instead"
                    : ", or use a named volume; if the service only reads it, mount it with :ro");
        }
        if (fitsInConfig()) {
            return "replace the mount with the lines below, which carry a read-only copy to every node";
        }
        return Files.exists(source)
                ? "copy it there, build it into the image, or use a named volume for data"
                : "create it there, or use a named volume for data";
    }

    public boolean fitsInConfig() {
        File file = source.toFile();
        return !configKey.isEmpty() && file.isFile() && file.canRead() && file.length() > 0
                && file.length() <= SpecLimits.CONFIG_BYTES;
    }

    /** Returns the YAML that replaces these mounts with configs. Each must {@link #fitsInConfig fit}. */
    public static YamlValue toConfigs(List<RelativeMount> mounts) {
        Map<String, List<YamlValue>> references = new LinkedHashMap<>();
        Map<String, YamlValue> declarations = new LinkedHashMap<>();
        for (RelativeMount mount : mounts) {
            references.computeIfAbsent(mount.service, _ -> new ArrayList<>()).add(mount.configReference());
            declarations.putIfAbsent(mount.configKey, YamlValue.of(mount.relativePath()).toMapping("file"));
        }
        Map<String, YamlValue> services = new LinkedHashMap<>();
        references.forEach((service, configs) -> services.put(service, YamlValue.of(configs).toMapping("configs")));
        return YamlValue.NULL.with("services", YamlValue.of(services)).with("configs", YamlValue.of(declarations));
    }

    private YamlValue configReference() {
        YamlValue reference = YamlValue.NULL.with("source", configKey).with("target", target);
        return Files.isExecutable(source) ? reference.with("mode", reference.withUnquoted("0555")) : reference;
    }

    private String relativePath() {
        Path relative = directory.relativize(source);
        return (relative.startsWith("..") ? "" : "./") + relative;
    }
}
