package dev.mure.it.fault;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;

/** Ways to corrupt a file on disk. */
enum FileCorruption {

    MISSING {
        @Override
        void corrupt(Path file) throws IOException {
            Files.delete(file);
        }
    },
    HALF {
        @Override
        void corrupt(Path file) throws IOException {
            byte[] bytes = Files.readAllBytes(file);
            Files.write(file, Arrays.copyOf(bytes, bytes.length / 2));
        }
    },
    /** Flips bits in the nearest non-zero byte at or before the middle of the file. */
    FLIPPED {
        @Override
        void corrupt(Path file) throws IOException {
            byte[] bytes = Files.readAllBytes(file);
            int offset = bytes.length / 2;
            while (offset > 0 && bytes[offset] == 0) {
                offset--;
            }
            bytes[offset] ^= 0x11;
            Files.write(file, bytes);
        }
    };

    abstract void corrupt(Path file) throws IOException;

    void applyTo(Path file) {
        try {
            corrupt(file);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
