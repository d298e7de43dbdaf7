package dev.mure.agent.runtime;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Arrays;

/**
 * An executable that ships with the agent and is used to launch tasks. It is written lazily, and only if it is missing
 * or differs, because an agent must be able to start on a full disk.
 */
public final class BundledExecutable {

    private final Path file;
    private final byte[] content;

    /** Does not write the file yet. */
    public BundledExecutable(Path file, byte[] content) {
        this.file = file;
        this.content = content.clone();
    }

    /** Writes the executable if necessary, and returns its path. */
    public synchronized Path install() throws IOException {
        if (!Files.exists(file) || !Arrays.equals(Files.readAllBytes(file), content)) {
            Files.createDirectories(file.getParent());
            Path temporary = file.resolveSibling("." + file.getFileName() + ".new");
            Files.write(temporary, content);
            Files.setAttribute(temporary, "unix:mode", 0755);
            // Replace by rename, because processes that an earlier agent started still use the old file.
            Files.move(temporary, file, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
        }
        return file;
    }
}
