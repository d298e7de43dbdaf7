package dev.mure.agent.traffic.http;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.text.Normalizer;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Lists the readings of a request's path by common servers and frameworks, because the proxy cannot know which one the
 * task applies. A request must pass the guard of each protected path that one of the readings falls under, unless it is
 * routed to a more specific path. An {@linkplain #isAmbiguous ambiguous} path is rejected. Pure.
 */
final class PathSpellings {
    /** A task may have a proxy of its own in front, and each of the two may decode the path. */
    private static final int DECODINGS = 3;
    /** Tomcat removes path parameters before it decodes the path, and so a slash that is encoded in them. */
    private static final Pattern PARAMETERS = Pattern.compile(";[^/]*");
    /** The escape of IIS for a UTF-16 unit. */
    private static final Pattern UNICODE_ESCAPE = Pattern.compile("%[uU](\\p{XDigit}{4})");
    /** ASP.NET removes the segment of a session without cookies, such as {@code (S(id))}. */
    private static final Pattern SESSION = Pattern.compile("\\([a-z]\\(.*\\)\\)");
    /**
     * The characters that end a name: a format suffix in Rails, Spring and nginx's {@code try_files}, a stream in NTFS,
     * and the delimiters that appear when a decoded path is parsed again.
     */
    private static final String DELIMITERS = ".:;?#";
    private static final int ASCII_END = 0x80;
    /** Limits the work that a request causes before it is authenticated. Real paths stay far below both. */
    private static final int MAX_NON_ASCII = 1_024;
    private static final int MAX_SCRIPTS = 8;

    /**
     * One way to read the path.
     *
     * @param segments in lower case
     * @param withoutDirectory true if it omits everything up to a PHP script
     */
    private record Reading(List<String> segments, boolean withoutDirectory) {}

    private final Set<Reading> readings = new LinkedHashSet<>();
    private final Site routed;
    private boolean ambiguous;

    /**
     * @param path as it was sent
     * @param routed the site that the request goes to
     */
    PathSpellings(String path, Site routed) {
        this.routed = routed;
        // The URL parsers of Node and PHP take the first segment after two slashes for a host.
        boolean startsWithHost = path.replace('\\', '/').startsWith("//");
        for (String text : decodings(path)) {
            if (text.codePoints().filter(c -> c >= ASCII_END).count() > MAX_NON_ASCII) {
                ambiguous = true;
                return;
            }
            List<String> segments = segments(text);
            ambiguous |= segments.contains(".") || segments.contains("..");
            add(segments);
            if (startsWithHost && !segments.isEmpty()) {
                add(segments.subList(1, segments.size()));
            }
        }
    }

    /** Returns the decoded path, with its parameters removed before each of the decodings in turn. */
    private static Set<String> decodings(String path) {
        Set<String> results = new LinkedHashSet<>();
        String text = path;
        for (int decoded = 0; decoded < DECODINGS; decoded++) {
            String bytes = PARAMETERS.matcher(text).replaceAll("");
            for (int i = decoded; i < DECODINGS; i++) {
                bytes = decode(bytes);
            }
            results.add(new String(bytes.getBytes(ISO_8859_1), UTF_8));
            text = decode(text);
        }
        return results;
    }

    /** Also adds the readings of PHP, where {@code /index.php/admin} is {@code /admin}, even below a directory. */
    private void add(List<String> segments) {
        readings.add(new Reading(segments, false));
        int scripts = 0;
        for (int i = routed.segments().size(); i < segments.size() - 1; i++) {
            if (!segments.get(i).endsWith(".php")) {
                continue;
            }
            if (++scripts > MAX_SCRIPTS) {
                ambiguous = true;
                return;
            }
            List<String> withoutScript = new ArrayList<>(segments);
            withoutScript.remove(i);
            readings.add(new Reading(withoutScript, false));
            readings.add(new Reading(segments.subList(i + 1, segments.size()), true));
        }
    }

    /** Takes and returns bytes, one in each character. */
    private static String decode(String text) {
        String unescaped = UNICODE_ESCAPE.matcher(text).replaceAll(escape -> Matcher.quoteReplacement(
                new String(Character.toString(HexFormat.fromHexDigits(escape.group(1))).getBytes(UTF_8), ISO_8859_1)));
        return RequestTarget.percentDecode(unescaped).replace('\\', '/');
    }

    /** Works on single code points, because the JDK takes quadratic time for some runs of them. */
    private static String fold(String text) {
        StringBuilder folded = new StringBuilder(text.length());
        text.codePoints().forEach(c -> {
            if (c < ASCII_END) {
                folded.append(Character.toLowerCase((char) c));
            } else {
                // By way of upper case, which maps the dotless i to ASCII too.
                folded.append(Normalizer.normalize(Character.toString(c), Normalizer.Form.NFKC).replace('\u0130', 'i')
                        .toUpperCase(Locale.ROOT).toLowerCase(Locale.ROOT));
            }
        });
        return folded.toString();
    }

    private static List<String> segments(String text) {
        List<String> segments = new ArrayList<>();
        for (String segment : fold(text).split("/")) {
            String name = trim(segment);
            if (!name.isEmpty() && !SESSION.matcher(name).matches()) {
                segments.add(name);
            }
        }
        return segments;
    }

    private static String trim(String segment) {
        int start = 0;
        int end = segment.length();
        while (start < end && isBlank(segment.charAt(start))) {
            start++;
        }
        while (start < end && isBlank(segment.charAt(end - 1))) {
            end--;
        }
        return segment.substring(start, end);
    }

    /** Includes the lone bytes, such as 0xA0, that are white space in Latin-1 but invalid in UTF-8. */
    private static boolean isBlank(char c) {
        return Character.isISOControl(c) || Character.isSpaceChar(c) || c == '\uFEFF' || c == '\uFFFD';
    }

    /** True if the path could lead anywhere: it has a dot segment, or is too costly to read in every way. */
    boolean isAmbiguous() {
        return ambiguous;
    }

    /**
     * Returns the sites with a guard that the path can mean instead of the one that it is routed to.
     *
     * @param sites ordered by path, the longest first
     * @param isGuarded tests for one kind of guard: a password, or an allow list
     */
    List<Site> protectedSites(List<Site> sites, Predicate<Site> isGuarded) {
        List<Site> meant = new ArrayList<>();
        for (Reading reading : readings) {
            // The entry that the path matches exactly wins over those that are no more specific.
            int minSegments = startsWith(reading.segments(), routed.segments()) ? routed.segments().size() + 1 : 0;
            for (Site site : sites) {
                if (isGuarded.test(site) && site.segments().size() >= minSegments
                        && startsWith(reading.segments(), site.segments()) && mayReach(reading, site)) {
                    if (!meant.contains(site)) {
                        meant.add(site);
                    }
                    break;
                }
            }
        }
        return meant;
    }

    /**
     * Another service's guard counts too, because the routed one may run the same program or be a proxy for it. The
     * exception is a script of a service that has its own directory: {@code /wiki/index.php/Main_Page} is its page.
     */
    private boolean mayReach(Reading reading, Site site) {
        return !reading.withoutDirectory() || routed.segments().isEmpty()
                || site.route().getServiceId().equals(routed.route().getServiceId());
    }

    private static boolean startsWith(List<String> reading, List<String> prefix) {
        if (reading.size() < prefix.size()) {
            return false;
        }
        for (int i = 0; i < prefix.size(); i++) {
            if (!isSpellingOf(prefix.get(i), reading.get(i))) {
                return false;
            }
        }
        return true;
    }

    private static boolean isSpellingOf(String name, String segment) {
        if (segment.length() <= name.length()) {
            return segment.equals(name);
        }
        char next = segment.charAt(name.length());
        return segment.startsWith(name) && (DELIMITERS.indexOf(next) >= 0 || isBlank(next));
    }
}
