package dev.mure.agent.runtime.docker.images;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Reads the foreign architectures that containers can run from the kernel's binfmt_misc handlers. */
public record Emulators(Path directory) {

    public static final Emulators SYSTEM = new Emulators(Path.of("/proc/sys/fs/binfmt_misc"));

    private static final String ENABLED = "enabled";
    /** Matches an ELF header from its magic number up to and including {@code e_machine}. */
    private static final String ELF_HEADER = "7f454c46[0-9a-f]{32}";
    private static final int HEADER_DIGITS = 40;

    /**
     * Returns the emulated architectures by their OCI names, sorted; empty if binfmt_misc is not mounted or is
     * disabled.
     */
    public List<String> architectures() {
        if (!readLines(directory.resolve("status")).contains(ENABLED)) {
            return List.of();
        }
        try (Stream<Path> handlers = Files.list(directory)) {
            return handlers.flatMap(handler -> architecture(readLines(handler)).stream()).distinct().sorted().toList();
        } catch (IOException | UncheckedIOException e) {
            return List.of();
        }
    }

    /**
     * Requires the F flag: without it the kernel resolves the emulator inside the container, where it does not exist.
     */
    private static Optional<String> architecture(List<String> handler) {
        String magic = value(handler, "magic ");
        String header = magic.substring(0, Math.min(magic.length(), HEADER_DIGITS));
        return handler.contains(ENABLED) && value(handler, "flags:").contains("F")
                && value(handler, "offset ").equals("0") && header.matches(ELF_HEADER)
                        ? parseArchitecture(HexFormat.of().parseHex(header))
                        : Optional.empty();
    }

    private static Optional<String> parseArchitecture(byte[] header) {
        boolean is64Bit = header[4] == 2;
        boolean littleEndian = header[5] == 1;
        int machine = Byte.toUnsignedInt(header[littleEndian ? 19 : 18]) << Byte.SIZE
                | Byte.toUnsignedInt(header[littleEndian ? 18 : 19]);
        return Optional.ofNullable(switch (machine) {
            case 3 -> "386";
            case 8 -> (is64Bit ? "mips64" : "mips") + (littleEndian ? "le" : "");
            case 21 -> littleEndian ? "ppc64le" : "ppc64";
            case 22 -> is64Bit ? "s390x" : null;
            case 40 -> littleEndian ? "arm" : null;
            case 62 -> "amd64";
            case 183 -> littleEndian ? "arm64" : null;
            case 243 -> is64Bit ? "riscv64" : null;
            case 258 -> "loong64";
            default -> null;
        });
    }

    private static String value(List<String> handler, String key) {
        return handler.stream()
                .filter(line -> line.startsWith(key))
                .map(line -> line.substring(key.length()).strip())
                .findFirst()
                .orElse("");
    }

    /** Ignores read errors: the file {@code register} is write-only, and a handler may be removed at any time. */
    private static List<String> readLines(Path file) {
        try {
            return Files.readAllLines(file, StandardCharsets.ISO_8859_1);
        } catch (IOException e) {
            return List.of();
        }
    }
}
