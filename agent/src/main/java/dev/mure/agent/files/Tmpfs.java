package dev.mure.agent.files;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** Mounts a dedicated tmpfs that only root may access. */
final class Tmpfs {

    private static final int CAP_SYS_ADMIN = 21;
    private static final String OPTIONS = "mode=0700,nosuid,nodev,noexec";

    private Tmpfs() {}

    /** True if this process has the capability to mount filesystems. */
    static boolean canMount() {
        try {
            return Files.readAllLines(Path.of("/proc/self/status")).stream()
                    .filter(line -> line.startsWith("CapEff:"))
                    .anyMatch(line -> (Long.parseUnsignedLong(line.substring(7).strip(), 16) >> CAP_SYS_ADMIN
                            & 1) == 1);
        } catch (IOException e) {
            return false;
        }
    }

    static boolean isMounted(Path directory) throws IOException {
        return Files.readAllLines(Path.of("/proc/self/mountinfo")).stream()
                .anyMatch(line -> line.split(" ", 6)[4].equals(directory.toString()));
    }

    static void mount(Path directory) throws IOException {
        String options = SelinuxLabel.isNeeded() ? OPTIONS + ",context=" + SelinuxLabel.LABEL : OPTIONS;
        // Kernels before 6.4 do not support noswap, and may swap the content to disk.
        String noswapError =
                ExternalCommand.run("mount", "-t", "tmpfs", "-o", options + ",noswap", "mure-files", directory.toString());
        if (!noswapError.isEmpty()) {
            String fallbackError = ExternalCommand.run("mount", "-t", "tmpfs", "-o", options, "mure-files", directory.toString());
            if (!fallbackError.isEmpty()) {
                throw new IOException("can't mount a filesystem in memory at " + directory + ": " + fallbackError);
            }
        }
    }

    static void unmount(Path directory) throws IOException {
        String error = ExternalCommand.run("umount", directory.toString());
        if (!error.isEmpty()) {
            throw new IOException("can't unmount " + directory + ": " + error);
        }
    }
}
