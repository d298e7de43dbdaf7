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
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The ways in which common servers and frameworks read a request's path. A password must cover all of them, because
 * the proxy cannot know which one the task applies. Pure.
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

    /** Each reading is a list of segments in lower case. */
    private final Set<List<String>> readings = new LinkedHashSet<>();
    private final List<String> routed;

    /**
     * @param path as it was sent
     * @param routed the site that the request goes to
     */
    PathSpellings(String path, Site routed) {
        this.routed = routed.segments();
        // The URL parsers of Node and PHP take the first segment after two slashes for a host.
        boolean startsWithHost = path.replace('\\', '/').startsWith("//");
        String text = path;
        for (int decoded = 0; decoded < DECODINGS; decoded++) {
            String reading = PARAMETERS.matcher(text).replaceAll("");
            for (int i = decoded; i < DECODINGS; i++) {
                reading = decode(reading);
            }
            List<String> segments = segments(reading);
            add(segments);
            if (startsWithHost && !segments.isEmpty()) {
                add(segments.subList(1, segments.size()));
            }
            text = decode(text);
        }
    }

    /** Also adds the readings of PHP, where {@code /index.php/admin} is {@code /admin}. */
    private void add(List<String> segments) {
        readings.add(segments);
        for (int script = routed.size(); script < segments.size() - 1; script++) {
            if (segments.get(script).endsWith(".php")) {
                List<String> withoutScript = new ArrayList<>(segments);
                withoutScript.remove(script);
                readings.add(withoutScript);
                readings.add(segments.subList(script + 1, segments.size()));
                return;
            }
        }
    }

    /** Takes and returns bytes, one in each character. */
    private static String decode(String text) {
        String unescaped = UNICODE_ESCAPE.matcher(text).replaceAll(escape -> Matcher.quoteReplacement(
                new String(Character.toString(HexFormat.fromHexDigits(escape.group(1))).getBytes(UTF_8), ISO_8859_1)));
        return RequestTarget.percentDecode(unescaped).replace('\\', '/');
    }

    private static List<String> segments(String bytes) {
        String text = Normalizer.normalize(new String(bytes.getBytes(ISO_8859_1), UTF_8), Normalizer.Form.NFKC);
        // By way of upper case, which maps the dotless i to ASCII too.
        String folded = text.replace('\u0130', 'i').toUpperCase(Locale.ROOT).toLowerCase(Locale.ROOT);
        List<String> segments = new ArrayList<>();
        for (String segment : folded.split("/")) {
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

    /** True if a reading has a dot segment, with which it could lead anywhere. */
    boolean hasDotSegment() {
        return readings.stream().anyMatch(segments -> segments.contains(".") || segments.contains(".."));
    }

    /**
     * Returns the sites with a password that the path can mean instead of the one that it is routed to.
     *
     * @param sites ordered by path, the longest first
     */
    List<Site> protectedSites(List<Site> sites) {
        List<Site> meant = new ArrayList<>();
        for (List<String> reading : readings) {
            // The entry that the path matches exactly wins over those that are no more specific.
            int minSegments = startsWith(reading, routed) ? routed.size() + 1 : 0;
            for (Site site : sites) {
                if (site.passwords().isPresent() && site.segments().size() >= minSegments
                        && startsWith(reading, site.segments())) {
                    if (!meant.contains(site)) {
                        meant.add(site);
                    }
                    break;
                }
            }
        }
        return meant;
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
