package dev.mure.spec.host;

import java.util.Optional;
import java.util.regex.Pattern;

/** Interprets the values of {@code --security-opt}. */
public final class SecurityOptions {
    public static final String NO_NEW_PRIVILEGES = "no-new-privileges";
    public static final String EXPECTED = "no-new-privileges, seccomp=FILE, seccomp=unconfined, apparmor=PROFILE,"
            + " label=disable, label=type:TYPE (or user, role, level) or systempaths=unconfined";
    private static final String SECCOMP = "seccomp=";
    private static final Pattern BUILT_IN_SECCOMP = Pattern.compile("seccomp=(?:unconfined|builtin)");
    private static final Pattern PROFILE =
            Pattern.compile("(?s)(?:seccomp|apparmor|label)=(?!(?:unconfined|disable|docker-default)$).+");
    private static final Pattern VALID = Pattern.compile("(?s)no-new-privileges(?:=false)?|apparmor=\\S+"
            + "|seccomp=(?:unconfined|builtin|\\{.*\\})|label=(?:disable|(?:user|role|type|level|filetype):\\S+)"
            + "|systempaths=unconfined|writable-cgroups=(?:true|false)");

    private SecurityOptions() {}

    /** Returns the one spelling that is stored. Docker also accepts a colon in place of the equals sign. */
    public static String normalize(String option) {
        String normalized = option.strip().replaceFirst("^([a-z-]+):", "$1=");
        return normalized.equals(NO_NEW_PRIVILEGES + "=true") ? NO_NEW_PRIVILEGES : normalized;
    }

    public static boolean isValid(String option) {
        return VALID.matcher(normalize(option)).matches();
    }

    /** True unless the option can only confine the container more. A custom profile may be laxer than the default. */
    static boolean grantsHostAccess(String option) {
        return !normalize(option).equals(NO_NEW_PRIVILEGES);
    }

    /**
     * True if the option selects a profile or an SELinux label, without which the container may be less confined. The
     * engine applies AppArmor's {@code docker-default} unasked.
     */
    static boolean isProfile(String option) {
        return PROFILE.matcher(normalize(option)).matches();
    }

    /** Returns the path in {@code seccomp=PATH}, which the client must replace with the file's content. */
    public static Optional<String> seccompFile(String option) {
        return Optional.of(normalize(option))
                .filter(text -> text.startsWith(SECCOMP) && !BUILT_IN_SECCOMP.matcher(text).matches())
                .map(text -> text.substring(SECCOMP.length()))
                .filter(value -> !value.isEmpty() && !value.startsWith("{"));
    }

    /** Returns the option for a seccomp profile in JSON. */
    public static String seccompProfile(String json) {
        return SECCOMP + json.strip();
    }

    /** Returns the option for display, with a checksum in place of a seccomp profile. */
    public static String abbreviate(String option) {
        return option.startsWith(SECCOMP + '{') ? SECCOMP + "profile-%08x".formatted(option.hashCode()) : option;
    }
}
