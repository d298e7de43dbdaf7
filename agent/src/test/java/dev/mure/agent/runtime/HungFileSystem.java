package dev.mure.agent.runtime;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;

/** A FUSE mount without a server, on which every call blocks until it is closed. It is in a namespace of its own. */
public final class HungFileSystem implements AutoCloseable {

    private static final String SCRIPT =
            "exec 3<>/dev/fuse; mount -ic -t fuse -o fd=3,rootmode=40000,user_id=0,group_id=0"
                    + " hung \"$0\"; echo mounted; read -r _";

    private final Process holder;
    private final Path path;

    public HungFileSystem(Path mountPoint) throws IOException {
        holder = new ProcessBuilder("unshare", "--mount", "sh", "-ec", SCRIPT, mountPoint.toString()).start();
        assumeTrue("mounted".equals(holder.inputReader(StandardCharsets.UTF_8).readLine()), "needs root and FUSE");
        path = Path.of("/proc/" + holder.pid() + "/root" + mountPoint);
    }

    public Path path() {
        return path;
    }

    /** Returns the number of threads that have an unfinished call on a path. */
    public static long blockedThreads(Path path) {
        return Thread.getAllStackTraces().keySet().stream().filter(thread -> thread.getName().equals("path " + path))
                .count();
    }

    @Override
    public void close() {
        holder.destroyForcibly().onExit().join();
    }
}
