package dev.mure.agent.runtime.images;

import com.google.common.hash.Hasher;
import com.google.common.hash.Hashing;
import java.util.regex.Pattern;

/** Computes and parses the digests ({@code sha256:…}) that identify the configs and layers of images. */
public final class BlobDigest {

    private static final String PREFIX = "sha256:";
    private static final Pattern FORMAT = Pattern.compile(PREFIX + "[0-9a-f]{64}");

    private final Hasher sha256 = Hashing.sha256().newHasher();

    public void update(byte[] bytes, int length) {
        sha256.putBytes(bytes, 0, length);
    }

    /** Returns the digest of all bytes so far, and ends the computation. */
    public String finish() {
        return fromHex(sha256.hash().toString());
    }

    public static String of(byte[] content) {
        return fromHex(Hashing.sha256().hashBytes(content).toString());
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
