package dev.mure.agent.runtime.docker;

import dev.mure.agent.runtime.docker.engine.DaemonInfo;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Locates the data of an engine on this host: under the engine's root and, with the containerd image store, also under
 * containerd's root.
 */
final class EngineDataDirectories {

    /** An engine that starts its own containerd writes this file next to containerd's socket. */
    private static final String MANAGED_CONFIG_NAME = "containerd.toml";
    private static final Path SYSTEM_CONFIG = Path.of("/etc/containerd/config.toml");
    private static final Pattern ROOT_SETTING = Pattern.compile("(?m)^\\s*root\\s*=\\s*[\"']([^\"']+)[\"']");
    private static final Path DEFAULT_ROOT = Path.of("/var/lib/containerd");

    private EngineDataDirectories() {}

    /** Returns the data directories that are visible to this process. */
    static List<Path> directories(DaemonInfo info) {
        List<Path> directories = new ArrayList<>();
        info.rootDirectory().ifPresent(directories::add);
        if (info.usesContainerdStore()) {
            directories.add(containerdRoot(info));
        }
        return directories.stream().filter(Files::isDirectory).toList();
    }

    /** Returns the directory that holds the images; empty if it is not visible to this process. */
    static Optional<Path> imageDirectory(DaemonInfo info) {
        Optional<Path> directory = info.usesContainerdStore()
                ? Optional.of(containerdRoot(info))
                : info.rootDirectory();
        return directory.filter(Files::isDirectory);
    }

    private static Path containerdRoot(DaemonInfo info) {
        Path config =
                info.containerdSocket().map(socket -> socket.resolveSibling(MANAGED_CONFIG_NAME)).orElse(SYSTEM_CONFIG);
        try {
            Matcher root = ROOT_SETTING.matcher(Files.readString(Files.exists(config) ? config : SYSTEM_CONFIG));
            return root.find() ? Path.of(root.group(1)) : DEFAULT_ROOT;
        } catch (IOException e) {
            return DEFAULT_ROOT; // Without a configuration file, the defaults apply.
        }
    }
}
