package dev.mure.compose;

import dev.mure.compose.yaml.WarningCollector;
import dev.mure.compose.yaml.YamlValue;
import dev.mure.docker.StackLabel;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;

/** Collects the top-level sections of a compose file being written, and assigns short keys to full names. */
final class Declarations {
    private record Name(String section, String fullName) {}

    private final String stack;
    private final Map<Name, String> keys = new HashMap<>();
    private final Map<String, Map<String, YamlValue>> sections = new HashMap<>();

    Declarations(String stack) {
        this.stack = stack;
    }

    /**
     * Returns the unique key for a name: without the stack prefix, and restricted to the characters that Compose
     * allows.
     */
    String key(String section, String name) {
        return keys.computeIfAbsent(new Name(section, name), _ -> {
            boolean prefixed = name.startsWith(stack + '_') && name.length() > stack.length() + 1;
            String preferredKey = name.substring(prefixed ? stack.length() + 1 : 0).replaceAll("[{}]", "")
                    .replaceAll("^\\.|[^\\w.-]", "_");
            String key = preferredKey;
            for (int suffix = 2; section(section).putIfAbsent(key, YamlValue.NULL) != null; suffix++) {
                key = preferredKey + '-' + suffix;
            }
            return key;
        });
    }

    /** Declares an object that the stack owns, and returns its key. The first declaration of a name wins. */
    String declareOwned(String section, String name, YamlValue declaration) {
        return declare(section, name,
                declaration.withUnlessEmpty("labels", declaration.get("labels").without(StackLabel.KEY)));
    }

    /**
     * Returns the key of an object that a service references, and declares the object as external unless it is already
     * declared.
     */
    String reference(String section, String name) {
        return declare(section, name, YamlValue.NULL.withUnquoted(true).toMapping("external"));
    }

    void put(String section, String key, YamlValue value) {
        section(section).put(key, value);
    }

    /** Returns the namespace that a reader would derive from the declarations so far. */
    StackNamespace namespace() {
        Map<String, YamlValue> document = new HashMap<>();
        sections.forEach((name, entries) -> document.put(name, YamlValue.of(entries)));
        return new StackNamespace(stack, YamlValue.of(document), new WarningCollector());
    }

    private String declare(String section, String name, YamlValue declaration) {
        String key = key(section, name);
        YamlValue named =
                namespace().fullName(key, declaration).equals(name) ? declaration : declaration.with("name", name);
        section(section).replace(key, YamlValue.NULL, named);
        return key;
    }

    private Map<String, YamlValue> section(String name) {
        return sections.computeIfAbsent(name, _ -> new LinkedHashMap<>());
    }
}
