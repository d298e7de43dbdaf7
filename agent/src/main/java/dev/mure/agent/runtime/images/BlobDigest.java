package dev.mure.agent.runtime.images;

import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;
import java.util.regex.Pattern;

/** Computes and parses the digests ({@code sha256:…}) that identify the configs and layers of images. */
public final class BlobDigest {

    private static final String PREFIX = "sha256:";
    private static final Pattern FORMAT = Pattern.compile(PREFIX + "[0-9a-f]{64}");

    private final MessageDigest sha256 = newSha256();

    private static MessageDigest newSha256() {
        try {
            return MessageDigest.getInstance("SHA-256");
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("every JDK has SHA-256", e);
        }
    }

    public void update(byte[] bytes, int length) {
        sha256.update(bytes, 0, length);
    }

    /** Returns the digest of all bytes so far, and ends the computation. */
    public String finish() {
        return fromHex(HexFormat.of().formatHex(sha256.digest()));
    }

    public static String of(byte[] content) {
        BlobDigest digest = new BlobDigest();
        digest.update(content, content.length);
        return digest.finish();
    }

    public static boolean isValid(String digest) {
        return FORMAT.matcher(digest).matches();
    }

    public static String fromHex(String hex) {
        return PREFIX + hex;
    }

    /** Returns a valid digest without its algorithm. */
    public static String toHex(String digest) {
        return digest.substring(PREFIX.length());
    }
}
