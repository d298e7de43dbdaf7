package dev.mure.trust;

import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.util.random.RandomGenerator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The token that admits a new node: {@code MURETKN-1-DIGEST-SECRET}. The digest identifies the cluster, so that the
 * node sends the secret to no other cluster; the secret determines the node's role. The format is SwarmKit's except for
 * the prefix: 50 base-36 characters for the SHA-256 of the root certificate, and 25 for 16 random bytes.
 */
public final class JoinToken {

    private static final String PREFIX = "MURETKN-1-";
    private static final int DIGEST_LENGTH = 50;
    private static final int SECRET_LENGTH = 25;
    private static final int SECRET_BYTES = 16;
    private static final Pattern PATTERN = Pattern.compile(
            PREFIX + "([0-9a-z]{" + DIGEST_LENGTH + "})-([0-9a-z]{" + SECRET_LENGTH + "})");

    private final String digest;
    private final String secret;

    private JoinToken(String digest, String secret) {
        this.digest = digest;
        this.secret = secret;
    }

    /** Returns a cluster's token for the role that the secret grants. */
    public static JoinToken of(RootCertificate root, String secret) {
        return new JoinToken(digestOf(root), secret);
    }

    /**
     * Parses a token.
     *
     * @throws IllegalArgumentException if the string is malformed; the message does not include it
     */
    public static JoinToken parse(String text) {
        Matcher matcher = PATTERN.matcher(text.strip());
        if (!matcher.matches()) {
            throw new IllegalArgumentException("not a join token (expected: " + PREFIX + "… with " + DIGEST_LENGTH
                    + " and " + SECRET_LENGTH + " characters): get one with 'mure swarm join-token worker|manager'");
        }
        return new JoinToken(matcher.group(1), matcher.group(2));
    }

    /** Generates a secret, which is unguessable if the source is cryptographically secure. */
    public static String newSecret(RandomGenerator source) {
        byte[] bytes = new byte[SECRET_BYTES];
        source.nextBytes(bytes);
        return base36(bytes, SECRET_LENGTH);
    }

    /** True if the token was created for the cluster with this root. */
    public boolean pins(RootCertificate root) {
        return pins(digestOf(root));
    }

    boolean pins(String rootDigest) {
        return constantTimeEquals(digest, rootDigest);
    }

    /** Returns a root's digest in the encoding that tokens use. */
    static String digestOf(RootCertificate root) {
        return base36(root.digest(), DIGEST_LENGTH);
    }

    /** True if the token has the expected secret. Compares in constant time. */
    public boolean hasSecret(String expected) {
        return constantTimeEquals(secret, expected);
    }

    /** Returns the complete token, including the secret. */
    public String text() {
        return PREFIX + digest + '-' + secret;
    }

    private static boolean constantTimeEquals(String a, String b) {
        return MessageDigest.isEqual(a.getBytes(StandardCharsets.US_ASCII), b.getBytes(StandardCharsets.US_ASCII));
    }

    private static String base36(byte[] bytes, int length) {
        String digits = new BigInteger(1, bytes).toString(Character.MAX_RADIX);
        return "0".repeat(length - digits.length()) + digits;
    }

    /** Omits the secret, because this string is logged. */
    @Override
    public String toString() {
        return PREFIX + digest + "-…";
    }
}
