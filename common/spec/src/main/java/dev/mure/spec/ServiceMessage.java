package dev.mure.spec;

import java.util.Objects;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A manager's warning or error about one service of a stack, in the form {@code service NAME: [publish: [port N]]TEXT}.
 * The API carries it as a string, in which the CLI finds the place in the compose files. The form is therefore shared
 * with other releases, and both sides use this class for it. The text is free.
 *
 * @param location the service, its published ports, or one of them
 * @param text what follows the service and the setting
 */
public record ServiceMessage(SpecProblem.Location location, String text) {

    private static final String SERVICE = "service ";
    private static final String PUBLISH = "publish: ";
    private static final String PORT = "port ";
    private static final Pattern PREFIX =
            Pattern.compile(SERVICE + "(?<name>\\S+): (?<ports>" + PUBLISH + "(?=(?:" + PORT + "(?<number>\\d+))?))?");

    /** Returns the part of a message that precedes its first colon. */
    public static String subject(String service) {
        return SERVICE + service;
    }

    public static String about(String service, String text) {
        return subject(service) + ": " + text;
    }

    /** Marks a text as being about the published ports, or about the {@link #port} with which it begins. */
    public static String aboutPorts(String text) {
        return PUBLISH + text;
    }

    public static String port(int number) {
        return PORT + number;
    }

    /** Returns empty if the message is not about one service. */
    public static Optional<ServiceMessage> parse(String message) {
        Matcher matcher = PREFIX.matcher(message);
        if (!matcher.lookingAt()) {
            return Optional.empty();
        }
        SpecProblem.Location location = new SpecProblem.Location(SpecProblem.Kind.SERVICE, matcher.group("name"),
                matcher.group("ports") == null ? "" : "endpoint.ports",
                Objects.requireNonNullElse(matcher.group("number"), ""));
        return Optional.of(new ServiceMessage(location, message.substring(matcher.end())));
    }

    public boolean isAboutPorts() {
        return !location.field().isEmpty();
    }
}
