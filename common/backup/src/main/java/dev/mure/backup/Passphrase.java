package dev.mure.backup;

import dev.mure.node.TextFile;
import dev.mure.v1.BackupSeal;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Optional;
import org.bouncycastle.crypto.generators.Argon2BytesGenerator;
import org.bouncycastle.crypto.params.Argon2Parameters;

/** The passphrase that encrypts a backup, as typed by a user or read from a file. */
public final class Passphrase {

    /** Shorter passphrases can be brute-forced, however slow the key derivation is. */
    public static final int MIN_CHARACTERS = 8;

    private static final int MAX_FILE_BYTES = 4096;
    private static final int KEY_BYTES = 32;

    private static final String TYPED = "the typed text";
    private static final char BYTE_ORDER_MARK = '\uFEFF';

    private final String text;

    private Passphrase(String text) {
        this.text = text;
    }

    /**
     * Returns this passphrase prefixed with a byte order mark. The first releases treated a file's byte order mark as
     * part of the passphrase.
     */
    Passphrase withByteOrderMark() {
        return new Passphrase(BYTE_ORDER_MARK + text);
    }

    /**
     * Validates and wraps a passphrase.
     *
     * @param source the origin of the passphrase, for error messages
     * @throws IllegalArgumentException if the passphrase is too short; the one-line message does not contain it
     */
    public static Passphrase of(String source, String text) {
        if (text.codePointCount(0, text.length()) < MIN_CHARACTERS) {
            throw new IllegalArgumentException(
                    source + ": a passphrase must have at least " + MIN_CHARACTERS + " characters");
        }
        return new Passphrase(text);
    }

    /**
     * Reads a passphrase from a file that has exactly one line.
     *
     * @throws IllegalArgumentException with a one-line message if the file is unreadable or invalid
     */
    public static Passphrase ofFile(Path file) {
        String source = "--passphrase-file " + file;
        try {
            String text = TextFile.read(file, MAX_FILE_BYTES);
            int end = text.length();
            while (end > 0 && (text.charAt(end - 1) == '\n' || text.charAt(end - 1) == '\r')) {
                end--;
            }
            String line = text.substring(0, end);
            if (line.indexOf('\n') >= 0) {
                throw new IllegalArgumentException(source + " has more than one line");
            }
            return of(source, line);
        } catch (TextFile.NotTextException e) {
            throw new IllegalArgumentException(source + ": " + e.getMessage(), e);
        } catch (NoSuchFileException e) {
            throw new IllegalArgumentException(source + " does not exist", e);
        } catch (IOException e) {
            throw new IllegalArgumentException(source + " can't be read: " + e.getClass().getSimpleName(), e);
        }
    }

    /**
     * Prompts twice for the passphrase of a new backup; returns empty if there is no terminal, or its input ends.
     *
     * @throws IllegalArgumentException if the passphrase is too short, or the two entries differ
     */
    public static Optional<Passphrase> promptForNew(PassphrasePrompt prompt) {
        return prompt.read("Passphrase: ").map(first -> {
            Passphrase passphrase = of(TYPED, first);
            if (!prompt.read("Repeat passphrase: ").equals(Optional.of(first))) {
                throw new IllegalArgumentException("the passphrases do not match");
            }
            return passphrase;
        });
    }

    /**
     * Prompts once for the passphrase of an existing backup.
     *
     * @throws IllegalArgumentException if there is no terminal, or the passphrase is too short
     */
    public static Passphrase promptForExisting(PassphrasePrompt prompt) {
        return of(TYPED, prompt.read("Passphrase: ").orElseThrow(() -> new IllegalArgumentException(
                "--passphrase needs a terminal, and there is none: use --passphrase-file")));
    }

    /**
     * Derives the encryption key with the seal's Argon2id parameters. Takes about half a second, and as much memory as
     * the seal specifies.
     */
    byte[] deriveKey(BackupSeal seal) {
        Argon2BytesGenerator generator = new Argon2BytesGenerator();
        generator.init(new Argon2Parameters.Builder(Argon2Parameters.ARGON2_id)
                .withVersion(Argon2Parameters.ARGON2_VERSION_13)
                .withSalt(seal.getSalt().toByteArray())
                .withMemoryAsKB(seal.getMemoryKib())
                .withIterations(seal.getPasses())
                .withParallelism(seal.getLanes())
                .build());
        byte[] key = new byte[KEY_BYTES];
        generator.generateBytes(text.getBytes(StandardCharsets.UTF_8), key);
        return key;
    }

    /** Omits the passphrase, because this string may end up in logs. */
    @Override
    public String toString() {
        return "a passphrase";
    }
}
