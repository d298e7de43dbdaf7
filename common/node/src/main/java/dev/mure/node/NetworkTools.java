package dev.mure.node;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/**
 * Detects the tools and kernel features that a host has for setting up networks. Read-only.
 *
 * @param root the root of the file system
 */
public record NetworkTools(Path root) {

    /** Searched instead of PATH, which may lack the sbin directories. */
    private static final List<String> DIRECTORIES =
            List.of("usr/local/sbin", "usr/local/bin", "usr/sbin", "usr/bin", "sbin", "bin");

    /** Returns the path of the executable, if it is installed. */
    public Optional<Path> find(String executable) {
        return DIRECTORIES.stream()
                .map(directory -> root.resolve(directory).resolve(executable))
                .filter(Files::isExecutable)
                .findFirst();
    }

    /** True if the WireGuard module is loaded, loadable or built in. */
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
