package dev.mure.lab;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * The wall clock of one process, which a test can step at run time as an administrator or a time server would. The
 * monotonic clock is unaffected. Implemented by a small preloaded C library: see {@code lab/src/clock}.
 */
public final class SteppedClock {

    private static final String LIBRARY = "stepped-clock-" + System.getProperty("os.arch") + ".so";

    private final Path file;

    private SteppedClock(Path file) {
        this.file = file;
    }

    /** True if the library exists for this architecture and can be loaded from the directory that holds clusters. */
    public static boolean isPossible() {
        try (ClusterDirectory probe = ClusterDirectory.create("mure-clock-")) {
            List<String> command = new ArrayList<>(List.of("env"));
            of(probe.path().resolve("clock"), Duration.between(Instant.now(), Instant.parse("2000-07-01T00:00:00Z")))
                    .environment().forEach((name, value) -> command.add(name + "=" + value));
            command.addAll(List.of("date", "+%Y"));
            return SystemCommand.run(command).equals("2000");
        } catch (LabFailure | UncheckedIOException e) {
            return false;
        }
    }

    /** Creates a clock with an initial offset, as for {@link #step}. */
    static SteppedClock of(Path file, Duration offset) {
        SteppedClock clock = new SteppedClock(file);
        clock.installLibrary();
        clock.step(offset);
        return clock;
    }

    /** Returns the environment variables with which the process must be started. */
    Map<String, String> environment() {
        return Map.of("LD_PRELOAD", library().toString(), "STEPPED_CLOCK", file.toString());
    }

    /** Sets the clock's offset from the real time; a negative offset is in the past. */
    public void step(Duration offset) {
        ByteBuffer seconds = ByteBuffer.allocate(Long.BYTES).order(ByteOrder.nativeOrder()).putLong(offset.toSeconds())
                .flip();
        try (FileChannel channel =
                FileChannel.open(file, StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
            // A single write in place, because the process has mapped this file.
            channel.write(seconds, 0);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private Path library() {
        return file.resolveSibling(LIBRARY);
    }

    private void installLibrary() {
        try (InputStream content = SteppedClock.class.getResourceAsStream(LIBRARY)) {
            if (content == null) {
                throw new LabFailure("clocks can be set on amd64 and aarch64 only");
            }
            if (!Files.exists(library())) {
                Files.copy(content, library());
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
