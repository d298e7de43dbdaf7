package dev.mure.agent.files;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * The SELinux label that lets all containers read and execute a file. Engines apply it to mounts with {@code :z}, but
 * not to the mounts that the agent requests.
 */
public final class SelinuxLabel {

    static final String LABEL = "system_u:object_r:container_file_t:s0";

    private SelinuxLabel() {}

    /** True if SELinux is enabled on this host. */
    public static boolean isNeeded() {
        return Files.exists(Path.of("/sys/fs/selinux/enforce"));
    }

    /** Applies the label to a file. */
    public static void apply(Path file) throws IOException {
        String error = ExternalCommand.run("chcon", LABEL, file.toString());
        if (!error.isEmpty()) {
            throw new IOException("containers may not use " + file + ": " + error);
        }
    }
}
