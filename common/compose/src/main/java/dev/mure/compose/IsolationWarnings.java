package dev.mure.compose;

import dev.mure.compose.yaml.InputQuoting;
import dev.mure.compose.yaml.YamlValue;
import java.util.List;
import java.util.stream.Collectors;

/**
 * Builds the warnings about ignored keys that may request isolation. Each warning names the protection that the
 * container lacks.
 */
final class IsolationWarnings {
    static final String NO_SUCH_SETTING = "services have no such setting";

    private static final List<String> KEYS = List.of("security_opt", "userns_mode", "runtime", "ipc", "cgroup",
            "cgroupns_mode", "cgroup_parent", "blkio_config", "storage_opt");

    private IsolationWarnings() {}

    static List<String> keys() {
        return KEYS;
    }

    /**
     * Returns the warning text for one of these keys. A value that requests less isolation gets the generic text,
     * because no protection is missing.
     */
    static String reason(String key, YamlValue value) {
        String text = value.isScalar() ? value.text() : "";
        String missing = switch (key) {
            case "security_opt" ->
                    (value.isList() ? value.children() : List.of(value)).stream().filter(YamlValue::isScalar)
                            .map(option -> securityOption(option.text())).filter(protection -> !protection.isEmpty())
                            .distinct().collect(Collectors.joining(" and without "));
            case "userns_mode" -> text.equals("host") ? "" : "a user namespace of its own";
            case "runtime" -> text.matches("runc|crun|nvidia|io\\.containerd\\.runc.*") ? "" : "that runtime's sandbox";
            case "ipc" -> text.equals("none") ? "the removal of /dev/shm" : "";
            case "cgroup", "cgroupns_mode" ->
                    text.equals("private") ? "a private cgroup namespace, unless its engine gives it one" : "";
            case "cgroup_parent" -> "the limits of that cgroup";
            case "blkio_config" -> "limits on its disk I/O";
            default -> "a limit on the size of its file system";
        };
        return missing.isEmpty() ? NO_SUCH_SETTING : "the container runs without " + missing;
    }

    private static String securityOption(String option) {
        String[] parts = option.split("[:=]", 2);
        if (parts.length == 2 && parts[1].matches("unconfined|disable|false")) {
            return "";
        }
        return switch (parts[0]) {
            case "no-new-privileges" -> "no-new-privileges (setuid programs can gain privileges)";
            case "seccomp" -> "this seccomp profile (the engine's default applies)";
            case "apparmor" -> "this AppArmor profile (the engine's default applies)";
            case "label" -> "this SELinux label";
            default -> "";
        };
    }

    /** Returns the warning text for a {@code network_mode} other than {@code host} and {@code none}. */
    static String networkMode(String mode) {
        return mode.startsWith("service:") || mode.startsWith("container:")
                ? "the container gets a network of its own, so its traffic is not confined to that of "
                        + InputQuoting.quote(mode.substring(mode.indexOf(':') + 1)) + ", nor to a VPN there"
                : "only host and none are supported";
    }

    /** Returns the consequence of ignoring an option of a mount, as the end of a sentence. */
    static String mountOption(String option) {
        return switch (option) {
            case "noexec" -> ": programs in the mount can be run";
            case "nosuid" -> ": setuid programs in the mount can gain privileges";
            case "nodev" -> ": device files in the mount are not blocked";
            default -> "";
        };
    }
}
