package dev.mure.node.registry;

import com.google.gson.stream.JsonReader;
import com.google.gson.stream.JsonToken;
import com.google.gson.stream.MalformedJsonException;
import java.io.EOFException;
import java.io.IOException;
import java.io.StringReader;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/**
 * The login settings in Docker's {@code config.json}.
 *
 * @param auths the logins stored in the file itself, keyed by registry exactly as written
 * @param store the name of the default credential helper; empty if there is none
 * @param helpers the names of credential helpers for individual registries
 */
record DockerConfig(Map<String, StoredLogin> auths, String store, Map<String, String> helpers) {

    static final DockerConfig EMPTY = new DockerConfig(Map.of(), "", Map.of());

    /** Returns the credential helper for a registry; empty if its login is stored in the file. */
    Optional<String> helper(String registry) {
        return Optional.of(helpers.getOrDefault(RegistryName.address(registry), store)).filter(name -> !name.isEmpty());
    }

    /** Returns the login for a registry that is stored in the file itself. */
    Optional<StoredLogin> login(String registry) {
        String key = RegistryName.address(registry);
        return Optional.ofNullable(auths.get(key))
                .or(() -> auths.entrySet()
                        .stream()
                        .filter(entry -> host(entry.getKey()).equals(host(key)))
                        .map(Map.Entry::getValue)
                        .findFirst())
                .filter(login -> !login.isEmpty());
    }

    /** Returns the host of a registry key. Older clients wrote keys as {@code https://HOST/v1/}. */
    private static String host(String key) {
        String host = key.replaceFirst("^https?://", "").replaceFirst("/.*", "");
        return host.equals(RegistryName.HUB) ? RegistryName.LEGACY_HUB : host;
    }

    /**
     * Parses the content of the file.
     *
     * @throws IOException if it is not in Docker's format; the message is phrased to follow the file name and a colon
     */
    static DockerConfig parse(String text) throws IOException {
        if (text.isBlank()) {
            return EMPTY;
        }
        Map<String, StoredLogin> auths = new HashMap<>();
        Map<String, String> helpers = new HashMap<>();
        String store = "";
        try (JsonReader in = new JsonReader(new StringReader(text))) {
            in.beginObject();
            while (in.hasNext()) {
                switch (in.nextName()) {
                    case "auths" -> forEachMember(in, registry -> auths.put(registry, login(in, registry)));
                    case "credHelpers" -> forEachMember(in, registry -> helpers.put(registry, text(in)));
                    case "credsStore" -> store = text(in);
                    default -> in.skipValue();
                }
            }
            in.endObject();
        } catch (MalformedJsonException | EOFException | IllegalStateException e) {
            // Replace the library's message, which starts with the expected token and ends with a link.
            throw new IOException("it is not a valid Docker config file: fix it, or log in again", e);
        }
        return new DockerConfig(Map.copyOf(auths), store, Map.copyOf(helpers));
    }

    /** Reads the value of one member of a JSON object. */
    private interface MemberReader {
        void read(String name) throws IOException;
    }

    private static void forEachMember(JsonReader in, MemberReader reader) throws IOException {
        if (in.peek() == JsonToken.NULL) {
            in.nextNull();
            return;
        }
        in.beginObject();
        while (in.hasNext()) {
            reader.read(in.nextName());
        }
        in.endObject();
    }

    /** Docker reads null as an empty string. */
    private static String text(JsonReader in) throws IOException {
        if (in.peek() == JsonToken.NULL) {
            in.nextNull();
            return "";
        }
        return in.nextString();
    }

    private static StoredLogin login(JsonReader in, String registry) throws IOException {
        Map<String, String> fields = new HashMap<>();
        forEachMember(in, name -> {
            if (in.peek() == JsonToken.STRING) {
                fields.put(name, in.nextString());
            } else {
                in.skipValue();
            }
        });
        String token = fields.getOrDefault("identitytoken", "");
        // The command base64 wraps long lines, and Docker accepts that.
        String encoded = fields.getOrDefault("auth", "").strip().replaceAll("[\r\n]", "");
        if (encoded.isEmpty()) {
            return new StoredLogin(fields.getOrDefault("username", ""), fields.getOrDefault("password", ""), token);
        }
        String decoded = decodeAuth(encoded, registry);
        int colon = decoded.indexOf(':');
        if (colon <= 0) {
            throw invalidAuth(registry);
        }
        return new StoredLogin(decoded.substring(0, colon), decoded.substring(colon + 1).replaceAll("\0+$", ""),
                token);
    }

    private static String decodeAuth(String encoded, String registry) throws IOException {
        try {
            return new String(Base64.getDecoder().decode(encoded), StandardCharsets.UTF_8);
        } catch (IllegalArgumentException e) {
            throw invalidAuth(registry);
        }
    }

    /** Returns the error for an invalid login. It has no cause, because the cause would quote the credentials. */
    private static IOException invalidAuth(String registry) {
        return new IOException(
                "\"auth\" of " + registry + " is not a valid login: run '" + RegistryName.loginCommand(registry)
                        + "' again");
    }
}
