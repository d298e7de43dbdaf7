package dev.mure.cli.context;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;

/** Encodes and decodes keys and certificates in PEM (RFC 7468). */
public final class Pem {
    public static final String CERTIFICATE = "CERTIFICATE";
    public static final String PRIVATE_KEY = "PRIVATE KEY";

    private static final String BEGIN = "-----BEGIN ";
    private static final String DASHES = "-----";
    private static final int LINE_LENGTH = 64;

    private Pem() {}

    /** Encodes one block, including its final newline. */
    public static String block(String label, byte[] der) {
        Base64.Encoder encoder = Base64.getMimeEncoder(LINE_LENGTH, new byte[]{'\n'});
        return BEGIN + label + DASHES + '\n' + encoder.encodeToString(der) + "\n-----END " + label + DASHES + '\n';
    }

    /**
     * Decodes all blocks with the given label, in order. Ignores text between blocks.
     *
     * @throws IllegalArgumentException if a block is truncated or is not Base64
     */
    public static List<byte[]> blocks(String label, String text) {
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
}
