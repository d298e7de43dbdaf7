package dev.mure.trust;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Parses files in the format of {@code htpasswd}, with bcrypt or Apache MD5 hashes. */
public final class PasswordFile {

    private static final int MIN_BCRYPT_COST = 4;
    /** Any client can make a node compute a hash. At this cost, one takes about a second. */
    private static final int MAX_BCRYPT_COST = 14;

    private static final Pattern BCRYPT = Pattern.compile("\\$2[aby]\\$([0-9]{2})\\$[./A-Za-z0-9]{53}");
    private static final Pattern APR1 = Pattern.compile("\\$apr1\\$[!-#%-~]{1,8}\\$[./A-Za-z0-9]{22}");
    private static final String ADVICE = "; create the file with `htpasswd -B`";

    private PasswordFile() {}

    /**
     * Returns the hashes by user name. Skips blank lines and comments.
     *
     * @throws IllegalArgumentException with a one-line reason, which never quotes the input
     */
    public static Map<String, String> parse(byte[] content) {
        if (isUtf16(content)) {
            throw new IllegalArgumentException("the file is in UTF-16, as Windows PowerShell writes it; save it as"
                    + " UTF-8, or let `htpasswd -B -c FILE USER` write it");
        }
        List<String> lines = new String(content, UTF_8).replaceFirst("^\uFEFF", "").lines().map(String::strip).toList();
        Map<String, String> hashes = new HashMap<>();
        for (int number = 1; number <= lines.size(); number++) {
            String line = lines.get(number - 1);
            if (line.isEmpty() || line.startsWith("#")) {
                continue;
            }
            int colon = line.indexOf(':');
            if (colon < 1) {
                throw invalid(number, "is not USER:HASH");
            }
            String hash = line.substring(colon + 1);
            checkHash(hash, number);
            if (hashes.put(line.substring(0, colon), hash) != null) {
                throw invalid(number, "repeats a user");
            }
        }
        if (hashes.isEmpty()) {
            throw new IllegalArgumentException("the file has no user" + ADVICE);
        }
        return Map.copyOf(hashes);
    }

    /** Hashes are ASCII, which UTF-16 pads with zero bytes, with or without a byte order mark. */
    private static boolean isUtf16(byte[] content) {
        return new String(content, ISO_8859_1).contains("\0:\0$\0");
    }

    private static void checkHash(String hash, int number) {
        Matcher bcrypt = BCRYPT.matcher(hash);
        if (bcrypt.matches()) {
            int cost = Integer.parseInt(bcrypt.group(1));
            if (cost < MIN_BCRYPT_COST || cost > MAX_BCRYPT_COST) {
                throw invalid(number, "has a bcrypt cost outside of " + MIN_BCRYPT_COST + " to " + MAX_BCRYPT_COST);
            }
        } else if (!APR1.matcher(hash).matches()) {
            throw invalid(number, "has neither a bcrypt nor an apr1 hash");
        }
    }

    private static IllegalArgumentException invalid(int number, String problem) {
        return new IllegalArgumentException("line " + number + " " + problem + ADVICE);
    }
}
