package dev.mure.docker;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;

/** Converts between a spec's security options and the {@code Privileges} of Docker's API, which has most of them. */
public final class DockerPrivileges {
    static final String FIELD = "Privileges";
    private static final String NO_NEW_PRIVILEGES = "no-new-privileges";
    private static final String NO_SELINUX = "label=disable";
    private static final String NO_APPARMOR = "apparmor=unconfined";
    private static final String NO_SECCOMP = "seccomp=unconfined";
    private static final String SECCOMP = "seccomp=";
    private static final List<String> SELINUX_PARTS = List.of("User", "Role", "Type", "Level");

    private DockerPrivileges() {}

    /** Returns the sorted security options. */
    static List<String> toOptions(JsonElement json, String path) throws InvalidFieldException {
        JsonObjectReader privileges =
                new JsonObjectReader(ServiceTypes.PRIVILEGES.normalize(json, path).getAsJsonObject());
        Set<String> options = new TreeSet<>(selinuxOptions(privileges.object("SELinuxContext")));
        if (privileges.isTrue("NoNewPrivileges")) {
            options.add(NO_NEW_PRIVILEGES);
        }
        switch (privileges.object("AppArmor").string("Mode")) {
            case "", "default" -> {
            }
            case "disabled" -> options.add(NO_APPARMOR);
            default -> throw new InvalidFieldException(path + ".AppArmor.Mode", "default or disabled");
        }
        JsonObjectReader seccomp = privileges.object("Seccomp");
        switch (seccomp.string("Mode")) {
            case "", "default" -> {
            }
            case "unconfined" -> options.add(NO_SECCOMP);
            case "custom" -> options.add(SECCOMP
                    + new String(Base64.getDecoder().decode(seccomp.string("Profile")), StandardCharsets.UTF_8)
                            .strip());
            default -> throw new InvalidFieldException(path + ".Seccomp.Mode", "default, unconfined or custom");
        }
        return List.copyOf(options);
    }

    private static List<String> selinuxOptions(JsonObjectReader context) throws InvalidFieldException {
        if (context.isTrue("Disable")) {
            return List.of(NO_SELINUX);
        }
        List<String> options = new ArrayList<>();
        for (String part : SELINUX_PARTS) {
            if (!context.string(part).isEmpty()) {
                options.add(labelPrefix(part) + context.string(part));
            }
        }
        return List.copyOf(options);
    }

    /** Returns the options that Docker can express; an empty object if there are none. */
    static JsonObject toJson(List<String> options) {
        JsonObject privileges = new JsonObject();
        JsonObject selinux = new JsonObject();
        for (String option : options) {
            switch (option) {
                case NO_NEW_PRIVILEGES -> privileges.addProperty("NoNewPrivileges", true);
                case NO_APPARMOR -> privileges.add("AppArmor", mode("disabled"));
                case NO_SECCOMP -> privileges.add("Seccomp", mode("unconfined"));
                case NO_SELINUX -> selinux.addProperty("Disable", true);
                case String profile when profile.startsWith(SECCOMP + '{') ->
                        privileges.add("Seccomp", customSeccomp(profile.substring(SECCOMP.length())));
                default -> SELINUX_PARTS.stream().filter(part -> option.startsWith(labelPrefix(part)))
                        .forEach(part -> selinux.addProperty(part, option.substring(labelPrefix(part).length())));
            }
        }
        if (!selinux.isEmpty()) {
            privileges.add("SELinuxContext", selinux);
        }
        return privileges;
    }

    /**
     * Applies only a client's changes to the stored options. That preserves the options that Docker cannot express, and
     * does not activate those that were merely stored for display.
     *
     * @param shown the options in the spec that the client read
     * @param sent the options in the spec that it sent back
     */
    public static List<String> applyChanges(List<String> stored, List<String> shown, List<String> sent) {
        return Stream.concat(
                stored.stream().filter(option -> sent.contains(option) || !shown.contains(option)),
                sent.stream().filter(option -> !shown.contains(option))).distinct().sorted().toList();
    }

    private static JsonObject customSeccomp(String profile) {
        JsonObject seccomp = mode("custom");
        seccomp.addProperty("Profile", Base64.getEncoder().encodeToString(profile.getBytes(StandardCharsets.UTF_8)));
        return seccomp;
    }

    private static JsonObject mode(String mode) {
        JsonObject json = new JsonObject();
        json.addProperty("Mode", mode);
        return json;
    }

    private static String labelPrefix(String part) {
        return "label=" + part.toLowerCase(Locale.ROOT) + ':';
    }
}
