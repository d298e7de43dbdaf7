package dev.mure.lab;

import java.io.IOException;
import java.nio.file.Path;

/** @deprecated Internal; see {@link ClusterDirectory}. */
@Deprecated
public final class ClusterFolder extends ClusterDirectory {

    private ClusterFolder(Path path) throws IOException {
        super(path);
    }

    public static ClusterFolder create(String prefix) {
        return create(prefix, ClusterFolder::new);
    }

    public Path folder(String name) {
        return subdirectory(name);
    }
}
