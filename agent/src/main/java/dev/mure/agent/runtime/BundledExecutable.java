package dev.mure.agent.runtime;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Arrays;

/**
 * A program that we bring along and that tasks are run with. It is written when it is needed and not there as it should be: an agent also has
 * to start on a full disk.
 */
public final class BundledExecutable {

    private final Path file;
    private final byte[] content;

    /** Writes nothing yet. */
    public BundledExecutable(Path file, byte[] content) {
        this.file = file;
        this.content = content.clone();
    }

    /** Where it is, for whoever runs it now. */
    public synchronized Path installed() throws IOException {
        if (!Files.exists(file) || !Arrays.equals(Files.readAllBytes(file), content)) {
            Files.createDirectories(file.getParent());
            Path unfinished = file.resolveSibling("." + file.getFileName() + ".new");
            Files.write(unfinished, content);
            Files.setAttribute(unfinished, "unix:mode", 0755);
            // A rename, since what an earlier agent started still has the old file.
            Files.move(unfinished, file, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
        }
        return file;
    }
}
