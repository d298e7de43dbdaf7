package dev.mure.node;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;

/** Encodes and decodes keys and certificates in PEM (RFC 7468). */
public final class Pem {
    public static final String CERTIFICATE = "CERTIFICATE";
    public static final String PRIVATE_KEY = "PRIVATE KEY";
    public static final String PUBLIC_KEY = "PUBLIC KEY";

    private static final String BEGIN = "-----BEGIN ";
    private static final String DASHES = "-----";
    private static final int LINE_LENGTH = 64;

    private Pem() {}

    /** Encodes one block, including its final newline. */
    public static String encode(String label, byte[] der) {
        Base64.Encoder encoder = Base64.getMimeEncoder(LINE_LENGTH, new byte[]{'\n'});
        return BEGIN + label + DASHES + '\n' + encoder.encodeToString(der) + "\n-----END " + label + DASHES + '\n';
    }

    /**
     * Decodes all blocks with the given label, in order. Ignores text between blocks.
     *
     * @throws IllegalArgumentException if a block is truncated or is not Base64
     */
    public static List<byte[]> decodeAll(String label, String text) {
        List<byte[]> blocks = new ArrayList<>();
        String header = BEGIN + label + DASHES;
        String footer = "-----END " + label + DASHES;
        int blockStart = text.indexOf(header);
        while (blockStart >= 0) {
            int contentStart = blockStart + header.length();
            int contentEnd = text.indexOf(footer, contentStart);
            if (contentEnd < 0) {
                throw new IllegalArgumentException("a " + label + " in it is truncated");
            }
            blocks.add(Base64.getMimeDecoder()
                    .decode(text.substring(contentStart, contentEnd).getBytes(StandardCharsets.ISO_8859_1)));
            blockStart = text.indexOf(header, contentEnd);
        }
        return blocks;
    }

    /**
     * Decodes all blocks with the given label from a file that Mure wrote.
     *
     * @throws IOException if a block is corrupt, or there are fewer than {@code minCount}
     */
    public static List<byte[]> decodeAtLeast(String label, String text, int minCount) throws IOException {
        List<byte[]> blocks;
        try {
            blocks = decodeAll(label, text);
        } catch (IllegalArgumentException e) {
            throw new IOException(e.getMessage(), e);
        }
        if (blocks.size() < minCount) {
            throw new IOException("no " + label + " in it");
        }
        return blocks;
    }
}
