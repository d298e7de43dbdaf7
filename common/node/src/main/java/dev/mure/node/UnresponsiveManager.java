package dev.mure.node;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Why no manager of this machine answers though it has one, and what helps: as it was started, by the package's service or by hand.
 *
 * @param root the file system
 */
public record UnresponsiveManager(Path root) {

    /** That of this machine. */
    public static final UnresponsiveManager HERE = new UnresponsiveManager(Path.of("/"));

    private static final String UNIT = "mure-manager.service";
    private static final String START_SERVICE = "its manager does not run: systemctl start mure-manager";

    /** Why the manager of a data directory does not answer; empty if the directory is no manager's, or closed to this user. */
    public Optional<String> of(Path dataDir) {
        Path directory = dataDir.toAbsolutePath().normalize();
        if (!Files.exists(directory.resolve(DataDirectory.MANAGER_IDENTITY))) {
            return Optional.empty();
        }
        if (runs(directory)) {
            return Optional.of("its manager runs, but is not ready yet or has another socket: name that with --host");
        }
        return Optional.of(directory.equals(root.resolve("var/lib/mure")) && isInstalled()
                ? START_SERVICE
                : "its manager does not run: mure manager"
                        + (directory.equals(DataDirectory.defaultPath())
                                ? ""
                                : " --data-dir " + ShellQuoting.quoted(directory.toString())));
    }

    /** The same of the machine's service, for those who may not look into its directory; empty if there is none, or it runs. */
    public Optional<String> ofService() {
        return isNode() && !Files.exists(root.resolve("run/mure/mure.sock"))
                ? Optional.of(START_SERVICE)
                : Optional.empty();
    }

    /** Whether the machine was made a node with its services: 'mure swarm init' and 'join' have them started with the machine. */
    public boolean isNode() {
        return Files.exists(root.resolve("etc/systemd/system/multi-user.target.wants").resolve(UNIT),
                LinkOption.NOFOLLOW_LINKS);
    }

    private boolean isInstalled() {
        return Stream.of("usr/lib/systemd/system", "lib/systemd/system", "etc/systemd/system")
                .anyMatch(units -> Files.exists(root.resolve(units).resolve(UNIT)));
    }

    private boolean runs(Path directory) {
        try {
            return DataDirectory.isClaimed(directory, "manager", root.resolve("proc/locks"));
        } catch (IOException e) {
            return false;
        }
    }
}
