package dev.mure.cli.context;

import com.google.gson.stream.JsonReader;
import com.google.gson.stream.JsonToken;
import dev.mure.node.template.JsonTreeWriter;
import java.io.IOException;
import java.io.StringReader;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A named set of connection settings for a cluster.
 *
 * @param hosts the addresses of managers, in the syntax of {@code --host}; at least one
 * @param credentials the credentials for {@code tcp://}; null if there are none
 */
public record ClusterContext(String name, String description, List<String> hosts,
        @Nullable ClientCredentials credentials) {
    /** Describes a valid name, for error messages. */
    public static final String NAME_RULE =
            "1 to 64 characters, a-z, A-Z, 0-9, '_', '.', '+' and '-', the first a letter or digit";

    private static final int MAX_NAME_LENGTH = 64;

    public ClusterContext {
        hosts = List.copyOf(hosts);
    }

    /** True if the string is a valid context name. The name is also used as a file name. */
    public static boolean isValidName(String text) {
        if (text.isEmpty() || text.length() > MAX_NAME_LENGTH || !isAlphanumeric(text.charAt(0))) {
            return false;
        }
        for (int i = 0; i < text.length(); i++) {
            if (!isAlphanumeric(text.charAt(i)) && "_.+-".indexOf(text.charAt(i)) < 0) {
                return false;
            }
        }
        return true;
    }

    private static boolean isAlphanumeric(char character) {
        return (character >= 'a' && character <= 'z') || (character >= 'A' && character <= 'Z')
                || (character >= '0' && character <= '9');
    }

    /** Returns a copy with another name. */
    public ClusterContext withName(String otherName) {
        return new ClusterContext(otherName, description, hosts, credentials);
    }

    /** Returns the JSON in which the context is stored and exported. Contains the private key. */
    public String toJson() {
        Map<String, Object> tree = new LinkedHashMap<>();
        tree.put("Name", name);
        tree.put("Description", description);
        tree.put("Hosts", hosts);
        if (credentials != null) {
            tree.put("CA", credentials.ca());
            tree.put("Certificate", credentials.certificate());
            tree.put("Key", credentials.key());
        }
        return JsonTreeWriter.indented(tree) + '\n';
    }

    /**
     * Parses the output of {@link #toJson}, ignoring unknown fields.
     *
     * @throws IllegalArgumentException if the JSON is not a valid context, with a one-line reason
     */
    public static ClusterContext parse(String json) {
        Fields fields = new Fields();
        try (JsonReader reader = new JsonReader(new StringReader(json))) {
            fields.read(reader);
        } catch (IOException | IllegalStateException | NumberFormatException e) {
            throw new IllegalArgumentException("it is not a valid context file", e);
        }
        return fields.toContext();
    }

    /** Reads the JSON token by token, because data binding would slow down startup. */
    private static final class Fields {
        private final Map<String, String> strings = new LinkedHashMap<>();
        private final List<String> hosts = new ArrayList<>();

        void read(JsonReader reader) throws IOException {
            reader.beginObject();
            while (reader.hasNext()) {
                String name = reader.nextName();
                if (name.equals("Hosts")) {
                    reader.beginArray();
                    while (reader.hasNext()) {
                        hosts.add(reader.nextString());
                    }
                    reader.endArray();
                } else if (reader.peek() == JsonToken.STRING) {
                    strings.put(name, reader.nextString());
                } else {
                    reader.skipValue();
                }
            }
            reader.endObject();
        }

        ClusterContext toContext() {
            String name = strings.getOrDefault("Name", "");
            if (!isValidName(name)) {
                throw new IllegalArgumentException("it has no valid name");
            }
            if (hosts.isEmpty()) {
                throw new IllegalArgumentException("it has no hosts");
            }
            String ca = strings.get("CA");
            String certificate = strings.get("Certificate");
            String key = strings.get("Key");
            String description = strings.getOrDefault("Description", "");
            if (ca == null && certificate == null && key == null) {
                return new ClusterContext(name, description, hosts, null);
            }
            if (ca == null || certificate == null || key == null) {
                throw new IllegalArgumentException("it lacks one of CA, Certificate and Key");
            }
            return new ClusterContext(name, description, hosts, ClientCredentials.of(ca, certificate, key));
        }
    }
}
