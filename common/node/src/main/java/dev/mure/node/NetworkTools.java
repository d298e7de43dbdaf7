package dev.mure.node;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/**
 * What a machine has to make networks with. Looks, and changes nothing.
 *
 * @param root of its files
 */
public record NetworkTools(Path root) {

    /** One's own PATH may lack those of administrators. */
    private static final List<String> DIRECTORIES =
            List.of("usr/local/sbin", "usr/local/bin", "usr/sbin", "usr/bin", "sbin", "bin");

    /** Where it is, if it is installed. */
    public Optional<Path> find(String program) {
        return DIRECTORIES.stream()
                .map(directory -> root.resolve(directory).resolve(program))
                .filter(Files::isExecutable)
                .findFirst();
    }

    /** As a part that is loaded, can be loaded or is built in. */
    public boolean kernelHasWireGuard() {
        Path modules = root.resolve("lib/modules").resolve(read(root.resolve("proc/sys/kernel/osrelease")).strip());
        return Files.exists(root.resolve("sys/module/wireguard"))
                || read(modules.resolve("modules.dep")).contains("/wireguard.ko")
                || read(modules.resolve("modules.builtin")).contains("/wireguard.ko");
    }

    private static String read(Path file) {
        try {
            return Files.readString(file);
        } catch (IOException e) {
            return "";
        }
    }
}
