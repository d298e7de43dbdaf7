package dev.mure.cli.command.doctor;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * Builds install commands for the host: {@code apt}, unless only {@code dnf} is present, for which some packages have
 * different names.
 */
record PackageManager(Path root) {

    private static final Map<String, String> FEDORA_NAMES =
            Map.of("iproute2", "iproute", "conntrack", "conntrack-tools", "docker.io", "moby-engine");

    /** Returns the command that installs the packages, given by their Debian names. */
    String installCommand(Collection<String> packages) {
        boolean fedora = !Files.exists(root.resolve("usr/bin/apt")) && Files.exists(root.resolve("usr/bin/dnf"));
        return (fedora ? "dnf install " : "apt install ") + packages.stream()
                .map(name -> fedora ? FEDORA_NAMES.getOrDefault(name, name) : name)
                .collect(Collectors.joining(" "));
    }

    String installCommand(String name) {
        return installCommand(List.of(name));
    }
}
