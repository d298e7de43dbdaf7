package dev.mure.agent.files;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * The label with which SELinux lets all containers read and run a file. Engines give it to what is mounted with {@code :z}, and none to the mounts that we
 * ask for.
 */
public final class SelinuxLabel {

    static final String LABEL = "system_u:object_r:container_file_t:s0";

    private SelinuxLabel() {}

    /** Whether this machine goes by labels. */
    public static boolean isNeeded() {
        return Files.exists(Path.of("/sys/fs/selinux/enforce"));
    }

    /** Gives it to a file. */
    public static void put(Path file) throws IOException {
        String trouble = SystemProgram.run("chcon", LABEL, file.toString());
        if (!trouble.isEmpty()) {
            throw new IOException("containers may not use " + file + ": " + trouble);
        }
    }
}
