package dev.mure.spec;

import dev.mure.v1.Ulimit;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Normalizes container settings. Agents of every release can apply the results, and no result can add a line to
 * {@code /etc/hosts} or {@code /etc/resolv.conf}, into which engines write values unescaped.
 */
public final class ContainerSettings {

    private static final Pattern CONTROL = Pattern.compile("\\p{Cc}");
    private static final Pattern SEPARATOR = Pattern.compile("[\\p{Cc}\\p{Z}]+");
    private static final Pattern NUMBER = Pattern.compile("[+-]?[0-9]{1,18}");
    private static final int MAX_SIGNAL = 64;
    private static final long UNLIMITED = -1;

    private ContainerSettings() {}

    /** Splits a DNS option, a search domain or a line of the hosts file as the resolver does. */
    public static List<String> words(String text) {
        return SEPARATOR.splitAsStream(text).filter(word -> !word.isEmpty()).toList();
    }

    public static List<String> words(List<String> texts) {
        return texts.stream().flatMap(text -> words(text).stream()).toList();
    }

    /**
     * Returns an extra host as an address and its names; empty if it has no name, in which case a swarm skips it.
     * Engines cannot represent a name with a colon.
     */
    public static String host(String line) {
        List<String> words = words(line);
        List<String> names = words.stream().skip(1).filter(name -> !name.contains(":")).toList();
        return names.isEmpty()
                ? ""
                : Stream.concat(Stream.of(words.getFirst()), names.stream()).collect(Collectors.joining(" "));
    }

    /** Removes line breaks and other control characters. */
    public static String hostname(String hostname) {
        return CONTROL.matcher(hostname).replaceAll("");
    }

    /** Returns each limit once, with its last value, because the runtime sets them in order. */
    public static List<Ulimit> ulimits(List<Ulimit> limits) {
        Map<String, Ulimit> byName = new LinkedHashMap<>();
        limits.stream().map(ContainerSettings::ulimit).forEach(limit -> byName.put(limit.getName(), limit));
        return List.copyOf(byName.values());
    }

    /** Engines accept a name in any case, and read a negative value as a huge unsigned one. */
    public static Ulimit ulimit(Ulimit limit) {
        return limit.toBuilder()
                .setName(limit.getName().toLowerCase(Locale.ROOT))
                .setSoft(Math.max(limit.getSoft(), UNLIMITED))
                .setHard(Math.max(limit.getHard(), UNLIMITED))
                .build();
    }

    /** Engines accept any number but 0, and kill the container if the signal cannot be sent. */
    public static String stopSignal(String signal) {
        if (!NUMBER.matcher(signal).matches()) {
            return signal;
        }
        long number = Long.parseLong(signal);
        return number < 0 || number > MAX_SIGNAL ? "SIGKILL" : Long.toString(number);
    }
}
